// Scaler decides when a spare server gets data, when it gives them back, and
// when it replaces a server that stays down. It moves data between the servers
// that there are. It never creates machines, but says how many are wanted.
//
//   idle spare --high load, or a disk fills--> spare with data
//              <-------low load, for long-----
//   idle spare --too few servers for copies--> spare with data
//   any spare ---a server stays down---------> it has the place of that server
//
// The load is the average of the servers, without each one's busiest partition.
// If no spare is idle, one with data replaces a server, unless a disk would
// fill beyond 90 %. A spare or a leaving server that stays down needs no
// successor if enough servers remain.
//
// It asks for one change at a time. Load and disks count only when no replicas
// move, and their times begin again after each change, because the load has to
// be measured again. A replacement waits for no move: the move may need the
// server that is down.
//
// Every server runs it, so each one knows how many servers are wanted. Only the
// planner proposes its decisions.
// Thread-compatible. The time is handed in.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_SCALER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_SCALER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/cluster.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/server_report.h"

namespace lissom::cluster {

// kInvalidArgument: a value is impossible, or a spare that was released would
// soon be taken in again.
absl::Status CheckScaling(const ScalingOptions& options);

class Scaler {
 public:
  // What a server knows of its cluster at one moment.
  struct View {
    const Map& map;
    const std::vector<ServerReport>& reports;  // By server, from server 1 on.
    const std::vector<ServerNumber>& down;
  };
  struct Decision {
    MapChange change;
    std::string text;  // For the log: what is done, and why.
  };

  // Requires: CheckScaling accepts the options.
  explicit Scaler(const ScalingOptions& options) : options_(options) {}

  // Call it about once a second. `now` never goes back. It returns the same
  // decision until the map or the facts have changed. Apply accepts it.
  std::optional<Decision> Decide(const View& view, absl::Duration now);

  // How many servers the cluster needs, as of the last call of Decide. Idle
  // spares are not needed. 0: it was never called.
  size_t servers_wanted() const { return servers_wanted_; }

 private:
  // Measures how long a condition has been true without a break.
  class Streak {
   public:
    void Note(bool is_true, absl::Duration now);
    bool HasLasted(absl::Duration time, absl::Duration now) const {
      return since_.has_value() && now - *since_ >= time;
    }

   private:
    std::optional<absl::Duration> since_;
  };

  void NoteMap(const Map& map);
  void NoteFacts(const View& view, absl::Duration now);
  // The servers that have been down or full for too long.
  std::vector<const Server*> FindLost(const View& view,
                                      absl::Duration now) const;
  // nullopt: the server cannot be replaced now.
  std::optional<Decision> Replace(const View& view, const Server& lost) const;
  // Why another server is needed. Empty: none is.
  std::string WhyGrow(const View& view, absl::Duration now) const;
  std::optional<Decision> Choose(const View& view, absl::Duration now) const;
  bool MayRelease(const View& view) const;

  const ScalingOptions options_;
  uint64_t map_version_ = 0;
  bool is_settled_ = false;     // No replicas have to move under that map.
  bool lacks_servers_ = false;  // See CountMissingServers.
  std::vector<size_t> copies_;  // How many each server has, by its number.
  size_t servers_in_use_ = 0;
  size_t servers_wanted_ = 0;
  Streak high_load_;
  Streak low_load_;
  Streak too_few_servers_;
  absl::Duration last_look_ = -absl::InfiniteDuration();
  absl::Duration last_move_ = -absl::InfiniteDuration();
  std::map<ServerNumber, absl::Duration> down_since_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_SCALER_H_
