#include "db/compaction/level_targets.h"

#include <algorithm>
#include <climits>
#include <cstddef>

namespace lissom {

LevelTargets ComputeLevelTargets(const Version& version,
                                 const ColumnFamilyOptions& options) {
  // The size of the largest level counts as the size of the data. Usually that
  // is the last level.
  uint64_t largest = 0;
  int first_nonempty = kLastLevel;
  for (int n = kLastLevel; n >= 1; --n) {
    largest = std::max(largest, version.LevelWeight(n));
    if (!version.level(n).empty()) first_nonempty = n;
  }
  const auto base_bytes = static_cast<double>(options.max_bytes_for_level_base);
  const double multiplier = options.max_bytes_for_level_multiplier;
  std::array<double, Version::kLevels> bytes{};
  int level = kLastLevel;
  bytes[kLastLevel] = static_cast<double>(largest);
  while (level > 1 && multiplier > 1 &&
         bytes[static_cast<size_t>(level)] > base_bytes) {
    bytes[static_cast<size_t>(level - 1)] =
        bytes[static_cast<size_t>(level)] / multiplier;
    --level;
  }
  // The data may have become smaller, or the options may have changed, so that
  // levels above this one still have tables. Level 0 must not skip these
  // levels. They get a small target until they are empty.
  for (; level > first_nonempty; --level) {
    bytes[static_cast<size_t>(level - 1)] = base_bytes / multiplier;
  }
  LevelTargets targets;
  targets.base_level = level;
  for (size_t n = static_cast<size_t>(level); n < bytes.size(); ++n) {
    targets.bytes[n] = std::max<uint64_t>(static_cast<uint64_t>(bytes[n]), 1);
  }
  return targets;
}

int UrgentLevel0Tables(const ColumnFamilyOptions& options) {
  const int slowdown = options.level0_slowdown_writes_trigger;
  const int stop = options.level0_stop_writes_trigger;
  // It is more than what may arrive during its compaction. Otherwise level 0
  // would always be urgent.
  return slowdown < stop ? std::max(slowdown, stop / 2) : INT_MAX;
}

uint64_t CompactionDebt(const Version& version,
                        const ColumnFamilyOptions& options) {
  const LevelTargets targets = ComputeLevelTargets(version, options);
  double debt = 0;
  double arriving = 0;  // Bytes that come into the next level from above.
  const auto count = static_cast<int>(version.level(0).size());
  if (count > 0 && count >= options.level0_file_num_compaction_trigger) {
    arriving = static_cast<double>(version.LevelWeight(0));
    // Usually level 0 overlaps the whole base level.
    debt =
        arriving + static_cast<double>(version.LevelWeight(targets.base_level));
  }
  for (int n = targets.base_level; n < kLastLevel; ++n) {
    const double bytes = static_cast<double>(version.LevelWeight(n)) + arriving;
    const auto target =
        static_cast<double>(targets.bytes[static_cast<size_t>(n)]);
    arriving = std::max(bytes - target, 0.0);
    const auto below = static_cast<double>(version.LevelWeight(n + 1));
    if (arriving > 0) debt += arriving * (1 + below / bytes);
  }
  return static_cast<uint64_t>(debt);
}

}  // namespace lissom
