// How many keys the databases have, without reading all of them.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_KEY_ESTIMATE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_KEY_ESTIMATE_H_

#include <array>
#include <cstdint>

#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/database.h"

namespace lissom::cluster {

struct KeyCount {
  uint64_t keys = 0;
  uint64_t expiring = 0;  // Those of them with an expiry.
};
using KeyCounts = std::array<KeyCount, kDatabaseCount>;  // By Database.

// Counts the keys among the first 20,000 records or 32 MiB of the partitions of
// which the server `self` has a copy, and scales that to all hash slots. So it
// is exact for a small server that has all partitions, and 0 for one with none.
absl::StatusOr<KeyCounts> EstimateKeys(DB& db, const Map& map,
                                       ServerNumber self, uint64_t now_ms);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_KEY_ESTIMATE_H_
