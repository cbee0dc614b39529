// EntryEstimate guesses where the entries of a data block are, without reading
// the block. So a read can prefetch an entry together with the beginning of its
// block, and waits for memory once, not twice.
//
// It assumes that all blocks and all entries have the mean size. If they do
// not, the wrong lines are prefetched. Nothing is ever read at a guessed place.
// Threads: immutable.
#ifndef LISSOM_TABLE_BLOCK_ENTRY_ESTIMATE_H_
#define LISSOM_TABLE_BLOCK_ENTRY_ESTIMATE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "table/block/data_block.h"
#include "util/memory/prefetch.h"

namespace lissom {

class EntryEstimate {
 public:
  // The mean size of a block, and its mean number of entries. Both come from a
  // file, so any numbers are accepted.
  EntryEstimate(uint32_t block_bytes, uint32_t entries)
      : entries_(std::clamp(entries, 1u, kMaxEntries)),
        header_(kFixedBytes + size_t{entries_} * kBytesForEach),
        entry_bytes_(block_bytes > header_
                         ? static_cast<uint32_t>(block_bytes - header_) /
                               entries_
                         : 0) {}

  // Are the entries so far apart that the processor does not prefetch the next
  // one by itself?
  bool large() const { return entry_bytes_ >= DataBlock::kLargeEntrySize; }

  // Calls visit(offset) for the places where the entry of a key probably is.
  // `share`, from 0 to 1, says how many of the block's entries are before the
  // key. Offsets are from the beginning of the block's bytes.
  template <typename Visit>
  void ForEntry(float share, Visit visit) const {
    const auto index =
        std::min(static_cast<uint32_t>(share * static_cast<float>(entries_)),
                 entries_ - 1);
    if (large()) {
      const uint32_t end = std::min(index + 2, entries_);
      for (uint32_t i = std::max(index, 1u) - 1; i < end; ++i) {
        visit(OffsetOf(i));
      }
      return;
    }
    // Keys are not evenly spaced, so the entry may be a neighbour of this one.
    const size_t at = OffsetOf(index);
    const size_t first = at - std::min(at, 2 * kCacheLine);
    for (size_t line = 0; line < 6; ++line) visit(first + line * kCacheLine);
  }

  // Calls visit(offset) for the beginnings of the first entries.
  template <typename Visit>
  void ForEachEntry(Visit visit) const {
    constexpr uint32_t kMax = 16;  // The error grows with the index.
    for (uint32_t i = 0; i < std::min(entries_, kMax); ++i) visit(OffsetOf(i));
  }

 private:
  static constexpr uint32_t kMaxEntries = 1 << 24;  // Still exact as a float.
  // Before the entries: the header and a usual prefix, and for each entry a
  // tag, an offset and a usual trailer.
  static constexpr size_t kFixedBytes = DataBlockLayout::kHeaderSize + 8;
  static constexpr size_t kBytesForEach = 6;

  size_t OffsetOf(uint32_t i) const {
    return header_ + size_t{i} * entry_bytes_;
  }

  const uint32_t entries_;
  const size_t header_;
  const uint32_t entry_bytes_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_ENTRY_ESTIMATE_H_
