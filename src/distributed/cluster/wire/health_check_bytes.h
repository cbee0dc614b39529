// Turns a HealthCheck into protobuf, and back.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEALTH_CHECK_BYTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEALTH_CHECK_BYTES_H_

#include "absl/status/statusor.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

void EncodeHealthCheck(const HealthCheck& check, proto::HealthCheck* to);
// kDataLoss: `from` has an unknown field or value.
absl::StatusOr<Body> DecodeHealthCheck(const proto::HealthCheck& from);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEALTH_CHECK_BYTES_H_
