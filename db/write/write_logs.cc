#include "db/write/write_logs.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "db/batch/batch_format.h"
#include "util/check.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// A batch without changes. It is the payload of a record that only says which
// sequences were skipped, or how far the logs are durable.
constexpr std::string_view kEmptyBatch("\0\0\0\0\0", kBatchHeaderBytes);

}  // namespace

WriteLogs::WriteLogs(Executor& executor, const FileLock* lock,
                     MetricsRecorder& metrics, std::unique_ptr<LogWriter> log)
    : executor_(executor),
      lock_(lock),
      metrics_(metrics),
      log_(std::move(log)),
      mark_{log_->header().number, log_->synced_size()},
      current_bytes_(log_->size()),
      durable_(mark_),
      may_overlap_(log_->MayAppendDuringSync()) {}

// Requires: the batch is the last collected record, whose payload is its end.
void WriteLogs::NoteValues(SequenceNumber first, std::string_view batch,
                           std::string_view large_value) {
  // A check of the WAL needs each record in memory.
  constexpr size_t kMaxRecordBytes = size_t{64} << 20;
  const size_t bytes = batch.size() + large_value.size();
  if (has_log_data_ || bytes > kMaxRecordBytes ||
      bytes < CountInBatch(batch) * kMinAverageOfSeparated) {
    return;
  }
  // Without memory, the flush copies the values.
  Quietly([&] {
    if (values_ == nullptr) values_ = std::make_shared<LoggedValues>(first);
    const uint64_t begin = log_->collected_size() - bytes;
    if (!large_value.empty()) return values_->Add(first, begin + batch.size());
    AnyEntry(batch, [&, sequence = first](const BatchEntry& entry) mutable {
      if (entry.kind == EntryKind::kPut &&
          entry.value.size() >= kMinAutomaticValue) {
        values_->Add(sequence, begin + static_cast<uint64_t>(
                                           entry.value.data() - batch.data()));
      }
      ++sequence;
      return false;
    });
  });
}

std::shared_ptr<const LoggedValues> WriteLogs::TakeValues() {
  if (values_ != nullptr) {
    values_->log = {.number = log_->header().number,
                    .size = log_->size(),
                    .id = log_->header().id};
  }
  return std::move(values_);
}

absl::Status WriteLogs::WriteMarker(SequenceNumber first,
                                    std::string_view batch) {
  Add(first, batch);
  absl::Status status = log_->Write();
  current_bytes_.store(log_->size(), std::memory_order_release);
  return status;
}

absl::Status WriteLogs::WriteMark(SequenceNumber next) {
  {
    MutexLock lock(mu_);
    if (!has_new_mark() || !failure_.ok()) return absl::OkStatus();
    has_new_mark_.store(false, std::memory_order_relaxed);
    mark_ = durable_;
  }
  if (is_empty()) return absl::OkStatus();  // It must stay reusable.
  const uint64_t begin = log_->size();
  // Skipped sequences wait for the next record, because this one may be lost.
  log_->Add({.ordinal = next - skipped_, .payload = kEmptyBatch}, mark_);
  LISSOM_RETURN_IF_ERROR(log_->Write());
  MutexLock lock(mu_);
  if (begin != marks_end_) marks_begin_ = begin;
  marks_end_ = log_->size();
  current_bytes_.store(marks_end_, std::memory_order_release);
  return absl::OkStatus();
}

absl::Status WriteLogs::End(SequenceNumber next) {
  return skipped_ == 0 ? absl::OkStatus() : WriteMarker(next, kEmptyBatch);
}

void WriteLogs::SwitchTo(std::unique_ptr<LogWriter> log) {
  LISSOM_DCHECK(skipped_ == 0);
  std::shared_ptr<LogWriter> ended = std::move(log);
  MutexLock lock(mu_);
  SwapCurrent(ended);
  // If the memtable of the old log was flushed already, the log is released,
  // and perhaps no later call would close it. Then it is closed at the end of
  // this function, after the lock is released.
  if (!IsReleased(*ended)) older_.push_back(std::move(ended));
  CountOlder();
  // mark_ stays as it is: the records of the new log repeat how far the old log
  // is durable.
}

absl::Status WriteLogs::TrimCurrent() {
  MutexLock lock(mu_);
  AwaitTurn([] { return false; });
  absl::Status status;
  is_syncing_ = true;
  {
    MutexUnlock unlock(mu_);
    status = Guarded([&] { return log_->Trim(); });
  }
  is_syncing_ = false;
  synced_.SignalAll();
  return status;
}

void WriteLogs::SwapCurrent(std::shared_ptr<LogWriter>& log) {
  log_.swap(log);
  header_bytes_ = log_->size();
  marks_end_ = 0;
  values_.reset();
  has_log_data_ = false;
  current_bytes_.store(log_->size(), std::memory_order_release);
  may_overlap_ = log_->MayAppendDuringSync();
}

void WriteLogs::Restart(std::unique_ptr<LogWriter> log) {
  skipped_ = 0;
  // Declared before the lock, so that the logs are closed after it is released.
  std::shared_ptr<LogWriter> replaced = std::move(log);
  std::deque<std::shared_ptr<LogWriter>> closed;
  MutexLock lock(mu_);
  AwaitTurn([] { return false; });
  failure_ = absl::OkStatus();
  SwapCurrent(replaced);
  durable_ = mark_ = {log_->header().number, log_->synced_size()};
  closed.swap(older_);
  CountOlder();
}

void WriteLogs::TakeMark() {
  MutexLock lock(mu_);
  has_new_mark_.store(false, std::memory_order_relaxed);
  mark_ = durable_;
}

void WriteLogs::AwaitTurn(absl::FunctionRef<bool()> is_done) {
  const auto may_continue = [&] {
    mu_.AssertHeld();
    return !is_syncing_ || is_done();
  };
  if (!may_continue()) Await(executor_, mu_, synced_, may_continue);
}

absl::Status WriteLogs::SyncOldest(bool closes) {
  if (!failure_.ok()) return CopyForThread(failure_);
  std::shared_ptr<LogWriter> log = OldestUnsynced();
  const bool is_current = log == log_;
  const SyncMark end = EndOf(*log);
  const bool is_durable = end <= durable_;
  absl::Status status;
  is_syncing_ = true;
  {
    MutexUnlock unlock(mu_);
    status = Guarded([&]() -> absl::Status {
      if (!is_durable && log->synced_size() != end.offset) {
        LISSOM_SYNC_POINT(is_current ? "WritePath:BeforeSync"
                                     : "WritePath:BeforeOlderSync");
        const LatencyTimer timer(metrics_, Operation::kWalSync);
        LISSOM_RETURN_IF_ERROR(closes ? log->Close()
                                      : log->SyncUpTo(end.offset));
        metrics_.Add(Counter::kWalSyncs);
      }
      return is_current && lock_ != nullptr ? lock_->CheckInPlace()
                                            : absl::OkStatus();
    });
    log.reset();  // This closes it if it was released meanwhile.
  }
  is_syncing_ = false;
  synced_.SignalAll();
  if (!status.ok()) {
    failure_ = std::move(status);
    return CopyForThread(failure_);
  }
  durable_ = std::max(durable_, end);
  if (is_current) {
    ++rounds_;
    has_new_mark_.store(mark_ != durable_, std::memory_order_relaxed);
  }
  return absl::OkStatus();
}

const std::shared_ptr<LogWriter>& WriteLogs::OldestUnsynced() const {
  for (const std::shared_ptr<LogWriter>& log : older_) {
    if (!IsReleased(*log) && durable_ < EndOf(*log)) return log;
  }
  return log_;
}

SyncMark WriteLogs::EndOf(const LogWriter& log) const {
  // The marks in a later log claim that all of an older one is durable.
  if (&log != log_.get()) return {log.header().number, log.size()};
  const uint64_t size = current_bytes_.load(std::memory_order_acquire);
  return {log.header().number, size == marks_end_ ? marks_begin_ : size};
}

absl::Status WriteLogs::SyncEnded(uint64_t number) {
  {
    MutexLock lock(mu_);
    const auto is_done = [&] {
      mu_.AssertHeld();
      const std::shared_ptr<LogWriter>& log = OldestUnsynced();
      return log == log_ || log->header().number >= number;
    };
    for (AwaitTurn(is_done); !is_done(); AwaitTurn(is_done)) {
      LISSOM_RETURN_IF_ERROR(SyncOldest(/*closes=*/true));
    }
  }
  return CloseSynced(number);
}

// Closes the logs that were durable already. The leader does not use their
// files any more, so it need not wait for this.
absl::Status WriteLogs::CloseSynced(uint64_t below) {
  MutexLock closing(close_mu_);
  while (true) {
    std::shared_ptr<LogWriter> log;
    {
      MutexLock lock(mu_);
      const auto open = std::ranges::find_if(older_, [&](const auto& older) {
        mu_.AssertHeld();
        return older->header().number < below && !IsReleased(*older) &&
               !older->closed();
      });
      if (open == older_.end()) return absl::OkStatus();
      log = *open;
    }
    LISSOM_RETURN_IF_ERROR(log->Close());
  }
}

absl::Status WriteLogs::Sync(bool* must_lead) {
  MutexLock lock(mu_);
  const auto is_done = [&, written = EndOf(*log_), rounds = rounds_] {
    mu_.AssertHeld();
    return written <= durable_ && rounds_ != rounds;
  };
  while (true) {
    AwaitTurn(is_done);
    if (is_done()) return absl::OkStatus();
    if (must_lead != nullptr && !may_overlap_) {
      *must_lead = true;
      return absl::OkStatus();
    }
    LISSOM_RETURN_IF_ERROR(SyncOldest(/*closes=*/false));
  }
}

absl::Status WriteLogs::Close(absl::FunctionRef<void(const LogWriter&)> visit) {
  CloseReleased();
  std::deque<std::shared_ptr<LogWriter>> older_logs;
  {
    MutexLock lock(mu_);
    if (!failure_.ok()) return CopyForThread(failure_);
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

uint64_t WriteLogs::FirstEmpty() const {
  MutexLock lock(mu_);
  const uint64_t size = current_bytes_.load(std::memory_order_relaxed);
  return log_->header().number + (size == header_bytes_ ? 0 : 1);
}

void WriteLogs::CountOlder() {
  uint64_t bytes = 0;
  for (const auto& log : older_) {
    if (!IsReleased(*log)) bytes += log->size();
  }
  older_bytes_.store(bytes, std::memory_order_relaxed);
}

}  // namespace lissom
