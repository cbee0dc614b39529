// RollingUpgrade restarts the servers of a simulated cluster in turn, so that
// they offer the next feature level. Now and then one goes back. Until its turn
// a server keeps the level, which stands for the previous release.
//
// A level below kMinLevel first rises to that one while links are cut at
// random.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_ROLLING_UPGRADE_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_ROLLING_UPGRADE_H_

#include <string>

#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

namespace lissom::cluster {

class RollingUpgrade {
 public:
  // Works until the time `end`. `cluster` has voters, and outlives it.
  RollingUpgrade(SimulatedCluster& cluster, Time end);

  // Upgrades the remaining servers, and waits for the rise. Returns what is
  // wrong; empty: nothing. Requires: all faults have ended.
  std::string Finish();

 private:
  void CutLinks();
  void RestartLater();
  void Restart(ServerNumber number, bool keep_level);

  SimulatedCluster& cluster_;
  const Time end_;
  ServerNumber last_ = 0;  // The server that was upgraded last.
};

// Checks that a server of the map with which the level rose had accepted that
// level by then. Returns what is wrong. Requires: the server is up.
std::string CheckAccepted(SimulatedServer& server, FeatureLevel level);

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_ROLLING_UPGRADE_H_
