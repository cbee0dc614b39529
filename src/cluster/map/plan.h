// The plan of a cluster: which map comes next, so that all copies get to where
// they belong. One server asks here again and again, and proposes the result to
// the voters.
#ifndef LISSOM_SRC_CLUSTER_MAP_PLAN_H_
#define LISSOM_SRC_CLUSTER_MAP_PLAN_H_

#include <functional>
#include <optional>

#include "src/cluster/map/map.h"

namespace lissom::cluster {

// What the planner knows of the servers.
struct Reports {
  // Whether nobody has heard the server for a while, or it cannot be reached.
  // Nothing moves to it or from it, but it is not replaced either: only a
  // person decides that.
  std::function<bool(ServerNumber)> is_down;
  // Whether it has been down for so long that a move to it is given up.
  std::function<bool(ServerNumber)> is_silent;
  // Whether the server has reported all records of a partition, under the
  // partition's present epoch.
  std::function<bool(PartitionNumber, ServerNumber)> is_caught_up;
  // Whether a server that leaves has reported that it has no records any more,
  // not even such that it has taken for others.
  std::function<bool(ServerNumber)> is_empty;
};

// nullopt: nothing is to change now. The result passes CheckStep.
//
// - Who has reported all records takes its place as the owner.
// - Copies move to where placement.h wants them: at most kMaxMoves replicas at
// a
//   time, and only in partitions whose other servers are up, so that a further
//   failure does not cost the majority.
// - The number of copies grows with the number of servers: from one to three,
//   and so on. In between, while there are two, a majority is both. So this
//   step comes only when the third copy is almost complete, too. With an even
//   number of servers that is too small for all copies, the last one stays a
//   learner.
// - A server that leaves is gone when it has no records. If it is lost before,
//   only a person can say so.
// - The voters become those that voters.h wants.
// - When all copies are where they belong, the first owners are spread evenly.
std::optional<Map> NextMap(const Map& map, const Reports& reports);

inline constexpr size_t kMaxMoves = 256;

// How many replicas of partitions are not where they belong, or incomplete. 0:
// the cluster has settled. Learners that have to stay learners do not count,
// though their copies may be incomplete: the map does not say so.
size_t CountOpenMoves(const Map& map);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_MAP_PLAN_H_
