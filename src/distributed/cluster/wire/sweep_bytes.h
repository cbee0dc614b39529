// Converts the messages of sweeps to and from those of cluster.proto. Only
// message_bytes.cc uses it.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SWEEP_BYTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SWEEP_BYTES_H_

#include "absl/status/statusor.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

void EncodeSweep(const SweepQuestion& question, proto::Message* to);
void EncodeSweep(const SweepAnswer& answer, proto::Message* to);
void EncodeSweep(const SweepPoll& poll, proto::Message* to);
void EncodeSweep(const SweepReport& report, proto::Message* to);

// kDataLoss: no server would send this.
absl::StatusOr<Body> DecodeSweep(const proto::SweepQuestion& from);
absl::StatusOr<Body> DecodeSweep(const proto::SweepAnswer& from);
absl::StatusOr<Body> DecodeSweep(const proto::SweepPoll& from);
absl::StatusOr<Body> DecodeSweep(const proto::SweepReport& from);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SWEEP_BYTES_H_
