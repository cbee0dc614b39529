// Placement decides which servers should own which partitions.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_PLACEMENT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_PLACEMENT_H_

#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// The owners of each partition, with an entry for each copy. 0: no server.
using Placement = std::vector<std::vector<ServerNumber>>;

// Returns the servers that should own the partitions, given the `present` ones.
//
// - The owners of a partition are different servers, in different data centres
//   and racks if there are enough of them.
// - Within that limit, a server gets replicas in proportion to its weight. It
//   is also the first owner of its share of the partitions.
// - Only necessary changes are made. Replicas go from servers that have too
//   many to servers that have too few, and an owner that stays keeps its
//   position. But the owners of a partition may be reordered to spread the
//   first owners evenly.
// - If there are fewer servers than copies, the remaining entries are 0.
//
// The same arguments give the same result everywhere. Placing the result again
// does not change it.
Placement Place(const std::vector<Server>& servers, const Placement& present);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_PLACEMENT_H_
