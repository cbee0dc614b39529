// MapChange is a request to change the map, for example from a server that
// joins or from an operator who removes one. The copies move later; see plan.h.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_CHANGE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_CHANGE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// The fields of Server that say where it is.
struct Location {
  std::string address = {};
  std::string rack = {};
  std::string data_center = {};

  bool operator==(const Location&) const = default;
};

struct MapChange {
  enum class Kind : uint8_t {
    // Adds `joining`, whose number and state are ignored.
    kJoin,
    // `server` moves its copies to other servers. Then it is gone.
    kLeave,
    // `server` is lost with its data. It is gone at once, and its copies are
    // rebuilt on other servers from the remaining ones. If there is a
    // `successor`, that spare gets its weight. If some partitions would
    // have no majority without it, it keeps those and is only leaving.
    kReplace,
    // `server` gets a different share of the data, and is no spare any more.
    // If it is leaving, it stays: see MayCallOffLeave.
    kSetWeight,
    // `server`, which has no weight, becomes a spare that can have `weight`.
    kMakeSpare,
    // The spare `server` gets its weight, or gives it up.
    kTakeIn,
    kRelease,
    // The pause for the backup `backup_id` begins or ends: see backup_pause.h.
    kBeginBackup,
    kEndBackup,
    // Begins a sweep of `partitions`, except those that have had one at
    // `min_epoch` or later: see sweep_step.h.
    kSweep,
    // `server` is at `location` from now on; see SetAddress.
    kRelocate,
    // The map gets `level`, and all partitions a new epoch. The servers up to
    // `server` have accepted that level, unless it is kMinLevel.
    kRaiseLevel,
    // Changes nothing. It succeeds when the server that is asked has all maps
    // that were decided before the request.
    kConfirm,
  };

  Kind kind = Kind::kJoin;
  ServerNumber server = 0;
  uint32_t weight = Server::kUsualWeight;
  Server joining = {};
  ServerNumber successor = 0;
  // Not 0: the change is refused unless the map has this version. So two
  // planners cannot both act on the same facts.
  uint64_t only_after = 0;
  std::string backup = {};  // Its name.
  uint64_t backup_id = 0;
  Location location = {};
  // kRaiseLevel: the new level. kJoin: the highest one that the server knows.
  FeatureLevel level = kMaxLevel;
  std::vector<PartitionNumber> partitions = {};
  Epoch min_epoch = 0;
  // kReplace: refuse the change unless the server is gone afterwards.
  bool only_whole = false;
  // kReplace: MapKeeper names the servers that it cannot reach.
  std::vector<ServerNumber> unreachable = {};
  // kRaiseLevel to the sixth level: the number that all servers have used.
  int eventual_db = kOldEventualDb;
};

// Returns the next map, with `change` applied. Returns the same map, with the
// same version, if there is nothing to change: the server has already joined,
// or is already gone.
// kNotFound: there was never such a server.
// kInvalidArgument: the settings of the server are invalid.
// kFailedPrecondition: the change is not possible now, because
// - another server of the cluster has the address of the joining server, or the
//   map is full, or has a level that the joining server does not know,
// - a server has joined that has not accepted the new level,
// - the directory of the joining server belonged to a server that is gone,
// - too few servers would be left for the current number of copies (a lost
//   server can be replaced even then: its copies wait for the next server that
//   joins, which may have the same address),
// - the only voter would be gone, or
// - a partition would lose so many copies that no majority is left.
// kUnavailable: a server wants to join while a backup is being made.
absl::StatusOr<Map> Apply(const Map& map, const MapChange& change);

// Returns how many more servers must keep data until each copy of a partition
// has one. Until they do, lost copies stay lost, and no server finishes
// leaving.
size_t CountMissingServers(const Map& map);

// Gives `server` the address. If another server has it, that one has moved too.
// It gets the old address of `server` until it tells its new one, so addresses
// stay unique. Does nothing if `server` is gone.
void SetAddress(ServerNumber server, const std::string& address,
                std::vector<Server>* servers);

// kFailedPrecondition: a server that knows the levels up to `max_level` cannot
// work under `map`. The message calls it `who`.
absl::Status CheckKnowsLevel(const Map& map, const std::string& who,
                             FeatureLevel max_level);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_CHANGE_H_
