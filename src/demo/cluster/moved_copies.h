// These functions count the copies of partitions that a change of the cluster
// has moved. They compare the maps that a server stored before and after it.
#ifndef LISSOM_SRC_DEMO_CLUSTER_MOVED_COPIES_H_
#define LISSOM_SRC_DEMO_CLUSTER_MOVED_COPIES_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::tools {

// Reads the map from the directory of a server, which may be running. Errors:
// those of DB::OpenReadOnly; kNotFound: the directory has no map.
absl::StatusOr<std::shared_ptr<const cluster::Map>> ReadMap(
    const std::string& directory);

// How many partitions the server has a copy of.
uint64_t CountCopies(const cluster::Map& map, cluster::ServerNumber server);

// Counts the copies that are on a server which had no copy of that partition
// before. A copy that has moved twice counts once.
uint64_t CountMovedCopies(const cluster::Map& before,
                          const cluster::Map& after);

// How many copies any plan has to move: those of the servers that are gone, and
// an equal share for each new one.
// Requires: all servers have the same weight.
uint64_t MinimumMoves(const cluster::Map& before, const cluster::Map& after);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_MOVED_COPIES_H_
