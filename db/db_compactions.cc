// The compactions of an open database: which column family gets the next one,
// how it runs, and when a failed one is tried again.
#include <algorithm>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "db/compaction/compaction_job.h"
#include "db/db_impl.h"
#include "table/block_dictionary.h"
#include "util/block_cache.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/on_stop.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {
namespace {

uint64_t BytesRead(const CompactionPlan& plan) {
  return plan.removes_inputs ? 0 : plan.input_bytes();
}

CompactionEvent EventOf(const CompactionPlan& plan, uint64_t job,
                        const Family& family) {
  CompactionEvent event{.job = job,
                        .reason = std::string(ReasonName(plan.reason)),
                        .start_level = plan.start_level,
                        .output_level = plan.output_level,
                        .move = plan.trivial_move,
                        .read_bytes = BytesRead(plan),
                        .family = family.name};
  for (const Version::Level* tables : {&plan.inputs, &plan.overlapping}) {
    for (const auto& table : *tables) {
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
  if (step.trivial_move) {
    metrics.AddMove(step.output_level, step.inputs.size());
    return;
  }
  if (step.removes_inputs) {
    metrics.Add(Counter::kHiddenTablesRemoved, step.inputs.size());
    return;
  }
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

// 0: writes to no family are slowed down because of this one.
double UrgencyOf(const Keyspace& keyspace) {
  const std::shared_ptr<const Version> version = keyspace.version();
  if (keyspace.LimitReached(*version).has_value()) {
    return std::numeric_limits<double>::infinity();
  }
  const Keyspace::Pressure pressure = keyspace.PressureOf(*version);
  return std::max({pressure.level0, pressure.pending, 0.0});
}

}  // namespace

CompactionScheduler::Moment DbImpl::Moment() {
  std::vector<SequenceNumber> snapshots = snapshots_->ForJob();
  CompactionScheduler::Moment moment = {
      .now = parts_.options.clock->Monotonic(),
      .wall = parts_.options.clock->Now(),
      .oldest_snapshot = snapshots.front(),
      .space = SpaceForCompactions(),
      .snapshots = std::move(snapshots)};
  families_.ForEach([&moment](const std::shared_ptr<Family>& family) {
    const CompactionScheduler& compactions = family->keyspace().compactions();
    moment.running += compactions.running();
    moment.running_budget += compactions.running_budget();
  });
  return moment;
}

bool DbImpl::IsCompactionDue() {
  const CompactionScheduler::Moment moment = Moment();
  return families_.AnyKeyspace([&moment](Keyspace& keyspace) {
    return keyspace.compactions().HasWork(keyspace.version(), moment);
  });
}

absl::Status DbImpl::CompactionError() {
  absl::Status error;
  families_.ForEach([&error](const std::shared_ptr<Family>& family) {
    if (error.ok()) error = family->keyspace().compactions().error();
  });
  return error;
}

bool DbImpl::Compacting() {
  if (compaction_job_.scheduled()) return true;
  const CompactionScheduler::Moment moment = Moment();
  return families_.AnyKeyspace([&](Keyspace& keyspace) {
    mu_.AssertHeld();
    return Compacting(keyspace, moment);
  });
}

bool DbImpl::Compacting(Keyspace& keyspace,
                        const CompactionScheduler::Moment& moment) {
  const CompactionScheduler& compactions = keyspace.compactions();
  return compactions.running() > 0 || compactions.waits_for_space() ||
         (writes_->latched().ok() &&
          compactions.HasWork(keyspace.version(), moment));
}

// Only while a compaction runs or is due: otherwise the wait would never end.
// (AdmitPut then keeps puts to this family out of the queue.) If the last one
// has failed, the next attempt may have to wait for the compactions of other
// families, and fail again. All writes would wait for that.
bool DbImpl::WritesWaitFor(Keyspace& keyspace,
                           const CompactionScheduler::Moment& moment) {
  const CompactionScheduler& compactions = keyspace.compactions();
  return compactions.running() > 0 ||
         ((compactions.error().ok() || moment.running == 0) &&
          Compacting(keyspace, moment));
}

bool DbImpl::PokeCompactions() {
  bool poked = false;
  Quietly([&] {
    mu_.AssertHeld();
    compaction_job_.Poke();
    poked = true;
  });
  return poked;
}

void DbImpl::CompactAfterTask() {
  {
    MutexLock lock(mu_);
    if (PokeCompactions()) return;
  }
  compaction_job_.RunHere();
}

void DbImpl::NoteShape() {
  // This comes first: PokeCompactions sees what becomes due meanwhile.
  Quietly([this] {
    mu_.AssertHeld();
    AwaitWhatMakesDue();
  });
  cleaner_.CountSpace();
  PokeCompactions();
  Quietly([this] {  // If this fails, the next call does it.
    mu_.AssertHeld();
    level0_is_full_.store(families_.AnyKeyspace([](const Keyspace& keyspace) {
      return keyspace.Level0IsFull(*keyspace.version());
    }),
                          std::memory_order_relaxed);
    UpdateThrottle();
    // A put during a flush may have found no room for a requested one. Without
    // timers only the next put can begin it.
    if (Obstacle(/*sealing=*/{}).has_value() || families_.AnyFlushRequested()) {
      writes_->NeedRoom();
    }
  });
}

// When a snapshot ends, or when tables reach the age of `ttl`, compactions
// become due though no table has changed. This makes both call NoteShape.
void DbImpl::AwaitWhatMakesDue() {
  const CompactionScheduler::Moment moment = Moment();
  PickAgain again;
  families_.ForEach([&](const std::shared_ptr<Family>& family) {
    Keyspace& keyspace = family->keyspace();
    const PickAgain its =
        keyspace.compactions().WhenToPickAgain(*keyspace.version(), moment);
    again.snapshot = std::min(again.snapshot, its.snapshot);
    again.time = std::min(again.time, its.time);
  });
  snapshots_->CallWhenOldest(
      again.snapshot,
      again.snapshot < kMaxSequence ? state_.AsTask(NoteShapeCall()) : nullptr);
  if (again.time >= age_timer_) return;
  // Without timers these compactions wait for the next flush. The timer that
  // this one replaces still ends, which does no harm.
  if (parts_.options.executor->ScheduleAfter(
          again.time - moment.wall, Executor::Priority::kLow,
          state_.AsTask(NoteShapeCall(again.time)))) {
    age_timer_ = again.time;
  }
}

std::function<void()> DbImpl::NoteShapeCall(absl::Time age_timer) {
  return [this, age_timer] {
    Quietly([&] {
      MutexLock lock(mu_);
      if (state_.closing()) return;
      if (age_timer_ == age_timer) age_timer_ = absl::InfiniteFuture();
      NoteShape();
    });
  };
}

void DbImpl::RunCompactionJob() {
  std::shared_ptr<Family> family;
  std::optional<CompactionPlan> plan;
  absl::Status status = Guarded([&]() -> absl::Status {
    NextCompaction(family, plan);
    return absl::OkStatus();
  });
  if (plan.has_value()) {
    if (status.ok()) {
      CompactionEvent event;
      Quietly([&] { event = EventOf(*plan, events_.NewJob(), *family); });
      events_.Post(EventKind::kCompactionBegin, event);
      status = Guarded([&] { return Compact(*family, *plan, event); });
      event.status = status;
      events_.Post(EventKind::kCompactionCompleted, std::move(event));
      LogMetrics(/*closing=*/false);
    }
    FinishCompaction(*family, *plan, status);
  }
  plan.reset();  // It has kept the input files from being deleted.
  cleaner_.DeleteObsoleteFiles();
}

// The family whose tree is closest to a limit at which writes stop comes first.
// The others take turns: the first one is after the family of the last
// compaction.
FamilySet::Families DbImpl::FamiliesByUrgency() {
  std::vector<std::pair<double, std::shared_ptr<Family>>> ranked;
  for (const bool after_last : {true, false}) {
    families_.ForEach([&](const std::shared_ptr<Family>& family) {
      mu_.AssertHeld();
      if ((family->id > last_compacted_) != after_last) return;
      ranked.emplace_back(UrgencyOf(family->keyspace()), family);
    });
  }
  std::stable_sort(
      ranked.begin(), ranked.end(),
      [](const auto& a, const auto& b) { return a.first > b.first; });
  FamilySet::Families families;
  for (auto& [urgency, family] : ranked) families.push_back(std::move(family));
  return families;
}

// Sets `family` and `plan` if there is one. The caller must call
// FinishCompaction for every plan.
void DbImpl::NextCompaction(std::shared_ptr<Family>& family,
                            std::optional<CompactionPlan>& plan) {
  space_.MeasureFree();
  struct NoSpace {
    std::shared_ptr<Family> family;
    absl::Status error;  // OK: it was reported before.
    absl::Duration retry_at;
  };
  std::vector<NoSpace> failures;  // Of the families before this one.
  {
    MutexLock lock(mu_);
    const CompactionScheduler::Moment moment = Moment();
    for (const std::shared_ptr<Family>& next : FamiliesByUrgency()) {
      CompactionScheduler& compactions = next->keyspace().compactions();
      const bool was_known = absl::IsResourceExhausted(compactions.error());
      const uint64_t before = compactions.failures();
      family = next;
      plan = compactions.Next(next->keyspace().version(), moment);
      if (plan.has_value()) {
        last_compacted_ = next->id;
        PokeCompactions();  // Another one may run at the same time.
        break;
      }
      if (compactions.failures() == before) continue;
      failures.push_back(
          {.family = next,
           .error = was_known ? absl::OkStatus() : compactions.error(),
           .retry_at = compactions.RetryAt().value_or(moment.now)});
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

absl::Status DbImpl::Compact(Family& family, CompactionPlan& plan,
                             CompactionEvent& event) {
  std::optional<LatencyTimer> timer;
  if (!plan.is_only_an_edit()) {
    timer.emplace(metrics_, Operation::kCompaction);
  }
  constexpr uint64_t kLittleBytes = uint64_t{16} << 20;
  const bool is_little = plan.input_bytes() <= kLittleBytes;
  const auto cancelled = [this, &family, is_little, flag = plan.cancelled] {
    return family.reader().dropped() || state_.stopping() ||
           (ending_.load(std::memory_order_relaxed) && !is_little) ||
           (flag != nullptr && flag->load(std::memory_order_relaxed));
  };
  // How much of an input is read ahead, and how much a table builder collects.
  constexpr size_t kInputBytes = size_t{1} << 20;
  constexpr size_t kOutputBytes = size_t{4} << 20;
  // A builder holds the samples, and copies them once to make the dictionary.
  const size_t sample_bytes =
      2 * DictionarySampleBytes(
              CompressionOf(family.keyspace().options(), plan.output_level));
  const CacheReservation buffers(
      parts_.source->cache,
      plan.is_only_an_edit()
          ? 0
          : (kInputBytes *
                 (plan.start_level == 0 ? plan.inputs.size() + 1 : 2) +
             kOutputBytes + sample_bytes) *
                static_cast<size_t>(parts_.options.max_subcompactions));
  const DiskReserve::Loan loan =
      reserve_.LendSpare(std::min(plan.budget, BytesNeeded(plan)),
                         DiskReserve::Wanted(writes_->wal_bytes()));
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const bool done,
                            CompactStep(family, plan, cancelled, event));
    if (done) return absl::OkStatus();
    cleaner_.DeleteObsoleteFiles();  // The next step needs their space.
  }
}

absl::StatusOr<bool> DbImpl::CompactStep(Family& family, CompactionPlan& plan,
                                         const std::function<bool()>& cancelled,
                                         CompactionEvent& event) {
  const absl::Duration start = metrics_.Now();
  Keyspace& keyspace = family.keyspace();
  const CompactionPlan step = FirstStep(plan);
  LISSOM_ASSIGN_OR_RETURN(
      const CompactionResult result,
      RunCompaction(
          output_.LimitedOutputs(keyspace.source(),
                                 IoContext::Priority::kCompaction, cancelled),
          {.plan = step,
           .options = keyspace.options(),
           .snapshots = snapshots_->ForJob(),
           .cancelled = cancelled,
           .max_parts = parts_.options.max_subcompactions,
           .executor = parts_.options.executor.get()}));
  LISSOM_SYNC_POINT("DbImpl:BeforeCompactionInstall");
  const absl::Status applied = output_.Apply(result.edit);
  if (!applied.ok()) {
    Latch(applied);  // This is worse than a failed compaction.
    return absl::CancelledError("its edit could not be applied");
  }
  {
    MutexLock lock(mu_);
    // The compaction has succeeded. If there is no memory for a View without
    // its inputs, reads use them until the next View.
    Quietly([&] {
      mu_.AssertHeld();
      LISSOM_SYNC_POINT("DbImpl:BeforeCompactionView");
      keyspace.PublishView();
    });
    keyspace.reader().DeleteAfterIterators();
  }
  compaction_steps_.fetch_add(1, std::memory_order_relaxed);
  CountCompaction(step, result, metrics_.Now() - start, event, metrics_);
  for (const VersionEdit::NewTable& added : result.edit.added) {
    if (!plan.trivial_move) output_.TellOfTable(added, event.job, family);
  }
  if (!step.end.has_value()) return true;
  if (family.reader().dropped()) return DroppedFamilyError();
  plan = AfterStep(std::move(plan), step, keyspace.version(),
                   result.merged_entries);
  return false;
}

void DbImpl::FinishCompaction(Family& family, const CompactionPlan& plan,
                              const absl::Status& status) {
  Keyspace& keyspace = family.keyspace();
  LatchIfRefused(status);  // Before calls that wait for the plan continue.
  std::optional<absl::Duration> retry_at;
  {
    MutexLock lock(mu_);
    // If the clock or the comparator throws an exception, the tables of the
    // plan must become free all the same.
    CompactionScheduler::Moment moment;
    Quietly([&] {
      mu_.AssertHeld();
      moment = Moment();
    });
    Quietly([&] {
      mu_.AssertHeld();
      keyspace.compactions().Finished(plan, status, keyspace.version(), moment);
    });
    // Plans of other families may have waited for the disk space of this one.
    families_.ForEach([](const std::shared_ptr<Family>& other) {
      other->keyspace().compactions().NotePlanEnded();
    });
    retry_at = keyspace.compactions().RetryAt();
    NoteShape();
    state_.SignalAll();  // For CompactRange, and for writers that wait.
  }
  if (status.ok() || absl::IsCancelled(status) || family.reader().dropped()) {
    return;
  }
  ReportCompactionError(family, status);
  if (!retry_at.has_value()) return;
  Quietly([&] { RetryCompactionsAt(*retry_at); });
}

void DbImpl::ReportCompactionError(const Family& family,
                                   const absl::Status& status) {
  metrics_.Add(Counter::kBackgroundErrors);
  ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
  detail.severity = Severity::kJob;
  events_.Post(EventKind::kBackgroundError,
               BackgroundErrorEvent{.operation = "compaction",
                                    .status = WithDetail(status, detail),
                                    .family = family.name});
}

// Each failure sets a timer of its own: the time of another family may be over,
// though nothing is due there. Without timers the next flush starts the
// compactions again.
void DbImpl::RetryCompactionsAt(absl::Duration at) {
  {
    MutexLock lock(mu_);
    if (state_.closing()) return;
  }
  const absl::Duration delay = at - parts_.options.clock->Monotonic();
  parts_.options.executor->ScheduleAfter(std::max(delay, absl::ZeroDuration()),
                                         Executor::Priority::kLow,
                                         state_.AsTask(NoteShapeCall()));
}

absl::Status DbImpl::CompactRange(const CompactRangeOptions& options,
                                  const ColumnFamily& handle,
                                  std::optional<std::string_view> begin,
                                  std::optional<std::string_view> end) {
  if (closed()) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  Keyspace& keyspace = family->keyspace();
  if (begin.has_value() && end.has_value() &&
      keyspace.order().CompareUser(*begin, *end) > 0) {
    return absl::InvalidArgumentError("the range ends before it begins");
  }
  LISSOM_RETURN_IF_ERROR(Flush({}, &handle));
  const auto owned = [](std::optional<std::string_view> key) {
    return key.has_value() ? std::optional<std::string>(*key) : std::nullopt;
  };
  std::shared_ptr<const ManualCompaction> request;
  {
    MutexLock lock(mu_);
    request = keyspace.compactions().AddManual(owned(begin), owned(end),
                                               options, keyspace.version());
    compaction_job_.Poke();
  }
  const OnStop on_stop(options.stop, [&] {
    MutexLock lock(mu_);
    keyspace.compactions().Cancel(*request);
    state_.SignalAll();
  });
  MutexLock lock(mu_);
  state_.Await([&] {
    mu_.AssertHeld();
    return request->done() || state_.closing() || !writes_->latched().ok() ||
           family->reader().dropped();
  });
  if (family->reader().dropped()) return DroppedFamilyError();
  if (request->done()) return request->status();
  return state_.closing() ? ClosedError() : writes_->latched();
}

}  // namespace lissom
