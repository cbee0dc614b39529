// FindCovers finds the range deletes of a new table that hide whole older
// tables (TableMetadata::covers). Later, such tables can be removed without
// reading them or the range deletes again.
#ifndef LISSOM_DB_OUTPUT_COVERS_H_
#define LISSOM_DB_OUTPUT_COVERS_H_

#include <vector>

#include "db/version/version.h"
#include "table/range_delete/range_deletes.h"

namespace lissom {

// Returns covers of whole tables of `version` that are older than the range
// deletes over them. There are at most 1024, with 64 KiB of keys, because they
// stay in memory and in the manifest. The space of other hidden tables comes
// back with later compactions. Requires: !ranges.empty(). Cost: for each table
// of `version` that overlaps the range deletes, a look at all covers so far.
std::vector<Cover> FindCovers(const Version& version,
                              const RangeDeletes& ranges);

// Makes the last cover that of all range deletes, if they have no gap. It may
// hide tables together with later ones (db/compaction/dead_tables.h).
// Requires: !ranges.empty().
void AddWholeCover(const RangeDeletes& ranges, std::vector<Cover>& covers);

// Does the table lie under the cover, and is it older?
bool IsUnder(const KeyOrder& order, const Cover& cover,
             const TableMetadata& table);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_COVERS_H_
