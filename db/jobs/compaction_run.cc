#include "db/jobs/compaction_run.h"

#include <algorithm>
#include <utility>

#include "db/compaction/common_sequence.h"
#include "db/compaction/compaction_memory.h"
#include "db/compaction/steps.h"
#include "db/open/resources.h"
#include "db/output/cache_use.h"
#include "db/read/expiring_job.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/memory/block_cache.h"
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

}  // namespace

CompactionManager::Run::Run(CompactionManager& manager, Family& family,
                            CompactionPlan& plan, const Run* paused)
    : manager_(manager), family_(family), plan_(plan) {
  constexpr uint64_t kLittleBytes = uint64_t{16} << 20;
  const bool is_little =
      plan.input_bytes() + plan.moved_blob_bytes() <= kLittleBytes;
  cancelled_ = [this, is_little, paused, flag = plan.cancelled] {
    return family_.reader().dropped() || deps_.state.stopping() ||
           (paused != nullptr && paused->cancelled_()) ||
           (ending() && !is_little) ||
           (flag != nullptr && flag->load(std::memory_order_relaxed));
  };
  if (paused != nullptr || ending() ||
      plan.reason == CompactionPlan::Reason::kSpace)
    next_pause_ = absl::InfiniteDuration();
  MutexLock lock(deps_.mu);
  options_ = keyspace_.current_options();
  max_parts_ = manager_.max_parts();
  size_t& target = options_.target_file_size_base;
  target = TargetWithin(options_, deps_.space.budget().max_table_bytes);
  if (compactions_are_interrupted &&
      plan.reason == CompactionPlan::Reason::kLevel0Count)
    target = std::min<size_t>(target, plan.input_bytes() / 3 + 256);
  is_long_ = plan.start_level > 0 &&
             plan.input_bytes() / PlanMaker::kMaxExpandedTargets > target;
}

absl::Status CompactionManager::Run::Compact(CompactionReport& report) {
  const std::shared_ptr<BlockCache>& cache = keyspace_.source().cache;
  FitReadahead(plan_, cache->capacity());
  const size_t bytes =
      BufferBytes(plan_, options_,
                  deps_.options.use_direct_io_for_flush_and_compaction) *
      static_cast<size_t>(max_parts_);
  CompactionMemory::Request memory(
      SharedResources::Of(deps_.options).CompactionsFor(deps_.options), bytes,
      deps_.mu, deps_.state.cv(), deps_.options.rate_limiter.get());
  // Close does not wait for the compactions of other databases.
  if (!memory.Wait([&] { return cancelled_() || ending(); },
                   [this] { return deps_.state.throttle().active(); },
                   [&] {
                     return deps_.output.MeasureLimiter(plan_.input_bytes(),
                                                        cancelled_);
                   })) {
    return absl::CancelledError("the job was cancelled");
  }
  // A paused plan and the one in its pause must leave a tiny cache its indexes.
  const CacheReservation buffers(cache, std::min(bytes, cache->capacity() / 3));
  std::optional<LatencyTimer> timer;
  if (!plan_.is_only_an_edit())
    timer.emplace(deps_.metrics, Operation::kCompaction);
  const DiskSpace::Promise promise(deps_.space,
                                   std::min(plan_.budget, BytesNeeded(plan_)),
                                   MayBorrow(plan_));
  return RunSteps(report);
}

absl::Status CompactionManager::Run::RunSteps(CompactionReport& report) {
  CompactionPlan rest = plan_;
  while (true) {
    if (!rest.is_only_an_edit() && ShouldPause()) Pause();
    const absl::Duration start = deps_.metrics.Now();
    {
      const CompactionPlan step = FirstStep(rest);
      LISSOM_RETURN_IF_ERROR(CheckSpaceFor(step));
      LISSOM_ASSIGN_OR_RETURN(CompactionResult result, RunAndInstall(step));
      Quietly([&] {
        if (step.is_only_an_edit()) return;
        MoveHotBlocks(*step.version, result.edit, *keyspace_.version(),
                      [&] { return cancelled_() || ending(); });
      });
      manager_.steps_.fetch_add(1, std::memory_order_relaxed);
      report.AddStep(step, result, deps_.metrics.Now() - start);
      if (!result.end.has_value()) return absl::OkStatus();
      if (family_.reader().dropped()) return DroppedFamilyError();
      if (cancelled_() ||
          (compactions_are_interrupted && plan_.cancelled == nullptr))
        return absl::CancelledError("the job was cancelled");
      DropStep(rest, *std::move(result.end), keyspace_.version());
    }
    if (rest.inputs.empty()) return absl::OkStatus();
    plan_.version = rest.version;
    plan_.shortcuts.clear();
    ForgetFiles(keyspace_.order(), plan_.inputs);
    ForgetFiles(keyspace_.order(), plan_.overlapping);
    deps_.cleaner.DeleteObsoleteFiles();  // The next step needs their space.
  }
}

// An iterator or a flush may still use the tables that the last steps have
// replaced. The plan then ends before it fills the disk.
absl::Status CompactionManager::Run::CheckSpaceFor(const CompactionPlan& step) {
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
  if (plan_.cancelled == nullptr) return absl::CancelledError(kText);
  return WithDetail(absl::ResourceExhaustedError(kText),
                    {.kind = ErrorKind::kNoSpace});
}

// If a snapshot was taken while a filter changed values, the step runs again.
// That snapshot is newer than all inputs, so the filter then gets none of them.
absl::StatusOr<CompactionResult> CompactionManager::Run::RunAndInstall(
    const CompactionPlan& step) {
  const auto& filters = options_.compaction_filter_factory;
  const bool keeps_snapshots =
      filters != nullptr && !filters->IgnoresSnapshots();
  // It allocates, and nothing may throw between the merge and its edit.
  const ExpiryTime last_expiry = step.last_expiry();
  const ExpiringJob expiring(deps_.snapshots, step.first_expiry(), last_expiry);
  SequenceNumber newest = deps_.snapshots.Newest();
  SequenceNumber common = 0;
  if (const auto [version, flushed] =
          deps_.versions.flushed(keyspace_.family());
      version != nullptr) {
    common = CommonSequenceOf(step, *version, flushed,
                              deps_.versions.RetiredTablesAbove(
                                  keyspace_.family(), step.output_level));
  }
  const OutputDeps outputs = deps_.output.LimitedOutputs(
      keyspace_.source(), IoContext::Priority::kCompaction, cancelled_);
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(
        CompactionResult result,
        RunCompaction(outputs,
                      {.plan = step,
                       .options = options_,
                       .snapshots = deps_.snapshots.ForJob(),
                       .cancelled = cancelled_,
                       .max_parts = max_parts_,
                       .executor = deps_.options.executor.get(),
                       .expired_by = expiring.time(),
                       .expired_earlier = expiring.earlier(),
                       .newest_snapshot = newest,
                       .common_sequence = common,
                       .step_bytes = StepBytes(step, options_),
                       .should_pause = [this] { return ShouldPause(); }}));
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
    if (keeps_snapshots && counts.filter_removed + counts.filter_changed > 0) {
      pause.emplace(deps_.snapshots, newest);
      if (const SequenceNumber now = deps_.snapshots.Newest();
          now > std::exchange(newest, now)) {
        pause.reset();
        discard();
        continue;
      }
    }
    const absl::Status applied = Install(result.edit, pause.has_value());
    if (applied.ok()) return result;
    pause.reset();
    deps_.writes.Latch(applied);  // This is worse than a failed compaction.
    return absl::CancelledError("its edit could not be applied");
  }
}

absl::Status CompactionManager::Run::Install(const VersionEdit& edit,
                                             bool snapshots_wait) {
  LISSOM_RETURN_IF_ERROR(deps_.output.Apply(edit));
  if (!snapshots_wait) deps_.output.PrepareForReads(edit);
  MutexLock lock(deps_.mu);
  // The compaction has succeeded. If there is no memory for a View without
  // its inputs, reads use them until the next View.
  Quietly([&] {
    deps_.mu.AssertHeld();
    LISSOM_SYNC_POINT("CompactionManager:BeforeCompactionView");
    keyspace_.PublishView();
  });
  keyspace_.reader().DeleteAfterIterators();
  return absl::OkStatus();
}

// A plan that is due by size is itself what the writes to its family wait for.
bool CompactionManager::Run::MayPauseFor(const Family& urgent) const {
  if (plan_.score == 0) return true;
  if (&urgent == &family_) return is_long_;
  return !keyspace_.LimitReached(*keyspace_.version()).has_value();
}

bool CompactionManager::Run::ShouldPause() {
  const uint64_t shape = manager_.urgent_shape_.load(std::memory_order_relaxed);
  if (should_pause_ || shape == 0 || shape == checked_shape_)
    return should_pause_;
  const absl::Duration now = deps_.metrics.Now();
  if (now < next_pause_ || now == absl::InfiniteDuration()) return false;
  checked_shape_ = shape;
  Quietly([&] {
    MutexLock lock(deps_.mu);
    CompactionScheduler::Conditions conditions = manager_.CurrentConditions();
    conditions.interrupts = true;
    manager_.agenda_.Search(conditions, [&](Family& urgent) LISSOM_DB_LOCKED {
      const Keyspace& keyspace = urgent.keyspace();
      should_pause_ = should_pause_ || (MayPauseFor(urgent) &&
                                        keyspace.compactions().HasWork(
                                            keyspace.version(), conditions));
      return false;  // It would lose its turn.
    });
  });
  return should_pause_;
}

void CompactionManager::Run::Pause() {
  const absl::Duration start = deps_.metrics.Now();
  Quietly([&] { manager_.RunJob(this); });
  const absl::Duration pause = deps_.metrics.Now() - start;
  // Writes may wait for a plan that is due by size, too. It keeps half the
  // time.
  next_pause_ = start + pause + pause / (plan_.score > 0 ? 1 : 3);
  should_pause_ = false;
}

}  // namespace lissom
