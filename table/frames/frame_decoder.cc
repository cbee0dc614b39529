#include "table/frames/frame_decoder.h"

#include <algorithm>
#include <cstring>

#include "table/frames/flat_code.h"
#include "util/coding.h"
#include "util/memory/prefetch.h"

namespace lissom {
namespace {

// One round decodes this many literals of each stream.
constexpr size_t kLiteralsAtOnce = 5;
// Copies move whole pieces, two at a time, and so pass their end.
constexpr size_t kPiece = 16;
static_assert(2 * kPiece == FrameDecoder::kOutputSlack);

// What a symbol stands for, in the form that needs the fewest instructions.
struct LengthsOfSymbol {
  uint32_t mask;  // Of all bits after the code.
  uint16_t literals;
  uint16_t literals_mask;
  uint16_t match;
  uint16_t literals_bits;
  uint32_t bits;
};
struct SourceOfSymbol {
  uint16_t mask;
  uint16_t first;
  uint32_t bits;
};
struct Meanings {
  std::array<LengthsOfSymbol, kSymbols> lengths;
  std::array<SourceOfSymbol, kSymbols> sources;
};
constexpr Meanings kMeanings = [] {
  Meanings all = {};
  for (size_t i = 0; i < kSymbols; ++i) {
    const NumberRange literals = kLiteralRanges[i / kLengthRanges];
    const auto bits = static_cast<uint32_t>(BitsAfterLengths(i));
    all.lengths[i] = {(1u << bits) - 1,
                      literals.first,
                      static_cast<uint16_t>((1u << literals.bits) - 1),
                      kMatchRanges[i % kLengthRanges].first,
                      literals.bits,
                      bits};
    const NumberRange source = SourceRange(i);
    all.sources[i] = {static_cast<uint16_t>((1u << source.bits) - 1),
                      source.first, source.bits};
  }
  return all;
}();

// At least 57 bits, from bit `at` of `in` on.
uint64_t BitsAt(const char* in, size_t at) {
  return DecodeFixed64(in + at / 8) >> at % 8;
}

// The bits after the code that `bits` begin with. `entry` is that of a Lookup.
template <typename Meaning>
size_t AfterCode(uint64_t bits, uint32_t entry, const Meaning& meaning) {
  return bits >> (entry - meaning.bits) % 64 & meaning.mask;
}

// Requires: `from` is not in the last kPiece bytes before `to`.
void CopyPieces(char* to, const char* from, size_t size) {
  size_t done = 0;
  do {
    std::memcpy(to + done, from + done, kPiece);
    std::memcpy(to + done + kPiece, from + done + kPiece, kPiece);
    done += 2 * kPiece;
  } while (__builtin_expect(done < size, 0));
}

// Repeats the `distance` bytes before `to`, which are fewer than kPiece. After
// a first part, a multiple of the distance is far enough for whole pieces.
[[gnu::noinline]] void Repeat(char* to, size_t distance, size_t size) {
  const size_t far = (kPiece + distance - 1) / distance * distance;
  const size_t first = std::min(size, far - distance);
  for (size_t i = 0; i < first; ++i) to[i] = *(to + i - distance);
  if (first < size) CopyPieces(to + first, to + first - far, size - first);
}

// Reads a varint of one to three bytes. Requires: as many are readable.
size_t ReadSize(const char*& in) {
  size_t size = 0;
  for (int shift = 0; shift < 21; shift += 7) {
    const auto byte = static_cast<uint8_t>(*in++);
    size |= size_t{byte & 0x7fu} << shift;
    if (byte < 0x80) break;
  }
  return size;
}

}  // namespace

[[gnu::cold]] FrameDecoder::FrameDecoder(const FrameDictionary& dictionary)
    : history_size_(dictionary.history.size()),
      is_flat_(dictionary.literals == kFlatCode) {
  const auto fill = [](const CodeLengths& lengths, auto bits_after, auto& to) {
    const std::array<uint16_t, kSymbols> codes = CodesOf(lengths);
    for (size_t i = 0; i < kSymbols; ++i) {
      const auto entry = static_cast<uint16_t>(
          i << 8 | static_cast<size_t>(lengths[i] + bits_after(i)));
      const size_t stride = size_t{1} << lengths[i];
      for (size_t at = codes[i]; at < to.size(); at += stride) to[at] = entry;
    }
  };
  fill(dictionary.literals, BitsAfterLiteral, literals_);
  fill(dictionary.lengths, BitsAfterLengths, lengths_);
  fill(dictionary.sources, BitsAfterSource, sources_);
  std::copy(dictionary.history.begin(), dictionary.history.end(),
            history_.begin());
}

void FrameDecoder::FetchCodes() const {
  if (!is_flat_) PrefetchLines(literals_.data(), sizeof literals_);
  PrefetchLines(lengths_.data(), sizeof lengths_ + sizeof sources_);
}

// Decodes whole rounds, so `out` needs room for one more.
inline bool FrameDecoder::DecodeLiterals(std::string_view in, Streams at,
                                         size_t count, char* out) const {
  if (is_flat_) {
    if (at.back() / 8 + count / kLiteralStreams > in.size()) return false;
    const auto stream = [&](size_t i) { return in.data() + at[i] / 8; };
    DecodeFlat({stream(0), stream(1), stream(2), stream(3)}, count, out);
    return true;
  }
  const size_t end = in.size() * 8;
  for (const char* const stop = out + count; out < stop;) {
    // The highest bit moves down with the others, and so counts them.
    std::array<uint64_t, kLiteralStreams> bits;
#pragma GCC unroll 4
    for (size_t stream = 0; stream < kLiteralStreams; ++stream) {
      if (at[stream] > end) return false;
      bits[stream] = BitsAt(in.data(), at[stream]) | uint64_t{1} << 63;
    }
#pragma GCC unroll 20
    for (size_t n = 0; n < kLiteralsAtOnce * kLiteralStreams; ++n) {
      uint64_t& stream = bits[n % kLiteralStreams];
      const uint32_t entry = literals_[stream % literals_.size()];
      out[n] = static_cast<char>(entry >> 8);
      stream >>= entry % 64;
      // Otherwise GCC collects the bytes for one store, which is slower.
      asm volatile("" ::: "memory");
    }
#pragma GCC unroll 4
    for (size_t stream = 0; stream < kLiteralStreams; ++stream) {
      at[stream] += static_cast<size_t>(__builtin_clzll(bits[stream]));
    }
    out += kLiteralsAtOnce * kLiteralStreams;
  }
  return true;
}

inline bool FrameDecoder::DecodeSteps(std::string_view in,
                                      std::string_view literals, size_t size,
                                      size_t wanted, char* out) const {
  const char* const history_end = history_.data() + history_size_;
  const char* literal = literals.data();
  // The two differences become negative if a step asks for too much.
  auto literals_left = static_cast<ptrdiff_t>(literals.size());
  auto matches_left = static_cast<ptrdiff_t>(size - literals.size());
  size_t at = 0;  // In bits of `in`.
  size_t done = 0;
  size_t distance = history_size_;
  while (matches_left > 0) {
    if (done >= wanted) return true;
    if (at / 8 >= in.size()) return false;
    uint64_t bits = BitsAt(in.data(), at);
    const uint32_t lengths = lengths_[bits % lengths_.size()];
    const LengthsOfSymbol& range = kMeanings.lengths[lengths >> 8];
    const size_t rest = AfterCode(bits, lengths, range);
    const size_t count = range.literals + (rest & range.literals_mask);
    const size_t match = range.match + (rest >> range.literals_bits);
    bits >>= lengths % 64;
    const uint32_t source = sources_[bits % sources_.size()];
    const SourceOfSymbol& place = kMeanings.sources[source >> 8];
    const size_t number = place.first + AfterCode(bits, source, place);
    at += (lengths + source) % 256;

    literals_left -= static_cast<ptrdiff_t>(count);
    matches_left -= static_cast<ptrdiff_t>(match);
    if ((literals_left | matches_left) < 0) return false;
    CopyPieces(out + done, literal, count);
    literal += count;
    done += count;

    const size_t reach = history_size_ + done;
    distance = Choose(source >> 8 == kSameDistance, distance, number);
    distance =
        Choose(source >> 8 >= kFirstHistorySymbol, reach - number, distance);
    if (distance - 1 >= reach) return false;
    if (distance < kPiece && distance <= done) [[unlikely]] {
      if (match <= distance) {
        std::memmove(out + done, out + done - distance, kPiece);
      } else {
        Repeat(out + done, distance, match);
      }
    } else {
      const char* const base = Choose(distance > done, history_end, out);
      CopyPieces(out + done, base + static_cast<ptrdiff_t>(done - distance),
                 match);
    }
    done += match;
  }
  std::memcpy(out + done, literal, static_cast<size_t>(literals_left));
  return (at + 7) / 8 == in.size();
}

bool FrameDecoder::Decode(std::string_view in, size_t size, size_t wanted,
                          char* out) const {
  const char* const end = in.data() + in.size();
  const char* from = in.data();
  const size_t count = ReadSize(from);
  Streams at = {};
  size_t steps_at = 0;
  for (size_t& stream : at) {
    if (from >= end) return false;
    stream = steps_at * 8;
    steps_at += ReadSize(from);
  }
  if (from > end || size > kMaxFrameBytes || count > size) return false;
  in = {from, end};
  std::array<char, kMaxFrameBytes + kOutputSlack> literals;
  return steps_at <= in.size() &&
         DecodeLiterals(in, at, std::min(count, wanted), literals.data()) &&
         DecodeSteps(in.substr(steps_at), {literals.data(), count}, size,
                     wanted, out);
}

}  // namespace lissom
