// MemtableBudget keeps the memtables of an open database within their memory:
// the share of all its column families together, and the budget that it may
// share with other databases. It says when a memtable must be sealed early, and
// when writes must wait for a flush. It never waits itself.
//
// With several families, half of the share is for active memtables, and half
// for those that are being flushed. If there are many active ones, they may use
// three quarters.
//
// Threads: the first two functions are for the leader of the writes, which
//   must not hold the database's mutex. The others require the mutex.
#ifndef LISSOM_DB_CONTROL_MEMTABLE_BUDGET_H_
#define LISSOM_DB_CONTROL_MEMTABLE_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "db/core/db_deps.h"
#include "db/jobs/flush_manager.h"

namespace lissom {

using MemtableBudgetDeps =
    DepsOn<part::Options, part::Executor, part::Memory, part::Writes,
           part::State, part::Families, part::Flushes>;

class MemtableBudget {
 public:
  static constexpr size_t kNoLimit = SIZE_MAX;

  explicit MemtableBudget(const MemtableBudgetDeps& deps)
      : deps_(deps), queue_(deps.flushes.queue()) {}

  // As WriteOwner::OnGrowth.
  void NoteGrowth();
  // Has it found that the largest memtables must be sealed? True only once
  // for each time that it has.
  bool TakeSealLargest() { return std::exchange(seal_largest_, false); }

  // Those with a requested flush whose memtables may be sealed now.
  Keyspaces RequestedKeyspaces() LISSOM_DB_UNLOCKED;

  // What is left of some memory before writes must wait for a flush.
  struct Room {
    size_t bytes = kNoLimit;
    size_t of = kNoLimit;
    // The first half of the memory does not slow writes down.
    double pressure() const {
      return 1 - 2 * static_cast<double>(bytes) / static_cast<double>(of);
    }
  };
  Room RoomOf(const Keyspace& keyspace) const LISSOM_DB_LOCKED {
    return RoomOf(keyspace, ActiveBytes());
  }
  // Tells the throttle the highest pressure of all column families.
  void UpdatePressure() LISSOM_DB_LOCKED;
  // These tell the memory that is shared with other databases what has changed.
  void NoteSealed() LISSOM_DB_LOCKED;
  void ReportActiveBytes() LISSOM_DB_LOCKED {
    deps_.memory.StillHolds(deps_.member, CountActiveBytes());
  }
  void NoteShape() LISSOM_DB_LOCKED;
  // Do the memtables of all databases exceed their common limit, while this
  // database holds more than its equal share of it?
  bool ExceedsEqualShare() const LISSOM_DB_LOCKED;
  // Are there so few sealed memtables that these may be sealed, too?
  bool MaySeal(const Keyspaces& sealing) LISSOM_DB_LOCKED;
  // Do the memtables that are being flushed need so much memory that writes
  // must wait? Every flush ends at some time, and the wait with it.
  // `large_bytes` as in WaitLimit.
  bool FlushesHoldTooMuch(size_t large_bytes) LISSOM_DB_LOCKED;

 private:
  // There are several column families, and the memtables that are being flushed
  // use more than half of the share, or more than the active ones leave. No
  // other may be sealed until a flush has ended.
  bool FlushesHoldTheirPart(size_t active_bytes) const LISSOM_DB_LOCKED;
  // The first one is quick, but still counts the memtables of a running seal.
  size_t ActiveBytes() const LISSOM_DB_LOCKED;
  size_t CountActiveBytes() const LISSOM_DB_LOCKED;
  Room RoomOf(const Keyspace& keyspace,
              size_t active_bytes) const LISSOM_DB_LOCKED;
  void PrepareHugePage() LISSOM_DB_LOCKED;
  void KeepMemory() LISSOM_DB_LOCKED;
  void WatchKeptMemory() LISSOM_DB_LOCKED;

  const MemtableBudgetDeps deps_;
  const FlushQueue& queue_;
  bool seal_largest_ = false;      // Only the leader uses it.
  std::weak_ptr<void> preparing_;  // Expires with the task of PrepareHugePage.
  // The size of all active memtables together at which the largest ones must be
  // sealed, if there are several column families.
  size_t max_active_bytes_ ABSL_GUARDED_BY(db_mutex) = kNoLimit;
  // For active and sealed ones together, if there are many.
  size_t max_bytes_ ABSL_GUARDED_BY(db_mutex) = kNoLimit;
  uint64_t flushes_seen_ ABSL_GUARDED_BY(db_mutex) = 0;  // By NoteShape.
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_MEMTABLE_BUDGET_H_
