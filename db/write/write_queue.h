// WriteQueue puts writes in order, and lets one thread at a time commit them.
//
// The writer at the front is the leader. It forms a group from its own batch
// and those of the writers behind it, commits the group (GroupCommitter), and
// wakes the other writers.
//
//   queued --front--> leading --commit--> done (and all writers of its group)
//
// A write without sync that finds no other writer may skip the queue and its
// mutex: it takes the gate, and leads a group of one. A second writer watches
// the gate for a moment before it joins the queue. Work that must not run at
// the same time as a write (sealing a memtable, syncing, closing, resuming)
// becomes the leader itself: RunExclusive.
//
// A writer with no_slowdown or a timeout leaves the queue by itself when it may
// not wait any longer, unless a leader has already added it to a group. So a
// leader that waits for background work must say so, with NoteStall.
//
// Invariants: there is at most one leader, and it sees all that earlier leaders
//   did. A write that comes while writes are refused is never committed.
// Threads: thread-safe. mu_ is never held during I/O or a commit.
#ifndef LISSOM_DB_WRITE_WRITE_QUEUE_H_
#define LISSOM_DB_WRITE_WRITE_QUEUE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/metrics/metrics_recorder.h"
#include "db/write/queue_scope.h"
#include "db/write/sync_gathering.h"
#include "db/write/write_request.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom {

// The steps of a write that the leader runs, in this order.
class GroupCommitter {
 public:
  virtual ~GroupCommitter() = default;
  // Does the request need Admit? The leader asks, with the mutex of the queue.
  virtual bool MustWait(const WriteRequest& request) const = 0;
  // May wait. An error fails only the leader's own write.
  virtual absl::Status Admit(const WriteRequest& request) = 0;
  // All writers from `first` to `last` get the result. Must not throw.
  virtual absl::Status CommitGroup(QueuedWriter& first, QueuedWriter& last) = 0;
  // See WriteQueue::MarkSyncWhenIdle. Must not throw.
  virtual void MarkSync() = 0;
};

struct WriteQueueDeps {
  Executor& executor;
  Clock& clock;
  MetricsRecorder& metrics;
  GroupCommitter& committer;
  const Features& unnamed_features;  // As in WritePath.
};

class WriteQueue {
 public:
  WriteQueue(const WriteQueueDeps& deps, uint64_t log_number);
  ~WriteQueue();

  // Queues the request, and returns when it is committed or has failed.
  absl::Status Write(const WriteRequest& request);

  // If this returns true, the caller is the leader until it calls ReleaseGate.
  // It may commit only if neither IsOutOfDate nor MustWait is true.
  bool TryTakeGate(const WriteRequest& request) {
    // The load comes first, so that a closed gate costs no locked instruction.
    Gate gate = gate_.load(std::memory_order_relaxed);
    return !request.sync && gate == Gate::kOpen &&
           gate_.compare_exchange_strong(gate, Gate::kTaken,
                                         std::memory_order_acquire,
                                         std::memory_order_relaxed);
  }
  // The same for a write that has found the gate busy. It may watch the gate
  // for some microseconds.
  bool AwaitGate(const WriteRequest& request);
  void ReleaseGate() ABSL_LOCKS_EXCLUDED(mu_) {
    Gate taken = Gate::kTaken;
    if (gate_.compare_exchange_strong(taken, Gate::kOpen,
                                      std::memory_order_release,
                                      std::memory_order_relaxed)) {
      LISSOM_SYNC_POINT("WritePath:Left");
    } else {
      RemoveStandIn();
    }
  }

  // Becomes the leader and runs `action`, so no write runs at the same time.
  // Returns the status of `action`, or kCancelled after Close. If the wait
  // limit ends in the queue, returns the error of a write, and `action` does
  // not run.
  absl::Status RunExclusive(absl::FunctionRef<absl::Status()> action,
                            const WaitLimit& wait_limit);
  // Does the same if no writer is in the queue. Otherwise it returns false.
  bool TryRunExclusive(absl::FunctionRef<absl::Status()> action);
  // Has a leader call GroupCommitter::MarkSync, unless writes are refused. If
  // the queue is empty, this thread does it now. Otherwise the writer that
  // empties the queue does it, so this call never waits for other writers.
  void MarkSyncWhenIdle();
  // Is the calling thread in the queue already, as the leader or behind it?
  // This is possible in a task of the executor, which a thread may run while it
  // waits. Such a task must not call RunExclusive: its thread would wait for
  // itself.
  bool HasThisThread() const { return QueueScope::IsIn(this); }
  // Is any writer in the queue? The leader is in it, too.
  bool busy() const {
    MutexLock lock(mu_);
    return front_ != nullptr ||
           gate_.load(std::memory_order_acquire) == Gate::kTaken;
  }

  // From now on only requests with honours_locks join the queue. A later
  // RunExclusive comes after all others.
  void RequireLocks();
  bool requires_locks() const {
    return requires_locks_.load(std::memory_order_relaxed);
  }

  // Runs `action`, and returns its status. Meanwhile new writes for which
  // `is_held` is true wait outside the queue, as in a stall. So a RunExclusive
  // of `action` comes after the last of their changes. Calls take turns.
  // `is_held` runs under the mutex of the queue; what it throws fails the
  // write. Requires: the caller is not the leader.
  using IsHeld = absl::FunctionRef<bool(const WriteRequest&)>;
  absl::Status HoldWrites(IsHeld is_held,
                          absl::FunctionRef<absl::Status()> action);

  // Before a column family is dropped, new batches for it are refused. Then
  // NoteDrop is called, and then the family is dropped by RunExclusive. So all
  // batches that were checked earlier are written before.
  uint64_t drops() const { return drops_.load(std::memory_order_acquire); }
  void NoteDrop();
  bool IsOutOfDate(const WriteRequest& request) const {
    return !request.changes_only_default_family() &&
           request.drops != drops_.load(std::memory_order_relaxed);
  }

  // Refuses later writes with LatchedError(cause). Returns false, and does
  // nothing, if they are refused already.
  bool Refuse(const absl::Status& cause);
  // The leader refuses them with kCancelled, unless they are refused already.
  void Close();
  // The leader accepts them again, with a new log, unless Close refuses them.
  void Restart(uint64_t log_number);
  // Returns OK, or why writes are refused.
  absl::Status refusal() const;
  // The leader has switched to this log.
  void NoteLog(uint64_t number);
  // Waits until it has switched to the log `number`, or to a later one. Returns
  // the refusal if writes are refused before that.
  absl::Status AwaitLog(uint64_t number);

  // The leader is about to wait because of `cause`. Queued writes with
  // `no_slowdown` leave the queue, until EndStall or the end of Admit or of an
  // exclusive action.
  void NoteStall(StallCause cause);
  void EndStall();
  // Is the leader waiting for background work?
  bool stopped() const;

  // The leader runs the inserts that it has offered to the writers of its
  // group, except those that they begin themselves, and waits for all of them.
  // `wakes`: the writers that sleep are woken up to help.
  void RunInserts(QueuedWriter& first, QueuedWriter& last, bool wakes)
      ABSL_LOCKS_EXCLUDED(mu_);

 private:
  using Writer = QueuedWriter;

  absl::Status AwaitHold(Writer& writer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Makes later writes use the queue. If a write has skipped it and is still
  // running, puts stand_in_ into the queue as the leader.
  void CloseGate() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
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
  // Removes the writers from the front up to `last` from the queue, and gives
  // them `status`. The next writer becomes the leader.
  void Leave(Writer& last, const absl::Status& status)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Opens the gate, after a MarkSync if one is wanted. Requires: the queue is
  // empty, and the gate is closed.
  void BecomeIdle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Forms the group of `leader`, and returns the last writer in it.
  Writer& GatherGroup(Writer& leader) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Moves the writers up to `end` whose checks have failed behind the others.
  // Returns the last of the others.
  Writer& MoveFailedBehind(Writer& leader, Writer& end)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status LeadExclusive(Writer& writer,
                             absl::FunctionRef<absl::Status()> action)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void RunInsert(Writer& writer) ABSL_LOCKS_EXCLUDED(mu_);
  void AwaitInsert(Writer& leader, Writer& writer) ABSL_LOCKS_EXCLUDED(mu_);

  const WriteQueueDeps deps_;

  // No other lock is taken under it, except in Await. The short wait of
  // gathering_ reads the clock under it, and runs no tasks.
  mutable Mutex mu_;
  CondVar cv_;  // For the leader and AwaitLog. Other writers have their own.
  // The way past the queue.
  //
  //   open <--TryTakeGate, ReleaseGate--> taken
  //   open, taken --CloseGate--> closed --Leave--> open
  //
  // It is closed while the queue has a writer, or writes are refused or
  // restricted. It is closed and opened again only under mu_. Release when it
  // opens, acquire when it is taken or closed: the members of the leader.
  enum class Gate : uint8_t { kOpen, kTaken, kClosed };
  std::atomic<Gate> gate_{Gate::kOpen};
  // Relaxed hints for AwaitGate. As of the last Join, the queue will soon be
  // empty and the gate open; a writer watches the gate.
  std::atomic<bool> opens_soon_{true};
  std::atomic<bool> is_gate_watched_{false};
  const WriteRequest no_request_;
  const std::unique_ptr<Writer> stand_in_;
  Writer* front_ ABSL_GUARDED_BY(mu_) = nullptr;
  Writer* back_ ABSL_GUARDED_BY(mu_) = nullptr;
  SyncGathering gathering_ ABSL_GUARDED_BY(mu_){deps_.clock};
  // OK, or why writes are refused: a latched error, or kCancelled.
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);
  std::optional<StallCause> stalled_ ABSL_GUARDED_BY(mu_);  // The leader waits.
  uint64_t log_number_ ABSL_GUARDED_BY(mu_);  // Of the current log.
  std::atomic<uint64_t> drops_{1};            // Changes under mu_.
  std::atomic<bool> requires_locks_{false};   // Changes under mu_, too.
  // Locks are required, or writes are held.
  bool is_restricted_ ABSL_GUARDED_BY(mu_) = false;
  bool wants_mark_ ABSL_GUARDED_BY(mu_) = false;  // See MarkSyncWhenIdle.
  struct Hold {
    const IsHeld* is_held = nullptr;  // Null: no writes are held.
    uint64_t asked = 0;               // The calls of HoldWrites.
    uint64_t ended = 0;
    uint32_t writers = 0;  // Those that wait.
    CondVar changed;
  };
  Hold hold_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_QUEUE_H_
