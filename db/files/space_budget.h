// The calculation of disk space: from the measured sizes to the reserve, and to
// what each kind of work may take. The functions here have no state and do no
// I/O. The free and the reserved bytes together are divided like this:
//
//   |<------------------ the reserve -------------------->|
//   | for Open | for the flush | for deletes | for a step | the rest |
//                                            |<---- max_budget ----->|
//
// Invariant: work never takes the parts to the left of its own. So whatever
// jobs and admitted writes do, and even if another program takes every free
// byte, the logs can become tables, and the database can be opened.
#ifndef LISSOM_DB_FILES_SPACE_BUDGET_H_
#define LISSOM_DB_FILES_SPACE_BUDGET_H_

#include <cstdint>

namespace lissom {

// The max shortage unless writes wait or max_space_bytes is nearly used up. At
// 1 compactions write much to free little.
inline constexpr double kHighShortage = 0.9;

// All are bytes, except `families`.
struct SpaceSizes {
  uint64_t free = UINT64_MAX;  // On the disk. UINT64_MAX: it is not known.
  uint64_t reserved = 0;
  uint64_t max_reserved = 0;  // The max of `reserved` since Open.
  uint64_t limit = 0;         // max_space_bytes; 0: there is none.

  uint64_t tables = 0;  // With blob files, and files that wait for removal.
  uint64_t logs = 0;
  uint64_t unlogged = 0;  // Of the writes in memtables that are in no log.
  uint64_t manifest = 0;
  uint64_t families = 0;
  uint64_t memtables = 0;
  uint64_t write_buffer = 0;  // The max size of one memtable.
  uint64_t all_buffers = 0;   // And of all together.

  uint64_t flushed = 0;      // What running flushes have written so far.
  uint64_t promised = 0;     // What running compactions and copies may write.
  uint64_t held_step = 0;    // A step that the reserve must hold (frees_space).
  uint64_t blob_step = 0;    // The most that is live in an automatic blob file.
  bool writes_wait = false;  // For space, on the disk or under the limit.
};

// Small entries need up to one and a half times as much space in a table as in
// a log.
constexpr uint64_t BytesToFlush(uint64_t logs) { return logs + logs / 2; }

struct SpaceBudget {
  // The parts of the reserve.
  uint64_t for_open = 0;
  uint64_t for_flush = 0;
  uint64_t for_deletes = 0;
  uint64_t for_step = 0;
  uint64_t reserve() const {
    return for_open + for_flush + for_deletes + for_step;
  }

  // What each kind of work leaves in the reserve, ascending.
  uint64_t flushes_leave = 0;  // And the manifest, which a flush needs.
  uint64_t deletes_leave = 0;
  uint64_t borrowers_leave = 0;  // Compactions that free space.
  uint64_t others_leave = 0;

  // For compactions: see CompactionSpace in db/compaction/fit_plan.h.
  uint64_t target_budget = UINT64_MAX;
  uint64_t max_budget = UINT64_MAX;
  double shortage = 0;
  uint64_t spare_under_limit = UINT64_MAX;
  uint64_t max_table_bytes = 0;  // So that their steps are small.
  // A step counts with at most this, so that one huge table stops no puts.
  uint64_t max_step = 0;

  // Could the writes before the next flush take space that compactions need?
  bool is_tight = false;
};
SpaceBudget BudgetOf(const SpaceSizes& sizes);

// How much more than it needs a reserve takes, so that it seldom has to grow.
uint64_t SurplusOf(uint64_t reserve);

// Returns the bytes that a write takes in the log and in the reserve together.
constexpr uint64_t BytesToWrite(uint64_t bytes) {
  return bytes + BytesToFlush(bytes);
}

struct SpaceDemand {
  uint64_t log_bytes = 0;
  uint64_t table_bytes = 0;  // Of files that an ingestion will copy.
  bool has_put = true;
  uint64_t step = 0;  // Of the next compaction, which must still fit.
  // Waiting has not helped these deletes, so they leave compactions nothing.
  bool is_last_resort = false;
};
struct SpaceFit {
  uint64_t lacking = 0;    // So many more bytes must be free for the write.
  uint64_t allowance = 0;  // So many more may follow it without a new look.
};
SpaceFit FitOf(const SpaceSizes& sizes, const SpaceDemand& demand);

// Returns how many bytes kept logs (kept_logs.h) may have, so that they neither
// slow writes down nor take the space of compactions. They have `kept` now,
// which sizes.tables does not include.
uint64_t SpaceForKeptLogs(const SpaceSizes& sizes, uint64_t kept);

// Returns how close the tables are to the limit: 0 where writes begin to be
// slowed down, less below that, and 1 at the limit. Requires: there is one.
double LimitPressure(const SpaceSizes& sizes);

}  // namespace lissom

#endif  // LISSOM_DB_FILES_SPACE_BUDGET_H_
