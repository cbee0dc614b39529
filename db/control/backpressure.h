// Backpressure makes a write wait until the database has room for it.
// FirstObstacle says why a write must wait, and Await is the loop that starts
// the work that removes the obstacle, and waits for it:
//
//   obstacle                        who waits for it         what removes it
//   the disk is full                every write, but a put   running jobs, then
//                                   needs more free space    attempts to free
//   max_space_bytes is used up      puts                     space
//   level 0 is full, and its        puts to that family      the retry of that
//     compaction has failed                                  compaction
//   a family's memtables are full   writes to that family    a flush
//   a family's compactions are      writes to that family    a compaction
//     too far behind
//   the memory for all memtables,   the leader, and all      a flush
//     or the WALs, are full         writes behind it
//
// A write waits before it joins the write queue, so that it keeps no delete, no
// flush and no write to another column family from becoming the leader. Only
// the last obstacle is awaited in the queue. A write that has no obstacle may
// still be delayed, so that writes seldom reach one (slowdown.h).
//
// Four waits do not concern room, and are elsewhere: for the manifest when a
// seal needs a new WAL (memtable_sealer.h), for a Resume that is running
// (error_handler.h), for an ingestion that holds back the writes to its keys
// (db/write/write_queue.h), and for keys that a transaction has locked
// (submitter.h).
//
// Invariant: a write waits only for a job that runs or is due. If there is
//   none, it continues or fails (docs/internals/engine.md, "Why every wait
//   ends").
// Errors: kResourceExhausted if waiting does not help, kUnavailable for
//   `no_slowdown`, kDeadlineExceeded for a timeout, and the errors of a
//   database that is closing or in the error state.
// Threads: thread-safe. The database's mutex must not be held, unless a
//   function requires it.
#ifndef LISSOM_DB_CONTROL_BACKPRESSURE_H_
#define LISSOM_DB_CONTROL_BACKPRESSURE_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/control/disk_allowance.h"
#include "db/control/memtable_budget.h"
#include "db/control/memtable_sealer.h"
#include "db/control/slowdown.h"
#include "db/core/db_deps.h"

namespace lissom {

class Backpressure {
 public:
  // Small writes may still fit, and keep background work going without an end.
  // So an ingestion gives up when it has waited so long for space.
  static constexpr absl::Duration kMaxIngestionWait = absl::Seconds(30);

  Backpressure(const DbDeps& deps, MemtableBudget& budget)
      : deps_(deps),
        budget_(budget),
        allowance_(deps),
        slowdown_(deps, budget) {}

  // If this returns false, the write need not call Admit.
  bool MayWait(const WriteOptions& options, const WriteRequest& request) const {
    return deps_.state.throttle().active() || options.low_pri ||
           deps_.space.checks_writes() || level0_is_full() ||
           deps_.reserve.held() <
               deps_.space.WantedReserve(deps_.writes.wal_bytes() +
                                         request.bytes());
  }
  // Waits until the write has no obstacle, and then for its delay. A delay
  // alone never causes a timeout.
  absl::Status Admit(const WriteOptions& options, const WriteRequest& request,
                     DiskAllowance::PendingPut* pending);
  // Waits again for the column families of a write that the queue has sent
  // back. The write keeps the disk space that it was admitted to.
  absl::Status AwaitRoom(const WriteRequest& request);

  // Waits like a put of `bytes` to these families, which are about to ingest
  // tables. With 0 bytes, it waits only while compactions stop their writes.
  absl::Status AdmitTables(uint64_t bytes, const Keyspaces& keyspaces);
  // Waits until the disk has space for the next step of a compaction and for
  // `bytes` that an ingestion will copy, but not beyond `gives_up_at`.
  absl::Status AdmitCopies(uint64_t bytes, absl::Duration gives_up_at);
  // kResourceExhausted: `bytes` more would exceed max_space_bytes. Does not
  // wait.
  absl::Status CheckLimit(uint64_t bytes);

  // As WriteOwner::MakeRoom; a caller without a request is not sent back. This,
  // SealChanged and Seal are for the leader.
  absl::Status MakeRoom(const WaitLimit& wait_limit,
                        const WriteRequest* request = nullptr);
  // Call this after the write of a batch that is larger than the database's
  // equal share of the memory, because no further write may come that would
  // count it and wait. Becomes the leader, and flushes while the database
  // holds too much (MemtableBudget::TakeExcess). Throws no exception.
  void MakeRoomAfterLargeWrite(const WriteRequest& request);
  // Seals the memtables that have changes: all, or that of one family. Waits
  // until there is room for them.
  absl::Status SealChanged(const Family* only);
  // The same for these, whose active memtables must have changes.
  absl::Status Seal(const Keyspaces& changed, bool more = false);
  // Becomes the leader, and does the same for those with a requested flush.
  absl::Status SealRequested();
  // Waits until the memtable of this family, or of each one, may be sealed.
  // Call it before you lead for such a seal, so that writes continue meanwhile.
  void AwaitRoomToSeal(const Family* only);

  // The tables or the compactions have changed.
  void NoteShape() LISSOM_DB_LOCKED;
  Slowdown& slowdown() { return slowdown_; }
  bool level0_is_full() const {
    return level0_is_full_.load(std::memory_order_relaxed);
  }
  bool writes_stopped() const LISSOM_DB_LOCKED { return stopped_writes_ > 0; }
  // Does a write wait for space? One that could not wait counts until the next
  // job has ended, so that a later one finds space.
  bool writes_wait_for_space() const LISSOM_DB_LOCKED {
    return !space_waiters_.empty() || gave_up_at_ == deps_.cleaner.deletions();
  }
  // What the backlog of its compactions does to the writes to a column family,
  // whether or not any write is waiting.
  StallCondition TreeCondition(Keyspace& keyspace) LISSOM_DB_LOCKED;

 private:
  struct Obstacle;
  struct SpaceWork;
  struct Write;

  // Returns why the write cannot continue now, or nullopt. It starts no work,
  // does no I/O and does not wait. The next three functions are its parts.
  std::optional<Obstacle> FirstObstacle(const Write& write) LISSOM_DB_LOCKED;
  std::optional<Obstacle> LackOfSpace(const Write& write) LISSOM_DB_LOCKED;
  std::optional<Obstacle> FailedLevel0(const Write& write,
                                       Keyspace& keyspace) LISSOM_DB_LOCKED;
  std::optional<Obstacle> Backlog(Keyspace& keyspace) LISSOM_DB_LOCKED;
  SpaceWork CurrentSpaceWork() LISSOM_DB_LOCKED;

  // Returns when the write has no obstacle, or must fail. This and the next
  // three functions release the mutex while they wait or do I/O.
  absl::Status Await(Write write) LISSOM_DB_LOCKED;
  absl::Status AwaitJobs(Write& write) LISSOM_DB_LOCKED;
  absl::Status FreeSpace(Write& write) LISSOM_DB_LOCKED;
  void MeasureDisk(Write& write) LISSOM_DB_LOCKED;
  void EndStop(Write& write) LISSOM_DB_LOCKED;
  // Returns whether that is a change.
  bool SetWaitsForSpace(Write& write, bool waits) LISSOM_DB_LOCKED;

  absl::Status AdmitDeletes(DiskAllowance::Write deletes,
                            const WaitLimit& wait_limit);
  // The leader waits until there is room to seal these, and seals them. With
  // none, it only waits until there is memory for its write.
  absl::Status WaitAndSeal(const Keyspaces& sealing,
                           const WaitLimit& wait_limit,
                           bool needs_memory = true, bool more = true);
  // What the reserve should hold if the WALs had `bytes` more.
  uint64_t ReserveWith(uint64_t bytes) const {
    return deps_.space.WantedReserve(deps_.writes.wal_bytes() + bytes);
  }
  void CountStall(StallCause cause, absl::Duration start) LISSOM_DB_LOCKED;
  // Tells the listeners if the condition has changed.
  void NoteCondition(StallCondition now, const Obstacle& why) LISSOM_DB_LOCKED;

  const DbDeps deps_;
  MemtableBudget& budget_;
  DiskAllowance allowance_;
  Slowdown slowdown_;
  // Has level 0 of a column family reached level0_stop_writes_trigger? Relaxed:
  // FirstObstacle checks it again.
  std::atomic<bool> level0_is_full_{false};
  std::vector<Write*> space_waiters_ ABSL_GUARDED_BY(db_mutex);
  // FileCleaner::deletions when a write last gave up waiting for space.
  uint64_t gave_up_at_ ABSL_GUARDED_BY(db_mutex) = UINT64_MAX;
  int stopped_writes_ ABSL_GUARDED_BY(db_mutex) = 0;
  // The time until which the metrics have the stalls.
  absl::Duration counted_until_ ABSL_GUARDED_BY(db_mutex) =
      -absl::InfiniteDuration();
  StallCondition condition_ ABSL_GUARDED_BY(db_mutex) = StallCondition::kNormal;
  // Of the last event that the condition has become worse.
  StallCause stall_cause_ ABSL_GUARDED_BY(db_mutex) = StallCause::kMemtables;
  std::string stalling_family_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_BACKPRESSURE_H_
