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

#include "db/version/version.h"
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
// Uses these values instead of the two options for the sizes of the levels.
LevelTargets ComputeLevelTargets(const Version& version,
                                 const ColumnFamilyOptions& options,
                                 double base_bytes, double multiplier);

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

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_LEVEL_TARGETS_H_
