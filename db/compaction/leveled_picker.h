// The leveled policy chooses the tables to compact next. It uses only the
// metadata of the tree, and no I/O or clock. The same tree, options, context
// and state always give the same plan.
//
// These are the rules, in their order. Those from 4 on do not apply while a
// level that is due by size waits for running plans.
//   1. Skipped tombstones. If reads have spent more time on skipping the
//      tombstones of a table than a compaction would take, the table is
//      compacted into the next level, from level 0, too. In the last level it
//      is rewritten. Its score must be at least as high as that of rule 2. The
//      table waits while a snapshot is older than its newest entry, because
//      then some tombstones would stay. If the skips are in a small part of
//      what the table overlaps, only that range is compacted (skipped_range.h).
//      For that, all of level 0 is merged, as long as rule 3 would do so.
//   2. Size. The level with the highest score comes first (its tables or bytes,
//      divided by its target, see level_targets.h). Tables that a running plan
//      takes to a deeper level do not count. From level 0, the policy takes the
//      oldest table and all tables that share keys with it. From a deeper
//      level, it takes the table that overlaps the fewest bytes of the next
//      level for each byte of its own. Each tombstone counts as if it also had
//      the size of the entry that it will remove. If tables are equal, the next
//      one after the last compacted table comes first, so that each of them has
//      its turn. Tables of level 0 that overlap nothing below pass the range
//      deletes that wait at the front of a journal (front_deletes.h).
//   3. Merges within level 0. The newest tables of level 0 become one table if
//      level 0 is long and running plans block the base level, or if the tables
//      that level 0 overlaps there have more than ten times its bytes (with the
//      entries that its tombstones will remove). Tables are added as long as
//      one more table does not raise the bytes written per table removed, and
//      their range deletes fit into one table.
//   4. Expiry. A table of which a third has expired for all readers is
//      rewritten, or compacted into the base level if it is in level 0
//      (expired_tables.h). The deepest level comes first, because its expired
//      values need no tombstones.
//   5. Hidden bytes. A table with range deletes is compacted into the next
//      level, from level 0, too, if the inputs hide at least a quarter as many
//      bytes as the compaction reads (hidden_bytes.h). An input counts only if
//      no snapshot is older than its newest change. Those that wait at the
//      front of a journal start no compaction.
//   6. Tombstones. A table below level 0 is compacted into the next level if at
//      least a quarter of its entries are tombstones. The table with the
//      largest number of tombstones comes first. In the last level the table is
//      rewritten, but only if no snapshot prevents the removal of any of its
//      tombstones. So a table is rewritten only once, and a table that a
//      snapshot needs waits until the snapshot is released. The range deletes
//      of a table count as 1000 tombstones each if they hide whole tables, and
//      otherwise as one. A table with range deletes waits for snapshots in
//      every level, and in the last level one range delete is enough. If
//      reads skip its tombstones, a table may be divided as in rule 1.
//   7. Age. A table whose entries are older than `ttl` is compacted into the
//      next level, until its entries are in the last level. With a compaction
//      filter it is rewritten there, too, and is then new. The oldest table
//      comes first.
//   8. Small tables. At least four neighbours of a level below 0 become one
//      table if together they have at most a quarter of the target size of a
//      table, and at least twice as many entries as the largest of them.
// Repeated compactions come to an end: rules 1, 5, 6 and 7 only take tables to
// deeper levels, or remove all tombstones of a table in the last level, rule 8
// leaves fewer tables, and rule 4 leaves no expired values. The rewrites of
// rule 7 are the exception if they take longer than `ttl`. They end only with
// PickContext::rewrites_until. The tables of a division begin without skips.
#ifndef LISSOM_DB_COMPACTION_LEVELED_PICKER_H_
#define LISSOM_DB_COMPACTION_LEVELED_PICKER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "db/compaction/compaction.h"
#include "db/compaction/level_targets.h"
#include "db/compaction/plan_maker.h"
#include "db/version/version.h"
#include "lissom/options.h"

namespace lissom {

// If level 0 cannot be compacted into the base level, its tables are merged
// with each other when it has this many tables more than its trigger.
inline constexpr int kLevel0ExtraTables = 2;

// What the policy remembers between plans. It is only in memory.
struct LeveledPickerState {
  // Damaged tables that a compaction has found. No plan may use them.
  std::set<uint64_t> quarantined;
  // For each level, the largest user key of the last plan that was due by size.
  std::map<int, std::string> last_key;
  // For each level, the samples of a division whose range has yet to go down.
  std::map<int, std::vector<std::string>> divided = {};
};

// What the policy must know besides the tree.
struct PickContext {
  Claims claims;  // Of the running plans.
  // No reader reads at an older sequence, now or later. 0: unknown.
  SequenceNumber oldest_snapshot = 0;
  absl::Time now = absl::InfinitePast();  // The wall clock, for ages.
  // Values up to this time have expired for all readers. 0: unknown.
  ExpiryTime expired_by = 0;
  SequenceNumber newest_snapshot = kMaxSequence;  // 0: there is none.
  // A merge within level 0 writes at most this much: the disk must have space
  // to compact its table later.
  uint64_t max_merged_bytes = UINT64_MAX;
  std::span<const SequenceNumber> snapshots = {};  // Ascending.
  // Tables of the last level that become old after this time are not due yet.
  absl::Time rewrites_until = absl::InfiniteFuture();
  uint64_t max_table_bytes = UINT64_MAX;
};

// Returns the target size of a table on a disk that suits those of
// `max_table_bytes`. Jobs and rule 8 must agree, or they undo each other's
// work.
uint64_t TargetWithin(const ColumnFamilyOptions& options,
                      uint64_t max_table_bytes);

// Returns the next compaction, and updates `state`. Returns nullopt if none is
// due, or if running plans or tables in quarantine block those that are due.
std::optional<CompactionPlan> PickLeveledCompaction(
    std::shared_ptr<const Version> version, const ColumnFamilyOptions& options,
    const PickContext& context, LeveledPickerState& state);

// When a plan may become due although the tree stays the same.
struct PickAgain {
  // When no reader reads at an older sequence than this. kMaxSequence: no plan
  // waits for a snapshot.
  SequenceNumber snapshot = kMaxSequence;
  // At this time, which is later than `now`.
  absl::Time time = absl::InfiniteFuture();
};
PickAgain WhenToPickAgain(const Version& version,
                          const ColumnFamilyOptions& options,
                          const PickContext& context);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_LEVELED_PICKER_H_
