// Closing a database: background work ends, changes that are in no log are
// flushed, and the logs and the manifest are closed so that the next open can
// detect damage.
#include <memory>

#include "absl/strings/str_cat.h"
#include "db/db_impl.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {

// Writes the memtables to tables if some of their changes are in no log: those
// would be lost. Called by the leader when no job runs any more.
absl::Status DbImpl::FlushUnlogged() {
  if (!sealer_.HasUnlogged()) return absl::OkStatus();
  if (const Keyspaces changed = sealer_.ChangedKeyspaces(); !changed.empty()) {
    LISSOM_RETURN_IF_ERROR(sealer_.SealMemtables(changed, /*more=*/false));
  }
  return flushes_.FlushAllSealed();
}

absl::Status DbImpl::Close() {
  absl::Status status;
  if (BeginClose(&status)) {
    Quietly([this] { compactions_.CompactLittle(); });
    status = FinishClose();
  }
  // Every call of Close does this, and as its last step. The caller may be a
  // listener, which can get the remaining events only after it has returned.
  events_.Close();
  return status;
}

// True: the caller must finish the close. False: another call has done that,
// and *status is its result.
bool DbImpl::BeginClose(absl::Status* status) {
  MutexLock lock(state_.mu());
  if (state_.closing()) {
    state_.Await([this] {
      state_.mu().AssertHeld();
      return close_status_.has_value();
    });
    *status = *close_status_;
    return false;
  }
  state_.BeginClose();
  families_.CloseReaders();
  state_.set_stopping(true);
  writes_->EndThrottling();
  sealer_.log_job().Stop();
  flushes_.job().Stop();
  compactions_.job().Stop();
  cleaner_.job().Stop();
  state_.SignalAll();
  state_.Await([this] {
    return JobsAreIdle() && cleaner_.job().idle() && checkpointer_.idle();
  });
  return true;
}

absl::Status DbImpl::FinishClose() {
  // No exception may leave this function: other threads wait for close_status_.
  absl::Status status = Guarded([this] { return CloseDurably(); });
  // If the files were removed or replaced meanwhile, what was written to them
  // is lost.
  if (status.ok()) {
    status = Guarded([this] { return parts_.lock->CheckInPlace(); });
  }
  reporter_.LogMetrics(/*closing=*/true);
  cleaner_.DeleteObsoleteFiles();
  reserve_.Leave(ReserveWith(0));
  Quietly([&] {
    log().Log(LogLevel::kInfo, absl::StrCat("closed: ", PlainText(status)));
  });
  parts_.lock.reset();
  MutexLock lock(state_.mu());
  close_status_ = status;
  state_.SignalAll();
  return status;
}

absl::Status DbImpl::CloseDurably() {
  VersionEdit edit;
  absl::Status status = writes_->RunExclusive([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(writes_->latched());
    if (absl::Status flushed = Guarded([this] { return FlushUnlogged(); });
        !flushed.ok()) {
      writes_->Latch(flushed);  // Later writes must not succeed.
      return flushed;
    }
    const auto visit = [&](const LogWriter& log) {
      edit.logs_closed.push_back({.number = log.header().number,
                                  .length = log.size(),
                                  .chain_hash = log.chain_hash()});
    };
    LISSOM_RETURN_IF_ERROR(writes_->CloseLogs(visit));
    const std::unique_ptr<LogWriter> next = logs_.TakeNext();
    if (next == nullptr) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(next->Close());
    visit(*next);
    return absl::OkStatus();
  });
  if (status.ok()) status = output_.Apply(edit);
  const absl::Status closed = parts_.versions->Close();
  return status.ok() ? closed : status;
}

}  // namespace lissom
