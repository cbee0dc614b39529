#include "db/compaction/fit_plan.h"

#include <algorithm>
#include <cstddef>

#include "db/compaction/level_targets.h"
#include "db/compaction/plan_maker.h"
#include "util/excess.h"

namespace lissom {
namespace {

// Returns the min budget with which the plan can run. Each step then merges one
// table of the output level.
uint64_t LeastBudget(const CompactionPlan& plan) {
  return TotalBytes(plan.inputs) + plan.moved_blob_bytes() +
         MaxOf(plan.overlapping, &TableMetadata::size);
}

// Returns the bytes that the plan writes if each of its tombstones hides one of
// its values.
uint64_t HopedForBytes(const CompactionPlan& plan) {
  const Version::Level all = plan.tables();
  const auto bytes = static_cast<double>(TotalBytes(all));
  const auto hides = static_cast<double>(SumOf(all, &TableMetadata::Hides));
  double value_bytes = 0;
  double values = 0;
  for (const auto& table : all) {
    const TableMetadata& meta = table->meta();
    const auto size = static_cast<double>(meta.size);
    const auto its_values = static_cast<double>(meta.entries - meta.tombstones);
    value_bytes +=
        size * its_values / std::max(static_cast<double>(meta.entries), 1.0);
    values += its_values;
  }
  if (values == 0) return static_cast<uint64_t>(bytes);
  return static_cast<uint64_t>(bytes -
                               value_bytes * std::min(1.0, hides / values));
}

// Returns the min number of inputs for the plan. If its tables should be merged
// with each other, one table alone must not be rewritten: it would be picked
// again and again.
size_t LeastInputs(const CompactionPlan& plan) {
  return plan.wants_few_tables() ? std::min<size_t>(plan.inputs.size(), 2) : 1;
}

// Returns the plan with `count` of its inputs. If the plan takes tables out of
// level 0, these are the oldest inputs, because newer ones may stay above them.
// Otherwise they are the first ones.
CompactionPlan WithInputs(CompactionPlan plan, size_t count) {
  if (count == plan.inputs.size()) return plan;
  const auto keep = static_cast<ptrdiff_t>(count);
  if (plan.start_level == 0 && plan.output_level > 0) {
    plan.inputs.erase(plan.inputs.begin(), plan.inputs.end() - keep);
  } else {
    plan.inputs.erase(plan.inputs.begin() + keep, plan.inputs.end());
  }
  if (plan.output_level == 0) {
    KeepFlushesWhole(plan.version->level(0), &plan.inputs);
  }
  if (plan.stays_in_level()) return plan;
  plan.overlapping = Within(*plan.version, plan.output_level, plan.inputs);
  return plan;
}

bool HasDeletes(const CompactionPlan& plan) {
  return SumOf(plan.inputs, &TableMetadata::Hides) > 0;
}

// The files of inputs from level 0 stay until the last step. So if the oldest
// one can simply be moved down, the deletes above it can then reach it in a
// step.
MaybePlan MoveOfOldest(const CompactionPlan& plan) {
  if (plan.reason != CompactionPlan::Reason::kSpace || plan.start_level != 0 ||
      plan.inputs.size() < 2 || !HasDeletes(plan))
    return std::nullopt;
  CompactionPlan move = WithInputs(plan, 1);
  if (!move.overlapping.empty()) return std::nullopt;
  move.kind = CompactionPlan::Kind::kMove;
  move.budget = 0;
  return move;
}

uint64_t MaxBudget(const CompactionPlan& plan, const CompactionSpace& space) {
  return Excess(space.max_budget, MayBorrow(plan) ? 0 : space.lendable);
}

}  // namespace

bool MayBorrow(const CompactionPlan& plan) {
  using enum CompactionPlan::Reason;
  const bool only_shapes = plan.reason == kLevel0Count ||
                           plan.reason == kLevelSize ||
                           plan.reason == kSmallTables || plan.reason == kReads;
  return !only_shapes || plan.is_requested || HasDeletes(plan);
}

void StepSize::Add(const Version& version) {
  for (const BlobSet::Entry& file : version.blobs().files()) {
    input_bytes_ = std::max(input_bytes_, file.live_bytes);
    if (file.file->info().is_automatic())
      automatic_bytes_ = std::max(automatic_bytes_, file.live_bytes);
  }
  for (int n = kLastLevel; n >= 0; --n) {
    const LevelSummary& level = version.summary(n);
    largest_table_ = std::max(largest_table_, level.max_bytes);
    if (n > 0) table_bytes_ = std::max(table_bytes_, level.max_bytes);
    // An input counts twice, because an interrupted plan may leave a partial
    // table in the next level, too, and must fit again.
    if (n < kLastLevel)
      input_bytes_ = std::max(input_bytes_, 2 * level.max_bytes);
  }
}

uint64_t StepSize::bytes(uint64_t flush_bytes) const {
  return std::max(input_bytes_, 2 * flush_bytes) + table_bytes_;
}

uint64_t BytesNeeded(const CompactionPlan& plan) {
  return plan.is_only_an_edit() ? 0
                                : plan.input_bytes() + plan.moved_blob_bytes();
}

MaybePlan FitPlan(const CompactionPlan& plan, const CompactionSpace& space) {
  const size_t least = LeastInputs(plan);
  for (size_t count = plan.inputs.size(); count >= least; --count) {
    CompactionPlan smaller = WithInputs(plan, count);
    if (smaller.inputs.size() < least) break;  // See KeepFlushesWhole.
    const uint64_t needed = BytesNeeded(smaller);
    const uint64_t least_budget = std::min(needed, LeastBudget(smaller));
    const uint64_t max_budget = MaxBudget(smaller, space);
    const uint64_t target = std::min(space.target_budget, max_budget);
    if (least_budget > (count == least ? max_budget : target)) continue;
    smaller.budget = std::clamp(target, least_budget, needed);
    smaller.has_little_space = space.shortage > 0 || target / 2 < needed;
    return smaller;
  }
  return std::nullopt;
}

MaybePlan TryPlan(const CompactionPlan& plan, const CompactionSpace& space) {
  uint64_t hoped_for = HopedForBytes(plan) + plan.moved_blob_bytes();
  if (hoped_for > MaxBudget(plan, space) / 2) {
    // Then each step takes one table, which shrinks as the whole plan does. An
    // eighth is for errors of this estimate.
    hoped_for = static_cast<uint64_t>(
        static_cast<double>(hoped_for) *
        static_cast<double>(LeastBudget(plan)) /
        static_cast<double>(plan.input_bytes() + plan.moved_blob_bytes()));
    if (hoped_for + hoped_for / 8 > MaxBudget(plan, space))
      return MoveOfOldest(plan);
  }
  CompactionPlan whole = plan;
  whole.budget = hoped_for;
  whole.has_little_space = whole.is_try = true;
  return whole;
}

}  // namespace lissom
