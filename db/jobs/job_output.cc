#include "db/jobs/job_output.h"

#include <algorithm>
#include <utility>

#include "db/data_files/blob_format.h"
#include "db/filename.h"
#include "db/jobs/file_cleaner.h"
#include "lissom/rate_limiter.h"
#include "util/guarded.h"
#include "util/memory/compression.h"
#include "util/quiet_log.h"
#include "util/threads/thread_pool.h"

namespace lissom {
namespace {

// The wait of a job for the rate limiter. It ends when the time is over, when
// the job is cancelled, or at the deadline.
class LimiterWait final : public RateLimiter::Waiter {
 public:
  LimiterWait(const DbDeps& deps, const std::function<bool()>& cancelled,
              absl::Duration deadline = absl::InfiniteDuration())
      : deps_(deps), cancelled_(cancelled), deadline_(deadline) {}

  bool WaitFor(absl::Duration time) override {
    const absl::Duration until =
        std::min(deps_.options.clock->Monotonic() + time, deadline_);
    const ThreadPool::Absence absence(TaskQueues::kPaused,
                                      deps_.options.rate_limiter.get());
    MutexLock lock(deps_.mu);
    return !deps_.state.PauseUntil(until, [this] { return cancelled_(); }) &&
           until < deadline_;
  }

 private:
  const DbDeps& deps_;
  const std::function<bool()>& cancelled_;
  const absl::Duration deadline_;
};

}  // namespace

OutputDeps JobOutput::Outputs(const TableSource& source) {
  return {.source = source,
          .new_file_number = [this] { return deps_.versions.NewFileNumber(); },
          .new_file_id = [this] { return deps_.versions.NewFileId(); },
          .now = [this] { return deps_.options.clock->Now(); },
          .cpu_time = [this] { return deps_.options.clock->ThreadCpuTime(); },
          .on_unremoved =
              [this](const std::string& path) {
                deps_.cleaner.remover().NoteUnremoved(path);
              },
          .on_merge_failure =
              [this, &source](const absl::Status& failure) {
                ReportMergeFailure(failure, source);
              },
          .on_frame_check_failure =
              [this](uint64_t blocks, std::string_view message) {
                deps_.metrics.Add(Counter::kFrameCheckFailures, blocks);
                Quietly([&] {
                  deps_.options.info_log->Log(LogLevel::kError, message);
                });
              },
          .direct_io = deps_.options.use_direct_io_for_flush_and_compaction};
}

// Every failure is counted, but only the first one is reported: there may be
// one for each key, and again in each compaction.
void JobOutput::ReportMergeFailure(const absl::Status& failure,
                                   const TableSource& source) {
  deps_.metrics.Add(Counter::kMergeFailures);
  if (merge_failed_.exchange(true, std::memory_order_relaxed)) return;
  deps_.events.Post(EventKind::kBackgroundError,
                    BackgroundErrorEvent{.operation = "merge",
                                         .status = failure,
                                         .family = FamilyNameOf(source)});
}

OutputDeps JobOutput::LimitedOutputs(const TableSource& source,
                                     IoContext::Priority priority,
                                     std::function<bool()> cancelled,
                                     size_t memtable_bytes) {
  OutputDeps deps = Outputs(source);
  if (deps_.options.rate_limiter != nullptr) {
    deps.may_append = [this, priority,
                       cancelled = std::move(cancelled)](uint64_t bytes) {
      return MayAppend(bytes, priority, cancelled);
    };
    return deps;
  }
  // The memory budget does not count the buffers of a flush, so they must stay
  // smaller than its memtable. A thread needs about 3 MiB. With more than
  // eight, the flush could not make blocks fast enough.
  constexpr size_t kMemtableBytesForThread = size_t{4} << 20;
  const int threads = std::clamp(deps_.options.max_background_jobs - 1, 1, 8);
  deps.spare_thread.max_tasks =
      std::clamp<size_t>(memtable_bytes / kMemtableBytesForThread, 1,
                         static_cast<size_t>(threads));
  // With many CPUs, it is better to help before the writers have to wait.
  const bool always =
      deps.spare_thread.max_tasks > 1 && DefaultBackgroundJobs() > 2;
  deps.spare_thread.is_wanted = [this, always] {
    return always || deps_.state.throttle().active() ||
           deps_.state.has_waiters();
  };
  // With two jobs, the threads for flushes and for compactions help each other.
  const auto spare = deps_.options.max_background_jobs <= 2 &&
                             priority == IoContext::Priority::kCompaction
                         ? Executor::Priority::kHigh
                         : Executor::Priority::kLow;
  deps.spare_thread.run = [this, spare](std::function<void()> task) {
    deps_.options.executor->Schedule(spare, [task = std::move(task)] {
      task();
      FreeCompressionContexts();
    });
  };
  return deps;
}

absl::StatusOr<uint64_t> JobOutput::MayAppend(
    uint64_t bytes, IoContext::Priority priority,
    const std::function<bool()>& cancelled) {
  RateLimiter& limiter = *deps_.options.rate_limiter;
  uint64_t part = bytes;
  bool granted = false;
  if (!cancelled()) {
    const absl::Duration start = deps_.metrics.Now();
    LimiterWait waiter(deps_, cancelled);
    const absl::Status status = Guarded([&] {
      part = std::clamp<uint64_t>(limiter.MostBytes(), 1, bytes);
      granted = limiter.Request(part, priority, waiter);
      return absl::OkStatus();
    });
    if (!status.ok() && !limiter_threw_.exchange(true)) {
      LogQuietly(
          *deps_.options.info_log, LogLevel::kError,
          "the rate limiter threw an exception: that request is not limited");
    }
    deps_.metrics.Add(Counter::kRateLimitWaitMicros,
                      static_cast<uint64_t>(absl::ToInt64Microseconds(
                          deps_.metrics.Now() - start)));
  }
  if (granted) {
    deps_.metrics.Add(Counter::kRateLimitedBytes, part);
    return part;
  }
  if (cancelled() && priority == IoContext::Priority::kCompaction &&
      !deps_.state.stopping()) {
    return absl::CancelledError("the job was cancelled");
  }
  return bytes;  // Close or Resume waits for this table, so it has no limit.
}

// A limiter does not tell its rate. It may grant a burst after a pause, but if
// that covers an eighth of the plan, the compaction will be short anyway.
double JobOutput::MeasureLimiter(uint64_t plan_bytes,
                                 const std::function<bool()>& cancelled) {
  const uint64_t bytes = std::max(plan_bytes / 8, uint64_t{1} << 20);
  RateLimiter& limiter = *deps_.options.rate_limiter;
  Clock& clock = *deps_.options.clock;
  const absl::Duration start = clock.Monotonic();
  const absl::Duration end = start + absl::Milliseconds(100);
  LimiterWait waiter(deps_, cancelled, end);
  uint64_t granted = 0;
  Quietly([&] {
    do {
      const auto part =
          std::clamp<uint64_t>(limiter.MostBytes(), 1, bytes / 16);
      if (!limiter.Request(part, IoContext::Priority::kCompaction, waiter))
        break;
      granted += part;
    } while (granted < bytes && clock.Monotonic() < end);
  });
  return static_cast<double>(granted) /
         std::max(absl::ToDoubleSeconds(clock.Monotonic() - start), 0.001);
}

absl::Status JobOutput::Apply(const VersionEdit& edit) {
  const DbState::Editing editing(deps_.state, StallCause::kManifest);
  return deps_.versions.Apply(edit);
}

void JobOutput::TellOfTable(const VersionEdit::NewTable& added, uint64_t job,
                            const Family& family,
                            std::string_view ingested_from) {
  Quietly([&] {
    deps_.events.Post(
        EventKind::kTableCreated,
        TableEvent{.number = added.table.number,
                   .path = TableFileName(deps_.path, added.table.number),
                   .job = job,
                   .level = added.level,
                   .bytes = added.table.size,
                   .entries = added.table.entries,
                   .family = family.name,
                   .ingested_from = std::string(ingested_from),
                   .largest_sequence = added.table.largest_sequence});
  });
}

void JobOutput::RemoveTables(const VersionEdit& edit) {
  FileRemover& remover = deps_.cleaner.remover();
  for (const VersionEdit::NewTable& added : edit.added) {
    remover.RemoveUnneeded(TableFileName, added.table.number);
    if (const BlobFileInfo* const blob = added.table.own_blob_file())
      remover.RemoveUnneeded(BlobNameFunction(blob->is_automatic()),
                             blob->number);
  }
}

}  // namespace lissom
