#include "db/write/write_logs.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "db/batch/batch_format.h"
#include "util/check.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// A batch without changes. It is the payload of a record that only says which
// sequences were skipped.
constexpr std::string_view kEmptyBatch("\0\0\0\0\0", kBatchHeaderBytes);

}  // namespace

WriteLogs::WriteLogs(const WriteLogsDeps& deps, std::unique_ptr<LogWriter> log)
    : deps_(deps),
      log_(std::move(log)),
      mark_{log_->header().number, log_->synced_size()},
      current_bytes_(log_->size()) {}

WriteLogs::~WriteLogs() = default;

absl::Status WriteLogs::WriteMarker(SequenceNumber first,
                                    std::string_view batch) {
  LISSOM_RETURN_IF_ERROR(FixStart(first));
  Add(first, batch);
  absl::Status status = log_->Write();
  current_bytes_.store(log_->size(), std::memory_order_relaxed);
  return status;
}

absl::Status WriteLogs::End(SequenceNumber next) {
  LISSOM_RETURN_IF_ERROR(FixStart(next));
  return skipped_ == 0 ? absl::OkStatus() : WriteMarker(next, kEmptyBatch);
}

absl::Status WriteLogs::FixStart(SequenceNumber next) {
  if (!is_reused()) return absl::OkStatus();
  const auto forget_flushed = [&] {
    skipped_ = std::min(skipped_, next - 1 - start_.moved_to());
  };
  const auto write = [&]() -> absl::Status {
    // The logs must reach as far as the tables of the flush, which cannot sync
    // the current log. There is no older one.
    forget_flushed();
    LISSOM_RETURN_IF_ERROR(End(next));
    return SyncLog(*log_, Then::kKeepOpen);
  };
  LISSOM_RETURN_IF_ERROR(
      start_.Fix(log_->header().number, std::exchange(reused_at_, 0), write));
  forget_flushed();
  return absl::OkStatus();
}

void WriteLogs::SwitchTo(std::unique_ptr<LogWriter> log) {
  LISSOM_DCHECK(skipped_ == 0);
  LISSOM_DCHECK(!is_reused());
  header_bytes_ = log->size();
  // Set this before CountOlder, so that no log is counted twice.
  current_bytes_.store(log->size(), std::memory_order_relaxed);
  std::shared_ptr<LogWriter> ended = std::exchange(log_, std::move(log));
  MutexLock lock(mu_);
  // If the memtable of the old log was flushed already, the log is released,
  // and perhaps no later call would close it. Then it is closed at the end of
  // this function, after the lock is released.
  if (!IsReleased(*ended)) older_.push_back(std::move(ended));
  CountOlder();
  // mark_ stays as it is: the records of the new log repeat how far the old log
  // is durable.
}

void WriteLogs::Restart(std::unique_ptr<LogWriter> log) {
  log_ = std::move(log);
  current_bytes_.store(log_->size(), std::memory_order_relaxed);
  mark_ = {log_->header().number, log_->synced_size()};
  skipped_ = 0;
  header_bytes_ = log_->size();
  reused_at_ = 0;
  start_.Restart();
  // Declared before the lock, so that the logs are closed after it is released.
  std::deque<std::shared_ptr<LogWriter>> closed;
  MutexLock lock(mu_);
  closed.swap(older_);
  CountOlder();
}

absl::Status WriteLogs::SyncLog(LogWriter& log, Then then) {
  const LatencyTimer timer(deps_.metrics, Operation::kWalSync);
  absl::Status status = then == Then::kClose ? log.Close() : log.Sync();
  if (status.ok()) deps_.metrics.Add(Counter::kWalSyncs);
  return status;
}

// Syncs the oldest log before the current one and below `below` that is not
// durable, and returns it. Null: there is none.
absl::StatusOr<std::shared_ptr<LogWriter>> WriteLogs::SyncOldest(uint64_t below,
                                                                 Then then) {
  std::shared_ptr<LogWriter> log;
  {
    MutexLock lock(mu_);
    const auto may_begin = [this] {
      mu_.AssertHeld();
      return !syncs_older_;
    };
    if (!may_begin()) Await(deps_.executor, mu_, older_synced_, may_begin);
    const auto found =
        std::find_if(older_.begin(), older_.end(), [&](const auto& older) {
          mu_.AssertHeld();
          return !IsReleased(*older) && older->synced_size() != older->size();
        });
    if (found == older_.end() || (*found)->header().number >= below) {
      return log;
    }
    log = *found;
    syncs_older_ = true;
  }
  LISSOM_SYNC_POINT("WritePath:BeforeOlderSync");
  absl::Status status = Guarded([&] { return SyncLog(*log, then); });
  MutexLock lock(mu_);
  syncs_older_ = false;
  older_synced_.SignalAll();
  if (!status.ok()) return status;
  return log;
}

absl::Status WriteLogs::SyncEnded(uint64_t number) {
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<LogWriter> log,
                            SyncOldest(number, Then::kClose));
    if (log == nullptr) return CloseSynced(number);
  }
}

// Closes the logs that were durable already. The leader does not use their
// files any more, so it need not wait for this.
absl::Status WriteLogs::CloseSynced(uint64_t below) {
  while (true) {
    std::shared_ptr<LogWriter> log;
    {
      MutexLock lock(mu_);
      for (const std::shared_ptr<LogWriter>& older : older_) {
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

absl::Status WriteLogs::Sync() {
  // Oldest first, so that a prefix of the writes survives a power cut between
  // two syncs.
  while (true) {
    LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<LogWriter> log,
                            SyncOldest(UINT64_MAX, Then::kKeepOpen));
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

absl::Status WriteLogs::Close(absl::FunctionRef<void(const LogWriter&)> visit) {
  CloseReleased();
  std::deque<std::shared_ptr<LogWriter>> older_logs;
  {
    MutexLock lock(mu_);
    older_logs = older_;
  }
  for (const std::shared_ptr<LogWriter>& log : older_logs) {
    if (!log->closed()) LISSOM_RETURN_IF_ERROR(log->Close());
    visit(*log);
  }
  LISSOM_RETURN_IF_ERROR(log_->Close());
  visit(*log_);
  return absl::OkStatus();
}

void WriteLogs::ReleaseBelow(uint64_t number) {
  MutexLock lock(mu_);
  release_below_ = number;
  CountOlder();
}

void WriteLogs::CloseReleased() {
  for (;;) {
    // Declared before the lock, so that the log is closed after it is released.
    std::shared_ptr<LogWriter> released;
    MutexLock lock(mu_);
    if (older_.empty() || !IsReleased(*older_.front())) return;
    released = std::move(older_.front());
    older_.pop_front();
  }
}

bool WriteLogs::IsReleased(const LogWriter& log) const {
  return log.header().number < release_below_;
}

void WriteLogs::CountOlder() {
  uint64_t bytes = 0;
  for (const auto& log : older_) {
    if (!IsReleased(*log)) bytes += log->size();
  }
  older_bytes_.store(bytes, std::memory_order_relaxed);
}

}  // namespace lissom
