// BackupWriter answers the requests of a BackupCoordinator at one server. All
// work with files runs in the background, one task at a time, so a slow or
// hanging backup directory holds up no heartbeat.
//
// Thread-compatible. A task may outlive the writer, but not the database.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_WRITER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_WRITER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "lissom/db.h"
#include "lissom/file_system.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/backup_message.h"

namespace lissom::cluster {

// Runs a task, which may block for long, without holding up the caller. It is
// not called again before that task has done its work.
using RunInBackground = std::function<void(std::function<void()>)>;

class BackupWriter {
 public:
  struct Parts {
    DB& db;
    std::shared_ptr<FileSystem> files;  // Those of the database.
    std::string directory;              // For all backups.
    std::shared_ptr<Logger> log;
    RunInBackground run;
  };
  explicit BackupWriter(Parts parts) : parts_(std::move(parts)) {}

  // Returns the answer to `request`; nullopt: `map` does not name its backup.
  // Requires: `map` is stored, and all workers have been given it.
  std::optional<BackupMessage> Answer(const BackupMessage& request,
                                      const Map& map, ServerNumber self);

 private:
  struct Task;

  void Begin(const BackupMessage& request, const Map& map, ServerNumber self);

  const Parts parts_;
  std::shared_ptr<Task> task_;  // The last one. Null: there was none.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_WRITER_H_
