// The symbols of a frame, and the dictionary with which the frames of a table
// are compressed. table/FORMAT.md has the bytes, and README.md the reasons.
//
// A frame is a series of *steps*: each copies some literals, and then a *match*
// from earlier in the frame or from the *history* of the dictionary. The
// dictionary also says in which of two encodings its frames store their steps.
#ifndef LISSOM_TABLE_FRAMES_FRAME_FORMAT_H_
#define LISSOM_TABLE_FRAMES_FRAME_FORMAT_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "table/frames/prefix_code.h"

namespace lissom {

inline constexpr size_t kMaxFrameBytes = 16 << 10;  // Before compression.

enum class FrameEncoding : uint8_t {
  // Literals and steps have prefix codes. A symbol stands for a range of
  // numbers, and the bits after its code say which one.
  kCoded,
  // Each step has three bytes, and literals are stored as they are. Text takes
  // about 30% more space, and is decoded three to four times as fast.
  kFixed,
};

// A fixed step has, from its lowest bit: the number of its literals, the length
// of its match, and the position of the match in the history and the frame. If
// a length has all bits set, the real one is a varint among the literals.
inline constexpr size_t kFixedStepBytes = 3;
inline constexpr int kFixedMatchShift = 4;
inline constexpr int kFixedSourceShift = 9;
inline constexpr size_t kLongLiterals = 15;
inline constexpr size_t kLongMatch = 31;

// The literals take turns in this many streams of bits, which a processor
// decodes at the same time.
inline constexpr size_t kLiteralStreams = 4;

// With these limits, one load of 64 bits has five literals or a whole step.
inline constexpr int kLiteralCodeBits = 11;
inline constexpr int kLengthsCodeBits = 10;
inline constexpr int kSourceCodeBits = 10;

// The numbers from `first` on that `bits` bits can tell apart.
struct NumberRange {
  uint16_t first = 0;
  uint8_t bits = 0;
};

template <size_t kCount>
constexpr std::array<NumberRange, kCount> RangesFrom(
    uint32_t first, const std::array<uint8_t, kCount>& widths) {
  std::array<NumberRange, kCount> ranges;
  for (size_t i = 0; i < kCount; ++i) {
    ranges[i] = {static_cast<uint16_t>(first), widths[i]};
    first += 1u << widths[i];
  }
  return ranges;
}

// The symbol of a step's lengths is 16 times the range of its literals, plus
// the range of its match.
inline constexpr size_t kLengthRanges = 16;
inline constexpr size_t kMinMatchBytes = 4;
inline constexpr size_t kMaxMatchBytes = 1279;
inline constexpr auto kLiteralRanges = RangesFrom<kLengthRanges>(
    0, {0, 0, 0, 0, 0, 0, 1, 1, 1, 2, 3, 3, 5, 6, 8, 14});
inline constexpr auto kMatchRanges = RangesFrom<kLengthRanges>(
    kMinMatchBytes, {0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 3, 4, 4, 6, 7, 10});

// The symbol of a match's source says: at the same distance as the match
// before; at a distance, with four symbols for each power of two; or at a place
// in the history, which is the same for all uses of a phrase.
inline constexpr size_t kSameDistance = 0;
inline constexpr size_t kExactDistances = 16;
inline constexpr size_t kFirstHistorySymbol = 56;
inline constexpr int kHistoryPlaceBits = 6;
inline constexpr size_t kMaxHistoryBytes = (kSymbols - kFirstHistorySymbol)
                                           << kHistoryPlaceBits;

static_assert(kMaxHistoryBytes + kMaxFrameBytes <=
              size_t{1} << (8 * kFixedStepBytes - kFixedSourceShift));

constexpr NumberRange SourceRange(size_t symbol) {
  if (symbol < kExactDistances) return {static_cast<uint16_t>(symbol), 0};
  if (symbol >= kFirstHistorySymbol) {
    return {static_cast<uint16_t>((symbol - kFirstHistorySymbol)
                                  << kHistoryPlaceBits),
            kHistoryPlaceBits};
  }
  const auto bits = static_cast<uint8_t>(symbol / 4 - 2);
  return {static_cast<uint16_t>((4 + symbol % 4) << bits), bits};
}

// How many bits follow the code of a symbol.
constexpr int BitsAfterLiteral(size_t /*symbol*/) { return 0; }
constexpr int BitsAfterLengths(size_t symbol) {
  return kLiteralRanges[symbol / kLengthRanges].bits +
         kMatchRanges[symbol % kLengthRanges].bits;
}
constexpr int BitsAfterSource(size_t symbol) {
  return SourceRange(symbol).bits;
}

// As `?:`, but without a branch: which kind of match comes next is random.
template <typename T>
T Choose(bool first, T a, std::type_identity_t<T> b) {
  asm("" : "+r"(a), "+r"(b));
  return first ? a : b;
}

struct FrameDictionary {
  static constexpr uint32_t kMagic = 0x74636964;       // "dict"
  static constexpr uint32_t kFixedMagic = 0x32636964;  // "dic2"
  // The magic and the size of the whole.
  static constexpr size_t kHeaderBytes = 2 * sizeof(uint32_t);

  // Only kCoded has these three.
  CodeLengths literals = {};
  CodeLengths lengths = {};
  CodeLengths sources = {};
  std::string history;
  FrameEncoding encoding = FrameEncoding::kCoded;

  std::string Encode() const;
  // Accepts any bytes. nullopt: they are no dictionary.
  static std::optional<FrameDictionary> Decode(std::string_view bytes);
  // The size of the dictionary that begins with these kHeaderBytes. nullopt:
  // none begins so.
  static std::optional<uint32_t> SizeAt(const char* header);
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_FRAME_FORMAT_H_
