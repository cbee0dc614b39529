// Autoscaling runs the Scaler of a server, and asks for the changes of the map
// that it decides. It also has the map mark a server that was started as a
// spare.
//
// Threads: Step is for the control thread. servers_wanted is thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_AUTOSCALING_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_AUTOSCALING_H_

#include <atomic>
#include <cstddef>

#include "src/distributed/cluster/agreement/scaler.h"
#include "src/distributed/cluster/controller/map_updates.h"
#include "src/distributed/cluster/controller/node_options.h"

namespace lissom::cluster {

class Autoscaling {
 public:
  // Both outlive it.
  Autoscaling(const NodeOptions& options, MapUpdates& updates)
      : options_(options), updates_(updates), scaler_(options.scaling) {}

  // Call it with each heartbeat of server `self`, once that is ready.
  void Step(const Scaler::View& view, ServerNumber self);

  size_t servers_wanted() const { return servers_wanted_.load(); }

 private:
  void Ask(const Scaler::Decision& decision);

  const NodeOptions& options_;
  MapUpdates& updates_;
  Scaler scaler_;
  std::atomic<size_t> servers_wanted_{0};
  absl::Duration next_ask_ = -absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_AUTOSCALING_H_
