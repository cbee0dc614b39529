// WritePath writes batches to the WAL and to the memtables, and makes them
// visible.
//
// Writers wait in a queue. The writer at the front is the leader. It forms a
// group from its own batch and those of the writers behind it. It gives the
// group its sequences, appends it to the log with one write and at most one
// sync, adds it to the memtable, publishes the last sequence, and wakes the
// other writers. So only one thread at a time uses the log, and the writers of
// a group share the cost of a sync. They can also insert their batches into the
// memtable at the same time (batch_insert.h).
//
//   queued --front--> leading --commit--> done (and all writers of its group)
//
// Order of a commit: append to the log, [sync older logs, sync this log],
// memtable, publish. A failure before publish fails the whole group and
// latches: no later write is acknowledged, and the sequences of the group are
// never used again (P6).
//
// A write without sync that finds no other writer, and has nothing to wait for,
// skips the queue and its mutex. It leads a group of one (write_commit.cc).
//
// Work that must not run at the same time as a write (sealing the memtable,
// syncing, closing, resuming) becomes the leader itself: RunExclusive.
//
// A writer with no_slowdown or a timeout leaves the queue by itself when it may
// not wait any longer, unless a leader has already added it to a group. So a
// leader that waits for background work must say so, with Stall or NoteStall.
//
// WriteLogs has the logs. WritePath decides when they are written and synced,
// and latches their failures.
//
// The default column family always has an active memtable, and most writes
// change only that one. Each other family has a memtable from its first change
// on, until the memtable is sealed.
//
// Threads: thread-safe. mu_ protects only the queue, and is never held during
// I/O or a commit. Some members are used only by the leader; a comment there
// says so.
#ifndef LISSOM_DB_WRITE_WRITE_PATH_H_
#define LISSOM_DB_WRITE_WRITE_PATH_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/memtable/memtable.h"
#include "db/metrics/metrics_recorder.h"
#include "db/version/feature.h"
#include "db/wal/log_writer.h"
#include "db/write/sync_gathering.h"
#include "db/write/write_logs.h"
#include "db/write/write_throttle.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "lissom/file_system.h"
#include "table/internal_key.h"
#include "util/mutex.h"

namespace lissom {

// What a writer may wait for, and how long.
struct Patience {
  bool no_slowdown = false;
  absl::Duration deadline = absl::InfiniteDuration();  // Clock::Monotonic().
  // The size of a batch that is larger than a memtable should be; otherwise 0.
  // Such a batch waits until the memtables that are being flushed leave room
  // for it.
  size_t large_bytes = 0;
};

// Makes room for more writes. The leader calls it without holding a lock. It
// may wait, and may give the write path a new memtable and log (SwitchTo). An
// error fails only the leader's own write.
class RoomMaker {
 public:
  virtual ~RoomMaker() = default;
  // If `seal` is true, the memtable of the default column family must be
  // sealed. Otherwise NeedRoom was called, the batch is large, or
  // logs_are_full.
  virtual absl::Status MakeRoom(bool seal, const Patience& patience) = 0;
};

// The active memtable of another column family than the default one.
struct FamilyMemtable {
  uint32_t family = 0;
  Ref<Memtable> memtable = nullptr;
  size_t write_buffer_size = SIZE_MAX;  // The memtable is full at this size.
  // WritePath sets the members from here on.
  bool has_unlogged = false;      // It has changes that no log has.
  SequenceNumber last_batch = 0;  // The first sequence of the last batch in it.
  size_t empty_bytes = 0;         // Of its memory when it was new.
  size_t bytes = 0;               // Of its memory after the last batch.
  size_t next_growth = 0;  // The size at which its memory is counted again.

  bool is_full() const { return bytes >= write_buffer_size; }
};

struct WritePathDeps {
  Executor& executor;
  Clock& clock;
  RoomMaker& room_maker;
  size_t write_buffer_size;
  // The lock of the directory. After each sync, and before the sync is
  // acknowledged, it tells whether the log is still where Open will look for
  // it. Null: no check.
  const FileLock* lock = nullptr;
  // If the logs have this many bytes, the memtable is sealed early. 0: no
  // limit.
  uint64_t max_wal_bytes = 0;
  // Called without holding a lock when the write path begins to refuse writes.
  // The argument is the cause.
  std::function<void(const absl::Status&)> on_latched = nullptr;
  // The leader calls this, with the bytes of the memtable, whenever the
  // memtable has grown by an eighth. If it returns true, the memtable is sealed
  // although it is not full. May be null.
  std::function<bool(size_t)> on_growth = nullptr;
  // The leader calls this after it has waited for the throttle or in Stall,
  // with the cause and the time that it has waited. May be null.
  std::function<void(StallCause, absl::Duration)> on_stall = nullptr;
  MetricsRecorder* metrics = nullptr;  // Null: nothing is counted.
  // The features that the manifest names already.
  Features features = 0;
  // The leader calls this before the first write that needs these features. It
  // makes the manifest name them, and the merge operators of the families in
  // WriteRequest::merged. If it fails, later writes are refused.
  std::function<absl::Status(Features, std::span<const uint32_t> merged)>
      name_features = nullptr;
  // The leader calls name_features through this, which waits for the manifest.
  // If the patience ends first, only the leader's own write fails. May be null.
  std::function<absl::Status(const Patience&,
                             absl::FunctionRef<absl::Status()>)>
      with_manifest = nullptr;
  // The leader calls this for the first change of a column family that has no
  // active memtable. Returns a new one, which reads see already. Its memtable
  // is null if there is no such family.
  std::function<FamilyMemtable(uint32_t family)> begin_memtable = nullptr;
  // The leader calls this whenever the memtables of the other column families
  // have grown by some KiB together. If one must be sealed although it is not
  // full, this calls NeedRoom.
  std::function<void()> on_family_growth = nullptr;
};

// Not a feature of the database: the request has a check. No manifest names it,
// so such a request leaves the path of plain writes.
inline constexpr Features kHasCheck = Features{1} << 30;

class GroupChanges;
// Every write before the checked one is visible, or in `earlier`. If that is
// null, the writer leads, and an error fails only its own write. Otherwise the
// call is on the leader's thread, and after an error the write is checked again
// behind this group.
using WriteCheck = absl::FunctionRef<absl::Status(GroupChanges* earlier)>;

// A request to write a batch. The batch must be valid and must outlive the
// call.
struct WriteRequest {
  std::string_view batch;
  // The value of a large put, in the memory of the caller. `batch` then has
  // only what comes before the value (BatchBeforeValue).
  std::string_view large_value = {};
  uint32_t count = 0;     // Changes in the batch.
  Features features = 0;  // That these changes need.
  bool sync = false;
  bool disable_wal = false;
  // The writer holds the locks of its keys, or has waited for them.
  bool honours_locks = false;
  Patience patience = {};
  // If the batch changes other column families than the default one: what
  // drops() returned before it was checked that these families exist.
  uint64_t drops = 0;
  // With kNewMergeOperator: the column families into which the batch merges,
  // and whose merge operators the manifest does not name yet.
  std::span<const uint32_t> merged = {};
  // What a memtable needs for the range deletes, besides their keys.
  size_t range_tree_bytes = 0;
  // With kHasCheck: the batch is written only if this returns OK.
  const WriteCheck* check = nullptr;

  size_t bytes() const { return batch.size() + large_value.size(); }
  // An estimate of what the batch adds to the memtables.
  size_t memtable_bytes() const { return bytes() + range_tree_bytes; }
};

// The padding keeps what writers change out of the cache lines of readers.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
class WritePath {
 public:
  // Requires: `memtable` is empty. `log` is registered in the manifest, and its
  // header is durable. `last_sequence` is the last sequence that was used
  // before.
  WritePath(WritePathDeps deps, Ref<Memtable> memtable,
            std::unique_ptr<LogWriter> log, SequenceNumber last_sequence);
  ~WritePath();

  // Applies a batch atomically. kFailedPrecondition: an earlier failure has
  // latched. kCancelled: the logs were closed. kUnavailable (no_slowdown) or
  // kDeadlineExceeded (timeout): the write would have to wait longer than it
  // may; nothing was written. kAborted, without a message: a column family was
  // dropped since request.drops was read, or the request must honour locks.
  // Prepare it again.
  absl::Status Write(const WriteRequest& request);

  // From now on only requests with honours_locks join the queue. A later
  // RunExclusive comes after all others. Both are thread-safe.
  void RequireLocks();
  bool requires_locks() const {
    return requires_locks_.load(std::memory_order_relaxed);
  }

  // Runs `action`, and returns its status. Meanwhile new writes that change one
  // of `families` wait outside the queue, as in a stall. So a RunExclusive of
  // `action` comes after the last of their changes. Calls take turns.
  // Requires: `families` is sorted and not empty. The caller is not the leader.
  absl::Status HoldWrites(std::span<const uint32_t> families,
                          absl::FunctionRef<absl::Status()> action);

  // Before a column family is dropped, new batches for it are refused. Then
  // NoteDrop is called, and then the family is dropped by RunExclusive. So all
  // batches that were checked earlier are written before. Thread-safe.
  uint64_t drops() const { return drops_.load(std::memory_order_acquire); }
  void NoteDrop();

  // Becomes the leader and runs `action`, so no write runs at the same time.
  // `action` may call the functions for the leader, below. Returns the status
  // of `action`, or kCancelled if the logs were closed. If the patience ends in
  // the queue, returns the same error as Write, and `action` does not run.
  absl::Status RunExclusive(absl::FunctionRef<absl::Status()> action,
                            const Patience& patience = {});
  // Does the same if no writer is in the queue. Otherwise it returns false at
  // once, and the next leader seals the memtable.
  bool TryRunExclusive(absl::FunctionRef<absl::Status()> action);
  // Is the calling thread in the queue already, as the leader or behind it?
  // This is possible in a task of the executor, which a thread may run while it
  // waits. Such a task must not call RunExclusive: its thread would wait for
  // itself. Thread-safe.
  bool HasThisThread() const;

  // The functions from here to CloseLogs are for the leader: for MakeRoom, or
  // for an action of RunExclusive.
  const Ref<Memtable>& memtable() const { return memtable_; }
  SequenceNumber last_sequence() const { return last_sequence_; }
  // Does the memtable hold changes that no log has?
  bool memtable_has_unlogged() const { return memtable_has_unlogged_; }
  // By id. All of them have changes.
  const std::vector<FamilyMemtable>& family_memtables() const {
    return family_memtables_;
  }
  // What these memtables use together, and what they used when they were new.
  // Other threads may call the first one, too.
  size_t family_bytes() const {
    return family_bytes_.load(std::memory_order_relaxed);
  }
  size_t empty_family_bytes() const { return empty_family_bytes_; }
  // The memtable of this family was sealed, or the family was dropped.
  void ForgetMemtable(uint32_t family);
  uint64_t log_number() const { return logs_.current().header().number; }
  // Do the logs have more bytes than they should?
  bool logs_over_limit() const {
    return max_wal_bytes_ != 0 && wal_bytes() >= max_wal_bytes_;
  }
  // The same, and a memtable must be sealed for it even if none is full.
  bool logs_are_full() const;
  // See WritePathDeps::max_wal_bytes.
  void set_max_wal_bytes(uint64_t bytes) { max_wal_bytes_ = bytes; }
  // See WritePathDeps::write_buffer_size.
  void set_write_buffer_size(size_t bytes);
  // Uses up a sequence for a change that no log and no memtable has.
  void TakeSequence();
  // Takes `sequences` for an ingestion, writes its marker, and syncs the logs.
  // Latches a failure. Reads see the sequences after PublishSequence.
  absl::Status LogIngestion(uint32_t sequences);
  // Writes an empty batch behind the marker, and syncs it. Latches a failure.
  // Requires: the edit is durable. This record proves that to a later Open.
  absl::Status ConfirmIngestion() { return LogIngestion(0); }
  void PublishSequence() {
    visible_.store(last_sequence_, std::memory_order_release);
  }
  // Ends the log before another one follows it: if the last sequences are in no
  // log, it writes a record that says so. Latches a failure.
  absl::Status EndLog();
  // Later writes go to this log, and those of the default column family to this
  // memtable, which may be the same as before. The old log is kept until
  // ReleaseLogsBelow releases it, because a later sync must include it.
  // Requires: EndLog was called.
  void SwitchTo(Ref<Memtable> memtable, std::unique_ptr<LogWriter> log);
  // Makes every acknowledged write durable, oldest log first. Latches a
  // failure.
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
  // The leader is about to wait because of `cause`. Queued writes with
  // `no_slowdown` leave the queue.
  void NoteStall(StallCause cause);
  // Runs `wait`, in which the leader waits for background work, as a stall:
  // queued writes with `no_slowdown` leave, and on_stall gets the time. `wait`
  // returns false if the deadline of `patience` has passed. With `no_slowdown`
  // it is not called. The errors are those of Write.
  absl::Status Stall(StallCause cause, const Patience& patience,
                     absl::FunctionRef<bool()> wait);
  // Syncs, trims and closes every log, oldest first. Calls `visit` for each one
  // when its length and hash are final. Later writes return kCancelled.
  absl::Status CloseLogs(absl::FunctionRef<void(const LogWriter&)> visit);

  // Syncs the logs below `number`, oldest first, and closes their files. They
  // have ended, so writes do not wait for this. One thread at a time may call
  // it, and not during Restart or CloseLogs.
  absl::Status SyncEndedLogs(uint64_t number) ABSL_LOCKS_EXCLUDED(mu_);
  // Releases the logs below `number`: they are not needed any more, because
  // their changes are in durable tables. Thread-safe.
  void ReleaseLogsBelow(uint64_t number) { logs_.ReleaseBelow(number); }
  // Closes the released logs, which may take milliseconds. Thread-safe.
  void CloseReleasedLogs() ABSL_LOCKS_EXCLUDED(mu_) { logs_.CloseReleased(); }

  // Ends all waits for the throttle, because the database is being closed.
  // Thread-safe.
  void EndThrottling();

  // Makes the next leader call MakeRoom. Thread-safe.
  void NeedRoom() { need_room_.store(true, std::memory_order_relaxed); }

  // Refuses all later writes with LatchedError(cause). If it is called again,
  // the first cause stays. Thread-safe.
  void Latch(const absl::Status& cause);
  // Returns OK, or why writes are refused.
  absl::Status latched() const;

  WriteThrottle& throttle() { return throttle_; }
  // `last`: there is no room for another memtable after the active one. Then
  // writes become slower as the active memtable fills. Thread-safe.
  void SetLastMemtable(bool last);
  // The same for the memtables of other column families: how close they are to
  // the size at which writes wait for a flush (WriteThrottle::Set).
  // Thread-safe.
  void SetFamilyPressure(double pressure);
  // Is the leader waiting for room or for the throttle?
  bool stopped() const;
  // Is any writer in the queue? The leader is in it, too.
  bool busy() const {
    MutexLock lock(mu_);
    return front_ != nullptr ||
           gate_.load(std::memory_order_acquire) == Gate::kTaken;
  }

  // Bytes of the logs that are needed. Thread-safe.
  uint64_t wal_bytes() const { return logs_.bytes(); }

  // The last sequence that readers may see.
  const std::atomic<SequenceNumber>& visible() const { return visible_; }

 private:
  struct Writer;

  absl::Status WriteInQueue(const WriteRequest& request);
  absl::Status AwaitHold(Writer& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsOutOfDate(const WriteRequest& request) const {
    return request.drops != 0 &&
           request.drops != drops_.load(std::memory_order_relaxed);
  }
  // Makes later writes use the queue. If a write has skipped it and is still
  // running, puts stand_in_ into the queue as the leader.
  void CloseGate() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ReleaseGate() ABSL_LOCKS_EXCLUDED(mu_);
  void RemoveStandIn() ABSL_LOCKS_EXCLUDED(mu_);

  // Adds `writer` to the queue and waits. Returns true when it is the leader.
  // Returns false when it is done: its group has ended, or it has left the
  // queue because it may not wait any longer.
  bool Join(Writer& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Watch(Writer& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AwaitCall(Writer& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void GiveUp(Writer& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool WillNotWait(const Writer& writer) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsNoSlowdownQueued() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Unlink(Writer& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Removes the writers from the front up to `last` from the queue, and gives
  // them `status`. The next writer becomes the leader.
  void Leave(Writer& last, const absl::Status& status)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Forms the group of `leader`, and returns the last writer in it.
  Writer& GatherGroup(Writer& leader) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Adds writers with checks, and those among them, to the group that ends with
  // `last`. They may have `room` bytes. Returns the new last writer, as
  // MoveFailedBehind does.
  Writer& ExtendGroup(Writer& leader, Writer& last, size_t room)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  static void CheckGroup(Writer& leader, Writer& end);
  Writer& MoveFailedBehind(Writer& last, Writer& end)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status LeadExclusive(Writer& writer,
                             absl::FunctionRef<absl::Status()> action)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool MustSeal(const WriteRequest& request) const;
  bool MustWait(const WriteRequest& request) const;
  bool NoteGrowth();
  // Waits for room and for the throttle. The leader calls it for its group.
  absl::Status Admit(const WriteRequest& request);
  absl::Status PayThrottle(const WriteRequest& request);
  bool UsesNewFeature(const WriteRequest& request) const {
    return (request.features & unnamed_features_) != 0;
  }
  absl::Status NameFeatures(const WriteRequest& request);

  template <typename Append, typename Insert>
  absl::Status Commit(Append append, Insert insert);
  absl::Status CommitGroup(Writer& first, Writer& last);
  absl::Status CommitAlone(const WriteRequest& request);
  absl::Status BeginAppend(uint64_t count, size_t bytes);
  void AddToLog(const WriteRequest& request);
  absl::Status InsertRequest(const WriteRequest& request, SequenceNumber first);
  absl::Status AppendGroup(Writer& first, Writer& last);
  absl::Status InsertGroup(Writer& first, Writer& last,
                           SequenceNumber sequence);
  // Which writers of a group insert their own batches.
  enum class Sharing { kNone, kWithAwake, kWithAll };
  static Sharing SharingOf(const Writer& first, const Writer& last);
  absl::Status InsertTogether(Writer& first, Writer& last,
                              SequenceNumber sequence, Sharing sharing);
  void WakeInserters(Writer& first, Writer& last) ABSL_LOCKS_EXCLUDED(mu_);
  void RunInsert(Writer& writer) ABSL_LOCKS_EXCLUDED(mu_);
  void AwaitInsert(Writer& leader, Writer& writer) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status InsertAny(const WriteRequest& request, SequenceNumber first);
  absl::Status InsertIntoFamilies(const WriteRequest& request,
                                  SequenceNumber first);
  std::vector<FamilyMemtable>::iterator PlaceOf(uint32_t family);
  FamilyMemtable* MemtableOfFamily(uint32_t family);
  void NoteFamilyGrowth();
  void set_family_bytes(size_t bytes) {
    family_bytes_.store(bytes, std::memory_order_relaxed);
  }
  absl::Status Latching(absl::FunctionRef<absl::Status()> step);
  void UpdateThrottle();

  const WritePathDeps deps_;

  // Protects the queue. No other lock is taken under it, except in Await. The
  // short wait of gathering_ reads the clock under it, and runs no tasks.
  mutable Mutex mu_;
  CondVar cv_;
  // The way past the queue.
  //
  //   open <--Write, ReleaseGate--> taken
  //   open, taken --CloseGate--> closed --Leave--> open
  //
  // It is closed while the queue has a writer, or writes are refused or
  // restricted. It is closed and opened again only under mu_. Release when it
  // opens, acquire when it is taken or closed: the members of the leader.
  enum class Gate : uint8_t { kOpen, kTaken, kClosed };
  std::atomic<Gate> gate_{Gate::kOpen};
  const WriteRequest no_request_;
  const std::unique_ptr<Writer> stand_in_;
  Writer* front_ ABSL_GUARDED_BY(mu_) = nullptr;
  Writer* back_ ABSL_GUARDED_BY(mu_) = nullptr;
  SyncGathering gathering_ ABSL_GUARDED_BY(mu_){deps_.clock};
  // OK, or why writes are refused: a latched error, or kCancelled after
  // CloseLogs.
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);
  // Set while the leader waits.
  std::optional<StallCause> stalled_ ABSL_GUARDED_BY(mu_);
  bool throttling_ended_ ABSL_GUARDED_BY(mu_) = false;
  // The number of the current log, for SyncEndedLogs.
  uint64_t log_number_ ABSL_GUARDED_BY(mu_);
  // Begins at 1. Changes under mu_.
  std::atomic<uint64_t> drops_{1};
  std::atomic<bool> requires_locks_{false};  // Changes under mu_, too.
  // Locks are required, or writes are held.
  bool is_restricted_ ABSL_GUARDED_BY(mu_) = false;
  struct Hold {
    std::span<const uint32_t> families;  // Empty: no writes are held.
    uint64_t asked = 0;                  // The calls of HoldWrites.
    uint64_t ended = 0;
    uint32_t writers = 0;  // Those that wait.
    CondVar changed;
  };
  Hold hold_ ABSL_GUARDED_BY(mu_);

  // Only the leader uses the members from here to throttle_.
  size_t write_buffer_size_;
  size_t most_filled_;         // Bytes up to which a batch may fill a memtable.
  Features unnamed_features_;  // Those that the manifest does not name yet.
  Ref<Memtable> memtable_;
  WriteLogs logs_;  // Some of its functions are for other threads, too.
  SequenceNumber last_sequence_;  // The last one that was used.
  bool memtable_has_unlogged_ = false;
  std::vector<FamilyMemtable> family_memtables_;
  size_t empty_family_bytes_ = 0;
  size_t next_family_growth_ = 0;  // The family_bytes_ for on_family_growth.
  // The families, without the default one, that the last batch has changed. It
  // has room for all of family_memtables_.
  std::vector<uint32_t> changed_families_;
  uint64_t max_wal_bytes_;
  size_t next_growth_ = 0;  // Memtable size at which on_growth is called.
  WriteThrottle throttle_;

  // Only the leader sets it. Relaxed: the exact value is not needed.
  std::atomic<size_t> family_bytes_{0};

  // Release in Commit and Restart, acquire in readers. Every read loads it. So
  // it is in another cache line than the members above, which a commit changes
  // several times.
  alignas(64) std::atomic<SequenceNumber> visible_;
  // Relaxed: only a hint, because MakeRoom checks the state itself.
  std::atomic<bool> need_room_{false};
  std::atomic<bool> last_memtable_{false};  // Relaxed: only a hint.
  std::atomic<double> family_pressure_{0};  // Likewise.
  std::atomic<bool> seal_wanted_{false};    // Set together with need_room_.
  // True if a part of a failed group is in the memtable. Relaxed: only the
  // leader relies on it, and the same leader or one before it has set it. For
  // other threads it is a hint.
  std::atomic<bool> half_inserted_{false};
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_PATH_H_
