// In this part of the demonstration the cluster is backed up while clients
// write. The backup becomes a new cluster at other addresses, which must have
// all keys that were written before.
#ifndef LISSOM_SRC_DEMO_CLUSTER_RESTORED_BACKUP_H_
#define LISSOM_SRC_DEMO_CLUSTER_RESTORED_BACKUP_H_

#include "absl/status/status.h"
#include "src/demo/cluster/checked_cluster.h"

namespace lissom::tools {

// The new servers take the ports after that of the newest server. They have
// ended when this returns.
absl::Status BackUpAndRestore(CheckedCluster& cluster);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_RESTORED_BACKUP_H_
