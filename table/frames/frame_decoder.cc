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

// As memmove, which compilers do not inline for this size.
void MoveTwoPieces(char* to, const char* from) {
  using Piece [[gnu::vector_size(kPiece)]] = char;
  Piece first;
  Piece second;
  std::memcpy(&first, from, kPiece);
  std::memcpy(&second, from + kPiece, kPiece);
  std::memcpy(to, &first, kPiece);
  std::memcpy(to + kPiece, &second, kPiece);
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

struct FixedStep {
  FixedStep(const char* stored, size_t history_size) {
    const uint32_t bits = DecodeFixed32(stored) & 0xffffff;
    literals = bits & kLongLiterals;
    match = bits >> kFixedMatchShift & kLongMatch;
    from = static_cast<ptrdiff_t>((bits >> kFixedSourceShift) - history_size);
  }

  size_t literals;
  size_t match;
  ptrdiff_t from;  // In the frame. It is negative in the history.
};

}  // namespace

[[gnu::cold]] FrameDecoder::FrameDecoder(const FrameDictionary& dictionary)
    : history_size_(dictionary.history.size()),
      encoding_(dictionary.encoding),
      is_flat_(dictionary.literals == kFlatCode) {
  std::ranges::copy(dictionary.history, history_.begin());
  if (encoding_ == FrameEncoding::kFixed) return;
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
}

void FrameDecoder::FetchCodes() const {
  if (encoding_ == FrameEncoding::kFixed) return;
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

bool FrameDecoder::DecodeCoded(std::string_view in, size_t size, size_t wanted,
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

// Takes steps until `stop` bytes are done, or up to one that has a long length,
// a match that overlaps itself, or a wrong source. Each takes two copies of a
// fixed size. It may pass the ends of the literals and of the frame by a step.
inline void FrameDecoder::TakeShortSteps(FixedCursor& cursor, size_t stop,
                                         char* out) const {
  const size_t history_size = history_size_;
  const char* const history_end = history_.data() + history_size;
  // Stores to `out` cannot change a copy, so its members stay in registers.
  FixedCursor at = cursor;
  while (at.step < at.end && at.done < stop && at.literal <= at.literals_end) {
    const FixedStep step(at.step, history_size);
    const size_t match_at = at.done + step.literals;
    if (step.literals == kLongLiterals) [[unlikely]]
      break;
    std::memcpy(out + at.done, at.literal, kPiece);
    if (step.match == kLongMatch) [[unlikely]]
      break;
    if (step.from + static_cast<ptrdiff_t>(step.match) >
        static_cast<ptrdiff_t>(match_at)) [[unlikely]]
      break;
    MoveTwoPieces(out + match_at,
                  Choose(step.from < 0, history_end, out) + step.from);
    at.step += kFixedStepBytes;
    at.literal += step.literals;
    at.done = match_at + step.match;
  }
  cursor = at;
}

// Requires: `at` is within the literals and the frame, and has a step left.
inline bool FrameDecoder::TakeAnyStep(FixedCursor& at, size_t size,
                                      char* out) const {
  FixedStep step(at.step, history_size_);
  at.step += kFixedStepBytes;
  if (step.literals == kLongLiterals) step.literals = ReadSize(at.literal);
  if (at.literals_end - at.literal < static_cast<ptrdiff_t>(step.literals) ||
      step.literals > size - at.done) {
    return false;
  }
  if (static_cast<size_t>(at.end - at.literal) >= step.literals + 2 * kPiece) {
    CopyPieces(out + at.done, at.literal, step.literals);
  } else {
    std::memcpy(out + at.done, at.literal, step.literals);
  }
  at.literal += step.literals;
  at.done += step.literals;
  if (step.match == kLongMatch) step.match = ReadSize(at.literal);
  const ptrdiff_t distance = static_cast<ptrdiff_t>(at.done) - step.from;
  if (distance <= 0 || step.match > std::min(size - at.done, kMaxMatchBytes))
    return false;
  if (step.from >= 0 && distance < static_cast<ptrdiff_t>(kPiece)) {
    Repeat(out + at.done, static_cast<size_t>(distance), step.match);
  } else {
    const char* const history_end = history_.data() + history_size_;
    CopyPieces(out + at.done,
               Choose(step.from < 0, history_end, out) + step.from, step.match);
  }
  at.done += step.match;
  return true;
}

bool FrameDecoder::DecodeFixed(std::string_view in, size_t size, size_t wanted,
                               char* out) const {
  FixedCursor at = {.literal = in.data(), .end = in.data() + in.size()};
  const size_t step_bytes = ReadSize(at.literal) * kFixedStepBytes;
  if (at.end - at.literal < static_cast<ptrdiff_t>(step_bytes) ||
      size > kMaxFrameBytes) {
    return false;
  }
  at.step = at.literals_end = at.end - step_bytes;
  // A short step reads one piece of literals, which may extend into the steps
  // and the slack. Its match must begin within the frame.
  const size_t stop = step_bytes + kInputSlack >= kPiece && size > kLongLiterals
                          ? std::min(wanted, size - kLongLiterals)
                          : 0;
  while (true) {
    TakeShortSteps(at, stop, out);
    if (at.literal > at.literals_end || at.done > size) return false;
    if (at.done >= wanted && wanted < size) return true;
    if (at.step == at.end) break;
    if (!TakeAnyStep(at, size, out)) return false;
  }
  const auto rest = static_cast<size_t>(at.literals_end - at.literal);
  if (rest != size - at.done) return false;
  std::memcpy(out + at.done, at.literal, rest);
  return true;
}

}  // namespace lissom
