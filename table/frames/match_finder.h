// MatchFinder divides the bytes of a frame into steps (frame_format.h). At
// every second place it tries two sources, and takes the longer match: the last
// place in the frame with the same hash, and one in the history. It leaves out
// short matches, which also makes the frame quicker to decode.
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
  // A step as it is stored: two symbols, and the bits after each.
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

 private:
  static constexpr int kHashBits = 12;
  static constexpr size_t kSlack = 32;  // For loads and copies of whole words.

  // Places are those of window_.
  struct Match {
    size_t from = 0;
    size_t size = 0;
  };

  // How far the steps of a frame have come.
  struct Progress {
    Step* step;
    uint8_t* literal;
    size_t done;      // The place up to which they reach.
    size_t distance;  // Of the last match.
  };

  static size_t Hash(const char* at);
  // Adds the matches that begin before `stop`. The frame ends at `end`.
  void SearchByHashes(size_t stop, size_t end, Progress& progress);
  // These add the matches of all entries but the first.
  void SearchRows(std::span<const uint32_t> rows, size_t end,
                  Progress& progress) const;
  void SearchEqualRows(size_t row, size_t end, Progress& progress) const;
  // Follows a match whose end is not known yet.
  void Extend(size_t at, size_t end, Match& match) const;
  // Adds a step for a match of `size` bytes, at the same distance as before.
  void AddLengths(size_t at, size_t size, Progress& progress) const;
  // Gives the last step its source.
  void SetSource(size_t at, const Match& match, Progress& progress) const;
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
