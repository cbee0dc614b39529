#include "db/jobs/compaction_manager.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/compaction/common_sequence.h"
#include "db/compaction/compaction_job.h"
#include "db/compaction/compaction_memory.h"
#include "db/compaction/hidden_bytes.h"
#include "db/jobs/flush_manager.h"
#include "db/open/resources.h"
#include "db/output/cache_use.h"
#include "db/output/job_packing.h"
#include "db/read/expiring_job.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/memory/block_cache.h"
#include "util/memory/compression.h"
#include "util/status_macros.h"
#include "util/threads/on_stop.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

uint64_t BytesRead(const CompactionPlan& plan) {
  return plan.removes() ? 0 : plan.input_bytes();
}

CompactionEvent EventOf(const CompactionPlan& plan, uint64_t job,
                        const Family& family) {
  CompactionEvent event{.job = job,
                        .reason = std::string(ReasonName(plan.reason)),
                        .start_level = plan.start_level,
                        .output_level = plan.output_level,
                        .move = plan.moves(),
                        .read_bytes = BytesRead(plan),
                        .family = family.name,
                        .family_id = family.id};
  event.inputs_at_output_level =
      plan.overlapping.size() - plan.passed +
      (plan.stays_in_level() ? plan.inputs.size() : 0);
  for (const Version::Level* tables : {&plan.inputs, &plan.overlapping}) {
    for (const auto& table : *tables) {
      event.inputs.push_back(table->meta().number);
    }
  }
  for (const CompactionPlan::Shortcut& shortcut : plan.shortcuts) {
    event.read_bytes += TotalBytes(shortcut.tables);
    for (const auto& table : shortcut.tables) {
      event.inputs.push_back(table->meta().number);
    }
  }
  return event;
}

// Adds the result of a step to the event, and to the metrics of the levels.
void CountCompaction(const CompactionPlan& step, const CompactionResult& result,
                     absl::Duration time, CompactionEvent& event,
                     MetricsRecorder& metrics) {
  Quietly([&] {
    for (const VersionEdit::NewTable& added : result.edit.added) {
      event.outputs.push_back(added.table.number);
    }
  });
  const OutputCounts& counts = result.counts;
  event.written_bytes += counts.bytes_written;
  event.entries_in += counts.entries_in;
  event.entries_out += counts.entries_out;
  event.time += time;
  if (step.moves()) {
    metrics.AddMove(step.output_level, step.inputs.size());
    return;
  }
  if (step.removes()) {
    metrics.Add(step.reason == CompactionPlan::Reason::kExpiry
                    ? Counter::kExpiredTablesRemoved
                    : Counter::kHiddenTablesRemoved,
                step.inputs.size());
    return;
  }
  metrics.Add(Counter::kBlobBytesWritten, counts.blob_bytes_written);
  metrics.Add(Counter::kBlobBytesRead, counts.blob_bytes_read);
  metrics.Add(Counter::kEntriesExpired, counts.expired);
  metrics.Add(Counter::kEntriesFiltered, counts.filter_removed);
  metrics.Add(Counter::kValuesChangedByFilter, counts.filter_changed);
  metrics.Add(Counter::kValuesNotFiltered, counts.not_filtered);
  metrics.AddCompaction(
      {.output_level = step.output_level,
       // Each step reads a part of the inputs. They count with the last step.
       .read_bytes = step.end.has_value() ? TotalBytes(step.overlapping)
                                          : step.input_bytes(),
       .written_bytes = counts.bytes_written,
       .entries_in = counts.entries_in,
       .entries_out = counts.entries_out,
       .entries_dropped = counts.entries_in - counts.entries_out,
       .time = time});
}

}  // namespace

CompactionManager::Waiter::Waiter(CompactionManager& manager)
    : manager_(manager) {
  MutexLock lock(manager_.deps_.mu);
  ++manager_.waiters_;
}

CompactionManager::Waiter::~Waiter() {
  MutexLock lock(manager_.deps_.mu);
  if (--manager_.waiters_ == 0) {
    manager_.rewrites_until_ = absl::InfiniteFuture();
  }
}

CompactionManager::CompactionManager(const CompactionManagerDeps& deps)
    : deps_(deps),
      max_parts_(deps_.options.max_subcompactions),
      agenda_(deps_.versions, deps_.families),
      job_(
          deps_.executor, Executor::Priority::kLow,
          std::max(1, deps_.options.max_background_jobs - 1), deps_.mu,
          deps_.state.cv(),
          [this] {
            deps_.mu.AssertHeld();
            return !absl::IsFailedPrecondition(deps_.writes.latched()) &&
                   IsDue();
          },
          [this] { RunJob(); }) {}

CompactionScheduler::Conditions CompactionManager::CurrentConditions() {
  std::vector<SequenceNumber> snapshots = deps_.snapshots.ForJob();
  const SequenceNumber oldest = snapshots.front();
  CompactionScheduler::Conditions conditions = {
      .now = deps_.options.clock->Monotonic(),
      .wall = deps_.options.clock->Now(),
      .oldest_snapshot = oldest,
      .space = SpaceForCompactions(),
      .snapshots = std::move(snapshots),
      .running = copies_,
      .running_budget = copy_bytes_,
      .expired_by = deps_.snapshots.ExpiredForAll(),
      // Close waits only for small compactions.
      .allows_shortcuts = !ending_.load(std::memory_order_relaxed),
      .newest_snapshot = deps_.snapshots.Newest()};
  if (idle_sequence_ == conditions.snapshots.back()) {
    conditions.idle_shortage = kHighShortage;
  }
  conditions.allows_postponing =
      waiters_ == 0 && conditions.allows_shortcuts &&
      conditions.idle_shortage + conditions.space.shortage == 0 &&
      conditions.space.max_budget >= deps_.space.table_bytes() / 2;
  if (waiters_ > 0)
    rewrites_until_ = std::min(rewrites_until_, conditions.wall);
  conditions.rewrites_until = rewrites_until_;
  agenda_.ForEachBusy([&conditions](const auto& family) LISSOM_DB_LOCKED {
    const CompactionScheduler& compactions = family->keyspace().compactions();
    conditions.running += compactions.running();
    conditions.running_budget += compactions.running_budget();
  });
  return conditions;
}

uint64_t CompactionManager::MemtableBytes() {
  return deps_.families.default_keyspace().active_bytes() +
         deps_.writes.memtables().family_bytes() +
         deps_.flushes.queue().sealed_bytes();
}

SpaceSizes CompactionManager::Sizes() {
  SpaceSizes sizes = deps_.space.sizes();
  sizes.memtables = MemtableBytes();
  sizes.writes_wait = deps_.owner.WritesWaitForSpace();
  return sizes;
}

CompactionSpace CompactionManager::SpaceForCompactions() {
  const SpaceSizes sizes = Sizes();
  const SpaceBudget budget = BudgetOf(sizes);
  return {.target_budget = budget.target_budget,
          .max_budget = budget.max_budget,
          .shortage = budget.shortage,
          .writes_wait = sizes.writes_wait,
          .expired_by = included_expiry_,
          .lendable = sizes.free == UINT64_MAX
                          ? 0
                          : std::min(budget.for_step, sizes.reserved),
          .max_table_bytes = budget.max_table_bytes};
}

void CompactionManager::NoteIdle(SequenceNumber sequence) {
  if (idle_sequence_ == sequence || deps_.space.obsolete_bytes() > 0) return;
  idle_sequence_ = sequence;
  agenda_.AddAll();
  TryPoke();
}

void CompactionManager::IncludeExpiredValues() {
  included_expiry_ = deps_.snapshots.ExpiredForAll();
}

bool CompactionManager::LeavesSpaceForCopy(uint64_t bytes) {
  const CompactionScheduler::Conditions conditions = CurrentConditions();
  return conditions.running == 0 ||
         conditions.running_budget <=
             Excess(conditions.space.max_budget, bytes);
}

void CompactionManager::BeginCopy(uint64_t bytes) {
  ++copies_;
  copy_bytes_ += bytes;
}

void CompactionManager::NoteCopied(uint64_t bytes) { copy_bytes_ -= bytes; }

void CompactionManager::EndCopy(uint64_t unwritten_bytes) {
  --copies_;
  copy_bytes_ -= unwritten_bytes;
  NotePlanEnded();
  TryPoke();
  deps_.state.SignalAll();
}

// Plans of any family may have waited for its disk space.
void CompactionManager::NotePlanEnded() {
  agenda_.ForEachBusy([](const auto& family) LISSOM_DB_LOCKED {
    family->keyspace().compactions().NotePlanEnded();
  });
}

bool CompactionManager::IsDue() {
  const CompactionScheduler::Conditions conditions = CurrentConditions();
  return agenda_.Search(conditions, [&conditions](
                                        Family& family) LISSOM_DB_LOCKED {
    Keyspace& keyspace = family.keyspace();
    return keyspace.compactions().HasWork(keyspace.version(), conditions);
  }) != nullptr;
}

bool CompactionManager::IsPending() {
  bool is_pending = job_.scheduled();
  if (is_pending && deps_.pool != nullptr) {
    Quietly([&] {
      deps_.mu.AssertHeld();
      is_pending = IsDue();
    });
  }
  return is_pending;
}

absl::Status CompactionManager::LastError() {
  absl::Status error;
  agenda_.ForEachBusy([&error](const auto& family) LISSOM_DB_LOCKED {
    if (error.ok()) error = family->keyspace().compactions().error();
  });
  return CopyForThread(error);
}

bool CompactionManager::Compacting() {
  bool has_begun = job_.scheduled();
  agenda_.ForEachBusy([&has_begun](const auto& family) LISSOM_DB_LOCKED {
    const CompactionScheduler& compactions = family->keyspace().compactions();
    has_begun |= compactions.running() > 0 || compactions.waits_for_space();
  });
  return has_begun || (deps_.writes.latched().ok() && IsDue());
}

bool CompactionManager::Compacting(
    Keyspace& keyspace, const CompactionScheduler::Conditions& conditions) {
  const CompactionScheduler& compactions = keyspace.compactions();
  return compactions.running() > 0 || compactions.waits_for_space() ||
         (deps_.writes.latched().ok() &&
          compactions.HasWork(keyspace.version(), conditions));
}

// Only while a compaction runs or is due: otherwise the wait would never end.
// (SpaceAdmission then keeps puts to this family out of the queue.) If the last
// one has failed, the next attempt may have to wait for the compactions of
// other families, and fail again. Deletes would wait for that.
bool CompactionManager::WritesWaitFor(
    Keyspace& keyspace, const CompactionScheduler::Conditions& conditions) {
  const CompactionScheduler& compactions = keyspace.compactions();
  return compactions.running() > 0 ||
         ((compactions.error().ok() || conditions.running == 0) &&
          Compacting(keyspace, conditions));
}

bool CompactionManager::TryPoke() {
  bool poked = false;
  Quietly([&] {
    deps_.mu.AssertHeld();
    job_.Poke();
    poked = true;
  });
  return poked;
}

void CompactionManager::NoteSpace() {
  agenda_.ForEachBusy([](const auto& family) LISSOM_DB_LOCKED {
    family->keyspace().compactions().NoteSpace();
  });
  TryPoke();
}

void CompactionManager::PokeAll() {
  agenda_.AddAll();
  job_.Poke();
}

void CompactionManager::NoteOptions(uint32_t family) {
  LookAgainAt(family);
  NoteSpace();
  NoteShape();
}

void CompactionManager::CompactAfterTask() {
  {
    MutexLock lock(deps_.mu);
    if (TryPoke()) return;
  }
  job_.RunHere();
}

void CompactionManager::NoteShape() {
  // This comes first: TryPoke sees what becomes due meanwhile.
  Quietly([this] {
    deps_.mu.AssertHeld();
    AwaitWhatMakesDue();
  });
  urgent_shape_.store(agenda_.has_urgent() ? ++shapes_ : 0,
                      std::memory_order_relaxed);
  deps_.cleaner.CountSpace();
  TryPoke();
  // If this fails, the next call does it.
  Quietly([this] {
    deps_.mu.AssertHeld();
    deps_.owner.OnShape();
  });
}

std::function<void()> CompactionManager::NoteShapeCall() {
  return [this] {
    Quietly([&] {
      MutexLock lock(deps_.mu);
      if (deps_.state.closing()) return;
      NoteShape();
    });
  };
}

void CompactionManager::NoteShapeSoon(uint32_t family) {
  deps_.state.Schedule(Executor::Priority::kLow, [this, family] {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing()) return;
    agenda_.Add(family);
    NoteShape();
  });
}

// When a snapshot ends, or when tables reach the age of `ttl`, compactions
// become due though no table has changed. This makes both call NoteShape.
void CompactionManager::AwaitWhatMakesDue() {
  const CompactionScheduler::Conditions conditions = CurrentConditions();
  const PickAgain again = agenda_.WhenToPickAgain(conditions);
  deps_.snapshots.CallWhenOldest(again.snapshot,
                                 again.snapshot < kMaxSequence
                                     ? deps_.state.AsTask(NoteShapeCall())
                                     : nullptr);
  if (again.time < age_timer_) SetAgeTimer(again.time, conditions.wall);
}

// Timers follow the monotonic clock, which stands still while the machine
// sleeps and does not jump with the wall clock. So a long wait is divided.
void CompactionManager::SetAgeTimer(absl::Time time, absl::Time now) {
  constexpr absl::Duration kMaxWait = absl::Minutes(1);
  const uint64_t number = age_timers_ + 1;
  // Without timers these compactions wait for the next flush.
  if (deps_.options.executor->ScheduleAfter(
          std::min(time - now, kMaxWait), Executor::Priority::kLow,
          deps_.state.AsTask([this, number] { OnAgeTimer(number); }))) {
    age_timers_ = number;
    age_timer_ = time;
  }
}

void CompactionManager::OnAgeTimer(uint64_t number) {
  Quietly([&] {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing() || number != age_timers_) return;
    const absl::Time time = std::exchange(age_timer_, absl::InfiniteFuture());
    const absl::Time now = deps_.options.clock->Now();
    if (now < time) {
      SetAgeTimer(time, now);
    } else {
      NoteShape();
    }
  });
}

bool CompactionManager::RunJob(const Run* paused) {
  std::shared_ptr<Family> family;
  std::optional<CompactionPlan> plan;
  absl::Status status = Guarded([&]() -> absl::Status {
    NextCompaction(paused, family, plan);
    return absl::OkStatus();
  });
  std::optional<FileCleaner::Removal> removal;
  if (plan.has_value()) {
    if (status.ok() && plan->measures()) {
      Measure(*family, *plan);
    } else if (status.ok()) {
      CompactionEvent event;
      Quietly([&] { event = EventOf(*plan, deps_.events.NewJob(), *family); });
      // The copy may throw, and the plan must be finished in any case.
      Quietly([&] { deps_.events.Post(EventKind::kCompactionBegin, event); });
      status = Guarded([&] { return Compact(*family, *plan, paused, event); });
      // The thread may now be idle for a long time.
      FreeCompressionContexts();
      event.status = status;
      deps_.events.Post(EventKind::kCompactionCompleted, std::move(event));
      deps_.owner.LogMetrics(/*closing=*/false);
    }
    removal.emplace(deps_.cleaner);
    Quietly([&] { FinishCompaction(*family, *plan, status); });
  }
  const bool had_plan = plan.has_value();
  plan.reset();  // It has kept the input files from being deleted.
  Quietly([&] { deps_.cleaner.DeleteObsoleteFiles(); });
  MutexLock lock(deps_.mu);
  // More idle compactions would only add to what iterators hold.
  if (deps_.space.obsolete_bytes() != 0) idle_sequence_ = kMaxSequence;
  return had_plan;
}

// A plan that is due by size is itself what the writes to its family wait for.
bool CompactionManager::MayPauseFor(const Run& run, const Family& urgent) {
  if (run.plan.score == 0) return true;
  if (&urgent == &run.family) return run.is_long;
  const Keyspace& own = run.family.keyspace();
  return !own.LimitReached(*own.version()).has_value();
}

void CompactionManager::LetLevel0GoFirst(Run& run) {
  const uint64_t shape = urgent_shape_.load(std::memory_order_relaxed);
  if (shape == 0 || run.thread != std::this_thread::get_id() ||
      shape == run.checked_shape) {
    return;
  }
  const absl::Duration start = deps_.metrics.Now();
  if (start < run.next_pause || start == absl::InfiniteDuration()) return;
  {
    // Another thread is better, but the executor may have none.
    MutexLock lock(deps_.mu);
    run.has_waited_for_task = job_.scheduled() && !run.has_waited_for_task;
  }
  if (run.has_waited_for_task) {
    run.next_pause = start + absl::Milliseconds(100);
    return;
  }
  // The executor may run another part of the same plan during a wait.
  run.next_pause = absl::InfiniteDuration();
  bool had_plan = false;
  Quietly([&] { had_plan = RunJob(&run); });
  if (!had_plan) run.checked_shape = shape;
  const absl::Duration pause = deps_.metrics.Now() - start;
  run.paused += pause;
  // Writes may wait for a plan that is due by size, too. It keeps half the
  // time.
  run.next_pause = start + pause + pause / (run.plan.score > 0 ? 1 : 3);
}

// Sets `family` and `plan` if there is one. The caller must call
// FinishCompaction for every plan.
void CompactionManager::NextCompaction(const Run* paused,
                                       std::shared_ptr<Family>& family,
                                       std::optional<CompactionPlan>& plan) {
  deps_.space.MeasureFree();
  struct NoSpace {
    std::shared_ptr<Family> family;
    absl::Status error;  // OK: it was reported before.
    absl::Duration retry_at;
  };
  std::vector<NoSpace> failures;  // Of the families before this one.
  {
    MutexLock lock(deps_.mu);
    CompactionScheduler::Conditions conditions = CurrentConditions();
    conditions.interrupts = paused != nullptr;
    if (conditions.interrupts) conditions.allows_shortcuts = false;
    family = agenda_.Search(conditions, [&](Family& next) {
      deps_.mu.AssertHeld();
      if (paused != nullptr && !MayPauseFor(*paused, next)) return false;
      const CompactionScheduler& compactions = next.keyspace().compactions();
      const bool was_known = absl::IsResourceExhausted(compactions.error());
      const uint64_t before = compactions.failures();
      plan = agenda_.Next(next, conditions);
      if (plan.has_value()) return true;
      if (compactions.failures() == before) return false;
      failures.push_back(
          {.family = deps_.families.FindShared(next.id),
           .error = was_known ? absl::OkStatus()
                              : CopyForThread(compactions.error()),
           .retry_at = compactions.RetryAt().value_or(conditions.now)});
      return false;
    });
    if (plan.has_value()) {
      TryPoke();  // Another one may run at the same time.
      family->keyspace().NoteProgress(*plan->version);
    }
  }
  Quietly([&] {  // An exception here must not make the plan fail.
    for (const NoSpace& failure : failures) {
      if (!failure.error.ok()) {
        ReportCompactionError(*failure.family, failure.error);
      }
      RetryCompactionsAt(failure.retry_at);
    }
  });
}

void CompactionManager::Measure(const Family& family,
                                const CompactionPlan& plan) {
  Quietly([&] {
    MeasureInputs(plan, [&] {
      return family.reader().dropped() || deps_.state.stopping();
    });
    steps_.fetch_add(1, std::memory_order_relaxed);
  });
}

CompactionManager::Settings CompactionManager::SettingsOf(
    const Family& family) {
  MutexLock lock(deps_.mu);
  Settings settings = {.options = family.keyspace().current_options(),
                       .max_parts = max_parts_};
  size_t& target = settings.options.target_file_size_base;
  target = TargetWithin(settings.options, deps_.space.budget().max_table_bytes);
  return settings;
}

absl::Status CompactionManager::Compact(Family& family, CompactionPlan& plan,
                                        const Run* paused,
                                        CompactionEvent& event) {
  constexpr uint64_t kLittleBytes = uint64_t{16} << 20;
  const bool is_little =
      plan.input_bytes() + plan.moved_blob_bytes() <= kLittleBytes;
  const auto cancelled = [this, &family, is_little, paused,
                          flag = plan.cancelled] {
    return family.reader().dropped() || deps_.state.stopping() ||
           (paused != nullptr && paused->cancelled()) ||
           (ending_.load(std::memory_order_relaxed) && !is_little) ||
           (flag != nullptr && flag->load(std::memory_order_relaxed));
  };
  const std::shared_ptr<BlockCache>& cache = family.keyspace().source().cache;
  FitReadahead(plan, cache->capacity());
  const Settings settings = SettingsOf(family);
  Run run = {.family = family,
             .plan = plan,
             .cancelled = cancelled,
             .is_long = plan.start_level > 0 &&
                        plan.input_bytes() / PlanMaker::kMaxExpandedTargets >
                            settings.options.target_file_size_base};
  if (paused != nullptr || ending_.load(std::memory_order_relaxed) ||
      plan.reason == CompactionPlan::Reason::kSpace) {
    run.next_pause = absl::InfiniteDuration();
  }
  const size_t bytes =
      BufferBytes(plan, settings.options,
                  deps_.options.use_direct_io_for_flush_and_compaction) *
      static_cast<size_t>(settings.max_parts);
  CompactionMemory::Request memory(
      SharedResources::Of(deps_.options).CompactionsFor(deps_.options), bytes,
      deps_.mu, deps_.state.cv(), deps_.options.rate_limiter.get());
  // Close does not wait for the compactions of other databases.
  if (!memory.Wait(
          [&] {
            return cancelled() || ending_.load(std::memory_order_relaxed);
          },
          [this] { return deps_.state.throttle().active(); },
          [&] {
            return deps_.output.MeasureLimiter(plan.input_bytes(), cancelled);
          })) {
    return absl::CancelledError("the job was cancelled");
  }
  // A paused plan and the one in its pause must leave a tiny cache its indexes.
  const CacheReservation buffers(cache, std::min(bytes, cache->capacity() / 3));
  std::optional<LatencyTimer> timer;
  if (!plan.is_only_an_edit()) {
    timer.emplace(deps_.metrics, Operation::kCompaction);
  }
  const DiskSpace::Promise promise(
      deps_.space, std::min(plan.budget, BytesNeeded(plan)), MayBorrow(plan));
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const bool done,
                            CompactStep(family, plan, settings, run, event));
    if (done) return absl::OkStatus();
    deps_.cleaner.DeleteObsoleteFiles();  // The next step needs their space.
    LISSOM_RETURN_IF_ERROR(CheckSpaceForStep(plan));
  }
}

// An iterator or a flush may still use the tables that the last steps have
// replaced. The plan then ends before it fills the disk.
absl::Status CompactionManager::CheckSpaceForStep(const CompactionPlan& plan) {
  if (deps_.space.obsolete_bytes() == 0) return absl::OkStatus();
  const uint64_t needed = BytesOfNextStep(plan);
  {
    MutexLock lock(deps_.mu);
    if (SpaceForCompactions().max_budget >= needed) return absl::OkStatus();
  }
  constexpr char kText[] =
      "no space for the next step: replaced tables are still in use";
  // This status would end a request. It goes on after the other one.
  if (plan.cancelled == nullptr) return absl::CancelledError(kText);
  return WithDetail(absl::ResourceExhaustedError(kText),
                    {.kind = ErrorKind::kNoSpace});
}

// If a snapshot was taken while a filter changed values, the step runs again.
// That snapshot is newer than all inputs, so the filter then gets none of them.
// If the changes are those of earlier steps, the plan ends and its inputs stay.
absl::StatusOr<CompactionResult> CompactionManager::RunAndInstall(
    Keyspace& keyspace, CompactionPlan& step, const Settings& settings,
    Run& run) {
  const auto& filters = settings.options.compaction_filter_factory;
  const bool keeps_snapshots =
      filters != nullptr && !filters->IgnoresSnapshots();
  // It allocates, and nothing may throw between the merge and its edit.
  const ExpiryTime last_expiry = step.last_expiry();
  const ExpiringJob expiring(deps_.snapshots, step.first_expiry(), last_expiry);
  SequenceNumber newest =
      step.skips_filter ? kMaxSequence : deps_.snapshots.Newest();
  SequenceNumber common = 0;
  if (const auto [version, flushed] = deps_.versions.flushed(keyspace.family());
      version != nullptr) {
    common = CommonSequenceOf(step, settings.options, *version, flushed,
                              deps_.versions.RetiredTablesAbove(
                                  keyspace.family(), step.output_level));
  }
  OutputDeps outputs = deps_.output.LimitedOutputs(
      keyspace.source(), IoContext::Priority::kCompaction, run.cancelled);
  // A portion ends after a number of entries or, if they are large, with a
  // file.
  const auto poll = [&] {
    LetLevel0GoFirst(run);
    return run.cancelled();
  };
  outputs.new_file_number = [&] {
    LetLevel0GoFirst(run);
    return deps_.versions.NewFileNumber();
  };
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(
        CompactionResult result,
        RunCompaction(outputs, {.plan = step,
                                .options = settings.options,
                                .snapshots = deps_.snapshots.ForJob(),
                                .cancelled = poll,
                                .max_parts = settings.max_parts,
                                .executor = deps_.options.executor.get(),
                                .expired_by = expiring.time(),
                                .expired_earlier = expiring.earlier(),
                                .newest_snapshot = newest,
                                .common_sequence = common}));
    const OutputCounts& counts = result.counts;
    // Only to the expiry of a value: the wall clock may be far ahead for a
    // moment.
    expiring.clock().Raise(last_expiry == kNeverExpires ? counts.last_expired
                                                        : expiring.time());
    LISSOM_SYNC_POINT("CompactionManager:BeforeCompactionInstall");
    const bool changes =
        keeps_snapshots && counts.filter_removed + counts.filter_changed > 0;
    const SequenceNumber own = changes ? newest : kMaxSequence;
    const SequenceNumber earlier =
        step.end.has_value() ? kMaxSequence : step.filtered_above;
    std::optional<SnapshotList::Pause> pause;
    if (std::min(own, earlier) < kMaxSequence) {
      pause.emplace(deps_.snapshots, std::min(own, earlier));
      newest = deps_.snapshots.Newest();
    }
    if (newest > std::min(own, earlier)) {
      pause.reset();
      deps_.output.RemoveTables(result.edit);
      if (newest <= earlier) continue;
      return Deferred(Deferral::kNewSnapshot,
                      "a new snapshot sees filtered values");
    }
    step.filtered_above = std::min(own, step.filtered_above);
    const absl::Status applied =
        Install(keyspace, result.edit, pause.has_value());
    if (applied.ok()) return result;
    pause.reset();
    deps_.writes.Latch(applied);  // This is worse than a failed compaction.
    return absl::CancelledError("its edit could not be applied");
  }
}

absl::Status CompactionManager::Install(Keyspace& keyspace,
                                        const VersionEdit& edit,
                                        bool snapshots_wait) {
  LISSOM_RETURN_IF_ERROR(deps_.output.Apply(edit));
  if (!snapshots_wait) deps_.output.PrepareForReads(edit);
  MutexLock lock(deps_.mu);
  // The compaction has succeeded. If there is no memory for a View without
  // its inputs, reads use them until the next View.
  Quietly([&] {
    deps_.mu.AssertHeld();
    LISSOM_SYNC_POINT("CompactionManager:BeforeCompactionView");
    keyspace.PublishView();
  });
  keyspace.reader().DeleteAfterIterators();
  return absl::OkStatus();
}

absl::StatusOr<bool> CompactionManager::CompactStep(Family& family,
                                                    CompactionPlan& plan,
                                                    const Settings& settings,
                                                    Run& run,
                                                    CompactionEvent& event) {
  const absl::Duration start = deps_.metrics.Now() - run.paused;
  Keyspace& keyspace = family.keyspace();
  CompactionPlan step = FirstStep(plan);
  LISSOM_ASSIGN_OR_RETURN(const CompactionResult result,
                          RunAndInstall(keyspace, step, settings, run));
  if (!step.is_only_an_edit()) {
    Quietly([&] {
      MoveHotBlocks(*step.version, result.edit, *keyspace.version(), [&] {
        return run.cancelled() || ending_.load(std::memory_order_relaxed);
      });
    });
  }
  steps_.fetch_add(1, std::memory_order_relaxed);
  CountCompaction(step, result, deps_.metrics.Now() - run.paused - start, event,
                  deps_.metrics);
  if (const uint64_t skipped = result.counts.not_filtered; skipped > 0) {
    Quietly([&] {
      deps_.options.info_log->Log(
          LogLevel::kInfo,
          absl::StrCat("job ", event.job,
                       " did not apply the compaction filter to ", skipped,
                       " values, because a snapshot still sees them"));
    });
  }
  for (const VersionEdit::NewTable& added : result.edit.added) {
    if (!plan.moves()) deps_.output.TellOfTable(added, event.job, family);
  }
  if (!step.end.has_value()) return true;
  if (family.reader().dropped()) return DroppedFamilyError();
  plan = AfterStep(std::move(plan), step, keyspace.version(),
                   result.merged_entries);
  return false;
}

void CompactionManager::FinishCompaction(Family& family,
                                         const CompactionPlan& plan,
                                         const absl::Status& status) {
  Keyspace& keyspace = family.keyspace();
  deps_.owner.OnJobResult(status);  // Before calls that wait for it continue.
  std::optional<absl::Duration> retry_at;
  {
    MutexLock lock(deps_.mu);
    // If the clock or the comparator throws an exception, the tables of the
    // plan must become free all the same.
    CompactionScheduler::Conditions conditions;
    Quietly([&] {
      deps_.mu.AssertHeld();
      conditions = CurrentConditions();
    });
    Quietly([&] {
      deps_.mu.AssertHeld();
      keyspace.compactions().Finished(plan, CopyForThread(status),
                                      keyspace.version(), conditions);
      keyspace.NoteProgress(*keyspace.version());
    });
    NotePlanEnded();
    // Its tables are the same, but may now be due or wait for a snapshot.
    if (plan.measures()) agenda_.Add(family.id);
    retry_at = keyspace.compactions().RetryAt();
    NoteShape();
    deps_.state.SignalAll();  // For CompactRange, and for writers that wait.
  }
  if (status.ok() || absl::IsCancelled(status) || family.reader().dropped()) {
    return;
  }
  ReportCompactionError(family, status);
  if (!retry_at.has_value()) return;
  Quietly([&] { RetryCompactionsAt(*retry_at); });
}

void CompactionManager::ReportCompactionError(const Family& family,
                                              const absl::Status& status) {
  deps_.metrics.Add(Counter::kBackgroundErrors);
  ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
  detail.severity = Severity::kJob;
  deps_.events.Post(EventKind::kBackgroundError,
                    BackgroundErrorEvent{.operation = "compaction",
                                         .status = WithDetail(status, detail),
                                         .family = family.name});
}

// Each failure sets a timer of its own: the time of another family may be over,
// though nothing is due there. Without timers the next flush starts the
// compactions again.
void CompactionManager::RetryCompactionsAt(absl::Duration at) {
  {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing()) return;
  }
  const absl::Duration delay = at - deps_.options.clock->Monotonic();
  deps_.options.executor->ScheduleAfter(std::max(delay, absl::ZeroDuration()),
                                        Executor::Priority::kLow,
                                        deps_.state.AsTask(NoteShapeCall()));
}

// Every open after a write creates a table. If a program opens the database
// again and again for a short time only, background work has no time to merge
// these tables.
void CompactionManager::CompactLittle() {
  constexpr int kMaxCompactions = 8;
  if (deps_.options.rate_limiter != nullptr) return;  // That could take long.
  ending_.store(true, std::memory_order_relaxed);
  deps_.state.set_stopping(false);
  for (int i = 0; i < kMaxCompactions; ++i) {
    const uint64_t steps = steps_.load(std::memory_order_relaxed);
    {
      MutexLock lock(deps_.mu);
      if (!deps_.writes.latched().ok() || !IsDue()) return;
    }
    RunJob();
    // It was too large, or it has failed.
    if (steps_.load(std::memory_order_relaxed) == steps) return;
  }
}

absl::Status CompactionManager::EraseSharedPhrases(
    const CompactRangeOptions& options, Family& family,
    std::optional<std::string_view> begin,
    std::optional<std::string_view> end) {
  const auto current_version = [&] {
    MutexLock lock(deps_.mu);
    return family.keyspace().version();
  };
  const auto check_cancelled = [&] {
    if (options.stop.stop_requested())
      return absl::CancelledError("the compaction was stopped");
    MutexLock lock(deps_.mu);
    return deps_.state.closing() ? ClosedError() : absl::OkStatus();
  };
  // A compaction that began before the call may copy a dictionary to a table
  // outside the ranges that were found. The first round waits for it.
  for (int round = 0; round < 2; ++round) {
    LISSOM_ASSIGN_OR_RETURN(
        const std::vector<ClosedKeyRange> ranges,
        RangesWithPhrasesOf(*current_version(), begin, end, check_cancelled));
    if (ranges.empty()) break;
    for (const ClosedKeyRange& range : ranges) {
      LISSOM_RETURN_IF_ERROR(CompactRange({.stop = options.stop}, family,
                                          range.first, range.last));
    }
  }
  return absl::OkStatus();
}

absl::Status CompactionManager::CompactRange(
    const CompactRangeOptions& options, Family& family,
    std::optional<std::string_view> begin,
    std::optional<std::string_view> end) {
  Keyspace& keyspace = family.keyspace();
  const auto owned = [](std::optional<std::string_view> key) {
    return key.has_value() ? std::optional<std::string>(*key) : std::nullopt;
  };
  std::shared_ptr<const ManualCompaction> request;
  {
    MutexLock lock(deps_.mu);
    agenda_.Add(family.id);
    const ExpiryTime expired_by =
        std::max(deps_.snapshots.ExpiredForAll(),
                 deps_.snapshots.eras().current().before().oldest);
    request = keyspace.compactions().AddManual(
        owned(begin), owned(end), options, keyspace.version(), expired_by,
        keyspace.source().open_tables->dictionary_bytes() != 0);
    job_.Poke();
  }
  const OnStop on_stop(options.stop, [&] {
    MutexLock lock(deps_.mu);
    keyspace.compactions().Cancel(*request);
    deps_.state.SignalAll();
  });
  MutexLock lock(deps_.mu);
  // Keep what has ended the wait: a Resume may accept writes again right after
  // it.
  absl::Status refused;
  deps_.state.Await([&]() LISSOM_DB_LOCKED {
    refused = deps_.writes.latched();
    return request->done() || deps_.state.closing() || !refused.ok() ||
           family.reader().dropped();
  });
  LISSOM_SYNC_POINT("CompactionManager:RangeAwaited");
  // The caller wants the space back.
  if (request->done() && request->status().ok()) deps_.cleaner.AwaitRemovals();
  if (family.reader().dropped()) return DroppedFamilyError();
  // A compaction whose edit has failed ends as cancelled. The cause is latched.
  const bool is_latched = absl::IsCancelled(request->status()) &&
                          !options.stop.stop_requested() && !refused.ok();
  if (request->done() && !is_latched) return CopyForThread(request->status());
  return deps_.state.closing() ? ClosedError() : refused;
}

}  // namespace lissom
