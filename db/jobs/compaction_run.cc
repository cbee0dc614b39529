// One run of the CompactionManager's job: it takes the next plan, installs the
// result of each of its steps (db/compaction/steps.h), and reports it.
//
// Level 0 cannot be starved. If a family is urgent (compaction_agenda.h), the
// step ends early, and the thread carries out the next plan that is due in that
// family. The paused plan keeps its claims, so the two are as independent
// as plans on different threads. It keeps at least a quarter of the time, so
// CompactRange finishes however much is written.
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "db/compaction/compaction_job.h"
#include "db/compaction/compaction_memory.h"
#include "db/compaction/hidden_bytes.h"
#include "db/compaction/plan_parts.h"
#include "db/compaction/steps.h"
#include "db/jobs/compaction_manager.h"
#include "db/open/resources.h"
#include "db/output/cache_use.h"
#include "db/read/expiring_job.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/memory/block_cache.h"
#include "util/memory/compression.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Replaces the tables by copies that have what the scheduler needs to know of a
// finished plan, but do not keep the files on the disk.
void ForgetFiles(const KeyOrder& order, Version::Level& tables) {
  for (TablePtr& table : tables) {
    const auto copy = std::make_shared<TableFile>(nullptr, table->meta());
    const uint64_t skips = table->skipped_tombstones();
    copy->AddSkippedTombstones(skips);
    copy->AddLostTime(Excess(table->lost_time(), skips));
    for (const std::string& key : table->skip_samples().Sorted(order))
      copy->skip_samples().Offer(key);
    table = copy;
  }
}

// A repair learns of partial tables from the new ones. So a step that has
// dropped all its entries is not installed. It runs again, up to its first new
// entry.
bool LeavesNoTrace(const CompactionResult& result) {
  return result.end.has_value() && result.outputs == 0 &&
         result.counts.entries_in > 0;
}

CompactionEvent EventOf(const CompactionPlan& plan, uint64_t job,
                        const Family& family) {
  CompactionEvent event{.job = job,
                        .reason = std::string(ReasonName(plan.reason)),
                        .start_level = plan.start_level,
                        .output_level = plan.output_level,
                        .move = plan.moves(),
                        .read_bytes = plan.removes() ? 0 : plan.input_bytes(),
                        .family = family.name,
                        .family_id = family.id};
  event.inputs_at_output_level =
      plan.overlapping.size() +
      (plan.stays_in_level() ? plan.inputs.size() : 0);
  for (const auto& table : plan.tables())
    event.inputs.push_back(table->meta().number);
  for (const CompactionPlan::Shortcut& shortcut : plan.shortcuts)
    event.read_bytes += TotalBytes(shortcut.tables);
  return event;
}

}  // namespace

class CompactionManager::Run {
 public:
  // `paused` is the compaction that waits on this thread, or null.
  Run(CompactionManager& manager, const Run* paused)
      : manager_(manager), paused_(paused) {}

  // Returns true if there was a plan, and it has succeeded.
  bool NextPlan() {
    absl::Status status = Guarded([this] {
      Pick();
      return absl::OkStatus();
    });
    std::optional<FileCleaner::Removal> removal;
    if (plan_.has_value()) {
      if (status.ok() && plan_->measures()) {
        Quietly(
            [&] { MeasureInputs(*plan_, [this] { return IsCancelled(); }); });
      } else if (status.ok()) {
        Quietly(
            [&] { event_ = EventOf(*plan_, deps_.events.NewJob(), *family_); });
        Quietly(
            [&] { deps_.events.Post(EventKind::kCompactionBegin, event_); });
        event_.status = status = Guarded([this] { return Compact(); });
        FreeCompressionContexts();  // The thread may now be idle for long.
        deps_.events.Post(EventKind::kCompactionCompleted, std::move(event_));
      }
      removal.emplace(deps_.cleaner);
      Quietly([&] { Finish(status); });
    }
    plan_.reset();  // It has kept the input files from being deleted.
    Quietly([&] { deps_.cleaner.DeleteObsoleteFiles(); });
    // Now only reads keep obsolete files.
    if (removal.has_value()) deps_.owner.LogMetrics(/*closing=*/false);
    MutexLock lock(deps_.mu);
    // More idle compactions would only add to what iterators hold.
    if (deps_.space.obsolete_bytes() != 0)
      manager_.idle_sequence_ = kMaxSequence;
    return removal.has_value() && status.ok();
  }

 private:
  // Sets plan_ and family_ if there is a plan. Finish must then be called.
  void Pick() {
    deps_.space.MeasureFree();
    // The new errors of the families before this one, which had no space.
    std::vector<std::pair<std::shared_ptr<Family>, absl::Status>> errors;
    {
      MutexLock lock(deps_.mu);
      CompactionConditions conditions = manager_.CurrentConditions();
      conditions.interrupts = paused_ != nullptr;
      if (conditions.interrupts) conditions.allows_shortcuts = false;
      family_ = manager_.agenda_.Search(conditions, [&](Family& next) {
        deps_.mu.AssertHeld();
        if (paused_ != nullptr && !paused_->MayPauseFor(next)) return false;
        const CompactionScheduler& compactions = next.keyspace().compactions();
        const bool was_known = absl::IsResourceExhausted(compactions.error());
        const uint64_t before = compactions.failures();
        plan_ = manager_.agenda_.Next(next, conditions);
        if (plan_.has_value()) return true;
        if (compactions.failures() == before) return false;
        RetryLater(compactions, conditions.now);
        if (was_known) return false;
        errors.emplace_back(deps_.families.FindShared(next.id),
                            CopyForThread(compactions.error()));
        return false;
      });
      if (plan_.has_value()) {
        manager_.TryPoke();  // Another one may run at the same time.
        family_->keyspace().NoteProgress(*plan_->version);
      }
    }
    Quietly([&] {  // An exception here must not make the plan fail.
      for (const auto& [failed, error] : errors) ReportError(*failed, error);
    });
  }

  absl::Status Compact() {
    constexpr uint64_t kLittleBytes = uint64_t{16} << 20;
    CompactionPlan& plan = *plan_;
    Keyspace& keyspace = family_->keyspace();
    is_large_ = plan.input_bytes() + plan.moved_blob_bytes() > kLittleBytes;
    if (paused_ != nullptr || ending() ||
        plan.reason == CompactionPlan::Reason::kSpace)
      next_pause_ = absl::InfiniteDuration();
    {
      MutexLock lock(deps_.mu);
      options_ = keyspace.current_options();
      max_parts_ = manager_.max_parts();
      size_t& target = options_.target_file_size_base;
      target = TargetWithin(options_, deps_.space.budget().max_table_bytes);
      if (compactions_are_interrupted &&
          plan.reason == CompactionPlan::Reason::kLevel0Count)
        target = std::min<size_t>(target, plan.input_bytes() / 3 + 256);
      is_long_ = plan.start_level > 0 &&
                 plan.input_bytes() / PlanMaker::kMaxExpandedTargets > target;
    }
    const std::shared_ptr<BlockCache>& cache = keyspace.source().cache;
    FitReadahead(plan, cache->capacity());
    CompactionMemory& all_memory =
        SharedResources::Of(deps_.options).CompactionsFor(deps_.options);
    size_t bytes = BufferBytes(
        plan, options_, deps_.options.use_direct_io_for_flush_and_compaction);
    if (max_parts_ == Options::kAutoSubcompactions)
      max_parts_ = AutomaticParts(all_memory.limit() / 2 / (bytes + 1));
    bytes *= static_cast<size_t>(max_parts_);
    CompactionMemory::Request memory(all_memory, bytes, deps_.mu,
                                     deps_.state.cv(),
                                     deps_.options.rate_limiter.get());
    // Close does not wait for the compactions of other databases.
    if (!memory.Wait([&] { return IsCancelled() || ending(); },
                     [this] { return deps_.state.throttle().active(); },
                     [&] {
                       return deps_.output.MeasureLimiter(
                           plan.input_bytes(),
                           [this] { return IsCancelled(); });
                     })) {
      return absl::CancelledError("the job was cancelled");
    }
    // A paused plan and the one in its pause must leave a tiny cache its
    // indexes.
    const CacheReservation buffers(cache,
                                   std::min(bytes, cache->capacity() / 3));
    std::optional<LatencyTimer> timer;
    if (!plan.is_only_an_edit())
      timer.emplace(deps_.metrics, Operation::kCompaction);
    const DiskSpace::Promise promise(
        deps_.space, std::min(plan.budget, BytesNeeded(plan)), MayBorrow(plan));
    return RunSteps();
  }

  // Only a compaction of level 0 is divided without being asked, because writes
  // wait for it and no second one can run. Its steps become longer by the same
  // factor, and need more disk space. A rate limiter would cancel the gain.
  int AutomaticParts(size_t fit_into_memory) const {
    const int jobs =
        std::min(deps_.options.max_background_jobs, DefaultBackgroundJobs());
    if (jobs <= 2 || plan_->start_level > 0 || plan_->moves() ||
        plan_->has_little_space || deps_.options.rate_limiter != nullptr) {
      return 1;
    }
    const size_t most =
        std::min(fit_into_memory, static_cast<size_t>(jobs + 1) / 2);
    return static_cast<int>(
        CutPlan(*plan_, most, options_.target_file_size_base).size() + 1);
  }

  // After the first step, the tables of plan_ no longer keep their files.
  absl::Status RunSteps() {
    Keyspace& keyspace = family_->keyspace();
    CompactionPlan rest = *plan_;
    const absl::Duration start = deps_.metrics.Now();
    const uint64_t all_bytes = rest.input_bytes();
    while (true) {
      if (!rest.is_only_an_edit() && ShouldPause()) Pause();
      LISSOM_ASSIGN_OR_RETURN(std::optional<std::string> end, RunStep(rest));
      if (!end.has_value()) return absl::OkStatus();
      if (family_->reader().dropped()) return DroppedFamilyError();
      if (IsCancelled() || (compactions_are_interrupted && !rest.is_requested))
        return absl::CancelledError("the job was cancelled");
      DropStep(rest, *std::move(end), keyspace.version());
      if (rest.inputs.empty()) return absl::OkStatus();
      if (rest.start_level == 0) PaceWrites(start, all_bytes, rest);
      plan_->version = rest.version;
      plan_->shortcuts.clear();
      ForgetFiles(keyspace.order(), plan_->inputs);
      ForgetFiles(keyspace.order(), plan_->overlapping);
      deps_.cleaner.DeleteObsoleteFiles();  // The next step needs their space.
    }
  }

  // Earlier compactions of level 0 may have been much faster than this one.
  // Writes would then use up the room in level 0 long before it ends, and crawl
  // for the rest of the time.
  void PaceWrites(absl::Duration start, uint64_t all_bytes,
                  const CompactionPlan& rest) {
    const uint64_t done = Excess(all_bytes, rest.input_bytes());
    const absl::Duration now = deps_.metrics.Now();
    // A small part says too little, and the time is infinite if the clock
    // fails.
    if (done <= all_bytes / 16 ||
        std::max(start, now) == absl::InfiniteDuration()) {
      return;
    }
    const double times =
        static_cast<double>(all_bytes) / static_cast<double>(done);
    MutexLock lock(deps_.mu);
    family_->keyspace().throttle().level0.ExpectRemovalAt(
        start + (now - start) * times);
  }

  // Returns CompactionResult::end.
  absl::StatusOr<std::optional<std::string>> RunStep(CompactionPlan& rest) {
    const absl::Duration start = deps_.metrics.Now();
    CompactionPlan step = FirstStep(rest);
    LISSOM_RETURN_IF_ERROR(CheckSpaceFor(step));
    LISSOM_ASSIGN_OR_RETURN(CompactionResult result,
                            RunAndInstall(step, /*is_minimal=*/false));
    if (LeavesNoTrace(result)) {
      rest.shortcuts.clear();
      step = rest;
      LISSOM_ASSIGN_OR_RETURN(result, RunAndInstall(step, /*is_minimal=*/true));
    }
    if (result.has_erased) {
      const DbState::Editing editing(deps_.state, StallCause::kManifest);
      deps_.LatchIfFailed(deps_.versions.ForgetRemovedKeys()).IgnoreError();
    }
    Quietly([&] {
      if (step.is_only_an_edit()) return;
      MoveHotBlocks(*step.version, result.edit, *family_->keyspace().version(),
                    [&] { return IsCancelled() || ending(); });
    });
    ReportStep(step, result, deps_.metrics.Now() - start);
    return std::move(result.end);
  }

  // An iterator or a flush may still use the tables that the last steps have
  // replaced. The plan then ends before it fills the disk.
  absl::Status CheckSpaceFor(const CompactionPlan& step) {
    if (!step.begin.has_value() || deps_.space.obsolete_bytes() == 0)
      return absl::OkStatus();
    const uint64_t needed = std::min(step.budget, BytesNeeded(step));
    {
      MutexLock lock(deps_.mu);
      if (manager_.SpaceForCompactions().max_budget >= needed)
        return absl::OkStatus();
    }
    constexpr char kText[] =
        "no space for the next step: replaced tables are still in use";
    // This status would end a request. It goes on after the other one.
    if (!step.is_requested) return absl::CancelledError(kText);
    return WithDetail(absl::ResourceExhaustedError(kText),
                      {.kind = ErrorKind::kNoSpace});
  }

  // If a snapshot was taken while a filter changed values, the step runs again.
  // That snapshot is newer than all inputs, so the filter then gets none of
  // them. A minimal step ends after the first entry that it writes.
  absl::StatusOr<CompactionResult> RunAndInstall(const CompactionPlan& step,
                                                 bool is_minimal) {
    Keyspace& keyspace = family_->keyspace();
    const auto& filters = options_.compaction_filter_factory;
    const bool keeps_snapshots =
        filters != nullptr && !filters->IgnoresSnapshots();
    // It allocates, and nothing may throw between the merge and its edit.
    const auto [first_expiry, last_expiry] = step.expiries();
    const ExpiringJob expiring(deps_.snapshots, first_expiry, last_expiry);
    SequenceNumber newest = deps_.snapshots.Newest();
    SequenceNumber common = 0;
    if (const auto [version, flushed] =
            deps_.versions.flushed(keyspace.family());
        version != nullptr) {
      common = CommonSequenceOf(step, *version, flushed,
                                deps_.versions.RetiredTablesAbove(
                                    keyspace.family(), step.output_level));
    }
    const auto cancelled = [this] { return IsCancelled(); };
    const OutputDeps outputs = deps_.output.LimitedOutputs(
        keyspace.source(), IoContext::Priority::kCompaction, cancelled);
    while (true) {
      LISSOM_ASSIGN_OR_RETURN(
          CompactionResult result,
          RunCompaction(outputs, {.plan = step,
                                  .options = options_,
                                  .snapshots = deps_.snapshots.ForJob(),
                                  .cancelled = cancelled,
                                  .max_parts = is_minimal ? 1 : max_parts_,
                                  .executor = deps_.options.executor.get(),
                                  .log = deps_.options.info_log.get(),
                                  .expired_by = expiring.time(),
                                  .expired_earlier = expiring.earlier(),
                                  .newest_snapshot = newest,
                                  .common_sequence = common,
                                  .step_bytes = StepBytes(step, options_),
                                  .should_pause = [&] {
                                    return is_minimal || ShouldPause();
                                  }}));
      if (LeavesNoTrace(result)) return result;
      const OutputCounts& counts = result.counts;
      // Only to the expiry of a value: the wall clock may be far ahead for a
      // moment.
      expiring.clock().Raise(last_expiry == kNeverExpires ? counts.last_expired
                                                          : expiring.time());
      LISSOM_SYNC_POINT("CompactionManager:BeforeCompactionInstall");
      const auto discard = [&] {
        result.edit.added.resize(result.outputs);
        deps_.output.RemoveTables(result.edit);
      };
      // The tables of an edit that fails stay until Resume, which needs space.
      // Only a merge has new files: the outputs of a move are live tables.
      if (!step.is_only_an_edit() && step.kind != CompactionPlan::Kind::kTrim &&
          !deps_.writes.latched().ok()) {
        discard();
        return absl::CancelledError("the database is in the error state");
      }
      std::optional<SnapshotList::Pause> pause;
      if (keeps_snapshots &&
          counts.filter_removed + counts.filter_changed > 0) {
        pause.emplace(deps_.snapshots, newest);
        if (const SequenceNumber now = deps_.snapshots.Newest();
            now > std::exchange(newest, now)) {
          pause.reset();
          discard();
          continue;
        }
      }
      const absl::Status applied = deps_.output.Apply(result.edit);
      if (!applied.ok()) {
        pause.reset();
        deps_.writes.Latch(applied);  // This is worse than a failed compaction.
        return absl::CancelledError("its edit could not be applied");
      }
      MutexLock lock(deps_.mu);
      // The compaction has succeeded. If there is no memory for a View without
      // its inputs, reads use them until the next View.
      QuietlyLocked([&]() LISSOM_DB_LOCKED {
        LISSOM_SYNC_POINT("CompactionManager:BeforeCompactionView");
        keyspace.NoteWritten(counts.bytes_written + counts.blob_bytes_written);
        keyspace.PublishView();
      });
      keyspace.reader().DeleteAfterIterators();
      return result;
    }
  }

  void ReportStep(const CompactionPlan& step, const CompactionResult& result,
                  absl::Duration time) {
    const auto outputs = std::span(result.edit.added).first(result.outputs);
    Quietly([&] {
      for (const VersionEdit::NewTable& added : outputs)
        event_.outputs.push_back(added.table.number);
    });
    const OutputCounts& counts = result.counts;
    event_.read_bytes += counts.blob_bytes_read;
    event_.written_bytes += counts.bytes_written + counts.blob_bytes_written;
    event_.entries_in += counts.entries_in;
    event_.entries_out += counts.entries_out;
    event_.time += time;
    MetricsRecorder& metrics = deps_.metrics;
    if (step.moves())
      return metrics.AddMove(step.output_level, step.inputs.size());
    if (step.removes()) {
      metrics.Add(step.reason == CompactionPlan::Reason::kExpiry
                      ? Counter::kExpiredTablesRemoved
                      : Counter::kHiddenTablesRemoved,
                  step.inputs.size());
      return;
    }
    metrics.Add(Counter::kEntriesExpired, counts.expired);
    metrics.Add(Counter::kEntriesFiltered, counts.filter_removed);
    metrics.Add(Counter::kValuesChangedByFilter, counts.filter_changed);
    metrics.Add(Counter::kValuesNotFiltered, counts.not_filtered);
    metrics.AddCompaction(
        {.output_level = step.output_level,
         .read_bytes = result.read_bytes,
         .written_bytes = counts.bytes_written,
         .entries_in = counts.entries_in,
         .entries_out = counts.entries_out,
         .entries_dropped = counts.entries_in - counts.entries_out,
         .time = time,
         .blob_bytes_read = counts.blob_bytes_read,
         .blob_bytes_written = counts.blob_bytes_written});
    if (counts.not_filtered > 0) {
      LogQuietly(*deps_.options.info_log, LogLevel::kInfo, "job ", event_.job,
                 " did not apply the compaction filter to ",
                 counts.not_filtered,
                 " values, because a snapshot still sees them");
    }
    for (const VersionEdit::NewTable& added : outputs)
      deps_.output.TellOfTable(added, event_.job, *family_);
  }

  void Finish(const absl::Status& status) {
    Keyspace& keyspace = family_->keyspace();
    deps_.owner.OnJobResult(status);  // Before calls that wait for it continue.
    const bool has_failed = !status.ok() && !absl::IsCancelled(status) &&
                            !family_->reader().dropped();
    {
      MutexLock lock(deps_.mu);
      // If the clock or the comparator throws an exception, the tables of the
      // plan must become free all the same.
      CompactionConditions conditions;
      QuietlyLocked([&]() LISSOM_DB_LOCKED {
        conditions = manager_.CurrentConditions();
      });
      QuietlyLocked([&]() LISSOM_DB_LOCKED {
        keyspace.compactions().Finished(*plan_, CopyForThread(status),
                                        keyspace.version(), conditions);
        keyspace.NoteProgress(*keyspace.version());
      });
      manager_.NotePlanEnded();
      // Its tables are the same, but may now be due or wait for a snapshot.
      if (plan_->measures()) manager_.LookAgainAt(family_->id);
      manager_.NoteShape();
      if (has_failed) RetryLater(keyspace.compactions(), conditions.now);
      deps_.state.SignalAll();  // For CompactRange, and for writers that wait.
    }
    if (has_failed) ReportError(*family_, status);
  }

  // Each failure sets a timer of its own: the time of another family may be
  // over, though nothing is due there. Without timers the next flush starts the
  // compactions again.
  void RetryLater(const CompactionScheduler& failed,
                  absl::Duration now) LISSOM_DB_LOCKED {
    const std::optional<absl::Duration> at = failed.RetryAt();
    if (!at.has_value()) return;
    deps_.state.CallLater(
        std::max(*at, now) - now, Executor::Priority::kLow,
        [owner = &manager_] { owner->NoteShapeUnlessClosing(); });
  }

  void ReportError(const Family& family, const absl::Status& status) {
    deps_.metrics.Add(Counter::kBackgroundErrors);
    ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
    detail.severity = Severity::kJob;
    deps_.events.Post(EventKind::kBackgroundError,
                      BackgroundErrorEvent{.operation = "compaction",
                                           .status = WithDetail(status, detail),
                                           .family = family.name});
  }

  bool ending() const {
    return manager_.ending_.load(std::memory_order_relaxed);
  }

  bool IsCancelled() const {
    const auto& flag = plan_->cancelled;
    return family_->reader().dropped() || deps_.state.stopping() ||
           (paused_ != nullptr && paused_->IsCancelled()) ||
           (ending() && is_large_) ||
           (flag != nullptr && flag->load(std::memory_order_relaxed));
  }

  // A plan that is due by size is itself what the writes to its family wait
  // for.
  bool MayPauseFor(const Family& urgent) const LISSOM_DB_LOCKED {
    if (plan_->score == 0) return true;
    if (&urgent == family_.get()) return is_long_;
    const Keyspace& keyspace = family_->keyspace();
    return !keyspace.LimitReached(*keyspace.version()).has_value();
  }

  // Is there a plan of an urgent family for which this one should pause?
  bool ShouldPause() {
    const uint64_t shape =
        manager_.urgent_shape_.load(std::memory_order_relaxed);
    if (should_pause_ || shape == 0 || shape == checked_shape_)
      return should_pause_;
    const absl::Duration now = deps_.metrics.Now();
    if (now < next_pause_ || now == absl::InfiniteDuration()) return false;
    checked_shape_ = shape;
    Quietly([&] {
      MutexLock lock(deps_.mu);
      CompactionConditions conditions = manager_.CurrentConditions();
      conditions.interrupts = true;
      should_pause_ = manager_.agenda_.Search(
                          conditions, [&](Family& urgent) LISSOM_DB_LOCKED {
                            const Keyspace& keyspace = urgent.keyspace();
                            return MayPauseFor(urgent) &&
                                   keyspace.compactions().HasWork(
                                       keyspace.version(), conditions);
                          }) != nullptr;
    });
    return should_pause_;
  }

  void Pause() {
    const absl::Duration start = deps_.metrics.Now();
    Quietly([&] { Run(manager_, this).NextPlan(); });
    const absl::Duration pause = deps_.metrics.Now() - start;
    // Writes may wait for a plan that is due by size, too. It keeps half the
    // time.
    next_pause_ = start + pause + pause / (plan_->score > 0 ? 1 : 3);
    should_pause_ = false;
  }

  CompactionManager& manager_;
  const DbDeps& deps_ = manager_.deps_;
  const Run* const paused_;
  std::shared_ptr<Family> family_;
  MaybePlan plan_;
  CompactionEvent event_;
  // These two stay as they were at first, because memory is reserved for them.
  ColumnFamilyOptions options_;
  int max_parts_ = 1;
  bool is_large_ = false;  // Close does not wait for it.
  bool is_long_ = false;
  uint64_t checked_shape_ = 0;  // The last `urgent_shape_` that had no plan.
  bool should_pause_ = false;
  absl::Duration next_pause_ = -absl::InfiniteDuration();  // Not before.
};

bool CompactionManager::RunJob() {
  LISSOM_SYNC_POINT("CompactionManager:BeforePick");
  return Run(*this, nullptr).NextPlan();
}

}  // namespace lissom
