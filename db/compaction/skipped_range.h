// Reads often skip tombstones in only a small range of a wide table, as when a
// queue shares its column family with other data. Compacting the whole table
// would rewrite all that it overlaps, again and again. So two plans compact
// only that range:
//
//   level n     [ a  f  q1 q2 q3  x ]  ->  [ a  f ][ q1 q2 q3 ][ x ]
//   next level  [ a..p ][ q1 ][ r..z ]                  |
//                                          [ a..p ][    q3    ][ r..z ]
//
// The first *divides* the table in its level, where the tables of the next
// level around the range end and begin. The middle part inherits the time that
// reads have lost, so the second plan takes it down. Nothing here does I/O.
#ifndef LISSOM_DB_COMPACTION_SKIPPED_RANGE_H_
#define LISSOM_DB_COMPACTION_SKIPPED_RANGE_H_

#include <cstdint>

#include "db/compaction/rules.h"

namespace lissom {

// Returns the time of the plan if it merges `tables` (merge_cost.h).
uint64_t TimeOfPlan(const PlanSearch& search, const CompactionPlan& plan,
                    const Version::Level& tables);

// Returns a free plan that removes tombstones of the table, if skipping them
// has taken at least `min_score` times as long as the plan. It is a division if
// that is much cheaper.
MaybePlan PlanForTombstones(const PlanSearch& search, int level,
                            const TablePtr& table, double min_score);

// Tells the tables that a successful plan has left in `after` what reads have
// lost on their predecessors, and where.
void HandLostTimeOn(const CompactionPlan& plan, const Version& after);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_SKIPPED_RANGE_H_
