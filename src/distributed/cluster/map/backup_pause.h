// The steps of the map that begin and end the pause of a backup (Map::backup).
// backup/backup_coordinator.h says why a backup needs it.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_BACKUP_PAUSE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_BACKUP_PAUSE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// kInvalidArgument: it is not the name of a backup. A name is never a path.
absl::Status CheckBackupName(std::string_view name);

// These return `map` with the change, and with the same version.
// kInvalidArgument: the name is invalid. kFailedPrecondition: another backup is
// being made.
absl::StatusOr<Map> BeginBackup(const Map& map, const std::string& name,
                                uint64_t id);
Map EndBackup(const Map& map, uint64_t id);  // Another backup goes on.

// kInvalidArgument: the step adds a server or records a sweep during a backup.
absl::Status CheckBackupPause(const Map& from, const Map& to);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_BACKUP_PAUSE_H_
