// Overview has the sums over a cluster's servers and partitions that the status
// page and the metrics show.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_OVERVIEW_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_OVERVIEW_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/server_report.h"
#include "src/distributed/member/cluster_status.h"

namespace lissom {

// From the best to the worst.
enum class PartitionState : uint8_t {
  kWhole,
  kMoving,      // A server is receiving a copy.
  kDegraded,    // A copy is lost, or its server does not work.
  kNoMajority,  // Too few copies are left for the strong database.
};
inline constexpr size_t kPartitionStates = 4;

struct Overview {
  struct Row {
    const cluster::Server* server = nullptr;  // In the map of the status.
    cluster::ServerReport report = {};        // Unknown while it is down.
    bool is_down = false;
    bool is_connected = true;
    size_t partitions = 0;
    size_t partitions_to_come = 0;
  };

  std::vector<Row> servers = {};  // By number, without those that are gone.
  size_t servers_down = 0;
  std::vector<PartitionState> states = {};  // By partition.
  std::array<size_t, kPartitionStates> partitions_by_state = {};
  // How many copies are on their way, by their old server and their new one.
  // The old one is 0 for a copy that is added, or was lost.
  std::map<std::pair<cluster::ServerNumber, cluster::ServerNumber>, size_t>
      moves = {};
  size_t running_moves = 0;  // Their sum.
  size_t open_moves = 0;     // CountOpenMoves.

  // Null: there is no such server, or it is gone.
  const Row* Find(cluster::ServerNumber server) const;
};

// The result points into `status.map`. It takes milliseconds in a large
// cluster.
Overview OverviewOf(const ClusterStatus& status);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_OVERVIEW_H_
