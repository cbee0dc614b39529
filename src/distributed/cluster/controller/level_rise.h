// LevelRise does a server's part in raising the feature level of its cluster.
//
//   offers --all others offer it, too--> accepts --all have--> the map rises
//
// A server offers a level in its handshakes. It accepts the level by a durable
// mark in its directory, which earlier versions refuse, and tells the voters.
// When all servers of the map have accepted, the planner asks for the rise. So
// no server of a map can run a version that does not know the map's level.
//
// An offer holds only while the link does, because the server may come back
// with another version. An acceptance is permanent, so its message may be late
// or doubled. If a server goes back while others accept, the level stays, and
// all go on working.
//
// A level below kMinLevel needs none of this, and MapKeeper raises it.
//
// The sixth level stores the number of the eventual database in the map. Each
// server names the number that it has used in its acceptance, and the level
// stays while they differ, because some clients would then see other keys.
//
// Threads: Load, Step and NextTimer are for the control thread. The others are
// thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_LEVEL_RISE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_LEVEL_RISE_H_

#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/distributed/cluster/controller/map_updates.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class LevelRise {
 public:
  // All three outlive it.
  LevelRise(const NodeOptions& options, DB& db, MapUpdates& updates)
      : options_(options), db_(db), updates_(updates) {}

  // Reads what the directory has accepted. Errors: those of ReadPlace.
  absl::Status Load();

  // `server` has made a handshake, or its link is lost.
  void NoteOffer(ServerNumber server, FeatureLevel offered);
  void ForgetOffer(ServerNumber server);
  // Ignores a message that is no acceptance.
  void TakeAcceptance(ServerNumber from, const Body& body);

  // Does the work that is due for server `self`, which is ready. Errors: those
  // of the database.
  absl::Status Step(const Map& map, ServerNumber self,
                    const std::vector<ServerNumber>& down,
                    Transport& transport);
  absl::Duration NextTimer() const { return next_step_; }

  // The servers that do not offer the level after that of `map`: they run an
  // earlier version, or have no link. Empty at kMaxLevel.
  std::vector<ServerNumber> HeldBackBy(const Map& map, ServerNumber self) const;

 private:
  using Levels = std::map<ServerNumber, FeatureLevel>;

  // The servers of `map`, except `self`, that lack its next level in `levels`.
  static std::vector<ServerNumber> FindBehind(const Levels& levels,
                                              const Map& map,
                                              ServerNumber self);
  absl::Status Accept(const Server& self, FeatureLevel level);
  void AskForRise(const Map& map, ServerNumber self);
  int OwnEventualDb() const {
    return options_.eventual_db.value_or(kOldEventualDb);
  }
  // Returns a server of `map` that has accepted the sixth level with another
  // number than OwnEventualDb(), or 0 if there is none.
  ServerNumber FindOtherEventualDb(const Map& map) const;

  const NodeOptions& options_;
  DB& db_;
  MapUpdates& updates_;

  // Used by the control thread.
  FeatureLevel own_accepted_ = kFirstLevel;
  absl::Duration next_step_ = absl::InfiniteDuration();  // Set during a rise.
  FeatureLevel asked_for_ = kFirstLevel;
  absl::Duration next_ask_ = -absl::InfiniteDuration();
  ServerNumber logged_other_ = 0;  // The last result of FindOtherEventualDb.

  mutable Mutex mu_;  // No other lock is taken under it.
  Levels offered_ ABSL_GUARDED_BY(mu_);
  Levels accepted_ ABSL_GUARDED_BY(mu_);
  std::map<ServerNumber, int> eventual_dbs_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_LEVEL_RISE_H_
