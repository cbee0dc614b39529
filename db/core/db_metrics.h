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

// Adds those of the levels, the tables and the block cache. If there are
// several trees, the values are their sums, but a score is that of the tree
// which needs a compaction most. Requires: memtable_entries is set, and there
// is a tree.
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
