#include "db/control/closer.h"

#include <memory>

#include "absl/cleanup/cleanup.h"
#include "db/write/lock_table.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/threads/pool_executor.h"

namespace lissom {

bool JobsAreIdle(const DbDeps& deps) {
  return deps.sealer.log_job().idle() && deps.flushes.job().idle() &&
         deps.compactions.job().running() == 0 && !deps.compactions.IsPending();
}

// Writes the memtables to tables if some of their changes are in no log: those
// would be lost. Called by the leader when no job runs any more.
absl::Status Closer::FlushUnlogged() {
  if (!deps_.close_saves_unlogged) return absl::OkStatus();
  if (!deps_.sealer.HasUnlogged()) return absl::OkStatus();
  const Keyspaces changed = deps_.sealer.ChangedKeyspaces();
  if (!changed.empty())
    LISSOM_RETURN_IF_ERROR(deps_.sealer.SealMemtables(changed, /*more=*/false));
  return deps_.flushes.FlushAllSealed();
}

absl::Status Closer::Close() {
  if (BeginClose()) EndWork();
  // Every call of Close does this, and as its last step. The caller may be a
  // listener, which can get the remaining events only after it has returned.
  const absl::Cleanup deliver = [this] { deps_.events.Close(); };
  AwaitPhase(Phase::kDurable);
  deps_.events.Drain();  // A listener may call Close, and take the next step.
  ReleaseDirectory();
  AwaitPhase(Phase::kClosed);
  return status_;
}

void Closer::AwaitPhase(Phase phase) {
  MutexLock lock(deps_.mu);
  const auto has_begun = [&]() LISSOM_DB_LOCKED { return phase_ >= phase; };
  if (!has_begun()) deps_.state.Await(has_begun);
}

void Closer::BeginPhase(Phase phase) {
  MutexLock lock(deps_.mu);
  phase_ = phase;
  deps_.state.SignalAll();
}

// True: the caller must call EndWork. False: another call does that.
bool Closer::BeginClose() {
  MutexLock lock(deps_.mu);
  if (deps_.state.closing()) return false;
  deps_.state.BeginClose();
  deps_.families.BeginClose();
  deps_.state.set_stopping(true);
  deps_.sealer.log_job().Stop();
  deps_.flushes.job().Stop();
  deps_.compactions.job().Stop();
  deps_.cleaner.job().Stop();
  // Their queued tasks do nothing now, and must not wait for other databases.
  if (deps_.pool != nullptr) deps_.pool->SetClosing();
  deps_.state.SignalAll();
  return true;
}

void Closer::EndWork() {
  deps_.locks.Close();  // Ends the waits for locks of keys.
  {
    MutexLock lock(deps_.mu);
    deps_.state.Await([this]() LISSOM_DB_LOCKED {
      return deps_.compactions.job().idle() && JobsAreIdle(deps_) &&
             deps_.cleaner.job().idle() && !deps_.state.has_file_work();
    });
  }
  Quietly([this] { deps_.compactions.CompactLittle(); });
  tuner_.Close();
  // No exception may leave this function: other threads wait for the phase.
  status_ = Guarded([this] { return CloseDurably(); });
  // If the files were removed or replaced meanwhile, what was written to them
  // is lost.
  if (status_.ok()) {
    status_ = Guarded([this] { return deps_.lock->CheckInPlace(); });
  }
  BeginPhase(Phase::kDurable);
}

void Closer::ReleaseDirectory() {
  {
    MutexLock lock(deps_.mu);
    if (deps_.families.default_family().reader().closed()) return;
    deps_.families.CloseReaders();
  }
  // These steps need the lock of the directory, and throw no exception.
  deps_.owner.LogMetrics(/*closing=*/true);
  deps_.cleaner.DeleteObsoleteFiles();
  deps_.reserve.Leave(
      deps_.space.WantedReserve(needs_logs_ ? deps_.writes.wal_bytes() : 0));
  LogQuietly(*deps_.options.info_log,
             status_.ok() ? LogLevel::kInfo : LogLevel::kError,
             "closed: ", status_);
  deps_.lock.reset();
  BeginPhase(Phase::kClosed);
}

absl::Status Closer::CloseDurably() {
  const absl::Status status = CloseLogs();
  absl::Status flushed;
  if (status.ok() && flushes_) {
    flushed = Guarded([this] { return FlushClosedLogs(); });
  }
  const absl::Status closed = deps_.versions.Close(
      /*last_edit_matters=*/!status.ok() || flushes_ || has_records_);
  if (flushed.ok()) return status.ok() ? closed : status;
  // If its edit has failed, `closed` is that error, too.
  LogQuietly(
      *deps_.options.info_log, LogLevel::kWarning,
      "the WAL files are kept, because the last flush failed: ", flushed);
  return absl::OkStatus();
}

// On a full disk the reserve stays whole for the next Open.
bool Closer::ShouldFlush() {
  const uint64_t log_bytes = deps_.writes.wal_bytes();
  return deps_.options.flush_on_close && log_bytes >= kMinLogBytesToFlush &&
         deps_.space.MeasureFree().free >= BytesToFlush(log_bytes);
}

// Leaves a database without logs, as a checkpoint is. Requires: the logs are
// closed, so that no other thread can become the leader. No View may be
// published afterwards: it would show the changes twice.
absl::Status Closer::FlushClosedLogs() {
  VersionEdit edit;
  LISSOM_RETURN_IF_ERROR(deps_.flushes.FlushAllMemory(edit));
  edit.min_log_number = deps_.versions.NewFileNumber();
  edit.flushed_sequence = edit.last_sequence = deps_.writes.last_sequence();
  LISSOM_RETURN_IF_ERROR(deps_.output.Apply(edit));
  needs_logs_ = false;
  return absl::OkStatus();
}

// Makes all changes durable, and records in the manifest how the logs end.
absl::Status Closer::CloseLogs() {
  VersionEdit edit;
  const absl::Status status = deps_.writes.RunIfWritable([&]() -> absl::Status {
    // If this fails, later writes must not succeed.
    LISSOM_RETURN_IF_ERROR(
        deps_.LatchIfFailed(Guarded([this] { return FlushUnlogged(); })));
    flushes_ = ShouldFlush();
    // A feed must find every flushed sequence in the logs that are kept.
    if (flushes_ && deps_.options.keep_wal_bytes != 0) {
      LISSOM_RETURN_IF_ERROR(deps_.writes.EndLog());
    }
    const auto visit = [&](const LogWriter& log) {
      if (log.size() > kLogHeaderBytes) has_records_ = true;
      edit.logs_closed.push_back({.number = log.header().number,
                                  .length = log.size(),
                                  .chain_hash = log.chain_hash()});
    };
    LISSOM_RETURN_IF_ERROR(deps_.writes.CloseLogs(visit));
    const std::unique_ptr<LogWriter> next = deps_.logs.TakeNext();
    if (next == nullptr) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(next->Close());
    visit(*next);
    return absl::OkStatus();
  });
  return status.ok() ? deps_.output.Apply(edit) : status;
}

}  // namespace lissom
