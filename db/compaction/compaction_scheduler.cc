#include "db/compaction/compaction_scheduler.h"

#include "absl/strings/str_cat.h"
#include "db/compaction/table_trim.h"
#include "db/filename.h"
#include "util/check.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

void AddAll(const Claims& from, Claims& to) {
  to.tables.insert(from.tables.begin(), from.tables.end());
  to.leaving.insert(from.leaving.begin(), from.leaving.end());
  to.outputs.insert(to.outputs.end(), from.outputs.begin(), from.outputs.end());
  to.level0_down |= from.level0_down;
  to.level0_merge |= from.level0_merge;
  to.measures |= from.measures;
}

// May the plan put a table into the last level that has a new number, although
// the compaction filter has not seen its values?
bool BypassesFilter(const CompactionPlan& plan) {
  return plan.output_level == kLastLevel &&
         (plan.reason == CompactionPlan::Reason::kBlobGarbage ||
          plan.kind == CompactionPlan::Kind::kTrim || plan.moves());
}

}  // namespace

// --- The next plan -----------------------------------------------------------

MaybePlan CompactionScheduler::Next(const VersionPtr& version,
                                    const Conditions& conditions) {
  SettleRequests(version);
  PlanSearch search = BeginSearch(version, conditions, AllClaims());
  auto [plan, too_large] = PickPlan(search, KindsOfRules(conditions));
  if (!plan.has_value()) {
    if (too_large.has_value()) NoteNoSpace(*too_large, version, conditions);
    return std::nullopt;
  }
  // A request may be waiting for the tables that a shortcut would take.
  if (conditions.allows_shortcuts && plan->start_level == 0 &&
      requests_.empty()) {
    AddShortcuts(search, search.space.target_budget, *plan);
  }
  LISSOM_DCHECK(CheckPlan(*plan).ok());
  plan->id = last_id_ + 1;
  if (!version->blobs().empty()) MergeBlobFiles(search, *plan);
  const std::shared_ptr<ManualCompaction> request = RequestOf(*plan);
  if (request == nullptr) {  // The caller of a request gets the error.
    plan->damaged_blob_files.assign(state_.quarantined.begin(),
                                    state_.quarantined.end());
  }
  // Nothing may throw once the request knows of the plan.
  std::map<uint64_t, Running> started;
  started[plan->id] = {{}, plan->budget, plan->splits};
  started[plan->id].claims.Add(*plan);
  if (request != nullptr) request->NoteStarted(*plan);
  running_.merge(started);
  waits_to_trim_ |= plan->kind == CompactionPlan::Kind::kTrim;
  if (options_.compaction_filter_factory != nullptr && BypassesFilter(*plan))
    unfiltered_id_ = plan->id;
  ++last_id_;
  return std::move(plan);
}

bool CompactionScheduler::HasWork(const VersionPtr& version,
                                  const Conditions& conditions) const {
  PlanSearch search = BeginSearch(version, conditions, AllClaims());
  const unsigned kinds = KindsOfRules(conditions);
  const auto [plan, too_large] =
      PickPlan(search, waits_for_space_ ? kinds & kRemovalRules : kinds);
  return plan || too_large || (!waits_for_space_ && AnyUnsettled(version));
}

bool CompactionScheduler::Splits(const VersionPtr& version,
                                 const Conditions& conditions) const {
  for (const auto& [id, running] : running_) {
    if (running.splits) return true;
  }
  PlanSearch search = BeginSearch(version, conditions, {});
  search.may_split = MaySplit(conditions);
  const MaybePlan plan = SplitHugeTable(search);
  return plan.has_value() && plan->splits;
}

PlanSearch CompactionScheduler::BeginSearch(const VersionPtr& version,
                                            const Conditions& conditions,
                                            Claims claims) const {
  PlanSearch search(version, options_, std::move(claims), conditions, state_);
  search.space = SpaceLeft(conditions);
  search.requests = requests_;
  search.running = running();
  search.may_split =
      MaySplit(conditions) &&
      (split_waiters_ > 0 || (MayRun(conditions) && !search.Level0IsLong()));
  search.may_trim = conditions.now >= trim_timer_.MayRunAt();
  return search;
}

unsigned CompactionScheduler::KindsOfRules(const Conditions& conditions) const {
  const unsigned kinds = MayRun(conditions) ? kAllRules : kAwaitedRules;
  return conditions.interrupts ? kinds & (kRemovalRules | kDueRules) : kinds;
}

std::shared_ptr<ManualCompaction> CompactionScheduler::RequestOf(
    const CompactionPlan& plan) const {
  for (const auto& request : requests_) {
    if (request->cancelled() == plan.cancelled) return request;
  }
  return nullptr;
}

bool CompactionScheduler::MaySplit(const Conditions& conditions) const {
  return conditions.now >= std::max(split_timer_.MayRunAt(), timer_.MayRunAt());
}

uint64_t CompactionScheduler::running_budget() const {
  LISSOM_SYNC_POINT(
      "CompactionScheduler:RunningBudget");  // To count the calls.
  uint64_t bytes = 0;
  for (const auto& [id, running] : running_) bytes += running.budget;
  return bytes;
}

CompactionSpace CompactionScheduler::SpaceLeft(
    const Conditions& conditions) const {
  const uint64_t own = running_budget();
  const uint64_t others = Excess(conditions.running_budget, own);
  const auto left = [&](uint64_t bytes, uint64_t max_bytes) {
    return Excess(std::min(Excess(bytes, others), max_bytes), own);
  };
  // If the disk says what it has, or space is short, the smallest plan may
  // always try. Otherwise one failure could stop all plans that free space for
  // good.
  CompactionSpace space = conditions.space;
  space.shortage = std::max(space.shortage, conditions.idle_shortage);
  const bool may_try = space.max_budget != UINT64_MAX || space.shortage > 0;
  space.target_budget = left(space.target_budget, largest_budget_);
  space.max_budget =
      left(space.max_budget, may_try ? UINT64_MAX : largest_budget_);
  return space;
}

// Has an exception left a request unfinished, without a running plan that would
// continue it? Then it needs another call of Next, because a caller waits for
// it.
bool CompactionScheduler::AnyUnsettled(const VersionPtr& version) const {
  if (requests_.empty()) return false;
  const PlanMaker maker(version, options_, state_.quarantined);
  return std::ranges::any_of(requests_, [&](const auto& request) {
    if (!request->idle() || RunsPlanUpTo(request->after_plan())) return false;
    const MaybePlan plan = request->Want(maker);
    return !plan.has_value() || maker.QuarantinedIn(*plan).has_value();
  });
}

Claims CompactionScheduler::AllClaims() const {
  Claims claims = ingestion_claims_;
  if (flushed_ < expected_flush_) claims.mergeable_through = flushed_;
  for (const auto& request : requests_) {
    if (!request->needs_level0()) continue;
    claims.mergeable_through =
        std::min(claims.mergeable_through, *request->old_through());
  }
  for (const auto& [id, running] : running_) AddAll(running.claims, claims);
  return claims;
}

bool CompactionScheduler::MayRun(const Conditions& conditions) const {
  return !options_.disable_auto_compactions &&
         conditions.now >= timer_.MayRunAt();
}

std::optional<absl::Duration> CompactionScheduler::RetryAt() const {
  if (timer_.failures() == 0) return std::nullopt;
  return timer_.MayRunAt();
}

void CompactionScheduler::NoteSpace() {
  if (absl::IsResourceExhausted(error_)) timer_.Succeeded();
  if (std::exchange(waits_to_trim_, false)) trim_timer_.Succeeded();
}

// --- Ended plans -------------------------------------------------------------

// Called if no plan that is due fits on the disk and no other plan frees space.
void CompactionScheduler::NoteNoSpace(const CompactionPlan& plan,
                                      const VersionPtr& version,
                                      const Conditions& conditions) {
  if (!running_.empty() || conditions.running > 0) {
    waits_for_space_ = true;
    return;
  }
  largest_budget_ = UINT64_MAX;
  const absl::Status status = WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          "no space for the compaction \"", DebugString(plan), "\": ",
          conditions.space.max_budget == UINT64_MAX
              ? "the disk is full"
              : absl::StrCat("only ", conditions.space.max_budget,
                             " bytes are available"))),
      {.kind = ErrorKind::kNoSpace});
  if (const auto request = RequestOf(plan); request == nullptr) {
    NoteFailure(status, conditions.now);
  } else {
    request->Stop(status);
    SettleRequests(version);
  }
}

void CompactionScheduler::Finished(const CompactionPlan& plan,
                                   const absl::Status& status,
                                   const VersionPtr& version,
                                   const Conditions& conditions) {
  // This comes first, because the rest may throw.
  if (running_.erase(plan.id) == 0) return;
  NotePlanEnded();
  const absl::Duration now = conditions.now;
  const bool is_full = absl::IsResourceExhausted(status);
  if (const auto request = RequestOf(plan); request != nullptr) {
    request->NoteEnded(status);
    // No smaller plan can be tried, so the request would repeat this one.
    if (is_full && (plan.budget == 0 || plan.is_try)) request->Stop(status);
  }
  if (plan.kind == CompactionPlan::Kind::kTrim) {
    waits_to_trim_ &= TrimObstacleOf(status) == TrimObstacle::kWaitsForFiles;
    if (waits_to_trim_) trim_timer_.Failed(now + absl::Seconds(1));
    if (TrimObstacleOf(status) == TrimObstacle::kLasts)
      trim_timer_.Failed(now + absl::Minutes(10));
  }
  if (is_full && !plan.splits) {
    largest_budget_ = plan.budget / 2;
  } else if (is_full) {
    const int doublings = split_timer_.failures() + 1 - kQuickSplits;
    split_timer_.Failed(
        doublings < 0 ? now : now + absl::Minutes(1 << std::min(doublings, 6)));
  }
  if (status.ok()) {
    if (plan.splits) split_timer_.Succeeded();
    // If a plan began before the last failure, its success does not show that
    // the cause of the failure is gone.
    if (!plan.measures() && plan.id > last_id_at_failure_) {
      timer_.Succeeded();
      largest_budget_ = std::max(largest_budget_, 2 * largest_budget_);
      error_ = absl::OkStatus();
    }
    state_.patience.NoteCompaction(plan, *version, options_);
  } else if (!absl::IsCancelled(status)) {
    NoteFailure(status, now);
  }
  SettleRequests(version);
  if (status.ok()) HandLostTimeOn(plan, *version);
}

void CompactionScheduler::NoteFailure(const absl::Status& status,
                                      absl::Duration now) {
  // The wait begins at 1 s and is doubled at most this many times. It stays
  // short if the disk was full, because a new attempt soon shows whether there
  // is space.
  const int max_doublings = absl::IsResourceExhausted(status) ? 3 : 8;
  ++failures_;
  last_id_at_failure_ = last_id_;
  ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
  const std::optional<ParsedFileName> file =
      ParseFileName(detail.file.substr(detail.file.rfind('/') + 1));
  const bool has_quarantined =
      absl::IsDataLoss(status) && file.has_value() &&
      (file->type == FileType::kTable || file->type == FileType::kBlob) &&
      state_.quarantined.insert(file->number).second;
  if (!has_quarantined) {
    timer_.Failed(
        now + absl::Seconds(1 << std::min(timer_.failures(), max_doublings)));
  }
  detail.severity = Severity::kJob;
  error_ = WithDetail(status, detail);
}

// --- Requests ---------------------------------------------------------------

std::shared_ptr<const ManualCompaction> CompactionScheduler::AddManual(
    ManualCompaction::Request request, const VersionPtr& version) {
  // A filter must see all values of the range. The running plans have filters
  // that were made before the request, so their tables count as old ones.
  // Above the last level, a plan may skip a value because of a deeper table
  // (MayHaveCopy), which may be gone before the request reaches it.
  if (request.only == nullptr && options_.compaction_filter_factory != nullptr)
    request.rewrite_last_level = request.ends_in_last_level = true;
  const uint64_t after_plan =
      request.rewrite_last_level || request.waits_for_plans ? last_id_ : 0;
  auto added =
      std::make_shared<ManualCompaction>(std::move(request), after_plan);
  requests_.push_back(added);
  SettleRequests(version);
  return added;
}

void CompactionScheduler::Cancel(const ManualCompaction& request) {
  for (const auto& there : requests_) {
    if (there.get() == &request) there->Stop(StoppedError());
  }
  std::erase_if(requests_, [](const auto& there) { return there->done(); });
}

// Advances the requests, and removes those that are done.
void CompactionScheduler::SettleRequests(const VersionPtr& version) {
  if (requests_.empty()) return;
  if (unfiltered_id_ != 0) {
    for (const auto& request : requests_) request->CountAllTablesAsOld();
    if (!RunsPlanUpTo(unfiltered_id_)) unfiltered_id_ = 0;
  }
  const PlanMaker maker(version, options_, state_.quarantined);
  for (const auto& request : requests_) {
    if (!RunsPlanUpTo(request->after_plan())) request->Settle(maker);
  }
  std::erase_if(requests_, [](const auto& there) { return there->done(); });
}

}  // namespace lissom
