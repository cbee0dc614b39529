// FlushTriggers finds memtables that are worth flushing before they are full,
// and requests their seal from the MemtableBudget:
//
//   range deletes hide large tables, which can be removed after a flush
//   range deletes hide large parts of tables, or of their own memtable
//   iterators have skipped many tombstones
//
// Threads: thread-safe. Only MeasureRangeDeletes reads files, and no other
//   function waits. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_FLUSH_TRIGGERS_H_
#define LISSOM_DB_CONTROL_FLUSH_TRIGGERS_H_

#include <cstdint>
#include <set>

#include "db/control/memtable_budget.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "lissom/write_batch.h"

namespace lissom {

class FlushTriggers {
 public:
  FlushTriggers(const DbDeps& deps, MemtableBudget& budget)
      : deps_(deps), budget_(budget) {}

  // The batch was written. Requests a flush of each family in which its range
  // deletes hide as many bytes of tables as a memtable has. For the other
  // families, a timer calls MeasureRangeDeletes.
  void FlushIfTablesAreHidden(const WriteBatch& batch);
  // Estimates what the range deletes of the active memtables hide, if there are
  // new ones. Requests a flush where it is a quarter of a full memtable. Throws
  // no exception.
  void MeasureRangeDeletes();
  // Reads have lost so much time that a flush of the memtable with
  // this id may be due, or a compaction if `memtable_id` is 0.
  void OnSlowReads(uint32_t family, uint64_t memtable_id);

 private:
  void MeasureLater() LISSOM_DB_LOCKED;
  void Measure(uint32_t family);
  // The tasks of OnSlowReads.
  void CompactSlowTables(uint32_t id);
  void FlushSkippedTombstones(uint32_t family, uint64_t memtable_id);

  const DbDeps deps_;
  MemtableBudget& budget_;
  // The families for MeasureRangeDeletes, and whether its timer is set.
  std::set<uint32_t> unmeasured_ ABSL_GUARDED_BY(db_mutex);
  bool has_timer_ ABSL_GUARDED_BY(db_mutex) = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_FLUSH_TRIGGERS_H_
