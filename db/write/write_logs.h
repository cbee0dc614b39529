// WriteLogs has the open logs of a WritePath: the current one, which gets the
// records, and the older ones, until their changes are in durable tables.
//
//   current --SwitchTo--> older --ReleaseBelow--> released --CloseReleased-->
//
// Invariants: logs are synced oldest first, so a power cut leaves a prefix of
//   the writes. A released log is not synced, and its bytes do not count. The
//   mark in a record never names bytes that are not durable. Sequences that are
//   in no log are named by the next record, at the latest by End.
// Syncs: one thread at a time has the turn to sync. It syncs all that has been
//   written when it begins, so the threads that wait meanwhile share the next
//   sync. A failed sync is never repeated: all later ones fail until Restart.
// Marks: after a sync, the next record says how far the logs are durable, so
//   that recovery can tell corruption from a torn tail. WriteMark appends a
//   record only for that purpose. It is never a reason to sync the current log.
// Errors: after one, no record may be added until Restart. The caller sees to
//   that; this class does not latch.
// Threads: the functions from current() to Close are for the leader of the
//   write queue, the others for any thread. mu_ is never held during I/O, and a
//   write without sync takes it only once after each sync. Do not call with the
//   mutex of the queue held, except for bytes().
// Owns: the logs.
#ifndef LISSOM_DB_WRITE_WRITE_LOGS_H_
#define LISSOM_DB_WRITE_WRITE_LOGS_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/data_files/logged_values.h"
#include "db/metrics/metrics_recorder.h"
#include "db/wal/log_format.h"
#include "db/wal/log_writer.h"
#include "lissom/executor.h"
#include "lissom/file_system.h"
#include "table/format/internal_key.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom {

class WriteLogs {
 public:
  // Requires: the header of `log` is durable, as for all later logs. The other
  // arguments are as in WritePathDeps.
  WriteLogs(Executor& executor, const FileLock* lock, MetricsRecorder& metrics,
            std::unique_ptr<LogWriter> log);

  const LogWriter& current() const { return *log_; }
  // The next `sequences` belong to changes that are in no log.
  void Skip(uint64_t sequences) { skipped_ += sequences; }
  // The same for the next sequence, `sequence`, which changes no key.
  void SkipKeyless(SequenceNumber sequence) {
    Skip(1);
    log_->NoteKeyless(sequence);
  }
  // Collects the record of a batch that begins with the sequence `first`. Its
  // bytes are `batch` and then `large_value`, and must live until Write.
  void Add(SequenceNumber first, std::string_view batch,
           std::string_view large_value = {}) {
    if (has_new_mark()) [[unlikely]]
      TakeMark();
    log_->Add({.ordinal = first,
               .payload = batch,
               .skipped = std::exchange(skipped_, 0),
               .payload_end = large_value},
              mark_);
    if (batch.size() + large_value.size() >= kMinAutomaticValue) [[unlikely]]
      NoteValues(first, batch, large_value);
  }
  // The next record has log data. No flush may adopt this log, because only a
  // CompactRange of the adopting column family would erase these bytes.
  void NoteLogData() {
    has_log_data_ = true;
    values_.reset();
  }
  // Returns where the large values of the current log are, or null if it has
  // none or has log data. Requires: it gets no more records.
  std::shared_ptr<const LoggedValues> TakeValues();
  // Appends the collected records to the current log, and counts the write.
  absl::Status Write();
  // Appends a record that no user has written. The metrics do not count it.
  absl::Status WriteMarker(SequenceNumber first, std::string_view batch);
  // Has a sync finished that no record mentions yet? Any thread may ask.
  bool has_new_mark() const {
    return has_new_mark_.load(std::memory_order_relaxed);
  }
  // Appends an empty batch with the new mark, unless the logs have no record.
  // `next` is the first sequence that is not used.
  absl::Status WriteMark(SequenceNumber next) ABSL_LOCKS_EXCLUDED(mu_);
  // Ends the current log. If sequences were skipped after its last record, one
  // more record says so. `next` is the first sequence that is not used.
  absl::Status End(SequenceNumber next);
  // Makes `log` the current log. The old one is kept until it is released,
  // because a later Sync must include it. Requires: End was called.
  void SwitchTo(std::unique_ptr<LogWriter> log) ABSL_LOCKS_EXCLUDED(mu_);
  // Calls Trim for the current log, when no thread syncs it.
  absl::Status TrimCurrent() ABSL_LOCKS_EXCLUDED(mu_);
  // Has the current log no record, and are all older ones released?
  bool is_empty() const { return bytes() == header_bytes_; }
  // Makes `log` the only log. The others are closed without a sync.
  void Restart(std::unique_ptr<LogWriter> log) ABSL_LOCKS_EXCLUDED(mu_);
  // Syncs, trims and closes every log that is not released, oldest first. Calls
  // `visit` for each one when its length and hash are final. Requires: no other
  // thread syncs.
  absl::Status Close(absl::FunctionRef<void(const LogWriter&)> visit)
      ABSL_LOCKS_EXCLUDED(mu_);

  // Makes all written records durable, and then checks that the directory is
  // still in its place. A caller that is not the leader must pass `must_lead`.
  // That is set to true, instead of a sync, if the current file does not allow
  // appends during a sync.
  absl::Status Sync(bool* must_lead = nullptr) ABSL_LOCKS_EXCLUDED(mu_);
  // Syncs the older logs below `number`, oldest first, and closes their files.
  // Do not call it during Restart or Close.
  absl::Status SyncEnded(uint64_t number) ABSL_LOCKS_EXCLUDED(mu_);
  // Releases the logs below `number`; the current one only after SwitchTo.
  void ReleaseBelow(uint64_t number) ABSL_LOCKS_EXCLUDED(mu_);
  // Closes the released logs. This may take a while: closing the last handle of
  // a removed file frees its pages, which takes 6 ms for 64 MiB.
  void CloseReleased() ABSL_LOCKS_EXCLUDED(mu_);
  // The logs from this number on have no record.
  uint64_t FirstEmpty() const ABSL_LOCKS_EXCLUDED(mu_);
  // Bytes of the logs that are not released.
  uint64_t bytes() const {
    return current_bytes_.load(std::memory_order_relaxed) +
           older_bytes_.load(std::memory_order_relaxed);
  }

 private:
  void SwapCurrent(std::shared_ptr<LogWriter>& log)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteValues(SequenceNumber first, std::string_view batch,
                  std::string_view large_value);
  void TakeMark() ABSL_LOCKS_EXCLUDED(mu_);
  // Waits until no thread syncs, or `is_done` returns true.
  void AwaitTurn(absl::FunctionRef<bool()> is_done)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Syncs OldestUnsynced(), without holding mu_. Requires: no thread syncs.
  absl::Status SyncOldest(bool closes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // The oldest log that is needed and not durable, or else the current one.
  const std::shared_ptr<LogWriter>& OldestUnsynced() const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // How far a sync must make the log durable.
  SyncMark EndOf(const LogWriter& log) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status CloseSynced(uint64_t below) ABSL_LOCKS_EXCLUDED(mu_);
  bool IsReleased(const LogWriter& log) const ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return log.header().number < release_below_;
  }
  void CountOlder() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Executor& executor_;
  const FileLock* const lock_;
  MetricsRecorder& metrics_;

  // The leader changes it under mu_, and other threads read it under mu_.
  std::shared_ptr<LogWriter> log_;
  // durable_, as the leader has last read it. It is shared like log_.
  SyncMark mark_;
  uint64_t skipped_ = 0;  // Sequences after the last record. For the leader.
  std::shared_ptr<LoggedValues> values_;   // Of log_, or null. For the leader.
  bool has_log_data_ = false;              // In log_. For the leader.
  std::atomic<bool> has_new_mark_{false};  // Changes under mu_.

  // The size of log_, which only the leader sets. Release after an append,
  // acquire before a sync, which therefore covers these bytes.
  std::atomic<uint64_t> current_bytes_;
  std::atomic<uint64_t> older_bytes_{0};  // Changes under mu_.

  Mutex close_mu_;    // Held by CloseSynced, during I/O. Taken before mu_.
  mutable Mutex mu_;  // No other lock is taken under it, except in Await.
  CondVar synced_;
  // The logs before the current one, oldest first. Those below release_below_
  // are released. A thread that uses one of the others holds a shared_ptr to
  // it, because the log may be released meanwhile.
  std::deque<std::shared_ptr<LogWriter>> older_ ABSL_GUARDED_BY(mu_);
  uint64_t release_below_ ABSL_GUARDED_BY(mu_) = 0;
  SyncMark durable_ ABSL_GUARDED_BY(mu_);  // What finished syncs have covered.
  // The last run of records that WriteMark has appended to log_.
  uint64_t marks_begin_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t marks_end_ ABSL_GUARDED_BY(mu_) = 0;
  bool may_overlap_ ABSL_GUARDED_BY(mu_);         // Appends and syncs of log_.
  bool is_syncing_ ABSL_GUARDED_BY(mu_) = false;  // A thread has the turn.
  uint64_t rounds_ ABSL_GUARDED_BY(mu_) = 0;      // Checks of the directory.
  absl::Status failure_ ABSL_GUARDED_BY(mu_);

  uint64_t header_bytes_ = log_->size();  // It is shared like log_.
};

[[gnu::always_inline]] inline absl::Status WriteLogs::Write() {
  LISSOM_RETURN_IF_ERROR(log_->Write());
  const uint64_t size = log_->size();
  const uint64_t bytes = size - current_bytes_.load(std::memory_order_relaxed);
  current_bytes_.store(size, std::memory_order_release);
  if (bytes != 0) {
    MetricsRecorder::Local metrics = metrics_.local();
    metrics.Add(Counter::kWalWrites);
    metrics.Add(Counter::kWalBytes, bytes);
  }
  return absl::OkStatus();
}

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_LOGS_H_
