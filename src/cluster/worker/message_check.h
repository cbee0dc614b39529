// Whether a message of another server can be true. A bad message must do no
// lasting harm: an owner stores the ballots that it is told, and would refuse
// all later leaders if one of them was too high. Clocks of the eventual
// database would keep a server that does not exist for ever.
#ifndef LISSOM_SRC_CLUSTER_WORKER_MESSAGE_CHECK_H_
#define LISSOM_SRC_CLUSTER_WORKER_MESSAGE_CHECK_H_

#include <cstdint>

#include "src/cluster/map/map.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

// More take-overs than can happen while a server is away. A ballot's round may
// exceed the highest known one by this much. There is no fixed maximum: after a
// ballot with the maximum round, no other server could become leader.
inline constexpr uint64_t kMaxNewRounds = uint64_t{1} << 32;

// False: a ballot in it is of a later epoch, or of an earlier one where that
// cannot be; it is of a server that never existed, or has an absurd round; a
// clock has such a server; a key, or a part of List, is in another partition;
// or it is a call that the eventual database never takes (CheckEventual).
// `known_round` is the highest of the partition that the worker knows.
// Requires: the map has the partition, and the message is not of a later epoch.
bool IsPossible(const Message& message, const Map& map, uint64_t known_round);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_WORKER_MESSAGE_CHECK_H_
