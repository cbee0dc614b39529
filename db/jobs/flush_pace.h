// FlushPace decides when a flush leaves out the default compression.
//
// Large values can be written several times as fast as one thread compresses
// them. Once writers have had to wait for such a flush, the next ones store
// their tables as they are, until there is time to spare again. A compaction
// compresses them later. With small entries this would gain little. Nor would
// it with values for split blocks, which are compressed only once.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_JOBS_FLUSH_PACE_H_
#define LISSOM_DB_JOBS_FLUSH_PACE_H_

#include <algorithm>
#include <cstdint>

#include "db/output/table_output.h"
#include "lissom/options.h"
#include "table/block/lone_entry.h"
#include "table/split_block.h"

namespace lissom {

class FlushPace {
 public:
  // Does it decide about the flush of a memtable of this size?
  static bool AppliesTo(const ColumnFamilyOptions& options, uint64_t bytes,
                        uint64_t entries) {
    constexpr uint64_t kLargeEntry = 256;
    const bool splits =
        SplitsBlocks(options) && options.expire_after == absl::ZeroDuration() &&
        bytes < kLargeEntryBytes * entries &&
        bytes >= 2 * std::max(SplitBlock::kMinValueBytes, options.block_size) *
                     entries;
    return bytes >= options.write_buffer_size.value_or(0) / 8 * 7 &&
           bytes >= kLargeEntry * entries && !splits &&
           options.compression == ColumnFamilyOptions().compression;
  }

  bool is_behind() const { return is_behind_; }
  // Such a flush of `flushed` bytes has ended, and newer memtables of the
  // family have `newer` bytes.
  void NoteFlush(uint64_t flushed, uint64_t newer) {
    constexpr uint64_t kSlowdown = 3;  // By compression.
    // Writes are slowed down from half a memtable on.
    is_behind_ = (is_behind_ ? kSlowdown * newer : newer) >= flushed / 2;
  }

 private:
  bool is_behind_ = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_FLUSH_PACE_H_
