// Checks whether a message from another server is plausible. A bad message must
// do no lasting harm. An owner stores the ballots that it receives, and would
// refuse all later leaders if one ballot was too high. The clocks of the
// eventual database would permanently keep a server that does not exist.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_MESSAGE_CHECK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_MESSAGE_CHECK_H_

#include <cstdint>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// A ballot's round may exceed the highest known one by this much, which is more
// take-overs than can happen while a server is away. There is no fixed maximum:
// after a ballot with the maximum round, no other server could become leader.
inline constexpr uint64_t kMaxNewRounds = uint64_t{1} << 32;

// Returns false if:
//   - a ballot has a later epoch, or an earlier one where that is impossible;
//   - a ballot has an absurd round;
//   - a ballot or a clock names a server that never existed;
//   - a key, or a part of a List, is in another partition;
//   - a database needs a higher feature level;
//   - a call fails CheckForm.
// `known_round` is the partition's highest round that the worker knows.
// Requires: the map has the partition, and the message is not of a later epoch.
bool IsPossible(const Message& message, const Map& map, uint64_t known_round);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_MESSAGE_CHECK_H_
