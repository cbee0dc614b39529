// Pruning is the compaction filter that drops history below the cutoff. Of the
// versions of a key that are older than the cutoff, reads need only the newest.
//
// - A version is dropped if the same compaction has a newer version that is
//   below the cutoff too. A newer version elsewhere does not count, because it
//   may not be durable yet. Neither does one that is too new for a snapshot
//   that sees the older version.
// - A deletion is dropped if the whole family has no older version of its key.
//   The engine takes the versions of a key for unrelated entries, so an older
//   one may be in any table or memtable, even above the deletion. The older
//   versions in the same compaction count too, because a compaction is
//   installed in steps. So a deletion goes one compaction after them.
#ifndef LISSOM_SRC_ROCKSDB_TIMESTAMPS_PRUNING_H_
#define LISSOM_SRC_ROCKSDB_TIMESTAMPS_PRUNING_H_

#include <memory>

#include "lissom/compaction_filter.h"
#include "lissom/options.h"
#include "src/rocksdb/timestamps/history.h"

namespace lissom::rocksdb_c {

// Returns the factory for one column family. Its compactions keep everything
// until StartPruning, and again after the history is destroyed.
std::shared_ptr<CompactionFilterFactory> NewPruningFactory();

// Requires: the factory of `options` comes from NewPruningFactory.
void StartPruning(const ColumnFamilyOptions& options,
                  const std::shared_ptr<History>& history);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_TIMESTAMPS_PRUNING_H_
