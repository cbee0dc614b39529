// The planner computes the next map, so that all copies reach the servers where
// they belong. One server calls it repeatedly, and proposes the result to the
// voters.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_PLAN_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_PLAN_H_

#include <functional>
#include <optional>
#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

struct DiskShortage {
  // No move to these servers begins, and they pause those under way.
  std::vector<ServerNumber> nearly_full = {};
  // Some of those. Moves to them are cancelled, which frees a little space.
  std::vector<ServerNumber> full = {};
};

// What the planner knows of the servers.
struct Reports {
  // Whether the server has sent no heartbeat for a while, or cannot be reached.
  // No copy moves to it or from it. It is not replaced either: only an operator
  // decides that.
  std::function<bool(ServerNumber)> is_down;
  // Whether the server has been down so long that a move to it is cancelled.
  std::function<bool(ServerNumber)> is_silent;
  // Whether the server has reported that it has all records of a partition,
  // under the partition's current epoch.
  std::function<bool(PartitionNumber, ServerNumber)> is_caught_up;
  // Whether a leaving server has reported that it has no records left, not even
  // those that it stored as a fallback for other servers.
  std::function<bool(ServerNumber)> is_empty;
  DiskShortage disks = {};
};

// Returns the next map, which passes CheckStep, or nullopt if nothing needs to
// change now.
//
// - A server that is caught up takes over the replica that it was receiving.
// - Copies move to where placement.h wants them. At most kMaxMoves replicas
//   move at a time, and only in partitions whose other servers are up, so that
//   one more failure does not cost the majority.
// - The number of copies grows with the number of servers: from one to three,
//   and so on. In between there are two copies, and a majority needs both. So
//   this step waits until the third copy is almost complete, too. If the number
//   of servers is even and too small for all copies, the last server stays a
//   learner.
// - A leaving server is gone once it has no records. If it is lost before that,
//   only an operator can declare it lost.
// - The voters change as voters.h describes.
// - When all copies are where they belong, the first owners are spread evenly.
std::optional<Map> NextMap(const Map& map, const Reports& reports);

inline constexpr size_t kMaxMoves = 256;

// Returns how many replicas are misplaced or incomplete. 0: the cluster has
// settled. Learners that have to stay learners do not count, although their
// copies may be incomplete: the map does not record that.
size_t CountOpenMoves(const Map& map);
// Whether disks are nearly full, and no copy is moving to a server with space.
bool MovesWaitForSpace(const Map& map, const DiskShortage& disks);

// Returns how many copies each server has in the end, by its number.
std::vector<size_t> CountWantedCopies(const Map& map);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_PLAN_H_
