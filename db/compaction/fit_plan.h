// FitPlan reduces a compaction to the free disk space. The functions here do no
// I/O.
//
// A compaction writes its outputs before its inputs can be deleted. So it needs
// about as many free bytes as it reads. If there are fewer, FitPlan takes fewer
// inputs, and gives the plan a budget for its steps (steps.h). Each step frees
// the tables of the output level that it has replaced. So a plan needs free
// space for its inputs and for one of those tables, not for all of them.
//
// If no plan is sure to fit, TryPlan may return one that will probably write
// little, because it has many tombstones. On a full disk this is necessary: a
// delete frees space only when its tombstone is merged with the entries that it
// hides.
#ifndef LISSOM_DB_COMPACTION_FIT_PLAN_H_
#define LISSOM_DB_COMPACTION_FIT_PLAN_H_

#include <cstdint>

#include "db/compaction/compaction.h"

namespace lissom {

// The bytes on disk that compactions may use in addition to the tables that
// they read.
struct CompactionSpace {
  // Plans are reduced until they fit into this.
  uint64_t target_budget = UINT64_MAX;
  // The free bytes. If no plan fits into `target_budget`, the smallest one may
  // use them.
  uint64_t max_budget = UINT64_MAX;
  // How short space is, from 0 (not at all) to 1 (writes wait for it).
  double shortage = 0;
  // Writes wait, and puts are refused if no compaction is left.
  bool writes_wait = false;
  // Then values up to this time are removed however few they are. It does not
  // follow the clock, because such compactions would never end.
  ExpiryTime expired_by = 0;
  // The part of `max_budget` that is reserved for plans that MayBorrow.
  uint64_t lendable = 0;
  uint64_t max_table_bytes = UINT64_MAX;  // See TargetWithin.
};

// May the plan take space from the reserve? Not if it only keeps the tree in
// shape, and has no deletes.
bool MayBorrow(const CompactionPlan& plan);

// The sizes from which it follows how much space the next step of a compaction
// may need, in any of several trees.
class StepSize {
 public:
  void Add(const Version& version);
  // With this much space, every table can be compacted and every blob file can
  // be emptied. `flush_bytes`: the size of a table that level 0 will get.
  uint64_t bytes(uint64_t flush_bytes) const;
  uint64_t largest_table() const { return largest_table_; }
  // The most that is live in any automatic blob file.
  uint64_t automatic_bytes() const { return automatic_bytes_; }

 private:
  uint64_t largest_table_ = 0;
  uint64_t automatic_bytes_ = 0;
  uint64_t input_bytes_ = 0;
  uint64_t table_bytes_ = 0;  // Of the largest table below level 0.
};

// Returns the max bytes that the plan writes if it runs without steps.
uint64_t BytesNeeded(const CompactionPlan& plan);

// Returns the plan, with fewer inputs if necessary, and with the budget that it
// may use; nullopt if not even the smallest number of inputs fits.
MaybePlan FitPlan(const CompactionPlan& plan, const CompactionSpace& space);

// Returns the plan if each of its steps will probably fit; otherwise
// nullopt. The compaction may still find the disk full.
MaybePlan TryPlan(const CompactionPlan& plan, const CompactionSpace& space);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_FIT_PLAN_H_
