// The part of WritePath that syncs and closes its logs, and logs ingestions.
#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "db/batch/batch_format.h"
#include "db/write/write_path.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {

absl::Status WritePath::LogIngestion(uint32_t sequences) {
  if (sequences > kMaxSequence - last_sequence_) {
    return absl::InternalError("sequence numbers are used up");
  }
  const std::string marker = IngestMarkerBatch(sequences);
  absl::Status status = Guarded([&] {
    const SequenceNumber first = last_sequence_ + 1;
    last_sequence_ += sequences;
    log_->Add({.ordinal = first,
               .payload = marker,
               .skipped = std::exchange(unlogged_, 0)},
              mark_);
    return log_->Write();
  });
  log_bytes_.store(log_->size(), std::memory_order_relaxed);
  if (status.ok()) return SyncLogs();
  Latch(status);
  return status;
}

// Syncs the oldest log before the current one and below `below` that is not
// durable, and returns it. Null: there is none.
absl::StatusOr<std::shared_ptr<LogWriter>> WritePath::SyncOldestLog(
    uint64_t below, Then then) {
  std::shared_ptr<LogWriter> log;
  {
    MutexLock lock(mu_);
    const auto may_begin = [this] {
      mu_.AssertHeld();
      return !syncs_older_log_;
    };
    if (!may_begin()) Await(deps_.executor, mu_, cv_, may_begin);
    const auto found = std::find_if(
        older_logs_.begin(), older_logs_.end(), [&](const auto& older) {
          mu_.AssertHeld();
          return !IsReleased(*older) && older->synced_size() != older->size();
        });
    if (found == older_logs_.end() || (*found)->header().number >= below) {
      return log;
    }
    log = *found;
    syncs_older_log_ = true;
  }
  LISSOM_SYNC_POINT("WritePath:BeforeOlderSync");
  const absl::Status status = Guarded([&] { return SyncLog(*log, then); });
  MutexLock lock(mu_);
  syncs_older_log_ = false;
  cv_.SignalAll();
  if (!status.ok()) return status;
  return log;
}

absl::Status WritePath::SyncEndedLogs(uint64_t number) {
  {
    // A memtable may be flushed before the leader that has sealed it has
    // switched to the next log.
    MutexLock lock(mu_);
    const auto has_ended = [this, number] {
      mu_.AssertHeld();
      return log_number_ >= number || !refusal_.ok();
    };
    if (!has_ended()) Await(deps_.executor, mu_, cv_, has_ended);
    if (log_number_ < number) return CopyForThread(refusal_);
  }
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<LogWriter> log,
                            SyncOldestLog(number, Then::kClose));
    if (log == nullptr) return CloseSyncedLogs(number);
  }
}

// Closes the logs that were durable already. The leader does not use their
// files any more, so it need not wait for this.
absl::Status WritePath::CloseSyncedLogs(uint64_t below) {
  while (true) {
    std::shared_ptr<LogWriter> log;
    {
      MutexLock lock(mu_);
      for (const std::shared_ptr<LogWriter>& older : older_logs_) {
        if (older->header().number >= below) break;
        if (IsReleased(*older) || older->closed()) continue;
        log = older;
        break;
      }
    }
    if (log == nullptr) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(log->Close());
  }
}

absl::Status WritePath::TrySyncLogs() {
  // Oldest first, so that a prefix of the writes survives a power cut between
  // two syncs.
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<LogWriter> log,
                            SyncOldestLog(UINT64_MAX, Then::kKeepOpen));
    if (log == nullptr) break;
    mark_ = {log->header().number, log->synced_size()};
  }
  if (log_->synced_size() != log_->size()) {
    LISSOM_SYNC_POINT("WritePath:BeforeSync");
    LISSOM_RETURN_IF_ERROR(SyncLog(*log_, Then::kKeepOpen));
  }
  mark_ = {log_->header().number, log_->synced_size()};
  return deps_.lock == nullptr ? absl::OkStatus() : deps_.lock->CheckInPlace();
}

absl::Status WritePath::CloseLogs(
    absl::FunctionRef<void(const LogWriter&)> visit) {
  CloseReleasedLogs();
  std::deque<std::shared_ptr<LogWriter>> older_logs;
  {
    MutexLock lock(mu_);
    if (refusal_.ok()) refusal_ = ClosedError();
    older_logs = older_logs_;
  }
  for (const std::shared_ptr<LogWriter>& log : older_logs) {
    if (!log->closed()) LISSOM_RETURN_IF_ERROR(log->Close());
    visit(*log);
  }
  LISSOM_RETURN_IF_ERROR(log_->Close());
  visit(*log_);
  return absl::OkStatus();
}

}  // namespace lissom
