// CheckStep decides whether one map may follow another. Every voter calls it
// before it accepts a map, so a mistake in a plan cannot lose data.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_CHECK_STEP_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_CHECK_STEP_H_

#include "absl/status/status.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// A replica may change like this:
//
//   {x}      -> {x, next y}    y begins to receive the copy
//   {x, y}   -> {y}            y has reported that it is caught up (S4)
//            -> {x}            the move is cancelled
//   any      -> {0, next y}    the server of the copy is gone
//            -> {0}            the same, and no server can receive it yet
//   {0, y}   -> {y}            y has reported that it is caught up (S4, S5)
//
// Together, the replicas that have a server always contain all acknowledged
// writes (HasMajority): otherwise a lost copy could not be rebuilt. Learners
// may be added and removed at any time. In one step, one learner of a partition
// may become a replica, provided that no replica is changing or lost. A replica
// is never removed.
// The replicas of an otherwise unchanged partition may be reordered if their
// number is odd. If it is even, the last replica must remain the newest one.
//
// A server keeps its directory. A server that is gone does not come back. At
// most two voters may change: one is exchanged for another, or two are added or
// removed. The feature level never falls, and rises only together with all
// epochs.
//
// kInvalidArgument: `to` must not follow `from`, or does not pass CheckMap; the
// message says why. Whether a server is caught up is not checked: only the
// planner uses those reports.
absl::Status CheckStep(const Map& from, const Map& to);

// Whether a leaving server may become a member again. One that owns nothing may
// have reported that it is empty, and the voters would still believe that when
// it leaves the next time.
inline bool MayCallOffLeave(const Map& map, ServerNumber server) {
  return map.OwnsAPartition(server);
}

// Whether enough replicas have a server to rebuild the other copies: more than
// half of them. If the number of replicas is even, the last one does not count.
bool HasMajority(const PartitionMap& partition);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_CHECK_STEP_H_
