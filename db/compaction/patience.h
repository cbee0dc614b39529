// Patience is the state of the adaptive policy in one column family. It says
// how far the tree may grow beyond its fixed targets (level_targets.h) while
// reads do not suffer from that.
//
// The longer level 0 waits, the more bytes it brings for each byte that it
// rewrites. Smaller steps between the deeper levels save rewrites for the same
// reason. Both keep overwritten entries on disk, so together they may take at
// most 25% of the live data more than the fixed targets do.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_COMPACTION_PATIENCE_H_
#define LISSOM_DB_COMPACTION_PATIENCE_H_

#include "db/compaction/compaction.h"
#include "db/compaction/level_targets.h"

namespace lissom {

// Returns how many tables level 0 may have in addition to those of the fixed
// targets. They raise its slowdown trigger, but not its stop trigger, so they
// must leave room between the two in which writes can be slowed down.
int MaxPostponedTables(const ColumnFamilyOptions& options);

class Patience {
 public:
  // Returns the bounds up to which compactions are postponed. They are the
  // fixed targets if nothing may be postponed.
  LevelTargets Bounds(const Version& version,
                      const ColumnFamilyOptions& options) const;
  // Learns from a successful plan. `after` has its result.
  void NoteCompaction(const CompactionPlan& plan, const Version& after,
                      const ColumnFamilyOptions& options);

 private:
  // Level 0 may wait for this many tables, and still stays below its slowdown
  // trigger until their compaction has finished.
  float level0_tables_ = 12;
  float table_bytes_ = 0;  // The mean of the last tables that left level 0.
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_PATIENCE_H_
