// A part of the demonstration: servers fail, and come back.
#ifndef LISSOM_SRC_DEMO_CLUSTER_SERVER_FAILURES_H_
#define LISSOM_SRC_DEMO_CLUSTER_SERVER_FAILURES_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/demo/cluster/checked_cluster.h"

namespace lissom::tools {

// Clients write for `time`. Meanwhile each server in turn is killed with -9 and
// started again. Then all keys are read.
absl::Status KillEachServer(absl::Duration time, CheckedCluster& cluster);

// The disk of one server becomes slow while clients write. Compares their
// writes in `time` before and after.
absl::Status SlowDownDisk(absl::Duration time, CheckedCluster& cluster);

// One server is down while `keys` keys are written. Afterwards it must receive
// the writes that it has missed.
absl::Status MissWrites(size_t keys, CheckedCluster& cluster);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_SERVER_FAILURES_H_
