// Finds the tables whose space should come back because their values have
// expired. The functions here do no I/O.
//
// A table is removed by an edit alone, without being read, if
// - all its values have expired for all readers;
// - no older table that stays has keys in its span. An expired value still
//   hides older versions, which may not have expired;
// - no snapshot is older than its newest change. A transaction finds its
//   conflicts by such changes.
// Otherwise it is compacted when a third of it has expired.
#ifndef LISSOM_DB_COMPACTION_EXPIRED_TABLES_H_
#define LISSOM_DB_COMPACTION_EXPIRED_TABLES_H_

#include <memory>
#include <optional>

#include "absl/time/time.h"
#include "db/compaction/compaction.h"
#include "db/compaction/leveled_picker.h"
#include "db/version/version.h"

namespace lissom {

// Transactions release snapshots all the time, so a timer is cheaper than a
// search after each of them.
inline constexpr absl::Duration kSnapshotPoll = absl::Seconds(10);

// Returns the plan that removes expired tables of one level, the deepest one
// first; nullopt if there are none that no running plan uses.
std::optional<CompactionPlan> PickExpiredWhole(
    std::shared_ptr<const Version> version, const PickContext& context);

// May these tables of `level` be removed together at their last_expiry, as far
// as the tree says? Requires: they are in the order of the level.
bool MayExpireWhole(const Version& version, int level,
                    const Version::Level& tables);

// Returns the time from which the table should be compacted or removed;
// kNeverExpires if there is none. At least one value has expired then.
ExpiryTime ExpiryDueAt(const TableMetadata& table);

// Returns when to look at the table again, which is later than context.now.
absl::Time WhenExpiryIsDue(const TableMetadata& table,
                           const PickContext& context);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_EXPIRED_TABLES_H_
