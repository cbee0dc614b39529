// The place of a node is its directory number and the map that lists it. A node
// starts with the stored place, or with the one that its options give.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_NODE_PLACE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_NODE_PLACE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/store/stored_map.h"

namespace lissom::cluster {

// Returns the place that the node starts with. The caller must first store what
// differs from `stored`. `random` is a new random number, for a new directory.
// The errors are those of Node::Open.
absl::StatusOr<StoredPlace> ChoosePlace(const StoredPlace& stored,
                                        const NodeOptions& options,
                                        uint64_t random);

// The first map of a cluster that exists: that of the list of servers, with
// their directories, in the order of their numbers.
Map CreateCluster(const Map& list, const std::vector<uint64_t>& directories,
                  FeatureLevel level = kMaxLevel,
                  std::optional<int> eventual_db = std::nullopt);

// kFailedPrecondition: the map stores another number for the eventual database
// than the option `eventual_db`.
absl::Status CheckEventualDb(const Map& map, std::optional<int> eventual_db);

// Returns the map of a list of servers with the replicas placed by the weights,
// racks and data centres that these servers have in it.
// kFailedPrecondition: too few of them have a weight.
absl::StatusOr<Map> PlaceOnFounders(Map list);

// The number of the server at this address. 0: there is none.
ServerNumber FindAddress(const Map& map, const std::string& address);

// Checks whether `server` may come back as a new server. kFailedPrecondition:
// too many other servers of its partitions are down. `server` is 0 for a server
// that was never in the cluster.
absl::Status CheckMissing(const Map& map, ServerNumber server,
                          const std::vector<ServerNumber>& down);

// Returns why `server` must stop; the map after `before` lists it as gone.
// kCancelled: it has left in good order. kDataLoss: it was replaced, perhaps
// before all of its copies had moved.
absl::Status GoneError(const Map& before, ServerNumber server);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_NODE_PLACE_H_
