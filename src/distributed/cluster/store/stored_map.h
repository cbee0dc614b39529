// What a server stores about itself and its cluster. The server acts only under
// the map that is stored here (rule S1).
//
//   new directory --list of servers--> map of a cluster that does not exist yet
//              \                                     |
//               \--joins--> no map ----------> map of the cluster --> next map
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORED_MAP_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORED_MAP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

struct StoredPlace {
  // A random number that identifies the directory. The map recognizes the
  // server by it. 0 if no server has used the directory yet.
  uint64_t directory = 0;
  std::shared_ptr<const Map> map = nullptr;        // Null: it has none yet.
  std::optional<std::string> vote = std::nullopt;  // See MapConsensus::Load.
  // Why the server must not start with this directory again. OK if it may.
  absl::Status failure = absl::OkStatus();
  // The highest feature level that the server has accepted. It is stored with
  // `directory`, in a way that versions which do not know it refuse.
  FeatureLevel accepted = kFirstLevel;
};

// kDataLoss: something is damaged. kUnimplemented: it was written by a later
// version.
absl::StatusOr<StoredPlace> ReadPlace(DB& db);

// Stores the fields of `place` that are set, in one durable batch. The other
// stored fields stay as they are.
absl::Status StorePlace(DB& db, const StoredPlace& place);

// Removes the stored failure, durably.
absl::Status ForgetFailure(DB& db);

// Returns the number of the server that has this directory, or 0 if the map has
// no such server.
ServerNumber FindDirectory(const Map& map, uint64_t directory);
// Whether the map says that the server with this directory is gone.
bool IsGone(const Map& map, uint64_t directory);

// For a server that is gone in its stored map, returns the version of the last
// map that it stored before that. 0: a release up to 0.4.0 has not noted it.
absl::StatusOr<uint64_t> ReadLastOwnMap(DB& db);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STORE_STORED_MAP_H_
