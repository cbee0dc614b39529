// MemtableBudget accounts for the memtables of a database. It decides which of
// them are sealed and when, and it says whether there is room for more.
// MemtableSealer does the sealing, and Backpressure does all the waiting.
//
//   reason                                   what is sealed
//   a memtable is full                       that memtable
//   the active memtables use too much        the largest ones
//   the WALs exceed max_total_wal_size       those that need the oldest WAL
//   another database needs memory            the largest ones
//   a flush would free space or save time    the requested one (FlushTriggers)
//
// The leader of the writes seals memtables for the first three reasons, before
// it writes. No write waits for the last two: they are requests, which a task
// carries out if no write comes first.
//
// The memtables of all column families have two limits:
//
// - The share of the database, if it has several families. Half of it is for
//   active memtables, and half for those that are being flushed. If there are
//   many active ones, they may use 75%.
// - The limit of all databases that share their memory (MemtableMemory).
//
// Threads: thread-safe, except for the functions that are for the leader. The
//   leader must not hold the database's mutex when it calls them.
#ifndef LISSOM_DB_CONTROL_MEMTABLE_BUDGET_H_
#define LISSOM_DB_CONTROL_MEMTABLE_BUDGET_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "db/control/memtable_sealer.h"
#include "db/core/db_deps.h"
#include "db/jobs/flush_manager.h"

namespace lissom {

class MemtableBudget final : public MemtableMemory::Member {
 public:
  static constexpr size_t kNoLimit = SIZE_MAX;

  // What is left of some memory before writes must wait for a flush.
  struct Room {
    size_t bytes = kNoLimit;
    size_t of = kNoLimit;
    // The first half of the memory does not slow writes down.
    double pressure() const {
      return 1 - 2 * static_cast<double>(bytes) / static_cast<double>(of);
    }
  };

  explicit MemtableBudget(const DbDeps& deps)
      : deps_(deps),
        active_(deps.writes.memtables()),
        queue_(deps.flushes.queue()) {}

  // These three are for the leader. The first is WriteOwner::OnGrowth.
  void NoteGrowth();
  // Returns the memtables that must be sealed before `request` is written.
  // Those of stopped families are left out, unless the batch is larger than a
  // memtable. `request` is null if the leader is not a write.
  Keyspaces TakeDue(const WriteRequest* request);
  // Counts what the last write has added. Returns the largest memtables if the
  // database then exceeds its equal share of the shared memory, and either that
  // memory is crowded, or they exceed what its own options allow.
  Keyspaces TakeExcess();

  // Are there so few sealed memtables that these may be sealed, too?
  bool MaySeal(const Keyspaces& sealing) const LISSOM_DB_LOCKED;
  // Is the family's memtable full, but may not be sealed yet? Only the writes
  // to this family have to wait then.
  bool IsStopped(Keyspace& keyspace) const LISSOM_DB_LOCKED {
    return keyspace.active_is_full() && !MaySeal({&keyspace});
  }
  // The leader has left the memtable of such a family as it is.
  void NoteStopped() LISSOM_DB_LOCKED;
  // Do the memtables that are being flushed need so much memory that all writes
  // must wait? Every flush ends at some time, and the wait with it.
  // `large_bytes` as in WaitLimit.
  bool FlushesHoldTooMuch(size_t large_bytes) const LISSOM_DB_LOCKED;
  Room RoomOf(const Keyspace& keyspace) const LISSOM_DB_LOCKED {
    return RoomOf(keyspace, ActiveBytes());
  }

  // Has the memtable with this id sealed soon, if it is still active.
  void RequestSeal(uint32_t family, uint64_t memtable_id) LISSOM_DB_LOCKED;
  // The memtables that were requested, and are not sealed yet.
  Keyspaces Requested() LISSOM_DB_LOCKED;
  // As in MemtableMemory::Member.
  void FlushSoon() override;

  // Call the first one after a seal, the second one when a flush may have
  // ended, and the third one after a family was dropped.
  void NoteSealed() LISSOM_DB_LOCKED;
  void NoteShape() LISSOM_DB_LOCKED;
  void ReportActiveBytes() LISSOM_DB_LOCKED {
    deps_.memory.StillHolds(*this, CountActiveBytes());
  }

 private:
  // The first one is quick, but still counts the memtables of a running seal.
  size_t ActiveBytes() const LISSOM_DB_LOCKED;
  size_t CountActiveBytes() const LISSOM_DB_LOCKED;
  bool ExceedsEqualShare() const LISSOM_DB_LOCKED;
  bool FlushesHoldTheirPart(size_t active_bytes) const LISSOM_DB_LOCKED;
  Room RoomOf(const Keyspace& keyspace,
              size_t active_bytes) const LISSOM_DB_LOCKED;
  void UpdatePressure() LISSOM_DB_LOCKED;

  Keyspaces Largest() const LISSOM_DB_LOCKED;
  void AddKeepersOfWals(Keyspaces* due) LISSOM_DB_LOCKED;
  Keyspaces RequestedWithRoom() LISSOM_DB_LOCKED;
  void SealRequested(bool more) LISSOM_DB_UNLOCKED;

  void PrepareHugePage() LISSOM_DB_LOCKED;
  void KeepMemory() LISSOM_DB_LOCKED;
  void WatchKeptMemory() LISSOM_DB_LOCKED;

  const DbDeps deps_;
  const ActiveMemtables& active_;
  const FlushQueue& queue_;
  bool seal_largest_ = false;      // Only the leader uses it.
  std::weak_ptr<void> preparing_;  // Expires with the task of PrepareHugePage.
  // The id of the requested memtable of each family.
  std::map<uint32_t, uint64_t> requested_ ABSL_GUARDED_BY(db_mutex);
  bool has_timer_ ABSL_GUARDED_BY(db_mutex) = false;  // For SealRequested.
  // The size of all active memtables together at which the largest ones must be
  // sealed, if there are several column families.
  size_t max_active_bytes_ ABSL_GUARDED_BY(db_mutex) = kNoLimit;
  // For active and sealed ones together, if there are many.
  size_t max_bytes_ ABSL_GUARDED_BY(db_mutex) = kNoLimit;
  uint64_t flushes_seen_ ABSL_GUARDED_BY(db_mutex) = 0;  // By NoteShape.
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_MEMTABLE_BUDGET_H_
