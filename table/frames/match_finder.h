// MatchFinder divides the bytes of a frame into steps (frame_format.h). At
// every second place it tries two sources, and takes the longer match: the last
// place in the frame with the same hash, and one in the history. It leaves out
// short matches, which also makes the frame quicker to decode. For fixed steps
// it takes shorter ones, because their literals cost a whole byte each.
//
// In many tables an entry is like the one before it. Then a search *by rows* is
// as good, and faster: it lays each entry over its neighbour,
// once from the beginning and once from the end, and compares 32 places at
// once.
//
// The result depends only on the history and on the frames so far.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_FRAMES_MATCH_FINDER_H_
#define LISSOM_TABLE_FRAMES_MATCH_FINDER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "table/frames/frame_format.h"

namespace lissom {

class MatchFinder {
 public:
  // A coded step as it is stored: two symbols, and the bits after each.
  struct Step {
    uint32_t lengths_rest;
    uint16_t source_rest;
    uint8_t lengths;
    uint8_t source;
  };
  // Valid until the next Find. 64 bytes behind the literals are readable.
  struct Found {
    std::span<const Step> steps;
    std::span<const uint8_t> literals;
  };

  // Requires: at most kMaxHistoryBytes.
  explicit MatchFinder(std::string_view history);

  // With `rows`, the sizes of the frame's entries, it searches by rows.
  // Requires: at most kMaxFrameBytes.
  Found Find(std::string_view frame, std::span<const uint32_t> rows = {});
  // The same search for FrameEncoding::kFixed. It writes the literals and then
  // the steps to `out`, and may change 32 bytes behind them.
  struct Written {
    char* end;
    size_t steps;
  };
  Written WriteFixed(std::string_view frame, std::span<const uint32_t> rows,
                     char* out);

 private:
  static constexpr int kHashBits = 12;
  static constexpr size_t kSlack = 32;  // For loads and copies of whole words.

  // Places are those of window_.
  struct Match {
    size_t from = 0;
    size_t size = 0;
  };

  // How far the steps of a frame have come, in each encoding. A match is found
  // where kEqualBytes are equal.
  struct CodedProgress {
    static constexpr size_t kEqualBytes = 6;
    Step* step;
    char* literal;
    size_t done;      // The place up to which they reach.
    size_t distance;  // Of the last match.
  };
  struct FixedProgress {
    static constexpr size_t kEqualBytes = 5;
    char* step;
    char* literal;
    size_t done;
  };

  static size_t Hash(const char* at);
  // Adds all steps of the frame, and the literals after the last one.
  template <typename Progress>
  void Search(std::string_view frame, std::span<const uint32_t> rows,
              Progress& progress);
  // Adds the matches that begin before `stop`. The frame ends at `end`.
  template <typename Progress>
  void SearchByHashes(size_t stop, size_t end, Progress& progress);
  // These add the matches of all entries but the first.
  template <typename Progress>
  void SearchRows(std::span<const uint32_t> rows, size_t end,
                  Progress& progress) const;
  template <typename Progress>
  void SearchEqualRows(size_t row, size_t end, Progress& progress) const;
  // Follows a match whose end is not known yet.
  void Extend(size_t at, size_t end, Match& match) const;
  // Copies `count` literals from the place `from`, and returns their end.
  char* CopyLiterals(size_t from, size_t count, char* to) const;
  // Both add a step for a match at `at`. `kOftenSame`: most matches have the
  // distance of the one before them.
  template <bool kOftenSame = false>
  void AddStep(size_t at, const Match& match, CodedProgress& progress) const;
  template <bool kOftenSame = false>
  void AddStep(size_t at, const Match& match, FixedProgress& progress) const;
  // Adds a step for a match of `size` bytes, at the same distance as before.
  void AddLengths(size_t at, size_t size, CodedProgress& progress) const;
  // Gives the last step its source.
  void SetSource(size_t at, const Match& match, CodedProgress& progress) const;
  Match MatchAround(size_t first, size_t second, size_t done, size_t& at,
                    size_t end) const;

  const size_t history_size_;
  // The history, and then the frame.
  std::array<char, kMaxHistoryBytes + kMaxFrameBytes + 2 * kSlack> window_ = {};
  // By hash. Places of earlier frames are only wrong guesses, so they stay.
  struct Places {
    uint16_t in_frame;
    uint16_t in_history;
  };
  std::array<Places, size_t{1} << kHashBits> places_ = {};
  std::array<Step, kMaxFrameBytes / kMinMatchBytes> steps_ = {};
  std::array<uint8_t, kMaxFrameBytes + 2 * kSlack> literals_ = {};
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_MATCH_FINDER_H_
