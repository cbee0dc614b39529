// What an operator asks for with a backup, and which servers it can do without.
//
// Rule P2: a backup is complete without a server only if that never had data.
// A router or an idle spare that once owned a partition may still have the only
// copy of an eventual write, which it took as a fallback.
//
// Rule P3: a backup that leaves other servers out needs a majority of each
// partition, counted as for a write, under a map that names the backup. That
// majority has every strong write that was acknowledged before the map, and
// keeps it until the pause ends, wherever the replicas move (rule P1).
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_REQUEST_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_REQUEST_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/rules.h"

namespace lissom::cluster {

struct BackupRequest {
  std::string name = {};
  absl::Duration timeout = absl::Hours(1);
  bool majority = false;  // It may leave out servers that have data.
};

// The servers that may have data and have no part. Empty: it is complete.
using BackupResult = absl::StatusOr<std::vector<ServerNumber>>;

// Returns the servers of `absent` without which a backup is not complete.
std::vector<ServerNumber> FindMissingParts(
    const Map& map, const std::vector<ServerNumber>& absent,
    LeftOutRule left_out);

// Whether the parts of `servers` have all strong writes of the partition.
bool PartsHaveMajority(const PartitionMap& partition, const ServerSet& servers);

// kFailedPrecondition: there is no backup without the `absent` servers. The
// message names one, and says what to do.
absl::Status CheckMayLeaveOut(const Map& map,
                              const std::vector<ServerNumber>& absent,
                              bool majority, LeftOutRule left_out);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_BACKUP_BACKUP_REQUEST_H_
