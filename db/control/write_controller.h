// WriteController makes room in the memtables: the leader of the write queue
// calls it to seal memtables that are full, or that a flush was asked for.
//
// The leader waits only for limits of the whole database, such as its memory,
// because all writes wait behind it. If only one column family has no room, its
// writes are sent back to Backpressure, and wait outside the queue.
//
// Threads: thread-safe. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_WRITE_CONTROLLER_H_
#define LISSOM_DB_CONTROL_WRITE_CONTROLLER_H_

#include "absl/status/status.h"
#include "db/control/backpressure.h"
#include "db/control/memtable_budget.h"
#include "db/control/memtable_sealer.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/flush_manager.h"

namespace lissom {

using WriteControllerDeps =
    DepsOn<part::Writes, part::State, part::Flushes, part::Sealer>;

class WriteController {
 public:
  WriteController(const WriteControllerDeps& deps, MemtableBudget& budget,
                  Backpressure& backpressure)
      : deps_(deps), budget_(budget), backpressure_(backpressure) {}

  MemtableBudget& budget() { return budget_; }
  Backpressure& backpressure() { return backpressure_; }

  // As WriteOwner::MakeRoom; a caller without a request is not sent back. This,
  // SealChanged and Seal are for the leader.
  absl::Status MakeRoom(bool seal, const WaitLimit& wait_limit,
                        const WriteRequest* request = nullptr);
  // Call this after the write of a batch that is larger than the database's
  // equal share of the memory, because no further write may come that would
  // count it and wait. Becomes the leader, and flushes while the database
  // exceeds that share. Throws no exception.
  void MakeRoomAfterLargeWrite(const WaitLimit& wait_limit);
  // Seals the memtables that have changes: all, or that of one family. Waits
  // until there is room for them.
  absl::Status SealChanged(const Family* only);
  // The same for these, whose active memtables must have changes.
  absl::Status Seal(const Keyspaces& changed, bool more = false);
  // Becomes the leader, and does the same for those with a requested flush.
  absl::Status SealRequested();
  // Those with a requested flush whose memtables may be sealed now.
  Keyspaces RequestedKeyspaces();
  // Waits until the memtable of this family, or of each one, may be sealed.
  // Call it before you lead for such a seal, so that writes continue meanwhile.
  void AwaitRoomToSeal(const Family* only);

 private:
  // Removes the full memtables that cannot be sealed now, and stops the writes
  // to their column families. Returns whether there were any.
  bool StopFamilies(Keyspaces* full);
  absl::Status WaitAndSeal(const Keyspaces& sealing,
                           const WaitLimit& wait_limit);
  absl::Status Wait(const WaitLimit& wait_limit,
                    absl::FunctionRef<bool()> must_wait,
                    const Keyspaces& sealing);

  const WriteControllerDeps deps_;
  MemtableBudget& budget_;
  Backpressure& backpressure_;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_WRITE_CONTROLLER_H_
