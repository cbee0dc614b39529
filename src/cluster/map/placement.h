// Which servers should own which partitions.
#ifndef LISSOM_SRC_CLUSTER_MAP_PLACEMENT_H_
#define LISSOM_SRC_CLUSTER_MAP_PLACEMENT_H_

#include <vector>

#include "src/cluster/map/map.h"

namespace lissom::cluster {

// The owners of each partition, with an entry for each copy. 0: nobody.
using Placement = std::vector<std::vector<ServerNumber>>;

// Who should own the partitions if `present` own them now.
//
// - The owners of a partition are different servers, in different data centres
//   and racks if there are enough of them.
// - A server gets replicas in proportion to its weight, as far as that allows
// it.
//   It is the first owner of its share, too.
// - Only what must change does. Slots go from servers that have too many to
//   servers that have too few, and who stays keeps its place. But partitions
//   may get another order of their owners, so that the first ones are right.
// - Where there are fewer servers than copies, nobody has the rest.
//
// The same arguments give the same result everywhere, and the result, placed
// again, is the same once more.
Placement Place(const std::vector<Server>& servers, const Placement& present);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_MAP_PLACEMENT_H_
