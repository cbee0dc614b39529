// Finds tables that are entirely dead. An edit alone removes them, without
// reading them, so disk space is free again soon after a large range was
// deleted or has expired. The functions here do no I/O.
//
// Range deletes *hide* a table if three things are true:
// - A cover of another table (db/output/covers.h) contains all its keys, and is
//   newer than all its changes. The range deletes of that table also hide
//   everything that this one hides in deeper levels. Several tables may form
//   one cover together (JoinedCovers).
// - The table with the cover is in the version, so the range deletes are
//   durable. If only the memory or a log had them, a power cut could lose them
//   together with the keys.
// - No snapshot sees the table without the range deletes. A running
//   CompactRange counts as a snapshot (ManualCompaction::old_through).
//
// A table has *expired* as a whole if
// - all its values have expired for all readers;
// - no older table that stays has keys in its span. An expired value still
//   hides older versions, which may not have expired;
// - no snapshot is older than its newest change. A transaction finds its
//   conflicts by such changes.
//
// A journal is appended in key order, and range deletes remove its front. Its
// tables need no rewrite: each one is removed whole when the deletes have
// passed it. So the deletes wait for that.
//
//   L0       [c..f) [f..h)             [s-z]     two ranges, and new entries
//   L6           [e--------k]  [l-r]
//
// A *range table* is a table of level 0 that only deletes one range of keys. A
// flush writes one if the new entries follow its range deletes
// (db/output/flush_job.h). Only the oldest 16 count, to limit the cost.
#ifndef LISSOM_DB_COMPACTION_DEAD_TABLES_H_
#define LISSOM_DB_COMPACTION_DEAD_TABLES_H_

#include <span>
#include <vector>

#include "db/compaction/rules.h"

namespace lissom {

// Returns the plan that removes hidden or expired tables of one level; nullopt
// if there are none that no running plan uses. It comes before all other plans,
// because they would read these tables.
MaybePlan RemoveDeadTables(const PlanSearch& search);

// May the plan remove its tables, as far as the tree says? Expired ones may be
// removed at their last_expiry.
bool MayRemove(const CompactionPlan& plan);

// Returns the time from which the table should be compacted or removed because
// its values expire; kNeverExpires if there is none. At least one value has
// expired then, and usually a third of them.
ExpiryTime ExpiryDueAt(const TableMetadata& table);

// Returns a sequence at which more tables may be hidden: when no snapshot is
// older any more. kMaxSequence: no hidden table waits for a snapshot.
SequenceNumber HiddenFrom(const Version& version,
                          std::span<const SequenceNumber> snapshots);

// Returns the covers that several range tables form together, if each one
// continues the one before it.
std::vector<Cover> JoinedCovers(const Version& version);

// Returns the range tables that should wait: they overlap other tables, and
// range tables have deleted the front of each of those. None waits if together
// they keep a quarter of the tree's bytes in use (hidden_bytes.h).
Version::Level FrontDeletes(const Version& version);

// All covers of a version, which must outlive this. Make it once for many
// tables, because it joins covers. Immutable.
class VersionCovers {
 public:
  explicit VersionCovers(const Version& version);

  // Returns a cover over the table; nullptr if there is none. It lives as long
  // as this object.
  const Cover* Over(const TableMetadata& table) const;

  // Calls visit(cover) for each of them.
  template <typename Visit>
  void ForEach(Visit visit) const {
    for (int n = 0; n < Version::kLevels; ++n) {
      for (const auto& table : version_.range_delete_tables(n)) {
        for (const Cover& cover : table->meta().covers) visit(cover);
      }
    }
    for (const Cover& cover : joined_) visit(cover);
  }

 private:
  const Version& version_;
  const std::vector<Cover> joined_;
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_DEAD_TABLES_H_
