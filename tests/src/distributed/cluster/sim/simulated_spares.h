// SimulatedSpares gives the real Autoscaling of the servers something to do.
// Spares join, the load and the use of the disks rise and fall, and now and
// then a server stays down for so long that a spare may replace it.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SPARES_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SPARES_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/time/time.h"
#include "lissom/cluster.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

namespace lissom::cluster {

class SimulatedSpares {
 public:
  struct Counts {
    uint64_t taken_in = 0;
    uint64_t released = 0;
    uint64_t replaced = 0;  // Servers whose place a spare has got.
  };

  // Times of seconds, for SimulatedCluster::Options.
  static ScalingOptions QuickScaling(bool replaces);

  // It works until `end`, and then the load stays low. `cluster` has voters,
  // and outlives it.
  SimulatedSpares(SimulatedCluster& cluster, bool loses_servers, Time end);
  SimulatedSpares(const SimulatedSpares&) = delete;
  SimulatedSpares& operator=(const SimulatedSpares&) = delete;

  // A high load must now take in a spare, and a low one must release all that
  // the replicas do not need. This is repeated until a spare has been released.
  // Returns what is wrong; empty: nothing. Requires: all faults have ended.
  std::string Finish();

  Counts Count() const;

 private:
  bool has_ended() const { return cluster_.world().now() >= end_; }
  void JoinLater();
  void ChangeDemandLater();
  void SetDemand(bool is_busy, ServerNumber full);
  void WorkLater();
  void LoseServerLater();
  // Calls `is_done` every second. False: it has not become true.
  bool Await(const std::function<bool()>& is_done);

  SimulatedCluster& cluster_;
  const Time end_;
  bool is_busy_ = false;  // All servers are.
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SPARES_H_
