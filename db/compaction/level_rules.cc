// The rules that keep the tree in shape: levels within their targets
// (level_targets.h), a short level 0, and no runs of small tables.
#include <algorithm>
#include <cstddef>
#include <functional>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "db/compaction/rules.h"
#include "util/excess.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

constexpr size_t kMinMerged = LevelSummary::kRunTables;
// Most searches find no work, and all hold the database's mutex. So a rule that
// may find nothing in a level makes plans for at most this many of its tables.
constexpr size_t kMaxRankedTables = 256;

// Returns the weight of a table plus that of the entries that its tombstones
// will remove in the level `below`, if these have the average size there.
double BytesWithHidden(const Version& version, const TableMetadata& table,
                       int below) {
  const uint64_t entries = version.summary(below).entries;
  return static_cast<double>(table.weight()) +
         static_cast<double>(table.Hides()) *
             static_cast<double>(version.LevelWeight(below)) /
             static_cast<double>(std::max<uint64_t>(entries, 1));
}

// Merges the newest tables of level 0 into one: at least `min_tables` of them,
// with at most `max_bytes`, and with range deletes that fit into one table.
MaybePlan MergeLevel0(const PlanSearch& search, size_t min_tables,
                      uint64_t max_bytes) {
  Version::Level inputs;
  uint64_t bytes = 0;
  uint64_t range_bytes = 0;
  for (const auto& table : search.MergeableOfLevel0()) {
    range_bytes += MaxRangeBytesOf(table->meta());
    const uint64_t more = bytes + table->meta().size;
    if (!search.IsFree(*table) || range_bytes >= kMaxMergedRangeBytes ||
        inputs.size() == kMaxLevel0Inputs || more > max_bytes) {
      break;
    }
    // Merging n tables removes n - 1 of them. Stop if one more table would
    // raise the bytes written per table removed.
    if (inputs.size() >= 2 &&
        more / inputs.size() > bytes / (inputs.size() - 1)) {
      break;
    }
    bytes = more;
    inputs.push_back(table);
  }
  KeepFlushesWhole(search.version().level(0), &inputs);
  if (inputs.size() < min_tables) return std::nullopt;
  return search.IfFree(search.Stay(Reason::kLevel0Count, 0, std::move(inputs)));
}

// Picks the oldest table of level 0 that does not wait at the front of a
// journal, if it can go down without meeting another table.
MaybePlan PassFrontDeletes(const PlanSearch& search) {
  if (search.front_deletes.empty()) return std::nullopt;
  const Version::Level& tables = search.version().level(0);
  const auto oldest =
      std::find_if(tables.rbegin(), tables.rend(),
                   [&](const auto& table) { return !search.Waits(table); });
  if (oldest == tables.rend()) return std::nullopt;
  CompactionPlan plan = search.Down(Reason::kLevel0Count, 0, {*oldest});
  // The check fails if the table shares keys with an older one that waits.
  if (!plan.overlapping.empty() || !CheckPlan(plan).ok()) return std::nullopt;
  return search.IfFree(std::move(plan));
}

// Would this plan rewrite much more than it brings and removes?
bool RewritesTooMuch(const PlanSearch& search, const CompactionPlan& plan) {
  const Version& version = search.version();
  double brought = 0;
  bool all_wait = true;
  for (const auto& table : plan.inputs) {
    const bool waits = search.Waits(table);
    brought += waits
                   ? static_cast<double>(table->meta().weight())
                   : BytesWithHidden(version, table->meta(), plan.output_level);
    all_wait = all_wait && waits;
  }
  uint64_t rewritten = TotalBytes(plan.overlapping);
  // Range deletes wait only in level 0, so they would go on to the deeper
  // levels at once.
  const KeySpan span = SpanOf(plan.inputs.front()->meta());
  for (int n = plan.output_level + 1; all_wait && n <= kLastLevel; ++n) {
    rewritten += TotalBytes(version.Overlapping(n, span));
  }
  return static_cast<double>(rewritten) > kMaxBelowLevel0 * brought;
}

// Picks the oldest table that can leave level 0 now, and all tables that share
// keys with it. If that would rewrite too much, it merges within the level.
MaybePlan PickLevel0(const PlanSearch& search) {
  if (MaybePlan passing = PassFrontDeletes(search)) return passing;
  const Version::Level& tables = search.version().level(0);
  for (auto table = tables.rbegin(); table != tables.rend(); ++table) {
    MaybePlan plan = search.ForTable(Reason::kLevel0Count, 0, *table);
    if (!plan.has_value()) continue;
    if (plan->moves()) search.WidenMove(*plan, UINT64_MAX);
    if (!RewritesTooMuch(search, *plan)) return plan;
    if (MaybePlan merge = MergeLevel0(search, 2, search.MaxMergedBytes())) {
      return merge;
    }
    return plan;
  }
  // Level 0 is blocked. If it is overdue, merge its tables with each other
  // while the running plans block it. If no plan is running, waiting does not
  // help, and MergeStuckLevel0 handles this case.
  if (search.claims().tables.empty() || !search.Level0IsOverdue()) {
    return std::nullopt;
  }
  return MergeLevel0(search, kMinMerged, search.MaxMergedBytes());
}

// Picks the table that overlaps the fewest bytes of the next level for each
// byte of its own, among those that can leave the level now. Of equal tables
// the oldest comes first, so that each of them has its turn.
MaybePlan PickLevel(const PlanSearch& search, const DueLevel& due) {
  if (due.level == 0) return PickLevel0(search);
  const Version& version = search.version();
  const int below = due.level + 1;
  std::vector<std::tuple<double, uint64_t, const TablePtr*>> ranked;
  for (const auto& table : version.level(due.level)) {
    const TableMetadata& meta = table->meta();
    const auto overlap = static_cast<double>(BytesWithin(
        version, below, meta.smallest.user_key, meta.largest.user_key));
    const double own = std::max(BytesWithHidden(version, meta, below), 1.0);
    ranked.emplace_back(overlap / own, meta.number, &table);
  }
  std::ranges::sort(ranked);
  for (const auto& [rank, number, table] : ranked) {
    MaybePlan plan = search.ForTable(Reason::kLevelSize, due.level, *table);
    if (!plan.has_value()) continue;
    if (plan->moves()) search.WidenMove(*plan, due.excess_bytes);
    return plan;
  }
  return std::nullopt;
}

// Returns the tables of a run of neighbours that are worth merging; empty if
// there are none. The new table has at least twice as many entries as any of
// them. So an entry is rewritten only as many times as the number of entries in
// its table can double.
Version::Tables WorthMerging(Version::Tables run) {
  if (run.size() < kMinMerged) return {};
  const auto largest = std::ranges::max_element(
      run, {}, [](const TablePtr& table) { return table->meta().entries; });
  if (SumOf(run, &TableMetadata::entries) >= 2 * (*largest)->meta().entries)
    return run;
  const Version::Tables left = WorthMerging({run.begin(), largest});
  return left.empty() ? WorthMerging({largest + 1, run.end()}) : left;
}

// Returns the tables of the level on which reads have lost the most time. Those
// with slow tombstones come first, because the others may all be waiting.
Version::Level SlowestTables(const LevelSummary& level) {
  if (!level.slows_reads) return {};
  // Readers change the times, so the sort needs copies of them.
  std::vector<std::tuple<bool, uint64_t, const TablePtr*>> times;
  for (const auto& table : level.tables) {
    if (table->slows_reads())
      times.emplace_back(table->has_slow_tombstones(), table->lost_time(),
                         &table);
  }
  std::ranges::sort(times, std::greater());
  Version::Level slowest;
  for (size_t i = 0; i < std::min(times.size(), kMaxRankedTables); ++i)
    slowest.push_back(*std::get<2>(times[i]));
  return slowest;
}

// Returns a plan that takes an extra sorted run down, if reads have paid for
// it. If that would rewrite too much, it may merge runs of level 0 instead.
// Values are merged only in the last level, so that they move only once.
MaybePlan MergeExtraRun(const PlanSearch& search, int level,
                        const TablePtr& table) {
  if (search.Waits(table)) return std::nullopt;
  MaybePlan plan = level == kLastLevel
                       ? PlanForScatteredValues(search, table)
                       : search.ForTable(Reason::kReads, level, table);
  if (!plan.has_value()) return plan;
  if (plan->moves()) {
    search.WidenMove(*plan, UINT64_MAX);
  } else if (level < kLastLevel && RewritesTooMuch(search, *plan)) {
    if (level > 0) return std::nullopt;
    plan = MergeLevel0(search, 2, search.MaxMergedBytes());
    // The oldest table must grow by half, or it would be rewritten too often.
    if (!plan || 3 * plan->inputs.back()->meta().size > 2 * plan->input_bytes())
      return std::nullopt;
    plan->reason = Reason::kReads;
  }
  uint64_t lost = 0;
  // One run stays in a merge within level 0, and so do tombstones that a
  // snapshot needs.
  for (const auto& input :
       std::span(plan->inputs).subspan(plan->output_level == 0 ? 1 : 0)) {
    const bool all_see = search.conditions.AllSee(input->meta());
    lost +=
        Excess(input->lost_time(), all_see ? 0 : input->skipped_tombstones());
  }
  const uint64_t cost = TimeOfPlan(search, *plan, plan->tables());
  // Without this minimum, short reads would seem to be old iterators.
  const absl::Duration since =
      search.conditions.now -
      std::max(cost / 2 * kTimeUnit, absl::Milliseconds(50));
  const auto is_kept = [since](const TablePtr& each) {
    return each->view_ages().KeptSince(each->meta().number, since);
  };
  if (lost < cost ||
      (!plan->moves() && std::ranges::any_of(plan->tables(), is_kept)))
    plan.reset();
  return plan;
}

}  // namespace

MaybePlan CompactDueLevel(const PlanSearch& search) {
  for (const DueLevel& due : search.DueLevels()) {
    MaybePlan plan = PickLevel(search, due);
    if (!plan.has_value()) continue;  // In use, or in quarantine.
    plan->score = due.score;
    return plan;
  }
  return std::nullopt;
}

// A plan runs when reads have lost as much time on its tables as it takes.
// Whatever the reads do next, that costs at most twice the minimum. Tombstones
// slow a queue down without bound, so they may come before a due level. They
// wait while a snapshot is older than their table, because some would stay.
MaybePlan CompactForReads(const PlanSearch& search) {
  const CompactionConditions& conditions = search.conditions;
  const std::vector<DueLevel> due = search.DueLevels();
  const bool merges_runs = search.options().adaptive_compaction &&
                           due.empty() && conditions.space.shortage <= 0;
  for (int n = 0; n <= kLastLevel; ++n) {
    for (const auto& table : SlowestTables(search.version().summary(n))) {
      MaybePlan plan;
      if (table->has_slow_tombstones() && conditions.AllSee(table->meta()))
        plan = PlanForTombstones(
            search, n, table,
            due.empty() ? 1 : std::max(1.0, due.front().score));
      if (!plan.has_value() && merges_runs)
        plan = MergeExtraRun(search, n, table);
      if (!plan.has_value()) continue;
      // The inputs may stay on disk, as for a checkpoint. The small plans of a
      // queue also run on a fuller disk.
      const uint64_t bytes = BytesNeeded(*plan);
      uint64_t spare = conditions.left_by_reads;
      if (plan->moves() || plan->reason == Reason::kTombstones)
        spare = std::min(spare, search.space.lendable + 3 * bytes);
      if (search.space.max_budget >= bytes + spare) return plan;
    }
  }
  return std::nullopt;
}

MaybePlan MergeStuckLevel0(const PlanSearch& search) {
  return search.Level0IsStuck() ? MergeLevel0(search, 2, UINT64_MAX)
                                : std::nullopt;
}

// At least four neighbours of a level below 0 become one table if together they
// have at most a quarter of the target size of a table.
MaybePlan MergeSmallTables(const PlanSearch& search) {
  const uint64_t target =
      TargetWithin(search.options(), search.space.max_table_bytes);
  for (int n = kLastLevel; n > 0; --n) {
    const LevelSummary& level = search.version().summary(n);
    if (level.min_run_weight > target / PlanMaker::kSmallPartOfTarget) continue;
    for (Version::Tables rest = level.tables; !rest.empty();) {
      const Version::Tables run = search.SmallRun(n, rest, target);
      rest = rest.subspan(std::max<size_t>(run.size(), 1));
      const Version::Tables merged = WorthMerging(run);
      if (merged.empty()) continue;
      MaybePlan plan = search.IfFree(
          search.Stay(Reason::kSmallTables, n, {merged.begin(), merged.end()}));
      if (!plan.has_value()) continue;
      LimitSmallTables(search, *plan);
      if (plan->inputs.size() == 1) plan.reset();
      return plan;
    }
  }
  return std::nullopt;
}

uint64_t TargetWithin(const ColumnFamilyOptions& options,
                      uint64_t max_table_bytes) {
  const uint64_t target = options.target_file_size_base;
  return std::clamp(max_table_bytes, target / 16, target);
}

}  // namespace lissom
