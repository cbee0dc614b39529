// A directory that began as a cluster of its own cannot join another cluster:
// its keys would be lost, or mixed with those of the others. But the first
// server of a cluster may be told to join the servers that are yet to join it.
// Only the other server can tell the two cases apart. This check refuses the
// start if that answers at once. Otherwise the node asks on: see
// SingleServerStart.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_SINGLE_SERVER_DIRECTORY_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_SINGLE_SERVER_DIRECTORY_H_

#include "absl/status/status.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/member/member_options.h"

namespace lissom {

// Asks the server at `options.join`, if the directory has the map `stored` and
// never had a peer. If that does not answer within 2 seconds, it logs a warning
// and returns OK. kFailedPrecondition: that server belongs to another cluster.
absl::Status CheckSingleServerDirectory(const MemberOptions& options,
                                        const cluster::Map& stored);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_SINGLE_SERVER_DIRECTORY_H_
