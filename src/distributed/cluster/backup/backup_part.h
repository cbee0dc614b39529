// A part of a backup is a checkpoint of one server's database, with a label in
// the file BACKUP (record/FORMAT.md). It gets its name only when it is complete
// and durable:
//
//   BACKUP_DIR/NAME/server-2.unfinished --> BACKUP_DIR/NAME/server-2
//
// Several servers may share one BACKUP_DIR.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_PART_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_PART_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

inline constexpr std::string_view kPartPrefix = "server-";

struct PartLabel {
  std::string name = {};  // Of the backup.
  uint64_t id = 0;        // Tells backups with the same name apart.
  uint64_t cluster = 0;
  ServerNumber server = 0;
  std::vector<ServerNumber> parts = {};  // All servers that have a part.

  bool operator==(const PartLabel&) const = default;
};

std::string EncodeLabel(const PartLabel& label);
std::optional<PartLabel> DecodeLabel(std::string_view text);

// Returns the label of the directory `path`; nullopt: it is no part.
// kDataLoss: the part is incomplete, or its label is damaged (kCorruption).
absl::StatusOr<std::optional<PartLabel>> ReadLabel(FileSystem& files,
                                                   const std::string& path);
// kFailedPrecondition: `path` is a part, so no server may start with it.
absl::Status CheckIsNoPart(FileSystem& files, const std::string& path);

// Creates `backups` if it is missing. kAlreadyExists: it has a backup of this
// name. What the servers of `label` have left unfinished is no backup.
absl::Status PrepareBackup(FileSystem& files, const std::string& backups,
                           const PartLabel& label);

// Writes the part, unless an earlier call has, and returns its path. It takes
// as long as DB::CreateCheckpoint. kAlreadyExists: something else has that
// path. kAborted: the stored map no longer names the backup.
absl::StatusOr<std::string> WritePart(DB& db, FileSystem& files,
                                      const std::string& backups,
                                      const PartLabel& label);

// Removes the part of a failed backup, and its directory if that is empty then.
// A part with another id stays.
absl::Status DiscardPart(FileSystem& files, const std::string& backups,
                         const PartLabel& label);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_PART_H_
