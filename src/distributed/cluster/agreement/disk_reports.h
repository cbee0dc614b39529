// What follows from the reports of the servers about their disks. `reports` are
// by server, from server 1 on, and may be too few.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_DISK_REPORTS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_DISK_REPORTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/cluster/wire/server_report.h"

namespace lissom::cluster {

// Names a server that runs but refuses writes, and says what to do. Empty:
// there is none.
std::string DescribeRefusedWrites(const Map& map,
                                  const std::vector<ServerReport>& reports);

DiskShortage FindDiskShortage(const std::vector<ServerReport>& reports);

// kFailedPrecondition: `change` lets a server leave or sets a weight, and the
// copies that would move do not fit on a disk. All partitions count as equally
// large, and nothing is known of a server that has none.
absl::Status CheckSpaceFor(const MapChange& change, const Map& map,
                           const std::vector<ServerReport>& reports);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_DISK_REPORTS_H_
