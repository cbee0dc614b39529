// Converts the calls of clients and their replies to and from the messages of
// cluster.proto. Only message_bytes.cc uses it. The functions move keys and
// values out of their sources.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_CALL_BYTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_CALL_BYTES_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

void EncodeCall(ClientCall& call, proto::ClientCall* to);
void EncodeReply(Reply& reply, proto::Reply* to);
// Sets the field `database`, which is only for the databases from 2 on.
template <typename Proto>
void EncodeDatabase(Database database, Proto* to) {
  if (database > Database::kEventual) {
    to->set_database(static_cast<uint32_t>(database));
  }
}

// kDataLoss: no server would send this.
absl::StatusOr<Body> DecodeCall(proto::ClientCall* from);
absl::StatusOr<Reply> DecodeReply(proto::Reply* from);
absl::Status DecodeKey(std::string* from, std::string* key);
absl::Status DecodeDatabase(uint32_t from,
                            Database* database);  // A strong one.

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_CALL_BYTES_H_
