// SimulationOptions says what happens in a Simulation.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATION_OPTIONS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATION_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/rules.h"
#include "src/distributed/cluster/wire/message.h"
#include "tests/src/distributed/cluster/sim/lasting_fault.h"

namespace lissom::cluster {

struct SimulationOptions {
  uint64_t seed = 0;
  size_t servers = 3;
  size_t clients = 4;
  absl::Duration length = absl::Seconds(20);  // Before the faults end.
  bool faults = true;
  // Servers join, leave, are replaced, and get other weights.
  bool changes = false;
  bool voters = false;                    // See SimulatedCluster.
  Database database = Database::kStrong;  // That the clients use.
  // The strong database has ValueClients.
  bool values = false;
  Rule left_out = Rule::kNone;
  FeatureLevel level = kMaxLevel;                          // Of the first map.
  LastingFault::Kind lasting = LastingFault::Kind::kNone;  // Requires: !faults.
  bool sweeps = false;    // See SimulatedSweeps.
  bool upgrades = false;  // The level rises. Requires: voters, a lower level.
  bool spares = false;    // See SimulatedSpares. Requires: voters.
  bool backups = false;   // See SimulatedBackups.
  // The short path of a server that is alone. Requires: one server at first.
  bool alone = false;
  bool answers_early = false;  // A planted bug: no answer awaits the commit.
};

// A run with faults and with a combination of all features, which depends on
// the seed alone.
SimulationOptions DrawOptions(uint64_t seed, absl::Duration length);

// The call of lissom_sim that runs it again.
std::string CallOf(const SimulationOptions& options);

// "S6"; "nothing" of kNone, and kNone of a name that is none.
std::string ToString(Rule rule);
Rule RuleOf(const std::string& name);

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATION_OPTIONS_H_
