// ExpirySchedule says when a worker should next read the index by expiry of
// each hash slot, and where it should begin. A hash slot without entries costs
// no time, and a read does not pass the deleted entries of earlier ones, which
// the database keeps until a compaction.
//
// All times are by the wall clock, in milliseconds since 1970.
//
// Invariant: no entry that was noted lies before Cursor::from of its hash slot.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_EXPIRY_SCHEDULE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_EXPIRY_SCHEDULE_H_

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "src/distributed/cluster/map/hash_slot.h"

namespace lissom::cluster {

class ExpirySchedule {
 public:
  static constexpr uint64_t kNever = UINT64_MAX;

  struct Cursor {
    HashSlot slot = 0;
    std::string from = {};  // A key of the index. Empty: it has no entries.
    uint64_t visit_ms = kNever;
    // Until this time, reads of the index end at the entries of this time.
    uint64_t horizon_ms = 0;
  };

  // The index has this committed entry.
  void Note(std::string_view entry);

  // The time of the next visit, or kNever.
  uint64_t next_ms() const {
    return visits_.empty() ? kNever : visits_.begin()->first;
  }
  // The hash slot of that visit. Requires: there is one.
  Cursor Next() const { return cursors_.at(visits_.begin()->second); }
  // Stores the result of a visit. Requires: nothing was noted since Next.
  void Update(const Cursor& cursor);

 private:
  void MoveVisit(Cursor* cursor, uint64_t visit_ms);

  absl::flat_hash_map<HashSlot, Cursor> cursors_;
  std::set<std::pair<uint64_t, HashSlot>> visits_;  // None is at kNever.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_EXPIRY_SCHEDULE_H_
