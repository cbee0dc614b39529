// Relocation asks the voters to put this server's address, rack and data centre
// into the map, if it was started with others than the map has. The planner
// then moves the replicas as placement wants.
//
// Threads: for the control thread.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_RELOCATION_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_RELOCATION_H_

#include <optional>
#include <string>

#include "absl/time/time.h"
#include "src/distributed/cluster/controller/map_updates.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// Returns the rack or data centre of a server that has `present`, and whose
// option says `wanted`. An empty option keeps it, and "-" clears it.
std::string ChooseDomain(const std::string& wanted,
                         const std::string& present = "");

// Returns the change after which the map has `self` at `wanted`. An empty field
// of `wanted` stays as it is. nullopt: nothing is to change, or the level of
// the map does not allow it.
std::optional<MapChange> FindRelocation(const Map& map, ServerNumber self,
                                        const Location& wanted);

class Relocation {
 public:
  // Both outlive it.
  Relocation(const NodeOptions& options, MapUpdates& updates)
      : options_(options), updates_(updates) {}

  // Requires: the server is ready.
  void Step(const Map& map, ServerNumber self);

 private:
  const NodeOptions& options_;
  MapUpdates& updates_;
  absl::Duration next_ask_ = -absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_RELOCATION_H_
