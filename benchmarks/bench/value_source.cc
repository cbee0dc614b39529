#include "benchmarks/bench/value_source.h"

#include <algorithm>

#include "util/random.h"

namespace lissom::bench {
namespace {

constexpr size_t kYcsbFields = 10;
constexpr size_t kYcsbFieldBytes = 100;
constexpr size_t kYcsbNameBytes = 6;  // From "field0" to "field9".
constexpr size_t kYcsbRecordBytes =
    kYcsbFields * (4 + kYcsbNameBytes + 4 + kYcsbFieldBytes);

// Appends a length of four bytes, big-endian. Requires: it is below 256.
void AppendYcsbLength(size_t length, std::string& text) {
  text.append(3, '\0');
  text += static_cast<char>(length);
}

// YCSB 0.17 makes six characters from each random number, five bits apart.
// Their masks differ, so the characters are not equally frequent. That decides
// how much a compressor can save.
void AppendYcsbRecord(Random& random, std::string& text) {
  constexpr uint64_t kMasks[] = {31, 63, 95};
  for (size_t field = 0; field < kYcsbFields; ++field) {
    AppendYcsbLength(kYcsbNameBytes, text);
    text += "field";
    text += static_cast<char>('0' + field);
    AppendYcsbLength(kYcsbFieldBytes, text);
    uint64_t bits = 0;
    for (size_t i = 0; i < kYcsbFieldBytes; ++i) {
      bits = i % 6 == 0 ? random.Next() : bits >> 5;
      text += static_cast<char>(' ' + (bits & kMasks[i % 3]));
    }
  }
}

}  // namespace

ValueSource::ValueSource(uint64_t seed, size_t value_size,
                         double compression_ratio)
    : seed_(seed),
      value_size_(value_size),
      compression_ratio_(compression_ratio) {}

ValueSource ValueSource::Ycsb(uint64_t seed) {
  ValueSource source(seed, kYcsbRecordBytes);
  source.is_ycsb_ = true;
  return source;
}

void ValueSource::Prepare() {
  if (!text_.empty()) return;
  Random random(seed_ ^ 0x76616c756573u);  // Not the keys' stream.
  if (is_ycsb_) {
    // With 4.7 MB of records, a block or a dictionary rarely has one twice.
    constexpr size_t kRecords = 4096;
    text_.reserve(kRecords * kYcsbRecordBytes);
    for (size_t i = 0; i < kRecords; ++i) AppendYcsbRecord(random, text_);
    return;
  }
  constexpr size_t kTextBytes = size_t{1} << 20;
  constexpr size_t kPieceBytes = 100;
  // A piece repeats its first bytes, so many of them that they are the part
  // that does not compress away.
  const size_t fresh = std::clamp<size_t>(
      static_cast<size_t>(kPieceBytes * compression_ratio_), 1, kPieceBytes);
  const size_t wanted = std::max(kTextBytes, value_size_);
  text_.reserve(wanted + kPieceBytes);
  while (text_.size() < wanted) {
    const size_t piece = text_.size();
    for (size_t i = 0; i < fresh; ++i) {
      text_ += static_cast<char>(' ' + random.Uniform(95));
    }
    while (text_.size() < piece + kPieceBytes) {
      text_ += text_[text_.size() - fresh];
    }
  }
}

std::string_view ValueSource::Next() {
  if (text_.empty()) Prepare();
  if (at_ + value_size_ > text_.size()) at_ = 0;
  const std::string_view value =
      std::string_view(text_).substr(at_, value_size_);
  at_ += value_size_;
  return value;
}

}  // namespace lissom::bench
