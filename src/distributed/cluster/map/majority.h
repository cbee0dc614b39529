// Finds the partitions that have no majority, and words the messages about
// them.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAJORITY_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAJORITY_H_

#include <string>
#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

inline constexpr char kRestoreAdvice[] =
    "If their data are lost, lissomd --restore makes a new cluster from the "
    "directories that are left, which may lack the last writes";

// Returns the partitions in which the owners other than `absent` are no
// majority.
std::vector<PartitionNumber> FindWithoutMajority(
    const Map& map, const std::vector<ServerNumber>& absent);

// Returns a text such as "2 partitions (7, 12) have no majority". It names the
// first few only.
std::string DescribeWithoutMajority(
    const std::vector<PartitionNumber>& partitions);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAJORITY_H_
