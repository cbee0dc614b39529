// SimulatedBackups makes a cluster pause now and then, as it does for a backup
// (rule P1). No checkpoint is written: backup_scenario_test reads real backups.
// With voters some pauses are abandoned, and the servers must end them.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_BACKUPS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_BACKUPS_H_

#include <cstdint>

#include "src/distributed/cluster/calls/timers.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

namespace lissom::cluster {

class SimulatedBackups {
 public:
  // It asks for nothing from `end` on. The cluster outlives it.
  SimulatedBackups(SimulatedCluster& cluster, bool has_voters, Time end)
      : cluster_(cluster), has_voters_(has_voters), end_(end) {
    PauseLater();
  }

  // The pauses that the map had when they were to end.
  uint64_t pause_count() const { return pause_count_; }

 private:
  void PauseLater();
  void Pause();

  SimulatedCluster& cluster_;
  const bool has_voters_;
  const Time end_;
  uint64_t last_id_ = 0;
  uint64_t pause_count_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_BACKUPS_H_
