// Slowdown calculates how long writes are delayed before they reach a limit at
// which they would stop. Backpressure makes them wait for that time.
//
// Near a limit, writes are slowed down to the rate at which the room that is
// left lasts until the next flush or compaction is expected to end:
//
//   cause               the room that is left              measured time
//   memtables           in the last memtable               of a flush
//   level0_files        tables up to the stop trigger      to compact level 0
//   pending_compaction  shrinks from soft to hard limit    to compact level 0
//
// Garbage in blob files is reported as pending_compaction too. It never stops
// writes, but limits them to a multiple of the rate at which it is collected
// (db/compaction/blob_pressure.h). As no stop backs that rate, a large write
// pays for all its bytes, in parts between which other writes get their turn.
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
// Threads: all functions require the database's mutex. None of them waits.
#ifndef LISSOM_DB_CONTROL_SLOWDOWN_H_
#define LISSOM_DB_CONTROL_SLOWDOWN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "db/control/memtable_budget.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"

namespace lissom {

// What a write does to one column family.
struct FamilyShare {
  uint32_t family = 0;
  size_t bytes = 0;      // That it adds to the memtable. 0 for an ingestion.
  bool has_put = false;  // Or a merge. Other changes may free space.
};

class Slowdown {
 public:
  struct Delay {
    StallCause cause = StallCause::kSpaceLimit;
    absl::Duration time = absl::ZeroDuration();
    std::optional<uint32_t> family = {};   // nullopt: it is for the space.
    std::vector<FamilyShare> unpaid = {};  // To be charged after this delay.
  };

  Slowdown(const DbDeps& deps, MemtableBudget& budget)
      : deps_(deps), budget_(budget) {}

  // Returns the delay of a write, and charges its bytes to later writes.
  // kUnavailable: the write has `no_slowdown`, and would have to wait or
  // come closer to a stop.
  absl::StatusOr<Delay> Charge(std::span<const FamilyShare> shares,
                               bool low_pri, bool no_slowdown,
                               absl::Duration now) LISSOM_DB_LOCKED;
  // Is the reason for the delay gone?
  bool IsOver(const Delay& delay, bool low_pri,
              absl::Duration now) LISSOM_DB_LOCKED;
  // The bytes per second to which its writes are slowed down. 0: they are not.
  uint64_t DelayedRate(Keyspace& keyspace) LISSOM_DB_LOCKED;
  // As CompactionManager::WritesWaitFor, but the answer is cached.
  bool WaitsForCompactions(Keyspace& keyspace) LISSOM_DB_LOCKED;

  // The tables or the compactions have changed. Updates the WriteThrottle, and
  // returns the column family whose backlog slows writes down most, or null.
  const Keyspace* NoteShape() LISSOM_DB_LOCKED;
  // Memtables were sealed or flushed.
  void NoteFlushes() LISSOM_DB_LOCKED;

 private:
  struct Rate {
    StallCause cause = StallCause::kMemtables;
    double bytes_per_second = 0;
    bool is_near_stop = true;  // False: only garbage limits the writes.
    double max_bytes = 1e18;   // One charge takes no more of a write.
  };

  // The rate for the writes to a column family. nullopt: there is no limit.
  std::optional<Rate> RateOf(Keyspace& keyspace, bool low_pri,
                             absl::Duration now,
                             bool no_slowdown = false) LISSOM_DB_LOCKED;
  std::optional<Rate> RateNearSpaceLimit() const LISSOM_DB_LOCKED;

  const DbDeps deps_;
  MemtableBudget& budget_;
  // Counts the calls of NoteShape.
  uint64_t shapes_ ABSL_GUARDED_BY(db_mutex) = 1;
  DebtTimer flushes_ ABSL_GUARDED_BY(db_mutex){/*max_removal=*/1};
  Pacer space_pacer_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_SLOWDOWN_H_
