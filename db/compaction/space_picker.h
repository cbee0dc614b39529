// Picks a compaction that frees disk space or makes level 0 shorter. It is used
// if disk space is short, or if the leveled policy has no plan that can run,
// because the disk has no space for it or a damaged table blocks it. The
// functions here do no I/O.
#ifndef LISSOM_DB_COMPACTION_SPACE_PICKER_H_
#define LISSOM_DB_COMPACTION_SPACE_PICKER_H_

#include <optional>

#include "db/compaction/compaction.h"
#include "db/compaction/fit_plan.h"
#include "db/compaction/plan_maker.h"

namespace lissom {

// Returns the plan that frees the most bytes for each byte that it writes. This
// is an estimate from the metadata of the tables: a tombstone frees an entry of
// average size in a deeper level, and some of the values do so, too. The
// shorter the disk space is, the less a plan has to free. After the last such
// plan, all entries that may hide others are in the last level.
std::optional<CompactionPlan> PickForSpace(const PlanMaker& maker,
                                           const CompactionSpace& space);

// Returns a plan that merges the newest tables of level 0 into one.
std::optional<CompactionPlan> PickLevel0Merge(const PlanMaker& maker,
                                              const CompactionSpace& space);

// A table can be compacted only while as many bytes are free. So this returns a
// plan that splits an ingested or flushed table if it has more than a tenth of
// the space, unless it is small beside `usual_bytes`. If that does not fit, it
// trims an ingested table of more than `trim_above` bytes.
std::optional<CompactionPlan> PickOversized(const PlanMaker& maker,
                                            const CompactionSpace& space,
                                            uint64_t usual_bytes,
                                            uint64_t trim_above = UINT64_MAX);

// Of the tables and the free bytes. Puts leave a fifth free, so two tables of
// this size can always be merged.
uint64_t TenthOfSpace(const Version& version, const CompactionSpace& space);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_SPACE_PICKER_H_
