// Computes how large the levels of a tree should be under the leveled policy,
// and how far the tree is from that. The functions here do no I/O.
//
// The targets are computed from the last level upwards. The target of the last
// level is the size of the data. Each level above has a target that is
// `multiplier` times smaller, up to the base level. That is the first level
// whose target is at most max_bytes_for_level_base. Level 0 is compacted
// directly into the base level, and the levels between them stay empty. So,
// whatever the size of the data, at most about 1/multiplier of it is
// overwritten entries.
//
//   L0   4 tables       due: level0_file_num_compaction_trigger
//   L4   60 MB  of 80   base level
//   L5  900 MB  of 800  due: larger than its target
//   L6    8 GB          the last level is never due
#ifndef LISSOM_DB_COMPACTION_LEVEL_TARGETS_H_
#define LISSOM_DB_COMPACTION_LEVEL_TARGETS_H_

#include <array>
#include <cstdint>
#include <set>
#include <vector>

#include "db/compaction/compaction.h"
#include "lissom/options.h"

namespace lissom {

inline constexpr int kLastLevel = Version::kLevels - 1;

struct LevelTargets {
  int level0_tables = 1;            // Level 0 is due if it has so many.
  int level0_tables_per_score = 1;  // With so many, its score is 1.
  int urgent_level0_tables = 0;     // See UrgentLevel0Tables.
  int base_level = Version::kLevels - 1;
  // The targets of base_level and all deeper levels; 0 for the levels above.
  std::array<uint64_t, Version::kLevels> bytes{};
  friend bool operator==(const LevelTargets&, const LevelTargets&) = default;
};
LevelTargets ComputeLevelTargets(const Version& version,
                                 const ColumnFamilyOptions& options);

// With this many tables, level 0 is compacted before all other levels, so that
// writes never reach the stop trigger. Slowing the writes down then leaves time
// for the other levels (slowdown.h).
int UrgentLevel0Tables(const ColumnFamilyOptions& options);

struct DueLevel {
  int level = 0;
  double score = 0;           // Its tables or bytes, divided by its target.
  uint64_t excess_bytes = 0;  // Above its target. 0 in level 0.
};
// Returns the levels that are due. The highest score comes first; of equal
// levels, the upper one. An urgent level 0 comes before all. The tables in
// `leaving` do not count, because running plans take them to a deeper level.
std::vector<DueLevel> DueLevelsOf(const Version& version,
                                  const LevelTargets& targets,
                                  const std::set<uint64_t>& leaving);

// Estimates how many bytes compactions must read until no level is above its
// target. The bytes above a target are merged into the next level, together
// with a part of that level. The ratio of the two levels says how large that
// part is. Then these bytes count in the next level. 0 if nothing is due.
uint64_t CompactionDebt(const Version& version, const LevelTargets& targets);

// Returns how many tables level 0 may have in addition to those of the fixed
// targets. They raise its slowdown trigger, but not its stop trigger, so they
// must leave room between the two in which writes can be slowed down.
int MaxPostponedTables(const ColumnFamilyOptions& options);

// Patience is the state of the adaptive policy in one column family. It says
// how far the tree may grow beyond its fixed targets while
// reads do not suffer from that.
//
// The longer level 0 waits, the more bytes it brings for each byte that it
// rewrites. Smaller steps between the deeper levels save rewrites for the same
// reason. Both keep overwritten entries on disk, so together they may take at
// most 25% of the live data more than the fixed targets do.
//
// Threads: thread-compatible.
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

#endif  // LISSOM_DB_COMPACTION_LEVEL_TARGETS_H_
