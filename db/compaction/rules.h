// The rules that choose the next compaction. Each rule returns a plan that is
// free (plan_maker.h), or leaves the choice to the rules after it. rules.cc has
// the list, and README.md has a summary.
//
// The rules use only the metadata of the tree, and no I/O or clock. The same
// PlanSearch always gives the same plan, and no rule depends on another one.
//
// Repeated compactions come to an end, because each plan takes a table to a
// deeper level, leaves fewer tables, or removes the cause for which it was
// picked. A division halves the cost of what follows. Rewrites for `ttl` are
// the exception if they take longer than `ttl`. They end only with
// Conditions::rewrites_until.
#ifndef LISSOM_DB_COMPACTION_RULES_H_
#define LISSOM_DB_COMPACTION_RULES_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "db/compaction/fit_plan.h"
#include "db/compaction/manual_compaction.h"
#include "db/compaction/plan_maker.h"

namespace lissom {

// The state of the database at the time of a search.
struct CompactionConditions {
  absl::Duration now;                      // Clock::Monotonic().
  absl::Time wall = absl::InfinitePast();  // Clock::Now(); for `ttl`.
  // The oldest sequence at which a reader may read: the visible sequence if
  // there is no snapshot. 0: unknown; then tombstones of the last level stay.
  SequenceNumber oldest_snapshot = 0;
  // Includes what the running plans of all column families will use.
  CompactionSpace space = {};
  uint64_t left_by_reads = 0;  // Plans for reads leave this much of it.
  // All sequences at which a reader may read, ascending; the last one stands
  // for now (SnapshotList::ForJob). Empty: unknown; then tables that range
  // deletes hide stay.
  std::vector<SequenceNumber> snapshots = {};
  // The running plans of all column families, which share the disk, and the sum
  // of their budgets. The copies of ingestions count as plans.
  int running = 0;
  uint64_t running_budget = 0;
  // SnapshotList::ExpiredForAll. 0: unknown; then expired values stay.
  ExpiryTime expired_by = 0;
  // May a plan have shortcuts (shortcuts.cc)? It then takes longer, and runs in
  // one thread.
  bool allows_shortcuts = false;
  SequenceNumber newest_snapshot = kMaxSequence;  // 0: there is none.
  // An idle database picks plans as if space were at least so short.
  double idle_shortage = 0;
  // Tables of the last level that become old after this time are not due yet.
  absl::Time rewrites_until = absl::InfiniteFuture();
  // A running plan pauses for the next one, which must therefore help level 0.
  bool interrupts = false;
  // The disk has plenty of space, and nobody waits for the end of all work.
  bool allows_postponing = false;
  // The memory for the tables' lists of blob files, for each byte on the disk.
  double blob_list_share = 1;
  size_t max_open_files = SIZE_MAX;

  // Does every reader see the newest change of the table?
  bool AllSee(const TableMetadata& table) const {
    return table.largest_sequence <= oldest_snapshot;
  }
};

// What the scheduler remembers for the rules. It is only in memory.
struct RuleState {
  // Damaged files that a compaction has found. No plan may use them.
  std::set<uint64_t> quarantined;
  Patience patience = {};
};

// One search for the next plan, with everything that a rule may look at. The
// references must outlive it.
struct PlanSearch : PlanMaker {
  PlanSearch(std::shared_ptr<const Version> version,
             const ColumnFamilyOptions& options, Claims claims,
             const CompactionConditions& current, const RuleState& remembered);

  // Has level 0 reached its slowdown trigger? Postponed tables count, because
  // they bring it closer to the stop trigger.
  bool Level0IsLong() const;
  // Has level 0 been due for several flushes?
  bool Level0IsOverdue() const;
  // Is it overdue although no plan runs? Then the disk has no space for its
  // compaction, or a damaged table blocks it.
  bool Level0IsStuck() const { return running == 0 && Level0IsOverdue(); }
  // Does the table wait at the front of a journal (dead_tables.h)?
  bool Waits(const TablePtr& table) const;
  // A merge within level 0 writes at most this much: the disk must have space
  // to compact its table later.
  uint64_t MaxMergedBytes() const { return conditions.space.max_budget / 4; }

  const CompactionConditions& conditions;
  const Version::Level front_deletes;

  // The scheduler sets these.
  CompactionSpace space;  // What the running plans leave.
  std::span<const std::shared_ptr<ManualCompaction>> requests;
  int running = 0;  // The plans of this column family.
  bool may_split = false;
  bool may_trim = false;
};

// The kinds of rules. They are bits, so that a search can be limited to some.
enum RuleKinds : unsigned {
  kRemovalRules = 1,  // Their plans need no disk space.
  kAwaitedRules = 2,  // A caller waits for their plans.
  kDueRules = 4,      // If their plan does not fit, the disk counts as full.
  kOtherRules = 8,    // If their plan does not fit, the search continues.
  kAllRules = 15,
};

// Returns the plan of the first rule of these kinds that has one. It fits on
// the disk. If there is none, `too_large` is the first requested or due plan
// for which space is lacking.
struct Choice {
  MaybePlan plan = std::nullopt;
  MaybePlan too_large = std::nullopt;
};
Choice PickPlan(PlanSearch& search, unsigned kinds);

// When a plan may become due although the tree stays the same.
struct PickAgain {
  // When no reader reads at an older sequence than this. kMaxSequence: no plan
  // waits for a snapshot.
  SequenceNumber snapshot = kMaxSequence;
  // At this time, which is later than the present.
  absl::Time time = absl::InfiniteFuture();
};
PickAgain WhenToPickAgain(const Version& version,
                          const ColumnFamilyOptions& options,
                          const CompactionConditions& conditions);

// The rules of level_rules.cc keep the tree in shape.
MaybePlan CompactDueLevel(const PlanSearch& search);
MaybePlan CompactForReads(const PlanSearch& search);
MaybePlan MergeStuckLevel0(const PlanSearch& search);
MaybePlan MergeSmallTables(const PlanSearch& search);

// The rules of space_rules.cc remove data that nobody needs any more.
MaybePlan ReclaimGarbage(const PlanSearch& search);
MaybePlan SplitHugeTable(const PlanSearch& search);
MaybePlan MeasureRangeDeletes(const PlanSearch& search);

// If the tables of level 0 overlap more than this many times their own bytes in
// the output level, they are merged within level 0 instead.
inline constexpr double kMaxBelowLevel0 = 10;

// Returns the target size of a table on a disk that suits those of
// `max_table_bytes`. Jobs and MergeSmallTables must agree, or they undo each
// other's work.
uint64_t TargetWithin(const ColumnFamilyOptions& options,
                      uint64_t max_table_bytes);

// A merge of small tables writes one table, so this removes inputs until that
// is not too large for the disk.
void LimitSmallTables(const PlanSearch& search, CompactionPlan& plan);

// How many of the ascending `snapshots` do not see `sequence`. It can only
// fall.
size_t SnapshotsBefore(SequenceNumber sequence,
                       std::span<const SequenceNumber> snapshots);

// Returns when the data must be erased that was deleted at `time`.
absl::Time ErasureDueAt(const ColumnFamilyOptions& options, uint64_t time);
// Returns the part of `wanted` that these readers make the table keep.
Erasure KeptIn(const TableMetadata& table, Erasure wanted,
               std::span<const SequenceNumber> snapshots, ExpiryTime expired);

// Adds shortcuts (shortcuts.cc) if they will probably save work, and raises the
// budget by their tables. The plan stays free, and its budget stays within
// `target_budget`. Cost: it sorts the tables that the plan overlaps in two
// levels. Requires: the plan is free, and has not begun.
void AddShortcuts(const PlanMaker& maker, uint64_t target_budget,
                  CompactionPlan& plan);

// --- blob_picker.cc says which blob files are emptied ---

// Returns a plan that is free and fits, if one is due. Files in quarantine are
// left alone. Cost: constant if none is due; otherwise it looks at all blob
// files and their uses.
MaybePlan CollectBlobGarbage(const PlanSearch& search);

// Have the dead bytes grown so far that their plans should come before those
// that are due by size? Otherwise steady writes would leave them no turn.
bool IsBlobGarbageUrgent(const PlanSearch& search);

// Returns when the first blob file must be emptied to erase its remains.
absl::Time BlobErasureDueAt(const ColumnFamilyOptions& options,
                            const BlobSet& blobs);

// Lets a plan that fits merge the blob files of its tables, and adds their
// values to its budget. It does so only if the disk has ample space, because a
// greater depth costs only memory and the time of scans.
void MergeBlobFiles(const PlanSearch& search, CompactionPlan& plan);

// Returns a free plan that merges the scattered values of a table of the last
// level, unless the table has more than ten times their size.
MaybePlan PlanForScatteredValues(const PlanSearch& search,
                                 const TablePtr& table);

// Returns the blob files, ascending, that a CompactRange of these keys empties.
// Its tables must have been compacted before.
std::vector<uint64_t> BlobFilesOfRange(const Version& version,
                                       const ColumnFamilyOptions& options,
                                       std::optional<std::string_view> begin,
                                       std::optional<std::string_view> end);

// --- skipped_range.cc compacts what reads lose time on ---

// Returns the time of the plan if it merges `tables` (merge_cost.h), and moves
// the values of its emptied blob files.
uint64_t TimeOfPlan(const PlanSearch& search, const CompactionPlan& plan,
                    const Version::Level& tables);

// Returns a free plan that removes tombstones of the table, if skipping them
// has taken at least `min_score` times as long as the plan. It is a division if
// that is much cheaper.
MaybePlan PlanForTombstones(const PlanSearch& search, int level,
                            const TablePtr& table, double min_score);

// Tells the tables that a successful plan has left in `after` what reads have
// lost on their predecessors, and where.
void HandLostTimeOn(const CompactionPlan& plan, const Version& after);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_RULES_H_
