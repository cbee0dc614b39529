// RestoreSource is a directory that a restore reads: a part of a backup, or the
// directory of a server that has stopped. Its data are never changed.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_SOURCE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_SOURCE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "src/distributed/cluster/agreement/heartbeats.h"
#include "src/distributed/cluster/backup/backup_part.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/restore/repair_space.h"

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
  std::shared_ptr<RepairSpace> space = nullptr;  // Null: damage is an error.
  std::shared_ptr<DB> db = nullptr;

  // Why any of its keys may be wrong, such as "was repaired". Empty: none is.
  std::string doubt = {};
  // Its own map was lost. Then `server` is 0, and `map` is only a stand-in.
  bool has_lost_map = false;
  // A part has lost its map, and `map` is that of another part of its backup.
  bool has_borrowed_map = false;

  // RepairSource sets these.
  struct Range {  // Of stored keys. Both ends belong to it.
    std::string first = {};
    std::string last = {};
  };
  bool is_repaired = false;      // `db` is a repaired copy.
  std::vector<Range> hurt = {};  // Where that may lack changes of records.
  std::shared_ptr<DB> damaged_db = nullptr;  // Null: it does not even open.
};

// The options with which the databases of sources are opened.
Options OptionsOfSource(std::shared_ptr<FileSystem> files);

// Opens `paths`. A directory with parts of a backup stands for these parts.
// A source that does not open is repaired in `space`.
// kInvalidArgument: a path has no server of a cluster. kFailedPrecondition: a
// server is running in it. kDataLoss: it is incomplete, or damaged and `space`
// is null.
// kUnimplemented: a later version has written it.
absl::StatusOr<std::vector<RestoreSource>> OpenSources(
    const std::shared_ptr<FileSystem>& files,
    const std::vector<std::string>& paths,
    const std::shared_ptr<RepairSpace>& space = nullptr);

// Returns `error` with a message that names the source.
absl::Status SourceError(const std::string& path, const absl::Status& error);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RESTORE_RESTORE_SOURCE_H_
