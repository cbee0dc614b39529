#include "db/compaction/compaction_scheduler.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/compaction/blob_picker.h"
#include "db/compaction/dead_data_picker.h"
#include "db/compaction/expired_tables.h"
#include "db/compaction/hidden_tables.h"
#include "db/compaction/shortcuts.h"
#include "db/compaction/skipped_range.h"
#include "db/compaction/space_picker.h"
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
}

PickContext ContextOf(const CompactionScheduler::Conditions& conditions,
                      Claims claims) {
  return {.claims = std::move(claims),
          .oldest_snapshot = conditions.oldest_snapshot,
          .now = conditions.wall,
          .expired_by = conditions.expired_by,
          .newest_snapshot = conditions.newest_snapshot,
          .max_merged_bytes = conditions.space.max_budget / 4,
          .snapshots = conditions.snapshots,
          .rewrites_until = conditions.rewrites_until,
          .max_table_bytes = conditions.space.max_table_bytes};
}

// Returns a plan that removes tables without reading them.
std::optional<CompactionPlan> PickRemoval(
    const CompactionScheduler::VersionPtr& version, const Claims& claims,
    const CompactionScheduler::Conditions& conditions) {
  std::optional<CompactionPlan> plan =
      PickHidden(version, claims, conditions.snapshots);
  if (plan.has_value()) return plan;
  return PickExpiredWhole(version, ContextOf(conditions, claims));
}

// Notes whether the level of a successful plan now has the middle part of a
// division. Any other table at its samples may be wide, and must not go down.
void NoteMiddlePart(const CompactionPlan& plan, const Version& after,
                    LeveledPickerState& state) {
  const int level = plan.start_level;
  if (!plan.measures()) state.divided.erase(level);
  if (!plan.cuts.divide()) return;
  // FitPlan may have left the oldest tables out.
  if (level == 0 && plan.inputs.back() != plan.version->level(0).back()) return;
  const std::vector<std::string>& samples = plan.cuts.samples;
  if (after.Overlapping(level, samples.front(), samples.back()).empty()) return;
  state.divided[level] = samples;
}

}  // namespace

CompactionScheduler::CompactionScheduler(const ColumnFamilyOptions& options)
    : options_(options) {}

// --- The next plan -----------------------------------------------------------

std::optional<CompactionPlan> CompactionScheduler::Next(
    const VersionPtr& version, const Conditions& conditions) {
  SettleRequests(version);
  LeveledPickerState state = state_;
  std::optional<Choice> choice = Choose(version, conditions, state);
  if (!choice.has_value()) return std::nullopt;
  if (!choice->fits) {
    NoteNoSpace(*choice, version, conditions);
    return std::nullopt;
  }
  CompactionPlan& plan = choice->plan;
  // A request may be waiting for the tables that a shortcut would take.
  if (conditions.allows_shortcuts && plan.start_level == 0 &&
      requests_.empty()) {
    AddShortcuts(PlanMaker(version, options_, plan.output_level,
                           state_.quarantined, AllClaims()),
                 options_, SpaceLeft(conditions).target_budget, plan);
  }
  LISSOM_DCHECK(CheckPlan(plan).ok());
  plan.id = last_id_ + 1;
  for (const auto& table : plan.inputs) {
    plan.skips_filter |= unfiltered_.contains(table->meta().number);
  }
  if (!version->blobs().empty()) LimitBlobFiles(plan, SpaceLeft(conditions));
  if (choice->request == nullptr) {  // The caller of a request gets the error.
    plan.damaged_blob_files.assign(state_.quarantined.begin(),
                                   state_.quarantined.end());
  }
  Running running;
  running.measures = plan.measures();
  if (!running.measures) running.claims.Add(version->order(), plan);
  running.failures_before = failures_;
  running.budget = plan.budget;
  running.splits = choice->splits;
  running.is_try = choice->is_try;
  running.request = choice->request;
  const auto at = running_.emplace(plan.id, std::move(running)).first;
  if (choice->request != nullptr) {
    try {
      choice->request->NoteStarted(plan);
    } catch (...) {
      running_.erase(at);
      throw;
    }
  }
  ++last_id_;
  state_ = std::move(state);
  return std::move(choice->plan);
}

bool CompactionScheduler::HasWork(const VersionPtr& version,
                                  const Conditions& conditions) const {
  if (waits_for_space_) {  // Removing tables needs none.
    return MayRun(conditions) &&
           PickRemoval(version, AllClaims(), conditions).has_value();
  }
  LeveledPickerState state = state_;
  return Choose(version, conditions, state).has_value() ||
         AnyUnsettled(version);
}

PickAgain CompactionScheduler::WhenToPickAgain(
    const Version& version, const Conditions& conditions) const {
  if (options_.disable_auto_compactions) return {};
  PickAgain again =
      lissom::WhenToPickAgain(version, options_, ContextOf(conditions, {}));
  again.snapshot =
      std::min(again.snapshot, HiddenFrom(version, conditions.snapshots));
  AwaitDeadData(version, ContextOf(conditions, {}), again);
  return again;
}

// One search for the next plan. Each rule returns a plan, or leaves the choice
// to the rules after it.
class CompactionScheduler::Search {
 public:
  Search(const CompactionScheduler& scheduler, const VersionPtr& version,
         const Conditions& conditions, LeveledPickerState& state)
      : scheduler_(scheduler),
        version_(version),
        conditions_(conditions),
        state_(state),
        space_(scheduler.SpaceLeft(conditions)),
        claims_(scheduler.AllClaims()) {}

  std::optional<Choice> Run() {
    if (conditions_.interrupts) {
      if (!scheduler_.MayRun(conditions_)) return std::nullopt;
      scheduler_.ChooseManual(version_, claims_);  // Only for its claims.
      return FirstOf({&Search::RemoveWholeTables, &Search::CompactDueLevel});
    }
    if (!scheduler_.MayRun(conditions_)) {  // Only what a caller waits for.
      return FirstOf({
          &Search::CompactRequestedRange,
          &Search::SplitHugeTable,
          &Search::TryTooLargePlan,
      });
    }
    return FirstOf({
        &Search::RemoveWholeTables,
        &Search::CompactRequestedRange,
        &Search::SplitHugeTable,
        &Search::FreeSpaceUrgently,
        &Search::CollectBlobGarbageUrgently,
        &Search::CompactDueLevel,  // Most plans come from this one.
        &Search::CollectBlobGarbage,
        &Search::FreeSpace,
        &Search::RemoveDeadData,
        &Search::MergeStuckLevel0,
        &Search::TryTooLargePlan,
        &Search::MeasureRangeDeletes,
    });
  }

 private:
  using Rule = std::optional<Choice> (Search::*)();

  std::optional<Choice> FirstOf(std::initializer_list<Rule> rules) {
    for (const Rule rule : rules) {
      std::optional<Choice> choice = (this->*rule)();
      if (choice.has_value()) return choice;
    }
    return std::nullopt;
  }

  // A merge of small tables writes one table, which must not be too large for
  // the disk. Returns false if that leaves it a single input.
  bool LimitSmallTables(CompactionPlan& plan) const {
    if (plan.reason != CompactionPlan::Reason::kSmallTables) return true;
    const uint64_t max_bytes = TenthOfSpace(*version_, conditions_.space);
    while (plan.inputs.size() > 1 && TotalBytes(plan.inputs) > max_bytes)
      plan.inputs.pop_back();
    return plan.inputs.size() > 1;
  }

  std::optional<Choice> RemoveWholeTables() {
    return ChoiceOf(PickRemoval(version_, claims_, conditions_));
  }

  std::optional<Choice> CompactRequestedRange() {
    std::optional<Choice> choice = scheduler_.ChooseManual(version_, claims_);
    // Even a single table is rewritten, because that moves the request on.
    if (choice.has_value()) LimitSmallTables(choice->plan);
    if (choice.has_value() && options().min_blob_size != 0) {
      // A blob file stays until its last value has moved. So a part of the plan
      // would only use space up.
      std::vector<uint64_t>& files = choice->plan.emptied_blob_files;
      while (!files.empty() && BytesNeeded(choice->plan) > space_.target_budget)
        files.resize(files.size() / 2);
    }
    return FitOrSetAside(std::move(choice));
  }

  std::optional<Choice> SplitHugeTable() {
    const bool may_split = scheduler_.split_waiters_ > 0 ||
                           (scheduler_.MayRun(conditions_) && !Level0IsLong());
    if (!may_split) return std::nullopt;
    return scheduler_.ChooseSplit(version_, claims_, conditions_);
  }

  std::optional<Choice> FreeSpaceUrgently() {
    if (Level0IsLong() || !SpaceIsShort()) return std::nullopt;
    return ChoiceOf(PickForSpace(Maker(), space_));
  }

  std::optional<Choice> CollectBlobGarbageUrgently() {
    if (Level0IsLong() || !IsBlobGarbageUrgent(*version_)) return std::nullopt;
    return CollectBlobGarbage();
  }

  std::optional<Choice> CompactDueLevel() {
    std::optional<CompactionPlan> plan = PickLeveledCompaction(
        version_, options(), ContextOf(conditions_, claims_), state_);
    if (plan.has_value() && !LimitSmallTables(*plan)) return std::nullopt;
    std::optional<Choice> choice = FitOrSetAside(ChoiceOf(std::move(plan)));
    // If a plan waits for space, the later rules free as much as they can.
    if (too_large_.has_value()) space_.shortage = 1;
    return choice;
  }

  std::optional<Choice> CollectBlobGarbage() {
    return ChoiceOf(
        PickBlobGarbage(Maker(), space_, scheduler_.state_.quarantined));
  }

  std::optional<Choice> FreeSpace() {
    if (!SpaceIsShort() && !Level0IsStuck()) return std::nullopt;
    return ChoiceOf(PickForSpace(Maker(), space_));
  }

  std::optional<Choice> RemoveDeadData() {
    // Beside other plans it could take the tables that a due level needs next.
    if (scheduler_.running() > 0) return std::nullopt;
    return ChoiceOf(PickDeadData(Maker(), ContextOf(conditions_, {}), space_));
  }

  std::optional<Choice> MergeStuckLevel0() {
    if (!Level0IsStuck()) return std::nullopt;
    return ChoiceOf(PickLevel0Merge(Maker(), space_));
  }

  // Returns the plan even if it is not worth a try, so that Next can report the
  // lack of space.
  std::optional<Choice> TryTooLargePlan() {
    if (!too_large_.has_value()) return std::nullopt;
    std::optional<CompactionPlan> plan = TryPlan(too_large_->plan, space_);
    too_large_->fits = too_large_->is_try = plan.has_value();
    if (plan.has_value()) too_large_->plan = *std::move(plan);
    return std::move(too_large_);
  }

  std::optional<Choice> MeasureRangeDeletes() {
    return scheduler_.ChooseUnmeasured(version_);
  }

  static std::optional<Choice> ChoiceOf(std::optional<CompactionPlan> plan) {
    if (!plan.has_value()) return std::nullopt;
    return Choice{.plan = *std::move(plan)};
  }

  // Reduces the plan to the disk space. nullopt: it is too large even so.
  std::optional<Choice> FitOrSetAside(std::optional<Choice> choice) {
    if (!choice.has_value()) return std::nullopt;
    std::optional<CompactionPlan> plan = FitPlan(choice->plan, space_);
    if (plan.has_value()) {
      choice->plan = *std::move(plan);
      return choice;
    }
    if (!too_large_.has_value()) too_large_ = std::move(choice);
    return std::nullopt;
  }

  bool SpaceIsShort() const { return space_.shortage > 0; }
  bool Level0IsLong() const {
    return std::ssize(version_->level(0)) >=
           options().level0_slowdown_writes_trigger;
  }
  // Has level 0 been due for several flushes, although no plan runs?
  bool Level0IsStuck() const {
    return scheduler_.running() == 0 &&
           std::ssize(version_->level(0)) >=
               options().level0_file_num_compaction_trigger +
                   kLevel0ExtraTables;
  }

  const PlanMaker& Maker() {
    if (!maker_) maker_.emplace(scheduler_.MakerFor(version_, claims_));
    return *maker_;
  }
  const ColumnFamilyOptions& options() const { return scheduler_.options_; }

  const CompactionScheduler& scheduler_;
  const VersionPtr& version_;
  const Conditions& conditions_;
  LeveledPickerState& state_;
  CompactionSpace space_;
  Claims claims_;  // CompactRequestedRange adds what requests wait for.
  std::optional<PlanMaker> maker_;
  // The first requested or due plan that does not fit on the disk.
  std::optional<Choice> too_large_;
};

std::optional<CompactionScheduler::Choice> CompactionScheduler::Choose(
    const VersionPtr& version, const Conditions& conditions,
    LeveledPickerState& state) const {
  return Search(*this, version, conditions, state).Run();
}

PlanMaker CompactionScheduler::MakerFor(const VersionPtr& version,
                                        const Claims& claims) const {
  return {version, options_, ComputeLevelTargets(*version, options_).base_level,
          state_.quarantined, claims};
}

std::optional<CompactionScheduler::Choice> CompactionScheduler::ChooseSplit(
    const VersionPtr& version, const Claims& claims,
    const Conditions& conditions) const {
  if (conditions.now <
      std::max(split_at_, RetryAt().value_or(conditions.now))) {
    return std::nullopt;
  }
  const PlanMaker maker = MakerFor(version, claims);
  std::optional<CompactionPlan> plan = PickOversized(
      maker, SpaceLeft(conditions),
      std::max(options_.target_file_size_base,
               options_.write_buffer_size.value_or(0)),
      conditions.now < trim_at_ ? UINT64_MAX
                                : conditions.space.max_budget / 8 * 7);
  if (!plan.has_value()) return std::nullopt;
  // Beside a reduced budget, usual tables look huge, too.
  return Choice{.plan = *std::move(plan),
                .splits = conditions.space.max_budget != UINT64_MAX};
}

bool CompactionScheduler::Splits(const VersionPtr& version,
                                 const Conditions& conditions) const {
  for (const auto& [id, running] : running_) {
    if (running.splits) return true;
  }
  const std::optional<Choice> split = ChooseSplit(version, {}, conditions);
  return split.has_value() && split->splits;
}

// Tables of the last level need no estimate: a range delete makes them due.
std::optional<CompactionScheduler::Choice>
CompactionScheduler::ChooseUnmeasured(const VersionPtr& version) const {
  // A compaction that becomes due meanwhile may have to wait for the plan.
  constexpr size_t kMaxTables = 16;
  if (!version->has_range_deletes()) return std::nullopt;
  for (const auto& [id, running] : running_) {
    if (running.measures) return std::nullopt;
  }
  CompactionPlan plan;
  for (int n = 0; n < kLastLevel && plan.inputs.empty(); ++n) {
    plan.start_level = plan.output_level = n;
    for (const auto& table : version->range_delete_tables(n)) {
      if (!table->is_measured()) plan.inputs.push_back(table);
      if (plan.inputs.size() == kMaxTables) break;
    }
  }
  if (plan.inputs.empty()) return std::nullopt;
  plan.version = version;
  plan.reason = CompactionPlan::Reason::kRangeDelete;
  plan.kind = CompactionPlan::Kind::kMeasure;
  plan.budget = 0;
  return Choice{.plan = std::move(plan)};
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
  const double shortage =
      std::max(conditions.space.shortage, conditions.idle_shortage);
  const bool may_try =
      conditions.space.max_budget != UINT64_MAX || shortage > 0;
  return {
      .target_budget = left(conditions.space.target_budget, largest_budget_),
      .max_budget = left(conditions.space.max_budget,
                         may_try ? UINT64_MAX : largest_budget_),
      .shortage = shortage,
      .writes_wait = conditions.space.writes_wait,
      .expired_by =
          std::min(conditions.space.expired_by, conditions.expired_by),
      .lendable = conditions.space.lendable};
}

// Returns the next plan of a request. If that plan is not free, what it needs
// is added to `claims`, so that it is kept for the request. Otherwise other
// plans could use these tables again and again.
std::optional<CompactionScheduler::Choice> CompactionScheduler::ChooseManual(
    const VersionPtr& version, Claims& claims) const {
  if (requests_.empty()) return std::nullopt;
  for (const auto& request : requests_) {
    const PlanMaker maker = MakerFor(version, claims);
    std::optional<CompactionPlan> plan = request->Want(maker);
    if (!plan.has_value()) continue;
    if (maker.IsFree(*plan)) {
      plan->cancelled = request->cancelled();
      return Choice{.plan = *std::move(plan), .request = request};
    }
    claims.Add(version->order(), *plan);
    if (plan->start_level == 0) claims.level0_merge = true;
  }
  return std::nullopt;
}

// Has an exception left a request unfinished, without a running plan that would
// continue it? Then it needs another call of Next, because a caller waits for
// it.
bool CompactionScheduler::AnyUnsettled(const VersionPtr& version) const {
  if (requests_.empty()) return false;
  const Claims none;
  const PlanMaker maker = MakerFor(version, none);
  return std::ranges::any_of(requests_, [&](const auto& request) {
    if (!request->idle() || WaitsForPlans(*request)) return false;
    const std::optional<CompactionPlan> plan = request->Want(maker);
    return !plan.has_value() || maker.QuarantinedIn(*plan).has_value();
  });
}

bool CompactionScheduler::WaitsForPlans(const ManualCompaction& request) const {
  return !running_.empty() && running_.begin()->first <= request.after_plan();
}

Claims CompactionScheduler::AllClaims() const {
  Claims claims = ingestion_claims_;
  if (flushed_ < expected_flush_) claims.mergeable_through = flushed_;
  for (const auto& [id, running] : running_) AddAll(running.claims, claims);
  return claims;
}

bool CompactionScheduler::MayRun(const Conditions& conditions) const {
  return !options_.disable_auto_compactions &&
         (failures_in_a_row_ == 0 || conditions.now >= retry_at_);
}

std::optional<absl::Duration> CompactionScheduler::RetryAt() const {
  if (failures_in_a_row_ == 0) return std::nullopt;
  return retry_at_;
}

uint64_t CompactionScheduler::PendingBytes(const Version& version) const {
  return CompactionDebt(version, options_);
}

void CompactionScheduler::NoteSpace() {
  if (absl::IsResourceExhausted(error_)) failures_in_a_row_ = 0;
  if (std::exchange(waits_to_trim_, false)) {
    trim_at_ = -absl::InfiniteDuration();
  }
  for (auto& [id, running] : running_) running.has_new_space = true;
}

// --- Ended plans -------------------------------------------------------------

// Called if no plan that is due fits on the disk and no other plan frees space.
void CompactionScheduler::NoteNoSpace(const Choice& choice,
                                      const VersionPtr& version,
                                      const Conditions& conditions) {
  if (!running_.empty() || conditions.running > 0) {
    waits_for_space_ = true;
    return;
  }
  largest_budget_ = UINT64_MAX;
  const absl::Status status = WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          "no space for the compaction \"", DebugString(choice.plan), "\": ",
          conditions.space.max_budget == UINT64_MAX
              ? "the disk is full"
              : absl::StrCat("only ", conditions.space.max_budget,
                             " bytes are available"))),
      {.kind = ErrorKind::kNoSpace});
  if (choice.request == nullptr) {
    NoteFailure(status, conditions.now);
  } else {
    choice.request->Stop(status);
    SettleRequests(version);
  }
}

void CompactionScheduler::Finished(const CompactionPlan& plan,
                                   const absl::Status& status,
                                   const VersionPtr& version,
                                   const Conditions& conditions) {
  const auto at = running_.find(plan.id);
  LISSOM_DCHECK(at != running_.end());
  if (at == running_.end()) return;
  const Running ended = std::move(at->second);
  running_.erase(at);  // First, because the rest may throw.
  NotePlanEnded();
  if (ended.request != nullptr) ended.request->NoteEnded(status);
  // No smaller plan can be tried, so the request would repeat this one.
  if (ended.request != nullptr && (ended.budget == 0 || ended.is_try) &&
      absl::IsResourceExhausted(status)) {
    ended.request->Stop(status);
  }
  if (status.ok()) {
    NoteSuccess(ended);
    if (!ended.measures) {
      for (const auto& table : plan.inputs)
        unfiltered_.erase(table->meta().number);
    }
  } else if (!absl::IsCancelled(status)) {
    if (absl::IsResourceExhausted(status)) NoteFullDisk(ended, conditions.now);
    NoteFailure(status, conditions.now);
  } else {
    NoteDeferral(plan, ended, DeferralOf(status), conditions.now);
  }
  SettleRequests(version);
  if (!status.ok()) return;
  NoteMiddlePart(plan, *version, state_);
  HandSamplesOn(plan, *version);
}

// If a plan began before the last failure, its success does not show that the
// cause of the failure is gone.
void CompactionScheduler::NoteSuccess(const Running& ended) {
  if (ended.splits) failed_splits_ = 0;
  if (ended.measures || ended.failures_before != failures_) return;
  failures_in_a_row_ = 0;
  largest_budget_ = std::max(largest_budget_, 2 * largest_budget_);
  error_ = absl::OkStatus();
}

void CompactionScheduler::NoteFullDisk(const Running& ended,
                                       absl::Duration now) {
  if (!ended.splits) {
    largest_budget_ = ended.budget / 2;
  } else if (++failed_splits_ >= kQuickSplits) {
    split_at_ =
        now + absl::Minutes(1 << std::min(failed_splits_ - kQuickSplits, 6));
  }
}

void CompactionScheduler::NoteDeferral(const CompactionPlan& plan,
                                       const Running& ended, Deferral why,
                                       absl::Duration now) {
  if (why == Deferral::kNewSnapshot) {
    for (const auto& table : plan.inputs)
      unfiltered_.insert(table->meta().number);
  } else if (plan.kind == CompactionPlan::Kind::kTrim) {
    waits_to_trim_ = why == Deferral::kTrimWaits && !ended.has_new_space;
    if (waits_to_trim_) trim_at_ = now + absl::Seconds(1);
    if (why == Deferral::kNoTrim) trim_at_ = now + absl::Minutes(10);
  }
}

void CompactionScheduler::NoteFailure(const absl::Status& status,
                                      absl::Duration now) {
  // The wait begins at 1 s and is doubled at most this many times. It stays
  // short if the disk was full, because a new attempt soon shows whether there
  // is space.
  const int max_doublings = absl::IsResourceExhausted(status) ? 3 : 8;
  ++failures_;
  if (!QuarantineDamaged(status)) {
    retry_at_ =
        now + absl::Seconds(1 << std::min(failures_in_a_row_, max_doublings));
    ++failures_in_a_row_;
  }
  ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
  detail.severity = Severity::kJob;
  error_ = WithDetail(status, detail);
}

// If `status` names a damaged table or blob file that is not in quarantine yet,
// puts it there and returns true.
bool CompactionScheduler::QuarantineDamaged(const absl::Status& status) {
  const std::optional<ErrorDetail> detail = DetailOf(status);
  if (!absl::IsDataLoss(status) || !detail.has_value()) return false;
  const std::string name = detail->file.substr(detail->file.rfind('/') + 1);
  const std::optional<ParsedFileName> file = ParseFileName(name);
  return file.has_value() &&
         (file->type == FileType::kTable || file->type == FileType::kBlob) &&
         state_.quarantined.insert(file->number).second;
}

// --- Requests ---------------------------------------------------------------

std::shared_ptr<const ManualCompaction> CompactionScheduler::AddManual(
    std::optional<std::string> begin, std::optional<std::string> end,
    const CompactRangeOptions& options, const VersionPtr& version,
    ExpiryTime expired_by, bool has_dictionaries) {
  // A filter must see all values of the range. The running plans have filters
  // and dictionaries that were made before the request, so their tables count
  // as old ones.
  const bool rewrites = options.rewrite_last_level ||
                        options_.compaction_filter_factory != nullptr;
  auto request = std::make_shared<ManualCompaction>(
      std::move(begin), std::move(end), rewrites, expired_by,
      rewrites || has_dictionaries ? last_id_ : 0, options_.min_blob_size == 0);
  if (options.stop.stop_requested()) {
    request->Stop(absl::CancelledError("the compaction was stopped"));
    return request;
  }
  requests_.push_back(request);
  SettleRequests(version);
  return request;
}

void CompactionScheduler::Cancel(const ManualCompaction& request) {
  for (const auto& there : requests_) {
    if (there.get() != &request) continue;
    there->Stop(absl::CancelledError("the compaction was stopped"));
  }
  std::erase_if(requests_, [](const auto& there) { return there->done(); });
}

// Advances the requests, ends those that need a damaged table, and removes
// those that are done.
void CompactionScheduler::SettleRequests(const VersionPtr& version) {
  if (requests_.empty()) return;
  const Claims none;
  const PlanMaker maker = MakerFor(version, none);
  for (const auto& request : requests_) {
    if (WaitsForPlans(*request)) continue;
    request->Settle(maker);
    const std::optional<CompactionPlan> plan = request->Want(maker);
    if (!plan.has_value()) continue;
    const std::optional<uint64_t> damaged = maker.QuarantinedIn(*plan);
    if (!damaged.has_value()) continue;
    request->Stop(absl::DataLossError(
        absl::StrCat("table ", *damaged, " in the range is corrupt")));
  }
  std::erase_if(requests_, [](const auto& there) { return there->done(); });
}

}  // namespace lissom
