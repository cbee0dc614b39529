#include "db/compaction/rules.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "db/compaction/blob_picker.h"
#include "db/compaction/dead_tables.h"
#include "db/compaction/front_deletes.h"
#include "db/compaction/skipped_range.h"

namespace lissom {
namespace {

// Reduces the plan to the disk space. nullopt: it is too large even so.
MaybePlan FitOrSetAside(PlanSearch& search, CompactionPlan plan) {
  if (MaybePlan fitting = FitPlan(plan, search.space)) return fitting;
  if (!search.too_large.has_value()) search.too_large = std::move(plan);
  return std::nullopt;
}

// Returns the next plan of a request. If that plan is not free, its tables are
// reserved for the request. Otherwise other plans could use them again and
// again.
MaybePlan FreePlanOfRequest(PlanSearch& search) {
  for (const auto& request : search.requests) {
    MaybePlan plan = request->Want(search);
    if (!plan.has_value()) continue;
    plan->cancelled = request->cancelled();
    if (search.IsFree(*plan)) return plan;
    search.Reserve(*plan);
  }
  return std::nullopt;
}

MaybePlan CompactRequestedRange(PlanSearch& search) {
  MaybePlan plan = FreePlanOfRequest(search);
  if (!plan.has_value()) return std::nullopt;
  // Even a single table is rewritten, because that moves the request on.
  LimitSmallTables(search, *plan);
  return FitOrSetAside(search, *std::move(plan));
}

// Otherwise steady writes would leave the rules for space no turn.
MaybePlan FreeSpaceUrgently(PlanSearch& search) {
  if (search.Level0IsLong()) return std::nullopt;
  MaybePlan plan = search.space.shortage > 0 ? FreeSpace(search) : std::nullopt;
  if (plan.has_value() || !IsBlobGarbageUrgent(search)) return plan;
  return CollectBlobGarbage(search);
}

MaybePlan TryTooLargePlan(PlanSearch& search) {
  if (!search.too_large.has_value()) return std::nullopt;
  return TryPlan(*search.too_large, search.space);
}

constexpr struct {
  MaybePlan (*pick)(PlanSearch&);
  RuleKinds kind;
} kCompactionRules[] = {
    {RemoveDeadTables, kRemovalRules},  {CompactRequestedRange, kAwaitedRules},
    {SplitHugeTable, kAwaitedRules},    {FreeSpaceUrgently, kOtherRules},
    {FinishDivision, kDueRules},        {CompactSkippedTombstones, kDueRules},
    {CompactDueLevel, kDueRules},  // Most plans come from this one.
    {CompactCheapLevel, kDueRules},     {ReclaimMuchGarbage, kDueRules},
    {CompactOldTable, kDueRules},       {MergeSmallTables, kDueRules},
    {CollectBlobGarbage, kOtherRules},  {FreeSpace, kOtherRules},
    {ReclaimOtherGarbage, kOtherRules}, {MergeSlowRun, kOtherRules},
    {MergeStuckLevel0, kOtherRules},    {TryTooLargePlan, kAwaitedRules},
    {MeasureRangeDeletes, kOtherRules},
};

}  // namespace

MaybePlan PickPlan(PlanSearch& search, unsigned kinds) {
  if (search.conditions.interrupts) FreePlanOfRequest(search);  // To reserve.
  bool is_past_due_rules = false;
  for (const auto& [pick, kind] : kCompactionRules) {
    if ((kinds & kind) == 0 || (kind == kDueRules && search.due_plan_waits)) {
      continue;
    }
    // If a plan waits for space, the last rules free as much as they can.
    if (kind == kDueRules) {
      is_past_due_rules = true;
    } else if (is_past_due_rules && search.too_large.has_value()) {
      search.space.shortage = 1;
    }
    MaybePlan plan = pick(search);
    if (plan.has_value() && kind == kDueRules) {
      plan = FitOrSetAside(search, *std::move(plan));
      search.due_plan_waits = !plan.has_value();
    }
    if (plan.has_value()) return plan;
  }
  // A search that has left rules out cannot tell that space is lacking.
  if ((kinds & kAwaitedRules) == 0) search.too_large.reset();
  return std::nullopt;
}

PlanSearch::PlanSearch(std::shared_ptr<const Version> version,
                       const ColumnFamilyOptions& options, Claims claims,
                       const CompactionConditions& current,
                       RuleState& remembered)
    : PlanMaker(std::move(version), options, remembered.quarantined,
                std::move(claims),
                current.allows_postponing && remembered.patience.has_value()
                    ? &*remembered.patience
                    : nullptr),
      conditions(current),
      state(remembered),
      front_deletes(FrontDeletes(this->version())),
      space(current.space) {}

bool PlanSearch::Level0IsLong() const {
  return std::ssize(version().level(0)) >=
         options().level0_slowdown_writes_trigger;
}

bool PlanSearch::Level0IsOverdue() const {
  return std::ssize(version().level(0)) - 2 >= targets().level0_tables;
}

bool PlanSearch::Waits(const TablePtr& table) const {
  return std::ranges::find(front_deletes, table) != front_deletes.end();
}

void SortByRank(std::vector<RankedTable>& tables) {
  std::ranges::stable_sort(tables, std::greater(), &RankedTable::rank);
}

}  // namespace lissom
