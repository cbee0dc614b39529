// In this part of the demonstration servers join and leave permanently, while
// clients write continuously.
//
// After each change all keys must have their copies, and nothing may be
// missing. The commands for the changes go to the newest server, so that server
// must stay in the cluster.
#ifndef LISSOM_SRC_DEMO_CLUSTER_SERVER_CHANGES_H_
#define LISSOM_SRC_DEMO_CLUSTER_SERVER_CHANGES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/demo/cluster/checked_cluster.h"
#include "src/demo/cluster/redis_client.h"

namespace lissom::tools {

// Sends a command to the newest server, and retries until it succeeds.
absl::Status Administer(const RedisClient::Command& command,
                        CheckedCluster& cluster);

// A new server joins, and gets its share of the data.
absl::Status JoinServer(CheckedCluster& cluster);

// The server is killed with -9 and never comes back. The others make its copies
// again.
absl::Status ReplaceServer(size_t number, CheckedCluster& cluster);

// The server transfers its data to the others, and then exits.
absl::Status LeaveCluster(size_t number, CheckedCluster& cluster);

// The flags with which servers react to load within seconds, however full
// the disk of `directory` is. Creates that directory.
absl::StatusOr<std::vector<std::string>> QuickScalingFlags(
    const std::string& directory);

// A spare joins. It gets data while the load is high, and gives them back when
// the clients have stopped. Requires: all servers have QuickScalingFlags.
absl::Status ScaleByLoad(CheckedCluster& cluster);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_SERVER_CHANGES_H_
