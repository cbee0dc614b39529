// WritePath writes batches to the WAL and to the memtables, and makes them
// visible.
//
// WriteQueue chooses one leader at a time, and forms its group. WritePath is
// what the leader does: it makes room in the memtables, gives the group
// its sequences, and commits it with one write and at most one sync. WriteLogs
// has the logs, and ActiveMemtables the memtables.
//
// Order of a commit: append to the log, [sync older logs, sync this log],
// memtable, publish, [append a sync mark]. A failure before publish fails the
// whole group and latches: no later write is acknowledged, and the sequences of
// the group are never used again (P6). If only the mark fails, the group is
// durable and succeeds, but later writes are refused in the same way.
//
// Threads: thread-safe, except for the functions that are for the leader.
#ifndef LISSOM_DB_WRITE_WRITE_PATH_H_
#define LISSOM_DB_WRITE_WRITE_PATH_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/memtable/memtable.h"
#include "db/metrics/metrics_recorder.h"
#include "db/version/feature.h"
#include "db/wal/log_writer.h"
#include "db/write/active_memtables.h"
#include "db/write/write_logs.h"
#include "db/write/write_owner.h"
#include "db/write/write_queue.h"
#include "db/write/write_request.h"
#include "db/write/write_throttle.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "lissom/file_system.h"
#include "table/format/internal_key.h"

namespace lissom {

struct WritePathDeps {
  Executor& executor;
  Clock& clock;
  WriteOwner& owner;
  MetricsRecorder& metrics;
  size_t write_buffer_size;
  // The lock of the directory. After each sync, and before the sync is
  // acknowledged, it tells whether the log is still where Open will look for
  // it. Null: no check.
  const FileLock* lock = nullptr;
  // If the logs have this many bytes, the memtable is sealed early. 0: no
  // limit.
  uint64_t max_wal_bytes = 0;
  // The features that the manifest names already.
  Features features = 0;
  // See VersionSet::ReserveSequences.
  std::function<absl::StatusOr<SequenceNumber>(SequenceNumber)> reserve =
      [](SequenceNumber) { return kMaxSequence; };
};

// The padding keeps what writers change out of the cache lines of readers.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
class WritePath final : private GroupCommitter {
 public:
  // Requires: `memtable` is empty. `log` is registered in the manifest, and its
  // header is durable. `last_sequence` is the last sequence that was used
  // before.
  WritePath(const WritePathDeps& deps, Ref<Memtable> memtable,
            std::unique_ptr<LogWriter> log, SequenceNumber last_sequence);
  ~WritePath() override;

  // Applies a batch atomically. kFailedPrecondition: an earlier failure has
  // latched. kCancelled: the logs were closed. kUnavailable (no_slowdown) or
  // kDeadlineExceeded (timeout): the write would have to wait longer than it
  // may; nothing was written. It may also return request.SendBack().
  absl::Status Write(const WriteRequest& request);

  // Writes must not go to the queue directly, but through Write.
  WriteQueue& queue() { return queue_; }
  // As in WriteQueue.
  absl::Status RunExclusive(absl::FunctionRef<absl::Status()> action,
                            const WaitLimit& wait_limit = {}) {
    return queue_.RunExclusive(action, wait_limit);
  }
  // As RunExclusive, but returns latched() instead if that is an error.
  absl::Status RunIfWritable(absl::FunctionRef<absl::Status()> action,
                             const WaitLimit& wait_limit = {});
  // As RunIfWritable if no writer is in the queue. Otherwise it returns false
  // at once.
  bool TryRunExclusive(absl::FunctionRef<absl::Status()> action);

  // The functions from here to CloseLogs are for the leader: for MakeRoom, or
  // for an action of RunExclusive.
  ActiveMemtables& memtables() { return memtables_; }
  // The memtable of the default column family.
  const Ref<Memtable>& memtable() const { return memtables_.memtable(); }
  SequenceNumber last_sequence() const { return last_sequence_; }
  const WriteLogs& logs() const { return logs_; }
  uint64_t log_number() const { return logs_.current().header().number; }
  // Do the logs have more bytes than they should?
  bool logs_over_limit() const {
    return max_wal_bytes_ != 0 && wal_bytes() >= max_wal_bytes_;
  }
  // The same, and a memtable must be sealed for it even if none is full.
  bool logs_are_full() const;
  // See WritePathDeps::max_wal_bytes.
  void set_max_wal_bytes(uint64_t bytes) { max_wal_bytes_ = bytes; }
  // Uses up a sequence for something that changes no key, and has no record.
  void TakeSequence();
  // Takes `sequences` for an ingestion, writes its marker, and syncs the logs.
  // Latches a failure. Reads see the sequences after PublishSequence. Without
  // sequences it writes an empty batch, which proves to a later Open that the
  // edit before it is durable.
  absl::Status LogIngestion(uint32_t sequences);
  void PublishSequence() {
    visible_.store(last_sequence_, std::memory_order_release);
  }
  // Ends the log before another one follows it: if the last sequences are in no
  // log, it writes a record that says so. Latches a failure.
  absl::Status EndLog();
  // As in WriteLogs. Requires: SwitchTo follows, or the log has no record.
  std::shared_ptr<const LoggedValues> TakeLoggedValues() {
    return logs_.TakeValues();
  }
  // Later writes go to this log, and those of the default column family to this
  // memtable, which may be the same as before. The old log is kept until
  // ReleaseLogsBelow releases it, because a later sync must include it.
  // Requires: EndLog was called.
  void SwitchTo(Ref<Memtable> memtable, std::unique_ptr<LogWriter> log);
  // Makes every acknowledged write durable, oldest log first, and then appends
  // a sync mark. Latches a failure, but returns only that of the sync.
  absl::Status SyncLogs();
  // Returns false if a part of a failed group is in the memtable. Then writes
  // are accepted again only after the database was reopened. Thread-safe.
  bool resumable() const {
    return !half_inserted_.load(std::memory_order_relaxed);
  }
  // Accepts writes again after a failure. Requires: all acknowledged changes
  // are in durable tables, so that no older log is needed. The failed writes
  // stay failed, and their sequences are not used again.
  void Restart(Ref<Memtable> memtable, std::unique_ptr<LogWriter> log);
  // Runs `wait`, in which the leader waits for background work, as a stall:
  // queued writes with `no_slowdown` leave, and the metrics get the time.
  // `wait` returns false if the deadline of `wait_limit` has passed. With
  // `no_slowdown` it is not called. The errors are those of Write.
  absl::Status Stall(StallCause cause, const WaitLimit& wait_limit,
                     absl::FunctionRef<bool()> wait);
  // The leader runs `action`, whose waits for the manifest are no stalls:
  // writes with `no_slowdown` wait, too, as they do during a sync.
  absl::Status WithoutManifestStalls(absl::FunctionRef<absl::Status()> action);
  // Shortens every log to its records. The ended ones are also synced.
  absl::Status TrimLogs();
  // Syncs, trims and closes every log, oldest first. Calls `visit` for each one
  // when its length and hash are final. Later writes return kCancelled.
  absl::Status CloseLogs(absl::FunctionRef<void(const LogWriter&)> visit);

  // Does what SyncLogs does, for a thread that is not the leader. Writes
  // continue meanwhile if the file allows that. Not during CloseLogs.
  absl::Status SyncWal();
  // Does the same, unless the records up to `sequence` are known to be durable.
  // It also works while writes are refused, unless a sync has failed.
  // Requires: `sequence` is visible.
  absl::Status SyncThrough(SequenceNumber sequence);
  // The records up to this sequence are known to be durable. Thread-safe.
  SequenceNumber synced() const {
    return synced_.load(std::memory_order_relaxed);
  }
  // Syncs the logs below `number`, oldest first, and closes their files. They
  // have ended, so writes do not wait for this. Do not call it during Restart
  // or CloseLogs.
  absl::Status SyncEndedLogs(uint64_t number);
  // Releases the logs below `number`: they are not needed any more, because
  // their changes are in durable tables. Thread-safe.
  void ReleaseLogsBelow(uint64_t number) { logs_.ReleaseBelow(number); }
  // Closes the released logs, which may take milliseconds. Thread-safe.
  void CloseReleasedLogs() { logs_.CloseReleased(); }

  // Makes the next leader call MakeRoom. Thread-safe.
  void NeedRoom() { need_room_.store(true, std::memory_order_relaxed); }

  // Refuses all later writes with LatchedError(cause). If it is called again,
  // the first cause stays. Thread-safe.
  void Latch(const absl::Status& cause);
  // Returns OK, or why writes are refused.
  absl::Status latched() const { return queue_.refusal(); }

  // Bytes of the logs that are needed. Thread-safe.
  uint64_t wal_bytes() const { return logs_.bytes(); }

  // The last sequence that readers may see.
  const std::atomic<SequenceNumber>& visible() const { return visible_; }
  // The last sequence of a write with disable_wal since Open, or 0. It is set
  // before the write is visible, and also if the write fails.
  const std::atomic<SequenceNumber>& last_unlogged() const {
    return last_unlogged_;
  }
  // The same, but the sequences of TakeSequence count too.
  SequenceNumber last_skipped() const {
    return std::max(last_unlogged_.load(std::memory_order_relaxed),
                    last_keyless_.load(std::memory_order_relaxed));
  }

 private:
  using Writer = QueuedWriter;

  bool MustWait(const WriteRequest& request) const override;
  // Makes room, runs the check, and names features.
  absl::Status Admit(const WriteRequest& request) override;

  template <typename Append, typename Insert>
  absl::Status Commit(Append append, Insert insert);
  absl::Status CommitGroup(Writer& first, Writer& last) override;
  void MarkSync() override;
  absl::Status CommitAlone(const WriteRequest& request);
  absl::Status BeginAppend(uint64_t count);
  absl::Status Reserve(SequenceNumber needed);
  void AddToLog(const WriteRequest& request);
  absl::Status InsertRequest(const WriteRequest& request, SequenceNumber first);
  absl::Status AppendGroup(Writer& first, Writer& last);
  absl::Status InsertGroup(Writer& first, Writer& last,
                           SequenceNumber sequence);
  absl::Status InsertTogether(Writer& first, Writer& last,
                              SequenceNumber sequence, bool wakes);
  absl::Status SyncWithoutMark();
  absl::Status SyncBesideLeader();
  absl::Status Latching(absl::FunctionRef<absl::Status()> step);

  const WritePathDeps deps_;
  WriteQueue queue_;

  // Only the leader uses the members from here to max_wal_bytes_, except for
  // those of their functions that allow other threads.
  ActiveMemtables memtables_;
  WriteLogs logs_;
  // The features that the manifest does not name yet. A write that needs one of
  // them must lead its group, and have it named first.
  Features unnamed_features_;
  SequenceNumber last_sequence_;  // The last one that was used.
  SequenceNumber sequence_limit_ = last_sequence_;  // From deps_.reserve.
  uint64_t max_wal_bytes_;

  // Release in Commit and Restart, acquire in readers. Every read loads it. So
  // it is in another cache line than the members above, which a commit changes
  // several times.
  alignas(64) std::atomic<SequenceNumber> visible_;
  // Relaxed: only a hint, because MakeRoom checks the state itself.
  std::atomic<bool> need_room_{false};
  // True if a part of a failed group is in the memtable. Relaxed: only the
  // leader relies on it, and the same leader or one before it has set it. For
  // other threads it is a hint.
  std::atomic<bool> half_inserted_{false};
  // Relaxed: the release of visible_ publishes it.
  std::atomic<SequenceNumber> last_unlogged_{0};
  std::atomic<SequenceNumber> last_keyless_{0};  // The same.
  // Relaxed. It may go back if syncs race, which only costs another sync.
  std::atomic<SequenceNumber> synced_;

  bool manifest_stalls_ = true;  // Only the leader uses it, and seldom.
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_PATH_H_
