#include "db/compaction/skipped_range.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace lissom {
namespace {

using Samples = std::span<const std::string>;

Version::Level TablesAtSamples(const Version& version, int level,
                               Samples samples) {
  return version.Overlapping(level, samples.front(), samples.back());
}

// The first sample does not count, because the range was chosen to begin there.
double ShareOfSamples(Samples some, Samples all) {
  return static_cast<double>(some.size() - 1) /
         static_cast<double>(all.size() - 1);
}

// Returns the samples of the best range. Empty: none is good enough.
Samples CheapestSamples(const CompactionPlan& whole, uint64_t divided_bytes,
                        Samples all) {
  Samples best;
  double min_cost = static_cast<double>(whole.input_bytes()) / 2;
  for (size_t first = 0; first < all.size(); ++first) {
    for (size_t count = 2; first + count <= all.size(); ++count) {
      const Samples some = all.subspan(first, count);
      const auto bytes = static_cast<double>(
          divided_bytes + TotalBytes(TablesAtSamples(
                              *whole.version, whole.output_level, some)));
      if (bytes >= min_cost) break;
      const double cost = bytes / ShareOfSamples(some, all);
      if (cost >= min_cost) continue;
      min_cost = cost;
      best = some;
    }
  }
  return best;
}

// Returns the division of `table` that writes the fewest bytes for each skip
// that it saves; nullopt if that is not less than half of what `whole` writes
// for each, or if its score is too low. `whole` takes the table down.
MaybePlan DivideForSkips(const PlanSearch& search, const CompactionPlan& whole,
                         const TablePtr& table, double min_score) {
  if (whole.overlapping.empty()) return std::nullopt;
  Version::Level divided = {table};
  if (whole.start_level == 0) {
    // Older tables have the values that the tombstones hide. So all of level 0
    // is merged, as long as CompactDueLevel would merge within the level, too.
    divided = search.version().level(0);
    const uint64_t bytes = TotalBytes(divided);
    if (divided.size() >
            std::min(search.MergeableOfLevel0().size(), kMaxLevel0Inputs) ||
        bytes > search.MaxMergedBytes() ||
        kMaxBelowLevel0 * static_cast<double>(bytes) >=
            static_cast<double>(TotalBytes(whole.overlapping))) {
      return std::nullopt;
    }
  }
  const Samples all = whole.cuts.samples;
  const Samples best = CheapestSamples(whole, TotalBytes(divided), all);
  if (best.empty()) return std::nullopt;
  CompactionPlan plan = search.Stay(whole.reason, whole.start_level, divided);
  uint64_t entries = plan.input_entries();  // Of the tables of both plans.
  TableCuts& cuts = plan.cuts;
  cuts.samples.assign(best.begin(), best.end());
  const KeyOrder& order = search.version().order();
  for (const auto& each : whole.overlapping) {
    const TableMetadata& below = each->meta();
    if (below.EndsBefore(order, best.front())) {
      cuts.after = below.largest.user_key;
    } else if (order.CompareUser(below.smallest.user_key, best.back()) > 0) {
      cuts.before = below.smallest.user_key;
      break;
    } else {
      entries += below.entries;
    }
  }
  if (!cuts.divide() ||
      ShareOfSamples(best, all) * SkipScore(*table, entries) < min_score) {
    return std::nullopt;
  }
  return search.IfFree(std::move(plan));
}

// Returns the second plan, whether it is free or not; nullopt if `level` has no
// table at the `samples` of the first one.
MaybePlan DownAfterDivision(const PlanMaker& maker, int level,
                            Samples samples) {
  const Version& version = maker.version();
  Version::Level tables = TablesAtSamples(version, level, samples);
  if (level == 0) {
    // Tables that were flushed meanwhile stay, and so do the other parts.
    std::erase_if(tables, [&](const auto& table) {
      const TableMetadata& meta = table->meta();
      return meta.EndsBefore(version.order(), samples.front()) ||
             version.order().CompareUser(meta.smallest.user_key,
                                         samples.back()) > 0;
    });
    if (!tables.empty()) tables.erase(tables.begin(), tables.end() - 1);
  }
  if (tables.empty()) return std::nullopt;
  CompactionPlan plan =
      maker.Down(CompactionPlan::Reason::kTombstones, level, tables);
  // If the middle part is gone, this may be a table with older ones below it.
  if (!CheckPlan(plan).ok()) return std::nullopt;
  return plan;
}

// Hands the samples of a finished plan on to its new tables in `after`. These
// may be due for their tombstones before any read has come to them.
void HandSamplesOn(const CompactionPlan& plan, const Version& after) {
  if (plan.stays_in_level() || plan.output_level == kLastLevel ||
      after.level(plan.output_level).empty()) {
    return;
  }
  const auto hand_on = [&](Samples samples) {
    for (const std::string& key : samples) {
      const TableFile* const table =
          after.TableFor(plan.output_level, after.TargetOf(key));
      if (table != nullptr && table->meta().tombstones > 0) {
        table->skip_samples().Offer(key);
      }
    }
  };
  if (!plan.cuts.samples.empty()) return hand_on(plan.cuts.samples);
  for (const auto& table : plan.inputs) {
    hand_on(table->skip_samples().Sorted(after.order()));
  }
}

}  // namespace

double SkipScore(const TableFile& table, uint64_t entries) {
  return static_cast<double>(table.skipped_tombstones()) /
         static_cast<double>(SkipsWorthWriting(entries));
}

Version::Tables MayHaveSkips(const Version& version, int level) {
  return version.has_range_deletes() ? version.level(level)
                                     : version.summary(level).with_removable;
}

MaybePlan CompactSkippedTombstones(const PlanSearch& search) {
  const std::vector<DueLevel> due = search.DueLevels();
  const double min_score = due.empty() ? 1 : due.front().score;
  std::vector<RankedTable> found;
  for (int n = 0; n <= kLastLevel; ++n) {
    for (const auto& table : MayHaveSkips(search.version(), n)) {
      if (table->skipped_tombstones() == 0) continue;
      const double score = SkipScore(*table, table->meta().entries);
      if (score >= min_score && search.conditions.AllSee(table->meta())) {
        found.push_back({score, n, table});
      }
    }
  }
  SortByRank(found);
  for (const RankedTable& each : found) {
    MaybePlan plan =
        PlanForTombstones(search, each.level, each.table, min_score);
    if (plan.has_value()) return plan;
  }
  return std::nullopt;
}

MaybePlan PlanForTombstones(const PlanSearch& search, int level,
                            const TablePtr& table, double min_score) {
  MaybePlan plan =
      search.ForTable(CompactionPlan::Reason::kTombstones, level, table);
  if (!plan.has_value()) return std::nullopt;
  plan->cuts.samples = table->skip_samples().Sorted(search.version().order());
  MaybePlan division = DivideForSkips(search, *plan, table, min_score);
  if (division.has_value()) return division;
  const uint64_t written = plan->moves() ? 0 : plan->input_entries();
  if (SkipScore(*table, written) < min_score) plan.reset();
  return plan;
}

MaybePlan FinishDivision(const PlanSearch& search) {
  auto& divided = search.state.divided;
  for (auto at = divided.begin(); at != divided.end();) {
    MaybePlan plan = DownAfterDivision(search, at->first, at->second);
    if (plan.has_value() && !search.IsFree(*plan)) {
      ++at;
      continue;
    }
    if (plan.has_value()) plan->cuts.samples = at->second;
    at = divided.erase(at);
    if (plan.has_value()) return plan;
  }
  return std::nullopt;
}

void NoteSkippedRanges(const CompactionPlan& plan, const Version& after,
                       RuleState& state) {
  const int level = plan.start_level;
  if (!plan.measures()) state.divided.erase(level);
  // Only the middle part of a division may go down next. Any other table at its
  // samples may be wide, as when FitPlan has left the oldest tables out.
  if (plan.cuts.divide() &&
      (level > 0 || plan.inputs.back() == plan.version->level(0).back()) &&
      !TablesAtSamples(after, level, plan.cuts.samples).empty()) {
    state.divided[level] = plan.cuts.samples;
  }
  HandSamplesOn(plan, after);
}

}  // namespace lissom
