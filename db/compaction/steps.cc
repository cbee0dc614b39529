#include "db/compaction/steps.h"

#include <algorithm>
#include <set>
#include <utility>

#include "db/compaction/fit_plan.h"
#include "db/compaction/plan_maker.h"
#include "util/excess.h"

namespace lissom {
namespace {

// Returns the tables of `level` that have the numbers of `tables`.
Version::Level SameTablesIn(Version::Level level,
                            const Version::Level& tables) {
  std::set<uint64_t> numbers;
  for (const auto& table : tables) numbers.insert(table->meta().number);
  std::erase_if(level, [&](const auto& table) {
    return !numbers.contains(table->meta().number);
  });
  return level;
}

}  // namespace

CompactionPlan FirstStep(const CompactionPlan& plan) {
  CompactionPlan step = plan;
  step.shortcuts.clear();
  Version::Level& lower = step.overlapping;
  if (plan.shortcuts.empty()) {
    for (uint64_t bytes = BytesNeeded(plan);
         bytes > plan.budget && lower.size() > 1; lower.pop_back()) {
      bytes -= lower.back()->meta().size;
      step.end = lower.back()->meta().smallest.user_key;
    }
    return step;
  }
  const Version& version = *plan.version;
  const CompactionPlan::Shortcut& next = plan.shortcuts.front();
  const bool is_shortcut = next.begin == plan.begin;
  step.end = is_shortcut ? next.end : next.begin;
  while (step.end.has_value() && !lower.empty() &&
         !lower.back()->meta().EndsBefore(version.order(), *step.end))
    lower.pop_back();
  if (!is_shortcut) return step;
  step.passed = lower.size();
  lower.insert(lower.end(), next.tables.begin(), next.tables.end());
  step.grandparents.clear();
  if (++step.output_level < kLastLevel)
    step.grandparents = version.Overlapping(step.output_level + 1, step.span());
  return step;
}

uint64_t StepBytes(const CompactionPlan& step,
                   const ColumnFamilyOptions& options) {
  // These plans must have a certain number of outputs.
  if (step.wants_few_tables() || step.cuts.divide()) return 0;
  if (compactions_are_interrupted) return 1;
  // Each step takes two more syncs, and seeks in all inputs. So if tables are
  // small, it writes as much as four flushes do.
  constexpr uint64_t kMaxFlushBytes = uint64_t{16} << 20;
  const uint64_t quarter = std::max<uint64_t>(
      options.target_file_size_base,
      std::min<uint64_t>(options.write_buffer_size.value_or(0),
                         kMaxFlushBytes));
  return SumOf(step.tables(), &TableMetadata::weight) / 6 > quarter
             ? 4 * quarter
             : UINT64_MAX;
}

void DropStep(CompactionPlan& plan, std::string end,
              std::shared_ptr<const Version> version) {
  if (!plan.shortcuts.empty() && plan.shortcuts.front().begin == plan.begin)
    plan.shortcuts.erase(plan.shortcuts.begin());
  const uint64_t dead_before =
      SumOf(plan.tables(), &TableMetadata::compacted_bytes);
  plan.inputs = SameTablesIn(version->level(plan.start_level), plan.inputs);
  plan.overlapping =
      SameTablesIn(version->level(plan.output_level), plan.overlapping);
  // What the step has written in place of these bytes has used up the budget.
  const uint64_t dead = SumOf(plan.tables(), &TableMetadata::compacted_bytes);
  if (plan.budget != UINT64_MAX)
    plan.budget = Excess(plan.budget + dead_before, dead);
  plan.begin = std::move(end);
  plan.version = std::move(version);
}

}  // namespace lissom
