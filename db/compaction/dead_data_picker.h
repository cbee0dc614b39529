// Picks compactions for data that nobody needs any more, but that make no level
// due. The functions here do no I/O.
//
// A table is compacted if
// - it is in level 0, whose tombstones are a quarter of all values of a tree of
//   at least 16 MiB before compression;
// - a quarter of it, and at least 1 MiB, was kept for snapshots that are gone;
// - it has values that a compaction kept from its filter, and no snapshot sees
//   them any more.
// While writes wait for space, one tombstone, one version that was kept for a
// snapshot, or one expired value is enough.
//
// Repeated plans come to an end: each takes a table to a deeper level, or
// removes the cause for which it was picked.
#ifndef LISSOM_DB_COMPACTION_DEAD_DATA_PICKER_H_
#define LISSOM_DB_COMPACTION_DEAD_DATA_PICKER_H_

#include <cstddef>
#include <optional>
#include <span>

#include "db/compaction/compaction.h"
#include "db/compaction/fit_plan.h"
#include "db/compaction/leveled_picker.h"
#include "db/compaction/plan_maker.h"

namespace lissom {

// Returns a plan that is free and fits, if one is due.
std::optional<CompactionPlan> PickDeadData(const PlanMaker& maker,
                                           const PickContext& context,
                                           const CompactionSpace& space);

// How many of the ascending `snapshots` do not see `sequence`. It can only
// fall.
size_t SnapshotsBefore(SequenceNumber sequence,
                       std::span<const SequenceNumber> snapshots);

// Makes `again` early enough for the tables that wait for the end of snapshots.
void AwaitDeadData(const Version& version, const PickContext& context,
                   PickAgain& again);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_DEAD_DATA_PICKER_H_
