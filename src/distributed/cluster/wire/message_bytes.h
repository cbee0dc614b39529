// Encodes and decodes a message. Also has the helpers that frame decoders
// share.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MESSAGE_BYTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MESSAGE_BYTES_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// Moves the keys and values out of `message`.
void EncodeMessage(Message& message, proto::Message* to);
// Moves the keys and values out of `from`. Errors: see FrameReader::Next.
absl::StatusOr<Message> DecodeMessage(proto::Message* from);

void EncodeHeartbeats(const Heartbeats& heartbeats, proto::Heartbeats* to);
Heartbeats DecodeHeartbeats(const proto::Heartbeats& from);

// Stores the status that was sent in `error`. Fails if it is not a valid error.
absl::Status DecodeError(int code, const std::string& text,
                         absl::Status* error);

// kDataLoss: `size` is more than `max`.
absl::Status CheckLimit(absl::string_view what, size_t size, size_t max);

// kDataLoss: something in `from` is unknown.
template <typename Proto>
absl::Status CheckFields(const Proto& from) {
  if (from.unknown_fields().empty()) return absl::OkStatus();
  return absl::DataLossError("a field, or a value of one, that is unknown");
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MESSAGE_BYTES_H_
