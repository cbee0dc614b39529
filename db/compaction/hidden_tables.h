// Finds tables that range deletes hide as a whole. An edit alone removes them,
// without reading them, so disk space is free again soon after a large range
// was deleted. The functions here do no I/O.
//
// Three things must be true of such a table:
// - A cover of another table (db/output/covers.h) contains all its keys, and is
//   newer than all its changes. The range deletes of that table also hide
//   everything that this one hides in deeper levels. Several tables may form
//   one cover together (front_deletes.h).
// - The table with the cover is in the version, so the range deletes are
//   durable. If only the memory or a log had them, a power cut could lose them
//   together with the keys.
// - No snapshot sees the table without the range deletes.
#ifndef LISSOM_DB_COMPACTION_HIDDEN_TABLES_H_
#define LISSOM_DB_COMPACTION_HIDDEN_TABLES_H_

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "db/compaction/compaction.h"
#include "db/compaction/plan_maker.h"
#include "db/version/version.h"

namespace lissom {

// Returns the plan that removes hidden tables of one level; nullopt if there
// are none that no running plan uses. `snapshots` are those of
// SnapshotList::ForJob. If the list is empty, they are unknown, and nothing is
// removed.
std::optional<CompactionPlan> PickHidden(
    std::shared_ptr<const Version> version, const Claims& claims,
    std::span<const SequenceNumber> snapshots);

// Returns a sequence at which PickHidden may find more: when no snapshot is
// older any more. kMaxSequence: no hidden table waits for a snapshot.
SequenceNumber HiddenFrom(const Version& version,
                          std::span<const SequenceNumber> snapshots);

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

#endif  // LISSOM_DB_COMPACTION_HIDDEN_TABLES_H_
