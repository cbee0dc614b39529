#include "db/compaction/level_targets.h"

#include <algorithm>
#include <climits>
#include <cstddef>
#include <functional>
#include <numeric>
#include <utility>

#include "db/compaction/plan_maker.h"

namespace lissom {
namespace {

constexpr int kMaxPostponed = 12;  // Tables of level 0.

// A compaction filter, `ttl` and large blob files all need compactions to
// remove data. A low limit for pending bytes would turn postponed work into
// stalls.
bool MayPostpone(const Version& version, const ColumnFamilyOptions& options) {
  constexpr uint64_t kMinBytes = uint64_t{16} << 20;
  return options.adaptive_compaction && !options.disable_auto_compactions &&
         version.TableBytes() >= kMinBytes &&
         options.compaction_filter_factory == nullptr &&
         options.ttl <= absl::ZeroDuration() &&
         version.blobs().file_bytes() <= version.TableBytes() / 16 &&
         options.soft_pending_compaction_bytes_limit / 16 >=
             options.max_bytes_for_level_base;
}

// The tables of some levels above the last one. Any of their entries may have
// replaced an entry of average size there, which is then garbage.
struct UpperLevels {
  UpperLevels(const Version& version, int first, int end) {
    const LevelSummary& last = version.summary(kLastLevel);
    for (int n = first; n < end; ++n) {
      const LevelSummary& level = version.summary(n);
      bytes += static_cast<double>(level.bytes);
      garbage += static_cast<double>(std::max(
          level.bytes, last.bytes / (last.entries + 1) * level.entries));
    }
  }
  double bytes = 1;
  double garbage = 1;
};

// Deletes free their space only below level 0, and a Get has to read the merge
// operands of all tables.
bool MayLevel0Wait(const LevelSummary& level) {
  return level.range_deletes == 0 && level.merge_operands == 0 &&
         level.tombstones <= level.entries / 4;
}

int Level0Limit(const ColumnFamilyOptions& options) {
  return std::min(options.level0_slowdown_writes_trigger,
                  options.level0_stop_writes_trigger);
}

// Uses these values instead of the two options for the sizes of the levels.
LevelTargets TargetsFor(const Version& version,
                        const ColumnFamilyOptions& options, double base_bytes,
                        double multiplier) {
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

}  // namespace

LevelTargets ComputeLevelTargets(const Version& version,
                                 const ColumnFamilyOptions& options) {
  return TargetsFor(version, options,
                    static_cast<double>(options.max_bytes_for_level_base),
                    options.max_bytes_for_level_multiplier);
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

int MaxPostponedTables(const ColumnFamilyOptions& options) {
  const int limit = Level0Limit(options);
  const int room = options.level0_stop_writes_trigger - limit;
  const int trigger = options.level0_file_num_compaction_trigger;
  return std::clamp(std::min(room * 3 / 4, limit * 4 / 5 - trigger), 0,
                    kMaxPostponed);
}

LevelTargets Patience::Bounds(const Version& version,
                              const ColumnFamilyOptions& options) const {
  const LevelTargets fixed = ComputeLevelTargets(version, options);
  if (!MayPostpone(version, options)) return fixed;
  const UpperLevels level0(version, 0, 1);
  const UpperLevels middle(version, 1, kLastLevel);
  const double live = std::max(
      0.0, static_cast<double>(version.LevelBytes(kLastLevel)) + level0.bytes -
               level0.garbage + middle.bytes - middle.garbage);
  const auto tables = static_cast<double>(version.level(0).size());
  const double table_bytes =
      table_bytes_ > 0 ? table_bytes_ : level0.bytes / std::max(tables, 1.0);
  // Level 0 saves the most for its space. Each additional table there counts
  // twice, because its compaction first copies it. With the rest, the middle
  // levels may grow as from a multiplier of 10 to one of 5. Each of these bytes
  // is about ten pending ones for a process that does not postpone, and that
  // must not find more than its soft limit.
  const auto soft =
      static_cast<double>(options.soft_pending_compaction_bytes_limit);
  const double for_middle =
      std::clamp(live / 4 - 2.0 * kMaxPostponed * table_bytes, 0.0,
                 (1.0 / 4 - 1.0 / 9) * std::min(live, soft / 2));
  const double share =
      (std::accumulate(fixed.bytes.begin(), fixed.bytes.end() - 1, 1.0) +
       for_middle * middle.bytes / middle.garbage) /
      static_cast<double>(fixed.bytes.back());
  // A base level that is much larger than what level 0 brings costs more than
  // another level does.
  const auto base = static_cast<double>(options.max_bytes_for_level_base);
  const double base_bytes = std::clamp(40 * table_bytes, base, 4 * base);
  LevelTargets bounds = TargetsFor(
      version, options, base_bytes,
      std::min(options.max_bytes_for_level_multiplier, 1 + 1 / share));
  const double trigger = fixed.level0_tables;
  if (MayLevel0Wait(version.summary(0))) {
    // All tables that wait must fit, because fixed targets may just have
    // emptied level 0. When it becomes due, its bytes are pending for all
    // levels at once.
    const double rest =
        live / 4 - (bounds.base_level < kLastLevel ? for_middle : 0);
    const double fitting = rest / level0.garbage * std::max(tables, 1.0);
    const double limit = std::max(
        trigger, std::min({trigger + MaxPostponedTables(options), 1 + fitting,
                           trigger + fitting / 2, soft / 40 / table_bytes}));
    bounds.level0_tables =
        static_cast<int>(std::clamp<double>(level0_tables_, trigger, limit));
    // While deeper levels are due, level 0 grows, which makes its turn cheaper.
    bounds.level0_tables_per_score = static_cast<int>(limit);
  }
  // The fixed targets may have left a level that these bounds do not need. It
  // is emptied before level 0 goes down, or all data would have to pass it.
  const auto first = static_cast<size_t>(bounds.base_level);
  if (first < kLastLevel &&
      static_cast<double>(bounds.bytes[first + 1]) <= base_bytes) {
    bounds.bytes[first] = tables >= trigger ? 1 : fixed.bytes[first];
  }
  return bounds;
}

void Patience::NoteCompaction(const CompactionPlan& plan, const Version& after,
                              const ColumnFamilyOptions& options) {
  if (plan.reason != CompactionPlan::Reason::kLevel0Count ||
      plan.stays_in_level() || plan.moves() || plan.inputs.empty()) {
    return;
  }
  const auto inputs = static_cast<float>(plan.inputs.size());
  table_bytes_ = static_cast<float>(TotalBytes(plan.inputs)) / inputs;
  // Level 0 has grown by this factor since it became due. The limit falls at
  // once, but rises slowly, because a single fast compaction proves little.
  const float growth = (inputs + static_cast<float>(after.level(0).size())) /
                       std::min(inputs, level0_tables_);
  const auto trigger =
      static_cast<float>(options.level0_file_num_compaction_trigger);
  const auto room = static_cast<float>(Level0Limit(options) - 1);
  level0_tables_ = std::clamp(std::min(room / growth, level0_tables_ + 2),
                              trigger, trigger + kMaxPostponed);
}

}  // namespace lissom
