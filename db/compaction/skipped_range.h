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
// level around the range end and begin. The second takes the middle part down.
// Nothing here does I/O.
#ifndef LISSOM_DB_COMPACTION_SKIPPED_RANGE_H_
#define LISSOM_DB_COMPACTION_SKIPPED_RANGE_H_

#include <cstdint>

#include "db/compaction/rules.h"

namespace lissom {

// Returns the time that reads have spent on skipping the tombstones of the
// table, divided by the time of a compaction that writes `entries` entries.
// From 1 on, that compaction is due.
double SkipScore(const TableFile& table, uint64_t entries);

// Returns the tables of a level in which reads may have to skip entries.
Version::Tables MayHaveSkips(const Version& version, int level);

// Picks the table with the highest SkipScore, if that is at least as high as
// the score of every due level. The table waits while a snapshot is older than
// its newest entry, because then some tombstones would stay.
MaybePlan CompactSkippedTombstones(const PlanSearch& search);

// Returns a free plan that removes tombstones of the table and has a SkipScore
// of at least `min_score`. It is a division if that is much cheaper.
MaybePlan PlanForTombstones(const PlanSearch& search, int level,
                            const TablePtr& table, double min_score);

// Picks the second plan of a division, and forgets those that need none.
MaybePlan FinishDivision(const PlanSearch& search);

// Notes what a successful plan has left in `after` for these rules.
void NoteSkippedRanges(const CompactionPlan& plan, const Version& after,
                       RuleState& state);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_SKIPPED_RANGE_H_
