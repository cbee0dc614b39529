// WriteController decides when writes are slowed down and when they wait, so
// that they do not outrun flushes and compactions. There are three kinds of
// limits:
//
//   the trees  too many tables in level 0, or too many bytes to compact
//   memory     too many sealed memtables, or too large ones (MemtableBudget)
//   space      max_space_bytes, or a full disk (SpaceAdmission)
//
// Near a limit it sets the pressure of the WriteThrottle. At one of the first
// two, the leader of the writes waits in MakeRoom, and all others behind it.
// The listeners hear of each change between normal, delayed and stopped.
//
// Invariant: a write waits only for a job that runs or is due.
// Threads: thread-safe. A function that may wait or seal requires that the
//   database's mutex is not held.
#ifndef LISSOM_DB_CONTROL_WRITE_CONTROLLER_H_
#define LISSOM_DB_CONTROL_WRITE_CONTROLLER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "db/control/memtable_budget.h"
#include "db/control/memtable_sealer.h"
#include "db/control/space_admission.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/flush_manager.h"

namespace lissom {

class WriteController {
 public:
  explicit WriteController(const DbDeps& deps)
      : deps_(deps), budget_(deps), admission_(deps) {}

  MemtableBudget& budget() { return budget_; }
  SpaceAdmission& admission() { return admission_; }

  // Has level 0 of a column family reached level0_stop_writes_trigger? Relaxed:
  // SpaceAdmission checks it again.
  bool level0_is_full() const {
    return level0_is_full_.load(std::memory_order_relaxed);
  }
  // As in SpaceAdmission.
  absl::Status AdmitWrite(const WriteBatch* batch, uint64_t bytes,
                          const WaitLimit& wait_limit,
                          DiskAllowance::PendingPut* pending = nullptr) {
    return admission_.AdmitWrite(batch, bytes, wait_limit, level0_is_full(),
                                 pending);
  }
  bool writes_wait() const LISSOM_DB_LOCKED { return admission_.writes_wait(); }

  // As WriteOwner::MakeRoom. This and the next one are for the leader.
  absl::Status MakeRoom(bool seal, const WaitLimit& wait_limit);
  // Call this after the write of a batch that is larger than the database's
  // equal share of the memory, because no further write may come that would
  // count it and wait. Becomes the leader, and flushes while the database
  // exceeds that share. Throws no exception.
  void MakeRoomAfterLargeWrite(const WaitLimit& wait_limit);
  // Seals the memtables that have changes: all, or that of one family. Waits
  // until there is room for them.
  absl::Status SealChanged(const Family* only);
  // The same for these, whose active memtables must have changes.
  absl::Status Seal(const Keyspaces& changed);
  // Becomes the leader, and does the same for those with a requested flush.
  absl::Status SealRequested();
  // Those with a requested flush whose memtables may be sealed now.
  Keyspaces RequestedKeyspaces();

  // The tables or the compactions have changed: sets how much writes are slowed
  // down, and whether the next leader must wait.
  void UpdateStalls() LISSOM_DB_LOCKED;
  // Does the leader wait in MakeRoom?
  bool writes_stopped() const LISSOM_DB_LOCKED {
    return stall_condition_ == StallCondition::kStopped;
  }

 private:
  // Why writes wait, or are slowed down.
  struct Stall {
    StallCause cause = StallCause::kMemtables;
    // The column family that is the cause. Null: it is not a single one.
    const Keyspace* keyspace = nullptr;
  };

  // What writes must wait for; nullopt: nothing. `large_bytes` as in WaitLimit.
  std::optional<Stall> Obstacle(const Keyspaces& sealing,
                                size_t large_bytes = 0) LISSOM_DB_LOCKED;
  absl::Status WaitForRoom(const Keyspaces& sealing,
                           const WaitLimit& wait_limit);
  absl::Status WaitForMemtables(const Keyspaces& sealing);
  void UpdateThrottle() LISSOM_DB_LOCKED;
  // Tells the listeners if the condition has changed.
  void NoteStallCondition(StallCondition now,
                          const Stall& stall) LISSOM_DB_LOCKED;

  const DbDeps deps_;
  MemtableBudget budget_;
  SpaceAdmission admission_;
  std::atomic<bool> level0_is_full_{false};
  StallCondition stall_condition_ ABSL_GUARDED_BY(db_mutex) =
      StallCondition::kNormal;
  // Of the last event that the condition has become worse.
  StallCause stall_cause_ ABSL_GUARDED_BY(db_mutex) = StallCause::kMemtables;
  std::string stalling_family_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_WRITE_CONTROLLER_H_
