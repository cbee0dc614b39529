// A data block is hot if reads have found it in the cache. When a compaction
// rewrites its keys, the new blocks with these keys, its successors, take its
// place. Otherwise each compaction would turn the next read of each hot key
// into a miss.
//
// Compactions may follow each other faster than a hot block is read. So a block
// that was not read since it took the place of another is still hot, for a few
// compactions (CachedBlock::renewals).
//
// These functions count neither hits nor misses.
#ifndef LISSOM_TABLE_HOT_BLOCKS_H_
#define LISSOM_TABLE_HOT_BLOCKS_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "table/table_reader.h"

namespace lissom {

struct HotBlock {
  std::string first_key;  // User keys.
  std::string last_key;
  // 1 to CachedBlock::kMaxRenewals. It has the latter if it was read.
  uint8_t renewals = 0;
};

// Removes the data blocks of a table from the cache, in the order of their
// keys, and calls `visit` for each one that was hot. It ends at the first
// error of `visit`. Reads no file.
absl::Status TakeHotBlocks(
    const TableReader& table,
    absl::FunctionRef<absl::Status(const HotBlock&)> visit);

// Puts the successors of `hot` that are in `table` into the cache. Does nothing
// if there are more than a few: it is not known which of its keys were read, so
// most of these blocks would be read in vain.
absl::Status CacheSuccessors(const TableReader& table, const HotBlock& hot);

}  // namespace lissom

#endif  // LISSOM_TABLE_HOT_BLOCKS_H_
