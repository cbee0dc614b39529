// Shortcuts let a compaction of level 0 write some ranges of keys directly into
// the level below the base level. The functions here do no I/O.
//
// Usually level 0 makes the base level too large, so that some of the new
// tables are merged into the next level at once. A shortcut does not write
// these tables. The plan runs in steps (steps.h), and the step of a
// shortcut merges three levels:
//
//   L0    [a-----------------z]
//   L5    [a-f]   [g-m]   [n-z]     [g-m] is large for what it overlaps
//   L6    [a-f]   [g-m]   [n-z]
//
//   step 1   L0[..g)  + L5[a-f]            ->  L5
//   step 2   L0[g..n) + L5[g-m] + L6[g-m]  ->  L6
//   step 3   L0[n..)  + L5[n-z]            ->  L5
//
// No table of the two lower levels extends across an end of a shortcut. The
// ranges are those that the leveled policy would compact next: the ones with
// the most bytes in the base level for each byte below. There are as many as
// will probably keep the base level at its target.
#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "db/compaction/rules.h"

namespace lissom {
namespace {

// A range of keys that cannot be divided without cutting a table of the base
// level or of the next level. It ends where the next segment begins.
struct Segment {
  std::string_view begin;
  Version::Level lower = {};  // Its tables of the next level.
  uint64_t upper_bytes = 0;   // In the base level.
  uint64_t lower_bytes = 0;   // In the next level.
  bool is_usable = true;
  bool is_chosen = false;
};

std::vector<Segment> SegmentsOf(const PlanMaker& maker,
                                const CompactionPlan& plan) {
  const KeyOrder& order = plan.version->order();
  const Version::Level& upper = plan.overlapping;
  const Version::Level& lower = plan.grandparents;
  std::vector<Segment> segments;
  const TableMetadata* furthest = nullptr;  // The table that ends last.
  for (size_t u = 0, l = 0; u < upper.size() || l < lower.size();) {
    const bool is_upper =
        l == lower.size() ||
        (u < upper.size() &&
         order.CompareUser(upper[u]->meta().smallest.user_key,
                           lower[l]->meta().smallest.user_key) < 0);
    const TableFile& table = is_upper ? *upper[u] : *lower[l];
    const TableMetadata& meta = table.meta();
    if (furthest == nullptr ||
        furthest->EndsBefore(order, meta.smallest.user_key)) {
      segments.push_back({.begin = meta.smallest.user_key});
      furthest = &meta;
    } else if (!meta.EndsBefore(order, furthest->largest.user_key)) {
      furthest = &meta;
    }
    Segment& segment = segments.back();
    if (!is_upper) segment.lower.push_back(lower[l]);
    ++(is_upper ? u : l);
    (is_upper ? segment.upper_bytes : segment.lower_bytes) += meta.size;
    if (!maker.IsFree(table)) segment.is_usable = false;
  }
  return segments;
}

// The budget of a shortcut has no bytes of blob files.
// While level 0 is long, writes may soon wait for its tables to leave, and they
// leave sooner without shortcuts.
bool MayHaveShortcuts(const PlanMaker& maker, const CompactionPlan& plan) {
  const ColumnFamilyOptions& options = maker.options();
  const int due_at = maker.targets().level0_tables;
  const int postponed_until =
      due_at > options.level0_file_num_compaction_trigger ? due_at : 0;
  return plan.reason == CompactionPlan::Reason::kLevel0Count &&
         !plan.overlapping.empty() && plan.output_level < kLastLevel &&
         plan.version->blobs().empty() &&
         std::ssize(plan.version->level(0)) <=
             std::max(options.level0_slowdown_writes_trigger / 2,
                      postponed_until);
}

// Returns the bytes that the inputs will have in the base level, which may be
// compressed in another way.
double ArrivingBytes(const CompactionPlan& plan) {
  const uint64_t entries = SumOf(plan.overlapping, &TableMetadata::entries);
  const double in_proportion =
      static_cast<double>(plan.input_entries() - entries) *
      static_cast<double>(TotalBytes(plan.overlapping)) /
      static_cast<double>(std::max<uint64_t>(entries, 1));
  return std::min(in_proportion, static_cast<double>(TotalBytes(plan.inputs)));
}

// Chooses segments with at most `max_bytes` in the next level. The metadata do
// not say where the keys of level 0 are, or how many of them the base level has
// already. So a wrong guess must cost little: the level has to be near its
// target, and a segment as dense as the level is then on average.
void ChooseSegments(const PlanMaker& maker, const CompactionPlan& plan,
                    uint64_t max_bytes, std::vector<Segment>& segments) {
  const auto target = static_cast<double>(
      maker.targets().bytes[static_cast<size_t>(plan.output_level)]);
  const auto bytes =
      static_cast<double>(plan.version->LevelBytes(plan.output_level));
  if (bytes < target / 2) return;
  std::vector<std::pair<double, size_t>> by_overlap;
  for (size_t i = 0; i < segments.size(); ++i) {
    if (!segments[i].is_usable || segments[i].upper_bytes == 0) continue;
    const double overlap =
        RatioOf(segments[i].lower_bytes, segments[i].upper_bytes);
    if (overlap > maker.options().max_bytes_for_level_multiplier) continue;
    by_overlap.emplace_back(overlap, i);
  }
  std::ranges::sort(by_overlap);
  const double arriving = ArrivingBytes(plan);
  const auto all_bytes = static_cast<double>(TotalBytes(plan.overlapping) +
                                             TotalBytes(plan.grandparents));
  double excess = bytes + arriving - target;
  for (const auto& [overlap, index] : by_overlap) {
    Segment& segment = segments[index];
    if (excess <= 0 || segment.lower_bytes > max_bytes) break;
    segment.is_chosen = true;
    max_bytes -= segment.lower_bytes;
    // The new keys are probably spread as the old ones are.
    const auto upper = static_cast<double>(segment.upper_bytes);
    excess -= upper + arriving *
                          (upper + static_cast<double>(segment.lower_bytes)) /
                          all_bytes;
  }
}

// Makes shortcuts of the chosen segments.
void TakeChosen(const std::vector<Segment>& segments, uint64_t target_bytes,
                CompactionPlan& plan) {
  // Neighbours share a step, because each step leaves a small table. But the
  // old tables of a step stay on the disk until it ends.
  constexpr uint64_t kMaxTargetsInStep = 4;
  // The plan must not keep tables as grandparents that a step has replaced.
  plan.grandparents.clear();
  for (size_t i = 0; i < segments.size(); ++i) {
    const Segment& segment = segments[i];
    if (segment.is_chosen) {
      if (i == 0 || !segments[i - 1].is_chosen ||
          TotalBytes(plan.shortcuts.back().tables) + segment.lower_bytes >
              kMaxTargetsInStep * target_bytes) {
        plan.shortcuts.emplace_back();
        if (i > 0) plan.shortcuts.back().begin = segment.begin;
      }
      plan.shortcuts.back().end.reset();
      if (i + 1 < segments.size()) {
        plan.shortcuts.back().end = segments[i + 1].begin;
      }
      plan.budget += segment.lower_bytes;
    }
    Version::Level& tables =
        segment.is_chosen ? plan.shortcuts.back().tables : plan.grandparents;
    tables.insert(tables.end(), segment.lower.begin(), segment.lower.end());
  }
}

}  // namespace

void AddShortcuts(const PlanMaker& maker, uint64_t target_budget,
                  CompactionPlan& plan) {
  const ColumnFamilyOptions& options = maker.options();
  if (!MayHaveShortcuts(maker, plan) || target_budget < plan.input_bytes()) {
    return;
  }
  CompactionPlan wider = plan;
  // The plan may have lost inputs since its grandparents were found.
  maker.FindGrandparents(wider);
  std::vector<Segment> segments = SegmentsOf(maker, wider);
  ChooseSegments(
      maker, wider,
      std::min(target_budget - plan.input_bytes(), maker.MaxExpandedBytes()),
      segments);
  TakeChosen(segments, options.target_file_size_base, wider);
  if (!wider.shortcuts.empty() && maker.IsFree(wider)) plan = std::move(wider);
}

}  // namespace lissom
