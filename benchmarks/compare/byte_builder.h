// ByteBuilder builds keys or values in one buffer, because allocations would
// count as the engine's time. Thread-compatible.
#ifndef LISSOM_BENCHMARKS_COMPARE_BYTE_BUILDER_H_
#define LISSOM_BENCHMARKS_COMPARE_BYTE_BUILDER_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "util/coding.h"
#include "util/random.h"

namespace lissom::bench {

class ByteBuilder {
 public:
  ByteBuilder& Clear() {
    bytes_.clear();
    return *this;
  }
  ByteBuilder& Text(std::string_view text) {
    bytes_ += text;
    return *this;
  }
  ByteBuilder& Decimal(uint64_t number) {
    absl::StrAppend(&bytes_, number);
    return *this;
  }
  ByteBuilder& Hex(uint64_t number) {
    absl::StrAppend(&bytes_, absl::Hex(number, absl::kZeroPad16));
    return *this;
  }
  ByteBuilder& BigEndian(uint64_t number) {
    AppendFixed64(&bytes_, std::byteswap(number));
    return *this;
  }
  // Appends bytes that do not compress. The seed determines them.
  ByteBuilder& RandomBytes(uint64_t seed, size_t size) {
    const size_t end = bytes_.size() + size;
    Random random(seed);
    while (bytes_.size() < end) AppendFixed64(&bytes_, random.Next());
    bytes_.resize(end);
    return *this;
  }
  std::string_view view() const { return bytes_; }

 private:
  std::string bytes_;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_BYTE_BUILDER_H_
