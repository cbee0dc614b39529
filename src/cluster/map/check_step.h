// Which map may follow another one. Whoever votes on a map asks here first, so
// a mistake in a plan cannot lose data.
#ifndef LISSOM_SRC_CLUSTER_MAP_CHECK_STEP_H_
#define LISSOM_SRC_CLUSTER_MAP_CHECK_STEP_H_

#include "absl/status/status.h"
#include "src/cluster/map/map.h"

namespace lissom::cluster {

// A replica may change like this:
//
//   {x}      -> {x, next y}    y begins to get the copy
//   {x, y}   -> {y}            y has reported that it has all records (S4)
//            -> {x}            the move is given up
//   any      -> {0, next y}    the server of the copy is gone
//            -> {0}            and nobody can get it yet
//   {0, y}   -> {y}            y has reported that it has all records (S4, S5)
//
// The replicas that have a server always have all acknowledged writes between
// them (HasMajority): otherwise a lost copy could not be made again. Servers
// may begin and cease to be learners at any time. One learner of a partition
// may become a replica in one step, while no replica changes or is lost. No
// replica ever vanishes.
// A partition without changes may get another order of its replicas if their
// number is odd. Of an even number, the last one is the newest.
//
// A server keeps its address, directory, rack and data centre, and one that is
// gone does not come back. Two voters may change: one is exchanged for another,
// or two are added or removed.
//
// kInvalidArgument: `to` must not follow `from`, and why. Also if `to` does not
// pass CheckMap. The seals are not checked: the reports go to the planner only.
absl::Status CheckStep(const Map& from, const Map& to);

// Whether the replicas that have a server are enough to make the other copies
// again: more than half of them. Of an even number the last one does not count.
bool HasMajority(const PartitionMap& partition);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_MAP_CHECK_STEP_H_
