// BackupMessage is a request of the server that coordinates a backup, or the
// answer to one. It belongs to no partition.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_BACKUP_MESSAGE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_BACKUP_MESSAGE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

struct BackupMessage {
  // kPause: act under the map that names the backup, and check that the name is
  // new. kWrite: write your part. kDiscard: the backup has failed, so remove
  // your part.
  enum class Step : uint8_t { kPause, kWrite, kDiscard };
  // A request is repeated until the answer is no longer kWorking.
  enum class Kind : uint8_t { kRequest, kWorking, kDone, kFailed };

  uint64_t id = 0;  // Map::backup_id.
  Step step = Step::kPause;
  Kind kind = Kind::kRequest;
  std::vector<ServerNumber> parts = {};  // To write: all servers with a part.
  std::string error = {};                // kFailed.

  bool operator==(const BackupMessage&) const = default;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_BACKUP_MESSAGE_H_
