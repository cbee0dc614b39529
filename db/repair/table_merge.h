// Merges the tables of a column family whose levels are not known.
//
// No order of such tables is right for all keys: a deep table may have newer
// changes than one above it, for other keys. But the versions of one key keep
// the order of their sequences. So what a reader sees is written to tables of
// the last level. Range deletes and tombstones are applied and dropped. Merge
// operands are not folded, so no operator is needed. Values in blob files stay
// there. Operands that apply to a lost value are dropped: alone they would give
// a value that the key never had.
//
// Unlike a compaction it may meet one change twice. It takes it once, and
// reports the older table: that should have been removed. If the newer one has
// raised the sequence, this is noticed only below a bottommost table. Cost: as
// many tables are open as overlap at one key.
#ifndef LISSOM_DB_REPAIR_TABLE_MERGE_H_
#define LISSOM_DB_REPAIR_TABLE_MERGE_H_

#include <vector>

#include "absl/status/statusor.h"
#include "db/repair/repair_job.h"

namespace lissom {

// Returns the new tables, and removes those of `tables` that were new.
// Requires: `tables` are whole and of one family, and there is at least one.
absl::StatusOr<std::vector<SavedTable>> MergeSavedTables(
    RepairJob& job, std::vector<SavedTable> tables);

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_TABLE_MERGE_H_
