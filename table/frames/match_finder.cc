#include "table/frames/match_finder.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

#include <algorithm>
#include <bit>
#include <cstring>

#include "util/check.h"
#include "util/coding.h"

namespace lissom {
namespace {

// The range of each length up to kLongestListed. All longer ones are in the
// last range.
constexpr size_t kLongestListed = 384;
constexpr auto RangeOfEach(
    const std::array<NumberRange, kLengthRanges>& ranges) {
  std::array<uint8_t, kLongestListed + 1> result = {};
  for (uint8_t range = 0; range < kLengthRanges; ++range) {
    std::fill(result.begin() + ranges[range].first, result.end(), range);
  }
  return result;
}
constexpr auto kRangeOfLiterals = RangeOfEach(kLiteralRanges);
constexpr auto kRangeOfMatch = RangeOfEach(kMatchRanges);

// Has a bit for each of the first 32 bytes that are equal.
uint64_t EqualPlaces(const char* a, const char* b) {
#ifdef __SSE2__
  const auto equal = [&](size_t at) {
    return static_cast<uint64_t>(_mm_movemask_epi8(_mm_cmpeq_epi8(
        _mm_loadu_si128(reinterpret_cast<const __m128i*>(a + at)),
        _mm_loadu_si128(reinterpret_cast<const __m128i*>(b + at)))));
  };
  return equal(0) | equal(16) << 16;
#else
  constexpr uint64_t kLowBits = 0x7f7f7f7f7f7f7f7f;
  uint64_t places = 0;
  for (size_t at = 0; at < 32; at += sizeof(uint64_t)) {
    const uint64_t differ = DecodeFixed64(a + at) ^ DecodeFixed64(b + at);
    // The highest bit of each equal byte. The product puts them side by side.
    const uint64_t equal =
        ~(((differ & kLowBits) + kLowBits) | differ | kLowBits);
    places |= equal * 0x0002040810204081 >> 56 << at;
  }
  return places;
#endif
}

// Of such bits, keeps those at which a match can begin.
uint64_t MatchStarts(uint64_t places) {
  static_assert(kMinMatchBytes == 4);
  places &= places >> 1;
  return places & places >> 2;
}

// How many of the first 32 bytes are equal, before one differs.
size_t EqualBytes(const char* a, const char* b) {
#ifdef __SSE2__
  return static_cast<size_t>(std::countr_one(EqualPlaces(a, b)));
#else
  for (size_t at = 0; at < 32; at += sizeof(uint64_t)) {
    const uint64_t differ = DecodeFixed64(a + at) ^ DecodeFixed64(b + at);
    if (differ != 0) {
      return at + static_cast<size_t>(std::countr_zero(differ)) / 8;
    }
  }
  return 32;
#endif
}

// Writes `length` as a varint if it is at least `limit`, and returns the end.
// Which lengths are long is random, so only those of several bytes branch.
[[gnu::always_inline]] inline char* AddIfLong(size_t length, size_t limit,
                                              char* to) {
  if (length >= 0x80) [[unlikely]]
    return EncodeVarint64(to, length);
  *to = static_cast<char>(length);
  return to + (length >= limit ? 1 : 0);
}

}  // namespace

// Of five bytes: most matches of four cost as many bits as their literals.
inline size_t MatchFinder::Hash(const char* at) {
  return (DecodeFixed64(at) << 24) * 0x9e3779b97f4a7c15u >> (64 - kHashBits);
}

MatchFinder::MatchFinder(std::string_view history)
    : history_size_(history.size()) {
  LISSOM_DCHECK(history.size() <= kMaxHistoryBytes);
  std::copy(history.begin(), history.end(), window_.begin());
  // Backwards, so that the first of equal places wins.
  for (size_t at = history_size_; at-- > 0;) {
    places_[Hash(&window_[at])].in_history = static_cast<uint16_t>(at);
  }
}

[[gnu::always_inline]] inline char* MatchFinder::CopyLiterals(size_t from,
                                                              size_t count,
                                                              char* to) const {
  std::memcpy(to, window_.data() + from, kSlack);
  for (size_t i = kSlack; i < count; i += kSlack) {
    std::memcpy(to + i, window_.data() + from + i, kSlack);
  }
  return to + count;
}

[[gnu::always_inline]] inline void MatchFinder::AddLengths(
    size_t at, size_t size, CodedProgress& progress) const {
  const size_t literals = at - progress.done;
  progress.literal = CopyLiterals(progress.done, literals, progress.literal);
  progress.done = at + size;
  const size_t of_literals =
      kRangeOfLiterals[std::min(literals, kLongestListed)];
  const size_t of_match = kRangeOfMatch[std::min(size, kLongestListed)];
  const NumberRange range = kLiteralRanges[of_literals];
  *progress.step++ = {
      .lengths_rest = static_cast<uint32_t>(
          (literals - range.first) | (size - kMatchRanges[of_match].first)
                                         << range.bits),
      .source_rest = 0,
      .lengths = static_cast<uint8_t>(of_literals * kLengthRanges + of_match),
      .source = kSameDistance};
}

[[gnu::always_inline]] inline void MatchFinder::SetSource(
    size_t at, const Match& match, CodedProgress& progress) const {
  const size_t distance = at - match.from;
  const auto width = static_cast<size_t>(std::bit_width(distance));
  const size_t bits = Choose(distance < kExactDistances, size_t{0}, width - 3);
  const size_t in_frame =
      Choose(bits == 0, distance, 4 * (bits + 1) + (distance >> bits));
  const bool is_history = match.from < history_size_;
  const bool is_same = distance == progress.distance;
  const size_t source =
      Choose(is_history,
             kFirstHistorySymbol + (match.from >> kHistoryPlaceBits), in_frame);
  const size_t source_rest =
      Choose(is_history, match.from % (size_t{1} << kHistoryPlaceBits),
             distance % (size_t{1} << bits));
  Step& step = progress.step[-1];
  step.source_rest =
      static_cast<uint16_t>(Choose(is_same, size_t{0}, source_rest));
  step.source = static_cast<uint8_t>(Choose(is_same, kSameDistance, source));
  progress.distance = distance;
}

template <bool kOftenSame>
[[gnu::always_inline]] inline void MatchFinder::AddStep(
    size_t at, const Match& match, CodedProgress& progress) const {
  AddLengths(at, match.size, progress);
  if (!kOftenSame || progress.distance != at - match.from)
    SetSource(at, match, progress);
}

template <bool kOftenSame>
[[gnu::always_inline]] inline void MatchFinder::AddStep(
    size_t at, const Match& match, FixedProgress& progress) const {
  const size_t literals = at - progress.done;
  char* to = AddIfLong(literals, kLongLiterals, progress.literal);
  to = CopyLiterals(progress.done, literals, to);
  progress.literal = AddIfLong(match.size, kLongMatch, to);
  progress.done = at + match.size;
  EncodeFixed32(progress.step,
                static_cast<uint32_t>(std::min(literals, kLongLiterals) |
                                      std::min(match.size, kLongMatch)
                                          << kFixedMatchShift |
                                      match.from << kFixedSourceShift));
  progress.step += kFixedStepBytes;
}

inline void MatchFinder::Extend(size_t at, size_t end, Match& match) const {
  const size_t most = std::min(end - at, kMaxMatchBytes);
  for (size_t more = kSlack; more == kSlack && match.size < most;
       match.size += more) {
    more = EqualBytes(&window_[match.from + match.size],
                      &window_[at + match.size]);
  }
  match.size = std::min(match.size, most);
}

// With only one distance, one comparison serves all matches in 64 bytes.
template <typename Progress>
[[gnu::always_inline]] inline void MatchFinder::SearchEqualRows(
    size_t row, size_t end, Progress& progress) const {
  constexpr size_t kWidth = 2 * kSlack;
  for (size_t base = std::max(progress.done, history_size_ + row);
       base + kMinMatchBytes <= end;
       base = std::max(progress.done, base + kWidth - kMinMatchBytes + 1)) {
    const char* const here = &window_[base];
    uint64_t places = EqualPlaces(here - row, here) |
                      EqualPlaces(here + kSlack - row, here + kSlack) << kSlack;
    if (end - base < kWidth) places &= (uint64_t{1} << (end - base)) - 1;
    const uint64_t starts = MatchStarts(places);
    // The first and the last bit of each run of starts.
    uint64_t lasts = starts & ~(starts >> 1);
    for (uint64_t firsts = starts & ~(starts << 1); firsts != 0;
         firsts &= firsts - 1, lasts &= lasts - 1) {
      const auto first = static_cast<size_t>(__builtin_ctzll(firsts));
      const size_t stop =
          static_cast<size_t>(__builtin_ctzll(lasts)) + kMinMatchBytes;
      const size_t at = base + first;
      Match match = {.from = at - row, .size = stop - first};
      if (stop == kWidth) Extend(at, end, match);
      AddStep</*kOftenSame=*/true>(at, match, progress);
    }
  }
}

// The size of an entry is the distance for its end, and for the beginning of
// the next one.
template <typename Progress>
[[gnu::always_inline]] inline void MatchFinder::SearchRows(
    std::span<const uint32_t> rows, size_t end, Progress& progress) const {
  const char* const window = window_.data();
  const uint32_t* row = rows.data();
  size_t row_end = history_size_ + *row;
  for (size_t at = std::max(progress.done, row_end);
       at + kMinMatchBytes <= end;) {
    while (at >= row_end) row_end += *++row;
    const auto equal_at = [&](size_t distance) {
      return distance - 1 < at - history_size_
                 ? EqualPlaces(window + at - distance, window + at)
                 : 0;
    };
    const uint64_t of_front = equal_at(row[-1]);
    const uint64_t of_back = equal_at(row[0]);
    const uint64_t starts = MatchStarts(of_front) | MatchStarts(of_back);
    if (starts == 0) {
      at += kSlack - kMinMatchBytes + 1;
      continue;
    }
    const auto skipped = static_cast<size_t>(__builtin_ctzll(starts));
    at += skipped;
    if (at + kMinMatchBytes > end) return;
    const int front = __builtin_ctzll(~of_front >> skipped);
    const int back = __builtin_ctzll(~of_back >> skipped);
    Match match = {.from = at - Choose(front >= back, row[-1], row[0]),
                   .size = static_cast<size_t>(std::max(front, back))};
    if (skipped + match.size == kSlack) Extend(at, end, match);
    match.size = std::min(match.size, end - at);
    AddStep(at, match, progress);
    at = progress.done;
  }
}

// Follows the better of two sources to its end, and for up to seven bytes
// backwards, which moves `at`. The result is empty if it cannot be used.
[[gnu::always_inline]] inline MatchFinder::Match MatchFinder::MatchAround(
    size_t first, size_t second, size_t done, size_t& at, size_t end) const {
  constexpr size_t kWord = sizeof(uint64_t);
  const char* const window = window_.data();
  const size_t of_first = EqualBytes(window + first, window + at);
  const size_t of_second = EqualBytes(window + second, window + at);
  Match match = {.from = Choose(of_first >= of_second, first, second),
                 .size = std::max(of_first, of_second)};
  if (match.size == kSlack) Extend(at, end, match);
  // A match stays on its side of the history's end. On the other side, these
  // differences wrap around.
  match.size = std::min(std::min(match.size, end - at) - 1,
                        history_size_ - match.from - 1) +
               1;
  const size_t room_before = match.from - history_size_;
  if (match.size < kMinMatchBytes || match.from >= at) [[unlikely]]
    return {};
  if (match.from < kWord) [[unlikely]]
    return match;
  const uint64_t differ = DecodeFixed64(window + at - kWord) ^
                          DecodeFixed64(window + match.from - kWord);
  const auto equal = static_cast<size_t>(__builtin_clzll(differ | 1)) / 8;
  const size_t back =
      std::min(std::min(equal, at - done),
               std::min(room_before, kMaxMatchBytes - match.size));
  at -= back;
  return {.from = match.from - back, .size = match.size + back};
}

template <typename Progress>
[[gnu::always_inline]] inline void MatchFinder::SearchByHashes(
    size_t stop, size_t end, Progress& progress) {
  constexpr size_t kEqualBytes = Progress::kEqualBytes;
  // After each 2^kHaste bytes without a match, it leaves out one more place at
  // a time. Digests and compressed bytes then cost little.
  constexpr int kHaste = 4;
  const char* const window = window_.data();
  for (size_t at = history_size_; at + kEqualBytes <= stop;) {
    const uint64_t word = DecodeFixed64(window + at);
    const auto differ = [&](size_t from) {
      return (DecodeFixed64(window + from) ^ word) << (64 - 8 * kEqualBytes);
    };
    Places& places = places_[Hash(window + at)];
    const size_t in_history = places.in_history;
    const size_t in_value =
        Choose(places.in_frame < at, size_t{places.in_frame}, in_history);
    places.in_frame = static_cast<uint16_t>(at);
    places_[Hash(window + at + 1)].in_frame = static_cast<uint16_t>(at + 1);
    Match match;
    if (std::min(differ(in_history), differ(in_value)) == 0) {
      match = MatchAround(in_history, in_value, progress.done, at, end);
    }
    if (match.size == 0) {
      at += 2 + ((at - progress.done) >> kHaste);
      continue;
    }
    AddStep(at, match, progress);
    at = progress.done;
  }
}

template <typename Progress>
[[gnu::always_inline]] inline void MatchFinder::Search(
    std::string_view frame, std::span<const uint32_t> rows,
    Progress& progress) {
  LISSOM_DCHECK(frame.size() <= kMaxFrameBytes);
  const size_t begin = history_size_;
  const size_t end = begin + frame.size();
  std::copy(frame.begin(), frame.end(), window_.data() + begin);
  if (rows.size() < 2) {
    SearchByHashes(end, end, progress);
  } else {
    SearchByHashes(begin + rows.front(), end, progress);
    if (std::equal(rows.begin() + 1, rows.end(), rows.begin())) {
      SearchEqualRows(rows.front(), end, progress);
    } else {
      SearchRows(rows, end, progress);
    }
  }
  const size_t rest = end - progress.done;
  std::memcpy(progress.literal, window_.data() + progress.done, rest);
  progress.literal += rest;
}

MatchFinder::Found MatchFinder::Find(std::string_view frame,
                                     std::span<const uint32_t> rows) {
  char* const literals = reinterpret_cast<char*>(literals_.data());
  CodedProgress progress = {.step = steps_.data(),
                            .literal = literals,
                            .done = history_size_,
                            .distance = history_size_};
  Search(frame, rows, progress);
  return {.steps = {steps_.data(), progress.step},
          .literals = {literals_.data(),
                       static_cast<size_t>(progress.literal - literals)}};
}

MatchFinder::Written MatchFinder::WriteFixed(std::string_view frame,
                                             std::span<const uint32_t> rows,
                                             char* out) {
  char* const steps = reinterpret_cast<char*>(steps_.data());
  FixedProgress progress = {
      .step = steps, .literal = out, .done = history_size_};
  Search(frame, rows, progress);
  return {
      .end = std::copy(steps, progress.step, progress.literal),
      .steps = static_cast<size_t>(progress.step - steps) / kFixedStepBytes};
}

}  // namespace lissom
