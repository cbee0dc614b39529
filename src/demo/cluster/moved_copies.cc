#include "src/demo/cluster/moved_copies.h"

#include <algorithm>
#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "lissom/db.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/status_macros.h"

namespace lissom::tools {

absl::StatusOr<std::shared_ptr<const cluster::Map>> ReadMap(
    const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          DB::OpenReadOnly(Options(), directory));
  LISSOM_ASSIGN_OR_RETURN(cluster::StoredPlace place, cluster::ReadPlace(*db));
  if (place.map != nullptr) return place.map;
  return absl::NotFoundError(absl::StrCat(directory, " has no map"));
}

uint64_t CountCopies(const cluster::Map& map, cluster::ServerNumber server) {
  return static_cast<uint64_t>(std::ranges::count_if(
      map.partitions, [&](const cluster::PartitionMap& partition) {
        return partition.HasCopy(server);
      }));
}

uint64_t CountMovedCopies(const cluster::Map& before,
                          const cluster::Map& after) {
  uint64_t moved = 0;
  for (size_t p = 0; p < after.partitions.size(); ++p) {
    for (const cluster::Replica& replica : after.partitions[p].replicas()) {
      if (!before.partitions[p].HasCopy(replica.server)) ++moved;
    }
  }
  return moved;
}

uint64_t MinimumMoves(const cluster::Map& before, const cluster::Map& after) {
  uint64_t copies = 0;
  uint64_t of_gone = 0;
  uint64_t servers = 0;
  uint64_t new_servers = 0;
  for (const cluster::Server& server : after.servers) {
    copies += CountCopies(after, server.number);
    if (!server.KeepsData()) {
      of_gone += CountCopies(before, server.number);
      continue;
    }
    ++servers;
    if (server.number > before.servers.size()) ++new_servers;
  }
  return std::max(of_gone,
                  copies * new_servers / std::max(servers, uint64_t{1}));
}

}  // namespace lissom::tools
