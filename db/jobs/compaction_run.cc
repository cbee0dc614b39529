#include "db/jobs/compaction_run.h"

#include <algorithm>
#include <utility>

#include "db/compaction/common_sequence.h"
#include "db/compaction/compaction_memory.h"
#include "db/open/resources.h"
#include "db/output/cache_use.h"
#include "db/read/expiring_job.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/memory/block_cache.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {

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
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const bool done, CompactStep(report));
    if (done) return absl::OkStatus();
    deps_.cleaner.DeleteObsoleteFiles();  // The next step needs their space.
    LISSOM_RETURN_IF_ERROR(CheckSpaceForStep());
  }
}

absl::StatusOr<bool> CompactionManager::Run::CompactStep(
    CompactionReport& report) {
  const absl::Duration start = deps_.metrics.Now() - paused_;
  CompactionPlan step = FirstStep(plan_);
  LISSOM_ASSIGN_OR_RETURN(const CompactionResult result, RunAndInstall(step));
  Quietly([&] {
    if (step.is_only_an_edit()) return;
    MoveHotBlocks(*step.version, result.edit, *keyspace_.version(),
                  [&] { return cancelled_() || ending(); });
  });
  manager_.steps_.fetch_add(1, std::memory_order_relaxed);
  report.AddStep(step, result, deps_.metrics.Now() - paused_ - start);
  if (!step.end.has_value()) return true;
  if (family_.reader().dropped()) return DroppedFamilyError();
  plan_ = AfterStep(std::move(plan_), step, keyspace_.version(),
                    result.merged_entries);
  return false;
}

// An iterator or a flush may still use the tables that the last steps have
// replaced. The plan then ends before it fills the disk.
absl::Status CompactionManager::Run::CheckSpaceForStep() {
  if (deps_.space.obsolete_bytes() == 0) return absl::OkStatus();
  const uint64_t needed = BytesOfNextStep(plan_);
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
// If the changes are those of earlier steps, the plan ends and its inputs stay.
absl::StatusOr<CompactionResult> CompactionManager::Run::RunAndInstall(
    CompactionPlan& step) {
  const auto& filters = options_.compaction_filter_factory;
  const bool keeps_snapshots =
      filters != nullptr && !filters->IgnoresSnapshots();
  // It allocates, and nothing may throw between the merge and its edit.
  const ExpiryTime last_expiry = step.last_expiry();
  const ExpiringJob expiring(deps_.snapshots, step.first_expiry(), last_expiry);
  SequenceNumber newest =
      step.skips_filter ? kMaxSequence : deps_.snapshots.Newest();
  SequenceNumber common = 0;
  if (const auto [version, flushed] =
          deps_.versions.flushed(keyspace_.family());
      version != nullptr) {
    common = CommonSequenceOf(step, options_, *version, flushed,
                              deps_.versions.RetiredTablesAbove(
                                  keyspace_.family(), step.output_level));
  }
  OutputDeps outputs = deps_.output.LimitedOutputs(
      keyspace_.source(), IoContext::Priority::kCompaction, cancelled_);
  // A portion ends after a number of entries or, if they are large, with a
  // file.
  const auto poll = [&] {
    LetLevel0GoFirst();
    return cancelled_();
  };
  outputs.new_file_number = [&] {
    LetLevel0GoFirst();
    return deps_.versions.NewFileNumber();
  };
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(
        CompactionResult result,
        RunCompaction(outputs, {.plan = step,
                                .options = options_,
                                .snapshots = deps_.snapshots.ForJob(),
                                .cancelled = poll,
                                .max_parts = max_parts_,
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

void CompactionManager::Run::LetLevel0GoFirst() {
  const uint64_t shape = manager_.urgent_shape_.load(std::memory_order_relaxed);
  if (shape == 0 || thread_ != std::this_thread::get_id() ||
      shape == checked_shape_) {
    return;
  }
  const absl::Duration start = deps_.metrics.Now();
  if (start < next_pause_ || start == absl::InfiniteDuration()) return;
  {
    // Another thread is better, but the executor may have none.
    MutexLock lock(deps_.mu);
    has_waited_for_task_ = manager_.job_.scheduled() && !has_waited_for_task_;
  }
  if (has_waited_for_task_) {
    next_pause_ = start + absl::Milliseconds(100);
    return;
  }
  // The executor may run another part of the same plan during a wait.
  next_pause_ = absl::InfiniteDuration();
  bool had_plan = false;
  Quietly([&] { had_plan = manager_.RunJob(this); });
  if (!had_plan) checked_shape_ = shape;
  const absl::Duration pause = deps_.metrics.Now() - start;
  paused_ += pause;
  // Writes may wait for a plan that is due by size, too. It keeps half the
  // time.
  next_pause_ = start + pause + pause / (plan_.score > 0 ? 1 : 3);
}

}  // namespace lissom
