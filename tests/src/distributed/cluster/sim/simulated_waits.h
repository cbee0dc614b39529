// SimulatedWaits does what LISSOM WAIT does, at random servers and times. An OK
// must cover every map that was decided before the command began.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_WAITS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_WAITS_H_

#include <cstdint>
#include <string>

#include "src/distributed/member/cluster_status.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

namespace lissom::cluster {

// What LISSOM STATUS goes by. Requires: the server is ready.
ClusterStatus SimulatedStatus(Controller& server);

class SimulatedWaits {
 public:
  // It asks until `end`, and reports to World::Fail. Requires: there are
  // voters.
  SimulatedWaits(SimulatedCluster& cluster, Time end);

  // After the faults every server must say OK. Returns what is wrong, or
  // nothing.
  std::string Finish();

 private:
  void AskLater();
  void Ask(ServerNumber number);

  SimulatedCluster& cluster_;
  World& world_;
  const Time end_;
  uint64_t confirmed_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_WAITS_H_
