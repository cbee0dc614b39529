// A server that knows no ballot of a partition takes the first owner for its
// leader. Under an earlier map that may have been another server, whose first
// writes are still under way. A takeover would make them end as "unknown" (rule
// B6). So the first owner asks the others for their promises before it leads.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_LEADER_INQUIRY_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_LEADER_INQUIRY_H_

#include <functional>
#include <string>

#include "src/distributed/cluster/calls/quorum_calls.h"
#include "src/distributed/cluster/calls/turn.h"

namespace lissom::cluster {

// Whether a server that knows the ballots up to `highest` must ask first.
bool NeedsLeaderInquiry(const Turn& turn, PartitionNumber partition,
                        const Ballot& highest);

// Reads `key` at all owners, so that the worker learns their promises. Calls
// `done` in a later event, when all that are not silent have answered or are
// late, unless the returned call was cancelled.
CallId BeginLeaderInquiry(Turn& turn, QuorumCalls& calls,
                          PartitionNumber partition, const std::string& key,
                          const std::function<void()>& done);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_LEADER_INQUIRY_H_
