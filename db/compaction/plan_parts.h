// CutPlan divides a compaction into parts that are merged at the same time.
// Each part is a range of keys, and all parts have about the same number of
// bytes. CutPlan does no I/O, and always divides the same plan in the same way.
// So the new tables are the same, whichever thread merges a part, and whenever
// it does.
#ifndef LISSOM_DB_COMPACTION_PLAN_PARTS_H_
#define LISSOM_DB_COMPACTION_PLAN_PARTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "db/compaction/compaction.h"

namespace lissom {

// Returns the first user key of each part except the first part, ascending.
// There are at most `most_parts` parts, and each has about `least_bytes` or
// more. All but the last one have about `most_bytes` or less. A part begins
// where a table of the plan begins. So tables that overlap completely cannot be
// divided. A merge within level 0 is never divided, because it makes one table.
// Neither is a step with a fixed end, because a repair needs a table from its
// last part, which might have none.
std::vector<std::string> CutPlan(const CompactionPlan& plan, size_t most_parts,
                                 uint64_t least_bytes,
                                 uint64_t most_bytes = UINT64_MAX);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_PLAN_PARTS_H_
