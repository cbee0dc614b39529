// What a server knows of the time if its clock has jumped, and no majority says
// which time is right. It sets expiries by the latest time that may be right,
// and judges them by the earliest. So values may expire late, but not early.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_TIME_IN_DOUBT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_TIME_IN_DOUBT_H_

#include <cstdint>

#include "src/distributed/cluster/record/key_state.h"

namespace lissom::cluster {

struct TimeInDoubt {
  uint64_t now_ms = 0;  // What ClusterClock shows.
  uint64_t latest_ms = 0;
  UnconfirmedTimes unconfirmed = {};  // They begin with the earliest time.
  // Its own copies are a majority, and `now_ms` is the latest time. Any other
  // server learns the time as soon as it has a majority for strong calls.
  bool works_alone = false;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_TIME_IN_DOUBT_H_
