// A part of the demonstration: the network is cut between servers 1 and 2 and
// the others, and clients write on both sides.
#ifndef LISSOM_SRC_DEMO_CLUSTER_NETWORK_CUTS_H_
#define LISSOM_SRC_DEMO_CLUSTER_NETWORK_CUTS_H_

#include "absl/status/status.h"
#include "src/demo/cluster/checked_cluster.h"

namespace lissom::tools {

// In the strong database only one side can write a key. kDataLoss: both could.
absl::Status CutTheNetwork(CheckedCluster& cluster);

// In the eventual database both sides can write the same keys. Their versions
// are reconciled afterwards.
absl::Status WriteOnBothSides(CheckedCluster& cluster);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_NETWORK_CUTS_H_
