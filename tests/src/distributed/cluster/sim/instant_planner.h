// InstantPlanner decides the maps of a simulated cluster without voters: what
// it plans counts at once. So maps follow each other faster than real servers
// could decide them.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_INSTANT_PLANNER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_INSTANT_PLANNER_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/map_messages.h"
#include "tests/src/distributed/cluster/sim/world.h"

namespace lissom::cluster {

class InstantPlanner {
 public:
  // All of it outlives the planner.
  struct Parts {
    World& world;
    const std::shared_ptr<const Map>& map;  // The newest one.
    bool waits_for_catch_up;                // Rule S4.
    std::function<bool(ServerNumber)> is_up;
    // This map comes next.
    std::function<void(Map)> decide;
  };
  explicit InstantPlanner(Parts parts) : parts_(std::move(parts)) {}

  void NoteCaughtUp(ServerNumber server, const CaughtUp& caught_up);
  // The server is down from now on.
  void NoteDown(ServerNumber server) {
    down_since_[server] = parts_.world.now();
  }
  // Plans soon, and then again until nothing is to move.
  void PlanLater();
  bool is_planning() const { return is_planning_; }

 private:
  void Plan();

  const Parts parts_;
  bool is_planning_ = false;  // Plan comes again.
  std::map<std::pair<PartitionNumber, ServerNumber>, Epoch> caught_up_;
  std::set<ServerNumber> empty_;  // Leaving servers without records.
  std::map<ServerNumber, Time> down_since_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_INSTANT_PLANNER_H_
