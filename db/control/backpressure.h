// Backpressure admits writes before they join the write queue, so that they do
// not outrun flushes and compactions. A write waits only for the column
// families that it changes, and for disk space (SpaceAdmission).
//
// Near a limit, writes are slowed down to the rate at which the room that is
// left lasts until the next flush or compaction is expected to end:
//
//   cause               the room that is left              measured time
//   memtables           in the last memtable               of a flush
//   level0_files        tables up to the stop trigger      to compact level 0
//   pending_compaction  shrinks from soft to hard limit    to compact level 0
//
// Once level 0 has slowed writes down, they stay slow until no compaction is
// due, because a fast writer would otherwise alternate between full speed and a
// crawl. So the rate follows the disk, and writes seldom reach a limit, where
// they stop. Writes with `low_pri` are slowed down earlier, and get a quarter
// of the room. Near max_space_bytes the rate depends only on the space that is
// left.
//
// Tables that waited in level 0 because their compaction was postponed count
// towards the stop trigger, but not towards the slowdown trigger.
//
// Invariant: a write waits only for a job that runs or is due.
// Threads: thread-safe.
#ifndef LISSOM_DB_CONTROL_BACKPRESSURE_H_
#define LISSOM_DB_CONTROL_BACKPRESSURE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/control/memtable_budget.h"
#include "db/control/space_admission.h"
#include "db/core/db_deps.h"

namespace lissom {

using BackpressureDeps =
    DepsOn<part::Options, part::Directory, part::Executor, part::Metrics,
           part::Events, part::Space, part::Writes, part::State, part::Families,
           part::Cleaner, part::Compactions, part::Flushes, part::Sealer>;

class Backpressure {
 public:
  // Why writes wait, or are slowed down.
  struct Stall {
    StallCause cause = StallCause::kMemtables;
    // The column family that is the cause. Null: it is not a single one.
    const Keyspace* keyspace = nullptr;
  };
  // The bytes that a write adds to the memtable of a column family.
  struct Share {
    uint32_t family = 0;
    size_t bytes = 0;
  };

  Backpressure(const BackpressureDeps& deps, MemtableBudget& budget)
      : deps_(deps), budget_(budget), space_(deps) {}

  SpaceAdmission& space() { return space_; }
  bool level0_is_full() const {
    return level0_is_full_.load(std::memory_order_relaxed);
  }

  // If this returns false, the write need not call Admit.
  bool MayWait(const WriteOptions& options, const WriteRequest& request) const {
    return deps_.state.throttle().active() || options.low_pri ||
           MustCheckSpace(request);
  }
  // Waits for disk space, for room, and for the delay of the write. Its errors
  // are those of a write that may not wait any longer. A delay alone never
  // causes a timeout.
  absl::Status Admit(const WriteOptions& options, const WriteBatch& batch,
                     const WriteRequest& request,
                     DiskAllowance::PendingPut* pending) LISSOM_DB_UNLOCKED;
  // Waits while writes to one of the column families of the request are
  // stopped.
  absl::Status AwaitRoom(const WriteRequest& request) LISSOM_DB_UNLOCKED;
  // Waits while compactions stop the writes to this column family.
  absl::Status AwaitRoom(Keyspace& keyspace) LISSOM_DB_UNLOCKED;
  bool IsStopped(const WriteRequest& request) LISSOM_DB_UNLOCKED;
  // Waits until `obstacle` returns nullopt, or writes are rejected. Tells the
  // listeners and the metrics.
  absl::Status Await(const WaitLimit& wait_limit,
                     absl::FunctionRef<std::optional<Stall>()> obstacle)
      LISSOM_DB_LOCKED;

  // The tables or the compactions have changed.
  void NoteShape() LISSOM_DB_LOCKED;
  // Memtables were sealed or flushed.
  void NoteFlushes() LISSOM_DB_LOCKED;
  bool writes_stopped() const LISSOM_DB_LOCKED { return stopped_writes_ > 0; }
  // The bytes per second to which its writes are slowed down. 0: they are not.
  uint64_t DelayedRate(Keyspace& keyspace) LISSOM_DB_LOCKED;
  // What the backlog of its compactions does to the writes to a column family,
  // whether or not any write is waiting.
  StallCondition TreeCondition(Keyspace& keyspace) LISSOM_DB_LOCKED;

 private:
  using Shares = std::span<const Share>;
  struct Rate {
    StallCause cause = StallCause::kMemtables;
    double bytes_per_second = 0;
  };

  bool MustCheckSpace(const WriteRequest& request) const {
    return deps_.space.checks_writes() || level0_is_full() ||
           deps_.reserve.held() <
               deps_.space.WantedReserve(deps_.writes.wal_bytes() +
                                         request.bytes());
  }
  bool WaitsForCompactions(Keyspace& keyspace) LISSOM_DB_LOCKED;
  std::optional<Stall> TreeStop(Keyspace& keyspace) LISSOM_DB_LOCKED;
  std::optional<Stall> StopOf(Shares shares) LISSOM_DB_LOCKED;
  // The rate for the writes to a column family. nullopt: there is no limit.
  std::optional<Rate> RateOf(Keyspace& keyspace, bool low_pri,
                             absl::Duration now,
                             bool no_slowdown = false) LISSOM_DB_LOCKED;
  std::optional<Rate> RateNearSpaceLimit() const LISSOM_DB_LOCKED;
  absl::Status Delay(Shares shares, bool low_pri,
                     const WaitLimit& wait_limit) LISSOM_DB_LOCKED;
  void CountStall(StallCause cause, absl::Duration start) LISSOM_DB_LOCKED;
  // Tells the listeners if the condition has changed.
  void NoteCondition(StallCondition now, const Stall& stall) LISSOM_DB_LOCKED;

  const BackpressureDeps deps_;
  MemtableBudget& budget_;
  SpaceAdmission space_;
  // Has level 0 of a column family reached level0_stop_writes_trigger? Relaxed:
  // SpaceAdmission checks it again.
  std::atomic<bool> level0_is_full_{false};
  uint64_t shapes_ ABSL_GUARDED_BY(db_mutex) =
      1;  // Counts the calls of NoteShape.
  DebtTimer flushes_ ABSL_GUARDED_BY(db_mutex){/*max_removal=*/1};
  Pacer space_pacer_ ABSL_GUARDED_BY(db_mutex);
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
