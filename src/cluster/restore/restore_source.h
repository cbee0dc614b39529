// RestoreSource is a directory that a restore reads: a part of a backup, or the
// directory of a server that has stopped. Its data are never changed.
#ifndef LISSOM_SRC_CLUSTER_RESTORE_RESTORE_SOURCE_H_
#define LISSOM_SRC_CLUSTER_RESTORE_RESTORE_SOURCE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "src/cluster/backup/backup_part.h"
#include "src/cluster/control/heartbeats.h"
#include "src/cluster/map/map.h"

namespace lissom::cluster {

struct RestoreSource {
  std::string path = {};
  std::shared_ptr<const Map> map = nullptr;  // Of a cluster that exists.
  ServerNumber server = 0;                   // Its number in `map`.
  uint64_t directory = 0;                    // See StoredPlace.
  bool has_failed = false;                   // Its server had to stop for good.
  std::optional<PartLabel> label = std::nullopt;  // Set if it is a part.
  std::optional<HeartbeatTable> heartbeats = std::nullopt;
  uint64_t sequence = 0;  // Of the last write of its database.
  std::shared_ptr<DB> db = nullptr;
};

// Opens `paths`. A directory with parts of a backup stands for these parts.
// kInvalidArgument: a path has no server of a cluster. kFailedPrecondition: a
// server is running in it. kDataLoss: it is incomplete or damaged.
// kUnimplemented: a later version has written it.
absl::StatusOr<std::vector<RestoreSource>> OpenSources(
    const std::shared_ptr<FileSystem>& files,
    const std::vector<std::string>& paths);

// Returns `error` with a message that names the source.
absl::Status SourceError(const std::string& path, const absl::Status& error);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_RESTORE_RESTORE_SOURCE_H_
