// SickServer makes one server of a simulated cluster slow for good, and checks
// the rate of writes. Clients of the other servers write without a break, to
// keys of all partitions.
//
// From kTimeToRecover after the fault on, each second must have at least half
// as many writes as the last healthy one, no write may fail, and all servers
// must know who is slow. If the disk is to blame, the same holds for a client
// of the slow server.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SICK_SERVER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SICK_SERVER_H_

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/wire/health_check.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

namespace lissom::cluster {

class SickServer {
 public:
  static constexpr absl::Duration kTimeToRecover = absl::Seconds(5);

  // Makes a server slow until `end`: each sync takes 1.5 s or never returns,
  // each message 0.5 s, or the process runs for a twentieth of the time.
  static void Strike(SimulatedCluster& cluster, ServerNumber number,
                     Slowness cause, Time end);

  // Its calls end at `end`. It reports to World::Fail. Requires: the cluster
  // has voters, at least three servers, and no other faults.
  SickServer(SimulatedCluster& cluster, Slowness cause, Database database,
             Time end);

  uint64_t checked_calls() const { return checked_calls_; }

 private:
  bool IsChecked(ServerNumber client) const {
    return client != victim_ || IsOfDisk(cause_);
  }
  void Write(ServerNumber number);
  void EndSecond();

  SimulatedCluster& cluster_;
  World& world_;
  const Slowness cause_;
  const Database database_;
  const Time end_;
  const ServerNumber victim_;
  const Time fault_;
  // By server: the writes of its client in this second, and in a healthy one.
  std::vector<uint64_t> writes_;
  std::vector<uint64_t> healthy_;
  uint64_t checked_calls_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SICK_SERVER_H_
