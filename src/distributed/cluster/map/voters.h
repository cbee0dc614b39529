// Chooses the voters: the servers that decide the next map.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_VOTERS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_VOTERS_H_

#include <functional>
#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// Returns the voters of the next map. The goal is VoterCount members that are
// up, in different data centres and racks if there are enough of them. There
// are at least as many voters as copies, so that the map survives as many
// failures as the data. Idle spares vote only if there are too few others. One
// step exchanges one voter, or adds or removes two, so the goal may take
// several maps. Voters that are gone are removed first, and the result contains
// none.
std::vector<ServerNumber> NextVoters(
    const Map& map, const std::function<bool(ServerNumber)>& is_down);

// Returns the first map of a cluster with this feature level, and with its
// voters.
Map StartAtLevel(Map first, FeatureLevel level);

// The server that plans the next map: the first voter that is not down. 0: all
// are down.
ServerNumber FindPlanner(const Map& map, const std::vector<ServerNumber>& down);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_VOTERS_H_
