// Removes chosen tables together with their keys, as RocksDB's
// DeleteFilesInRange does. It is the reverse of an ingestion, but it is no
// write: it has no sequence number, and snapshots lose the keys too.
#ifndef LISSOM_DB_INGEST_TABLE_REMOVAL_H_
#define LISSOM_DB_INGEST_TABLE_REMOVAL_H_

#include <cstdint>
#include <set>

#include "absl/status/status.h"
#include "db/ingest/ingester.h"

namespace lissom {

// Durably removes the tables of `family` with these numbers. A table stays if
// - it is in level 0 and not the oldest there, or a running compaction uses it;
// - an older table that stays overlaps it, because old values would come back;
// - the family has merge operands, and any memtable or any table that stays
//   overlaps it, because the result of an operand must never change
//   (db/read/fold_cache.h).
absl::Status RemoveTablesOf(const DbDeps& deps, const Family& family,
                            const std::set<uint64_t>& numbers);

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_TABLE_REMOVAL_H_
