// Quorum says which copies must answer a call on the eventual database: a
// number of them anywhere, a majority in one data centre, or a majority in
// each.
//
// A replica is in the data centre of the server that has its copy, also while
// it moves to another one; then it counts only if both servers have answered
// (rule S3). A lost replica is in no data centre. A fallback counts only for
// its own. A data centre without a replica needs a majority of all replicas.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_QUORUM_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_QUORUM_H_

#include <cstddef>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// All three conditions must hold.
struct Quorum {
  size_t copies = 0;
  ServerNumber local_to = 0;  // A majority in its data centre. 0: not needed.
  bool each = false;          // A majority in each that has a replica.
};

// `wanted` is a field of a Consistency that passed CheckEventual, and `caller`
// is the server that the client has called.
Quorum QuorumOf(int wanted, const PartitionMap& partition, ServerNumber caller);

// Returns a quorum that satisfies both. Requires: they are for one caller.
Quorum BothOf(const Quorum& a, const Quorum& b);

// Returns 0 if the answers of `servers` satisfy the quorum. Otherwise each
// further answer that helps makes the result smaller. Servers that do not own
// the partition are fallbacks. Requires: `map` has had `quorum.local_to`.
size_t CountMissing(const Quorum& quorum, const Map& map,
                    const PartitionMap& partition, const ServerSet& servers);

// Whether the map has had both servers, and they share a data centre.
bool AreLocal(const Map& map, ServerNumber a, ServerNumber b);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_QUORUM_H_
