// SimulatedSweeps adds sweeps to a Simulation. It begins one every second or
// so, whichever servers are down. It also has a client
// that writes keys, deletes them and never writes them again, so that any value
// of them is one that has come back from the dead.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SWEEPS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SWEEPS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/wire/message.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

namespace lissom::cluster {

class SimulatedSweeps {
 public:
  // It works until `end`.
  SimulatedSweeps(SimulatedCluster& cluster, Database database, Time end);
  SimulatedSweeps(const SimulatedSweeps&) = delete;
  SimulatedSweeps& operator=(const SimulatedSweeps&) = delete;

  // After all faults have ended: sweeps until no server has a tombstone or an
  // unused entry of a clock. Returns what is left; empty: nothing.
  std::string SweepAll();
  // Reads all deleted keys. Requires: a server is up.
  void ReadDeletedKeys();

  // The first deleted key that had a value again; empty: none.
  const std::string& back_from_the_dead() const { return back_; }
  uint64_t CountRemoved() const;

 private:
  bool has_ended() const { return cluster_.world().now() >= end_; }
  Call CallOf(Call::Kind kind, const std::string& key) const;
  void SweepLater();
  void BeginSweep(const std::string& key);
  void CallLater();
  void WriteAndDelete(ServerNumber number);
  void TakeRead(const std::string& key, const absl::StatusOr<Reply>& reply);
  std::string FindUnswept();

  SimulatedCluster& cluster_;
  const Database database_;
  const Time end_;
  uint64_t written_ = 0;
  std::vector<std::string> deleted_;  // Their deletes were acknowledged.
  std::string back_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_SWEEPS_H_
