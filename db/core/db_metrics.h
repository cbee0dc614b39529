// What writable and read-only databases report about themselves in the same
// way.
#ifndef LISSOM_DB_CORE_DB_METRICS_H_
#define LISSOM_DB_CORE_DB_METRICS_H_

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "db/read/reader.h"
#include "db/read/snapshot_list.h"
#include "db/version/version.h"
#include "lissom/db.h"
#include "lissom/metrics.h"
#include "lissom/options.h"

namespace lissom {

// The tables of a column family.
struct MeasuredTree {
  std::shared_ptr<const Version> version;
  ColumnFamilyOptions options;  // A copy: SetOptions may change them.
  std::shared_ptr<const BlockCache> cache = nullptr;  // Null: the database's.
};

// Adds the tables of one column family to the sums in `metrics`. A score is
// that of the family which needs a compaction most, and the base level is that
// of the first family.
//
// Live bytes: the bytes of tables that overlap no table of a deeper level. All
// other tables are assumed to have only newer values for keys of deeper levels.
// If tables of level 0 overlap, only the largest one counts. Keys: the entries,
// minus two for each tombstone (the tombstone itself and the entry that it
// hides). Cost: a search in each deeper level for each table.
void AddVersionMetrics(const Version& version,
                       const ColumnFamilyOptions& options, Metrics* metrics);

// Calls AddVersionMetrics for each tree, and adds the metrics of the open
// tables and the block caches. Requires: memtable_entries is set, because these
// entries are counted as keys, too.
void AddTreeMetrics(std::span<const MeasuredTree> trees,
                    const TableSource& source, Metrics* metrics);

// Adds those of snapshots and iterators.
void AddReaderMetrics(SnapshotList& snapshots, const Reader& reader,
                      Metrics* metrics);

// Appends the tables of a version as DB::GetLiveTables shows them: by level,
// and in each level in its order. Reads no file.
void AddLiveTables(const Version& version, std::string_view family_name,
                   std::vector<LiveTable>* tables);

}  // namespace lissom

#endif  // LISSOM_DB_CORE_DB_METRICS_H_
