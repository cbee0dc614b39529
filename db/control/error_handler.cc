#include "db/control/error_handler.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "db/filename.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// May the failure behind a refusal of writes go away by itself?
bool MayPass(const absl::Status& latched) {
  std::optional<ErrorDetail> detail = DetailOf(latched);
  if (!detail.has_value()) return false;
  detail->severity = Severity::kCall;  // As before the latch.
  return IsTransient(WithDetail(latched, *detail));
}

}  // namespace

void ErrorHandler::LatchIfRefused(const absl::Status& status) {
  if (absl::IsFailedPrecondition(status) && !deps_.families.closed() &&
      DetailOf(status).value_or(ErrorDetail{}).file ==
          LockFileName(deps_.path)) {
    deps_.writes.Latch(status);
  }
}

void ErrorHandler::OnLatched(const absl::Status& cause) {
  {
    MutexLock lock(deps_.mu);
    refused_at_ = deps_.metrics.Now();
    deps_.flushes.Hurry();
    deps_.state.SignalAll();
  }
  ErrorDetail detail = DetailOf(cause).value_or(ErrorDetail{});
  detail.severity = Severity::kWrites;
  deps_.events.Post(EventKind::kBackgroundError,
                    BackgroundErrorEvent{.operation = "writes",
                                         .status = WithDetail(cause, detail)});
  if (IsTransient(cause) && deps_.writes.resumable()) ResumeLater();
}

absl::Status ErrorHandler::Resume(bool automatic) {
  return deps_.writes.RunExclusive(
      [this, automatic] {
        leader_waits_ = true;
        absl::Status status = Guarded([&] { return TryResume(automatic); });
        leader_waits_ = false;
        if (status.ok()) deps_.cleaner.DeleteObsoleteFiles();
        return status;
      },
      // A leader that waits for a flush may need the thread of this task.
      {.no_slowdown = automatic});
}

// All acknowledged changes are in the memtables and in the current Version.
// They are written to new files, and then CURRENT is switched to these. So what
// the failure has left in the old logs and the old manifest is never read
// again. If this function fails, writes stay refused, and it can be called
// again.
absl::Status ErrorHandler::TryResume(bool automatic) {
  absl::Status cause = deps_.writes.latched();
  if (cause.ok()) return cause;
  const ErrorKind kind = KindOf(cause);
  if (kind == ErrorKind::kCorruption || kind == ErrorKind::kMissingFile ||
      !deps_.writes.resumable()) {
    return cause;  // Memory or files are damaged: only a reopen helps.
  }
  // Writes that come now wait for the jobs, and for a flush of all memtables.
  absl::Status status;
  LISSOM_RETURN_IF_ERROR(deps_.writes.Stall(StallCause::kResume, {}, [&] {
    status = WaitForJobs();
    if (!status.ok()) return true;
    LISSOM_SYNC_POINT("ErrorHandler:Resuming");
    status = RestartInNewFiles();
    return true;
  }));
  LISSOM_RETURN_IF_ERROR(status);
  absl::Duration since;
  {
    MutexLock lock(deps_.mu);
    since = refused_at_;
  }
  deps_.events.Post(EventKind::kResumed,
                    ResumedEvent{.cause = std::move(cause),
                                 .automatic = automatic,
                                 .refused = deps_.metrics.Now() - since});
  return absl::OkStatus();
}

absl::Status ErrorHandler::RestartInNewFiles() {
  // New files that no manifest can name yet. 0: none.
  VersionEdit tables;
  uint64_t log = 0;
  absl::Status status = Guarded([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(deps_.flushes.FlushAllMemory(tables));
    LISSOM_ASSIGN_OR_RETURN(
        std::unique_ptr<LogWriter> new_log,
        deps_.logs.CreateAfterFailure(deps_.writes.last_sequence(),
                                      deps_.writes.visible().load()));
    const LogHeader header = new_log->header();
    log = header.number;
    Ref<Memtable> fresh = deps_.writes.memtable()->Successor(header.number);
    VersionEdit edit = tables;
    edit.min_log_number = header.number;
    edit.flushed_sequence = header.base_sequence;
    edit.last_sequence = header.base_sequence;
    edit.logs_created.push_back({.number = header.number, .id = header.id});
    bool switched = false;
    const absl::Status resumed = deps_.versions.Resume(edit, &switched);
    if (switched) {  // From now on the VersionSet says when they are obsolete.
      tables.added.clear();
      log = 0;
    }
    LISSOM_RETURN_IF_ERROR(resumed);
    LISSOM_SYNC_POINT("ErrorHandler:BeforeRestart");
    RestartWith(std::move(fresh), std::move(new_log));
    return absl::OkStatus();
  });
  // Failed attempts must not fill a disk that is nearly full.
  deps_.output.RemoveTables(tables);
  if (log != 0) deps_.logs.Discard(log);
  return status;
}

// Requires: the current Version contains all changes of the memtables. If this
// throws an exception, the next attempt has nothing left to flush.
void ErrorHandler::RestartWith(Ref<Memtable> memtable,
                               std::unique_ptr<LogWriter> log) {
  deps_.logs.TakeNext().reset();  // Only the old manifest names it.
  // The job that would create the next log may still begin. That log would
  // follow the old ones.
  deps_.logs.CancelNext();
  {
    MutexLock lock(deps_.mu);
    resume_failures_ = 0;
    // Forget the memtables of all families before anything can throw. Otherwise
    // the next attempt would write some of them to a second table.
    deps_.families.ForEach([](const auto& family) LISSOM_DB_LOCKED {
      family->keyspace().RestartWith(nullptr);
    });
    deps_.families.default_keyspace().RestartWith(memtable);
    // Until its View is replaced, a family shows the old one, which is
    // complete.
    deps_.families.PublishViews();
    // The new tables have all changes.
    deps_.owner.OnRestart(log->header().base_sequence);
    deps_.flushes.NoteRestart(log->header().number,
                              log->header().base_sequence);
  }
  LISSOM_SYNC_POINT("ErrorHandler:MemtablesReplaced");
  deps_.writes.Restart(std::move(memtable), std::move(log));
  deps_.owner.PinTables();
  MutexLock lock(deps_.mu);
  deps_.compactions.NoteShape();
  deps_.state.SignalAll();
}

bool ErrorHandler::AnyJobRuns() const {
  return deps_.sealer.log_job().running() > 0 ||
         deps_.flushes.job().running() > 0 ||
         deps_.compactions.job().running() > 0;
}

// Waits until no job runs. Running compactions are cancelled. Jobs that are
// scheduled do nothing as long as writes are refused. Do not wait for them:
// they may need this thread.
absl::Status ErrorHandler::WaitForJobs() {
  MutexLock lock(deps_.mu);
  deps_.state.set_stopping(true);
  deps_.state.SignalAll();  // For jobs that wait for the rate limiter.
  deps_.state.Await([this]() LISSOM_DB_LOCKED {
    return !AnyJobRuns() || deps_.state.closing();
  });
  if (deps_.state.closing()) return ClosedError();
  deps_.state.set_stopping(false);
  return absl::OkStatus();
}

// Schedules the next automatic Resume. Without timers there is none, and the
// user must call Resume. Only one attempt exists at a time: a thread that waits
// in one attempt may be given another one to run, which would then wait for the
// first.
void ErrorHandler::ResumeLater() {
  // Space may come back at any moment, and nothing announces it.
  const int max_doublings = IsFullDisk(deps_.writes.latched()) ? 2 : 8;
  MutexLock lock(deps_.mu);
  ResumeAfter(absl::Seconds(1 << std::min(resume_failures_, max_doublings)));
}

void ErrorHandler::ResumeAfter(absl::Duration delay) {
  if (resume_scheduled_) return;
  resume_scheduled_ = deps_.state.CallLater(delay, Executor::Priority::kHigh,
                                            [this] { ResumeByItself(); });
}

void ErrorHandler::ResumeByItself() {
  // Do not queue for leadership if that could block the leader. The leader may
  // be waiting for a job that needs this thread. Or this thread is in the queue
  // already, and runs this function while it waits there.
  bool may_queue;
  {
    MutexLock lock(deps_.mu);
    may_queue = !leader_waits_ && !deps_.writes.queue().HasThisThread() &&
                absl::IsFailedPrecondition(deps_.writes.latched());
    if (may_queue && AnyJobRuns()) {
      // Cancel running jobs, and try again a little later. Do not wait for them
      // here: one of them may be waiting on this very thread, which runs this
      // function meanwhile.
      deps_.state.set_stopping(true);
      deps_.state.SignalAll();
      resume_scheduled_ = false;
      return ResumeAfter(absl::Milliseconds(10));
    }
  }
  absl::Status status;
  if (may_queue) {
    LISSOM_SYNC_POINT("ErrorHandler:QueuesToResume");
    status = Guarded([this] {
      return deps_.families.closed() ? ClosedError()
                                     : Resume(/*automatic=*/true);
    });
    // This task has left the queue, because the leader waits for room. This is
    // no failure: a call of Resume may have succeeded meanwhile.
    if (KindOf(status) == ErrorKind::kStalled) status = absl::OkStatus();
  }
  {
    MutexLock lock(deps_.mu);
    resume_scheduled_ = false;
    if (!status.ok()) ++resume_failures_;
  }
  if (!status.ok() && !absl::IsCancelled(status)) {
    LogQuietly(*deps_.options.info_log, LogLevel::kWarning,
               "could not resume: ", status);
  }
  // Writes are still refused, or again.
  if (MayPass(deps_.writes.latched()) && deps_.writes.resumable())
    ResumeLater();
}

}  // namespace lissom
