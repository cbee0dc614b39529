// Shortcuts let a compaction of level 0 write some ranges of keys directly into
// the level below the base level. The functions here do no I/O.
//
// Usually level 0 makes the base level too large, so that some of the new
// tables are merged into the next level at once. A shortcut does not write
// these tables. The plan runs in steps (steps.h), and the step of a
// shortcut merges three levels:
//
//   L0    [a-----------------z]
//   L5    [a-f]   [g-m]   [n-z]     [g-m] is large for what it overlaps
//   L6    [a-f]   [g-m]   [n-z]
//
//   step 1   L0[..g)  + L5[a-f]            ->  L5
//   step 2   L0[g..n) + L5[g-m] + L6[g-m]  ->  L6
//   step 3   L0[n..)  + L5[n-z]            ->  L5
//
// No table of the two lower levels extends across an end of a shortcut. The
// ranges are those that the leveled policy would compact next: the ones with
// the most bytes in the base level for each byte below. There are as many as
// will probably keep the base level at its target.
#ifndef LISSOM_DB_COMPACTION_SHORTCUTS_H_
#define LISSOM_DB_COMPACTION_SHORTCUTS_H_

#include <cstdint>

#include "db/compaction/plan_maker.h"

namespace lissom {

// Adds shortcuts to a plan, if they will probably save work, and raises its
// budget by their tables. The plan stays free, and its budget stays within
// `target_budget`. Cost: it sorts the tables that the plan overlaps in two
// levels. Requires: the plan is free, and has not begun.
void AddShortcuts(const PlanMaker& maker, uint64_t target_budget,
                  CompactionPlan& plan);

// Returns the next step: the first shortcut, or the keys before it.
// Requires: the plan has shortcuts.
CompactionPlan StepWithShortcuts(const CompactionPlan& plan);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_SHORTCUTS_H_
