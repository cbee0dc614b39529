// A part of the demonstration: servers come and go for good, while clients
// write without a pause.
//
// After each change all keys must have their copies, and nothing may be
// missing. The newest server is asked for the changes, so it must stay.
#ifndef LISSOM_SRC_DEMO_CLUSTER_SERVER_CHANGES_H_
#define LISSOM_SRC_DEMO_CLUSTER_SERVER_CHANGES_H_

#include <cstddef>

#include "absl/status/status.h"
#include "src/demo/cluster/checked_cluster.h"

namespace lissom::tools {

// A new server joins, and gets its share of the data.
absl::Status JoinServer(CheckedCluster& cluster);

// The server is killed with -9 and never comes back. The others make its copies
// again.
absl::Status ReplaceServer(size_t number, CheckedCluster& cluster);

// The server gives its data to the others, and ends by itself.
absl::Status LeaveCluster(size_t number, CheckedCluster& cluster);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_SERVER_CHANGES_H_
