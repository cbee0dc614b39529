// The check that a server of release 0.2.0 can read a message. While the map
// has the first feature level, servers must send no other messages. The
// simulator checks each one.
//
// The check walks the encoded message along a frozen table of the released
// fields. So it refuses a new body, field or value of an enum without a change
// here. Add a rule only if a released field gets a new meaning.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_FIRST_LEVEL_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_FIRST_LEVEL_H_

#include "absl/status/status.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// kFailedPrecondition: the message needs a higher level. The text has the path
// to the field, in the numbers of cluster.proto.
absl::Status CheckFirstLevel(Message message);

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_WIRE_FIRST_LEVEL_H_
