// Backups connects the parts of a backup at one server: it has the map begin
// and end the pause, runs the BackupCoordinator if this server was asked, and
// passes the requests of any coordinator to the BackupWriter.
//
// A coordinator may die. So each server ends a pause whose coordinator it has
// not heard for kAbandoned. That is always safe: see BackupCoordinator.
//
// Threads: Begin and Take are thread-safe. The rest is for the control thread,
// but Stop may be called when that has ended.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_BACKUPS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_BACKUPS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/distributed/cluster/backup/backup_coordinator.h"
#include "src/distributed/cluster/backup/backup_request.h"
#include "src/distributed/cluster/backup/backup_writer.h"
#include "src/distributed/cluster/controller/map_updates.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/rules.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/backup_message.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class Backups {
 public:
  static constexpr absl::Duration kAbandoned = absl::Seconds(15);
  using Done = std::function<void(BackupResult)>;

  // All parts outlive it.
  struct Parts {
    const NodeOptions& options;
    DB& db;
    MapUpdates& updates;
    RunInBackground run;
    std::function<void()> wake;  // Step should be called soon.
    LeftOutRule left_out = Rule::kNone;
  };
  explicit Backups(Parts parts);

  // See Node::Backup. `absent` are the servers of `map` that cannot write a
  // part.
  void Begin(const BackupRequest& request, const Map& map,
             const std::vector<ServerNumber>& absent, Done done);
  void Take(ServerNumber from, BackupMessage message);

  // The server has stored `map`, and its workers have been given it.
  void Adopt(std::shared_ptr<const Map> map) { map_ = std::move(map); }
  // Requires: Adopt was called.
  void Step(ServerNumber self, Transport& transport, Random& random);
  absl::Duration NextTimer() const;
  // Ends the pending backup and all later ones with `why`.
  void Stop(const absl::Status& why);

 private:
  void TakeMessages(ServerNumber self, Transport& transport);
  void AskForPause(Random& random);
  void Coordinate(ServerNumber self, Transport& transport);
  void EndAbandonedPause();
  void Send(ServerNumber to, ServerNumber self, const BackupMessage& message,
            Transport& transport);
  // Answers the caller of Begin, who may then begin another backup.
  void Finish(const absl::Status& result,
              const std::vector<ServerNumber>& missing = {});
  absl::Duration Now() const { return parts_.options.clock->Monotonic(); }

  const Parts parts_;

  // Used by the control thread.
  std::shared_ptr<const Map> map_;
  BackupWriter writer_;
  std::optional<BackupCoordinator> coordinator_;
  uint64_t own_id_ = 0;      // Of the backup that it coordinates.
  uint64_t watched_id_ = 0;  // Of the backup that the map named last.
  absl::Duration heard_;     // When its coordinator was heard last.

  Mutex mu_;  // A leaf.
  // The backup that was asked for, until the map is asked to name it.
  std::optional<BackupCoordinator::Options> wanted_ ABSL_GUARDED_BY(mu_);
  Done done_ ABSL_GUARDED_BY(mu_);  // Null: no caller waits.
  std::vector<std::pair<ServerNumber, BackupMessage>> inbox_
      ABSL_GUARDED_BY(mu_);
  absl::Status stopped_ ABSL_GUARDED_BY(mu_);  // Not OK after Stop.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_BACKUPS_H_
