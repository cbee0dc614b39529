// CompactionPlan says which tables are compacted, and into which level. A
// picker makes it, and a compaction job runs it. It is a value. It keeps the
// Version for which it was made, so that the files of this Version are not
// deleted.
//
// There are six kinds of plans. CheckPlan checks their invariants.
//   down      From a level to a deeper one.
//     - `inputs` include every table of the start level that is between two of
//       them. In level 0, they include every older table that shares keys with
//       one of them. So no older entry stays above a newer one.
//     - `overlapping` has all tables of the output level within the range of
//       the inputs.
//     - No level between the start level and the output level has a table.
//   rewrite   The start level is also the output level, and it is below level
//             0. The tables are written again in their level. The rule for
//             `inputs` is the same.
//   merge     The start level and the output level are level 0. Tables that are
//             consecutive in age become one table, so that reads search fewer
//             tables. A division makes up to three (skipped_range.cc).
//   trim      The first keys of one ingested table are written again in its
//             level, and the others stay in its file (table_trim.h).
//   remove    Range deletes hide the tables from all readers, or all their
//             values have expired. They are removed without being read
//             (dead_tables.h).
//   measure   Estimates what the range deletes of the tables hide
//             (hidden_bytes.h). It has no edit, and does not count as a
//             compaction.
//
// Plans of the first two kinds run in steps (steps.h), each a plan of its own.
// The step of a shortcut (shortcuts.cc) passes the base level: it merges all
// tables that this level has in its range, too, and writes into the next one.
#ifndef LISSOM_DB_COMPACTION_COMPACTION_H_
#define LISSOM_DB_COMPACTION_COMPACTION_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/output/table_cuts.h"
#include "db/version/version.h"

namespace lissom {

struct CompactionPlan {
  enum class Kind {
    kMerge,  // Its levels say whether it goes down, rewrites or merges.
    kMove,   // Down, but it only assigns the inputs to the output level.
    kTrim,   // The output level of these three is that of the inputs.
    kRemove,
    kMeasure,
  };
  enum class Reason {  // ReasonName has them in the same order.
    kLevel0Count,      // Level 0 has too many tables.
    kLevelSize,        // The start level is larger than its target.
    kTombstones,       // A table has many tombstones, or reads skip them often.
    kAge,              // The table is older than ColumnFamilyOptions::ttl.
    kSmallTables,      // Neighbours are much smaller than a table should be.
    kManual,           // A call of CompactRange requested it.
    kSpace,            // Disk space is short, and this plan frees some.
    kRangeDelete,      // Range deletes hide the tables, or much of them.
    kExpiry,       // The values of the tables have expired, or many of them.
    kBlobGarbage,  // The tables refer to blob files that are mostly dead.
    kFilter,       // Snapshots that kept values from the filter are gone.
    kReads,        // Reads have lost much time on this extra sorted run.
    kErasure,      // Deleted data must leave the disk now.
  };

  std::shared_ptr<const Version> version;
  Kind kind = Kind::kMerge;
  Reason reason = Reason::kLevel0Count;
  double score = 0;  // Of the start level (DueLevel). 0: not due by size.
  int start_level = 0;
  int output_level = 0;
  Version::Level inputs;        // Tables of the start level, in its order.
  Version::Level overlapping;   // Tables of the output level, in its order.
  Version::Level grandparents;  // Tables of the next level, within the range.
  TableCuts cuts;

  // The user key at which the last step has ended, and the one at which this
  // step ends at the latest. nullopt: there is no such step, or no limit.
  std::optional<std::string> begin;
  std::optional<std::string> end;

  // A range of keys that is compacted into the level below the output level.
  struct Shortcut {
    std::optional<std::string> begin;  // As those of a step.
    std::optional<std::string> end;
    Version::Level tables;  // All that it overlaps there.
  };
  // Those that are left, in the order of their keys. Only a step can run.
  std::vector<Shortcut> shortcuts;
  // In the step of a shortcut, `overlapping` begins with this many tables of
  // the level above the output level. 0 in all other plans.
  size_t passed = 0;

  // Set by the scheduler: the disk space that the plan may use in addition to
  // its tables, the plan's id, and a flag that cancels it, or null. The flag is
  // relaxed: if it is seen late, only work is wasted.
  uint64_t budget = UINT64_MAX;
  uint64_t id = 0;
  std::shared_ptr<const std::atomic<bool>> cancelled;

  bool is_requested = false;  // It belongs to a call of CompactRange.

  // Also set by the scheduler: there may be no space for tables that grow.
  bool has_little_space = false;
  bool splits = false;  // It splits a table that is too large for the disk.
  bool is_try = false;  // It is not sure to fit (TryPlan).

  // How much of each input is read at once. With reads of this size, a disk
  // reaches its full throughput.
  size_t readahead_bytes = size_t{1} << 20;

  // Blob files, ascending. The values that the tables have in the former move
  // out of them (blob_picker.cc). Those in the latter are not read, even for a
  // merge operator or a filter.
  std::vector<uint64_t> emptied_blob_files;
  std::vector<uint64_t> damaged_blob_files;
  Erasure erasure;  // What its call of CompactRange must erase.

  bool stays_in_level() const { return start_level == output_level; }
  bool moves() const { return kind == Kind::kMove; }
  bool removes() const { return kind == Kind::kRemove; }
  bool measures() const { return kind == Kind::kMeasure; }
  // True if the plan reads and writes no tables.
  bool is_only_an_edit() const { return moves() || removes(); }
  // True if the outputs are not cut at the target size of a table.
  bool wants_few_tables() const {
    return output_level == 0 || reason == Reason::kSmallTables;
  }
  // Returns the level of overlapping[index].
  int LevelOfOverlapping(size_t index) const {
    return index < passed ? output_level - 1 : output_level;
  }
  Version::Level tables() const;  // `inputs`, `overlapping`, then shortcuts'.
  KeySpan span() const;           // Of these tables.
  // The sorted runs of a step, with their levels: each table of level 0
  // is one, and all tables of a deeper level together are one.
  std::vector<std::pair<int, Version::Tables>> runs() const;
  // Of inputs and overlapping. For a trim: about what it takes off its input.
  uint64_t input_bytes() const;
  uint64_t input_entries() const;  // Of inputs and overlapping.
  // An upper limit, except that merges are assumed to meet average values.
  uint64_t moved_blob_bytes() const;
  // The earliest first_expiry and the latest last_expiry of the tables that the
  // plan merges or finds expired. 0: they have no puts with expiry.
  std::pair<ExpiryTime, ExpiryTime> expiries() const;
};

using MaybePlan = std::optional<CompactionPlan>;
using TablePtr = std::shared_ptr<const TableFile>;

// How compactions read single blocks.
inline constexpr TableReadOptions kCompactionReads = {
    .fill_cache = false,
    .io = {.kind = IoContext::Kind::kTable,
           .priority = IoContext::Priority::kCompaction}};

// kInternal: the plan breaks an invariant. Running it would lose keys or bring
// old versions back. Cheap: it only compares the first and last keys of tables.
absl::Status CheckPlan(const CompactionPlan& plan);

// Returns "level0-count", "level-size" and so on, for logs.
std::string_view ReasonName(CompactionPlan::Reason reason);

// Returns, for example, "compact 7 5 L0 + 3 L1 -> L1", "move 7 L1 -> L2",
// "rewrite 7 L6", "merge 7 5 4 L0" or "remove 7 L6".
std::string DebugString(const CompactionPlan& plan);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_COMPACTION_H_
