#include "db/compaction/level_targets.h"

#include <algorithm>
#include <climits>
#include <cstddef>
#include <functional>
#include <utility>

namespace lissom {

LevelTargets ComputeLevelTargets(const Version& version,
                                 const ColumnFamilyOptions& options) {
  return ComputeLevelTargets(
      version, options, static_cast<double>(options.max_bytes_for_level_base),
      options.max_bytes_for_level_multiplier);
}

LevelTargets ComputeLevelTargets(const Version& version,
                                 const ColumnFamilyOptions& options,
                                 double base_bytes, double multiplier) {
  // The size of the largest level counts as the size of the data. Usually that
  // is the last level.
  uint64_t largest = 0;
  int first_nonempty = kLastLevel;
  for (int n = kLastLevel; n >= 1; --n) {
    largest = std::max(largest, version.LevelWeight(n));
    if (!version.level(n).empty()) first_nonempty = n;
  }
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
  targets.level0_tables = targets.level0_tables_per_score =
      std::max(options.level0_file_num_compaction_trigger, 1);
  targets.urgent_level0_tables = UrgentLevel0Tables(options);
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

std::vector<DueLevel> DueLevelsOf(const Version& version,
                                  const LevelTargets& targets,
                                  const std::set<uint64_t>& leaving) {
  std::vector<DueLevel> due;
  int urgent = 0;  // So many keep their place at the front.
  for (int n = 0; n < kLastLevel; n = std::max(n + 1, targets.base_level)) {
    const LevelSummary& level = version.summary(n);
    uint64_t amount = n == 0 ? level.tables.size() : level.weight;
    if (std::ranges::any_of(leaving, [&level](uint64_t number) {
          return std::ranges::binary_search(level.numbers, number);
        })) {
      for (const auto& table : level.tables) {
        if (!leaving.contains(table->meta().number)) continue;
        amount -= n == 0 ? 1 : table->meta().weight();
      }
    }
    const uint64_t target = n == 0
                                ? static_cast<uint64_t>(targets.level0_tables)
                                : targets.bytes[static_cast<size_t>(n)];
    if (n == 0 ? amount < target : amount <= target) continue;
    if (n == 0 && std::cmp_greater_equal(amount, targets.urgent_level0_tables))
      ++urgent;
    const double per_score =
        n == 0 ? targets.level0_tables_per_score : static_cast<double>(target);
    due.push_back({.level = n,
                   .score = static_cast<double>(amount) / per_score,
                   .excess_bytes = n == 0 ? 0 : amount - target});
  }
  std::ranges::stable_sort(due.begin() + urgent, due.end(), std::greater(),
                           &DueLevel::score);
  return due;
}

uint64_t CompactionDebt(const Version& version, const LevelTargets& targets) {
  double debt = 0;
  double arriving = 0;  // Bytes that come into the next level from above.
  if (std::ssize(version.level(0)) >= targets.level0_tables) {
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
