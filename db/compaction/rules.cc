#include "db/compaction/rules.h"

#include <algorithm>
#include <utility>

#include "db/compaction/dead_tables.h"

namespace lissom {
namespace {

// Returns the next plan of a request. If that plan is not free, its tables are
// reserved for the request. Otherwise other plans could use them again and
// again.
MaybePlan FreePlanOfRequest(PlanSearch& search) {
  for (const auto& request : search.requests) {
    MaybePlan plan = request->Want(search);
    if (!plan.has_value()) continue;
    plan->is_requested = true;
    plan->cancelled = request->cancelled();
    if (search.IsFree(*plan)) return plan;
    search.Reserve(*plan);
  }
  return std::nullopt;
}

// Otherwise steady writes would leave the rules for space no turn.
bool SpaceComesFirst(const PlanSearch& search) {
  return search.space.shortage > 0 && !search.Level0IsLong();
}
// An overdue level 0 hides more garbage, which slows writes down too.
bool BlobsComeFirst(const PlanSearch& search) {
  return IsBlobGarbageUrgent(search) && !search.Level0IsOverdue();
}

// While a due level waits for running plans, less urgent plans do not start,
// because they could use the tables that it needs.
bool NoLevelWaits(const PlanSearch& search) {
  return search.claims().tables.empty() || search.DueLevels().empty();
}

constexpr struct {
  MaybePlan (*pick)(const PlanSearch&);
  RuleKinds kind;
  bool (*applies)(const PlanSearch&) = nullptr;  // Null: always.
} kCompactionRules[] = {
    {SplitHugeTable, kAwaitedRules},
    {ReclaimGarbage, kOtherRules, SpaceComesFirst},
    {CollectBlobGarbage, kOtherRules, BlobsComeFirst},
    {CompactForReads, kDueRules},
    {CompactDueLevel, kDueRules},  // Most plans come from this one.
    {ReclaimGarbage, kDueRules, NoLevelWaits},
    {MergeSmallTables, kDueRules, NoLevelWaits},
    {CollectBlobGarbage, kOtherRules},
    {MergeStuckLevel0, kOtherRules},
    {MeasureRangeDeletes, kOtherRules},
};

// Reduces the plan to the disk space, unless its rule has given it a budget.
MaybePlan Fitted(const PlanSearch& search, const MaybePlan& plan) {
  if (!plan.has_value() || plan->budget != UINT64_MAX) return plan;
  return FitPlan(*plan, search.space);
}

}  // namespace

Choice PickPlan(PlanSearch& search, unsigned kinds) {
  if ((kinds & kRemovalRules) != 0) {
    if (MaybePlan removal = RemoveDeadTables(search)) return {removal};
  }
  MaybePlan too_large;
  const bool is_awaited = (kinds & kAwaitedRules) != 0;
  if (MaybePlan wanted = FreePlanOfRequest(search); wanted && is_awaited) {
    // Even a single table is rewritten, because that moves the request on.
    LimitSmallTables(search, *wanted);
    if (MaybePlan plan = FitPlan(*wanted, search.space)) return {plan};
    too_large = std::move(wanted);
  }
  for (const auto& [pick, kind, applies] : kCompactionRules) {
    if ((kinds & kind) == 0 || (applies != nullptr && !applies(search)))
      continue;
    MaybePlan wanted = pick(search);
    if (MaybePlan plan = Fitted(search, wanted)) return {plan};
    if (!wanted.has_value() || kind != kDueRules) continue;
    // Later rules could take the tables or the space that this plan needs.
    if (!too_large.has_value()) too_large = std::move(wanted);
    break;
  }
  // A search that has left rules out cannot tell that space is lacking.
  if (!too_large.has_value() || !is_awaited) return {};
  if ((kinds & kOtherRules) != 0) {
    search.space.shortage = 1;  // So these rules free as much as they can.
    for (auto* pick : {CollectBlobGarbage, ReclaimGarbage, MergeStuckLevel0}) {
      if (MaybePlan plan = Fitted(search, pick(search))) return {plan};
    }
  }
  return {TryPlan(*too_large, search.space), too_large};
}

PlanSearch::PlanSearch(std::shared_ptr<const Version> version,
                       const ColumnFamilyOptions& options, Claims claims,
                       const CompactionConditions& current,
                       const RuleState& remembered)
    : PlanMaker(std::move(version), options, remembered.quarantined,
                std::move(claims),
                current.allows_postponing ? &remembered.patience : nullptr),
      conditions(current),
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

}  // namespace lissom
