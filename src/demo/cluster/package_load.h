// The first part of the demonstration: clients load real data.
#ifndef LISSOM_SRC_DEMO_CLUSTER_PACKAGE_LOAD_H_
#define LISSOM_SRC_DEMO_CLUSTER_PACKAGE_LOAD_H_

#include <string>

#include "absl/status/status.h"
#include "src/demo/cluster/checked_cluster.h"
#include "src/demo/package_index.h"

namespace lissom::tools {

// Sets a key for each package, with one redis-cli for each server. Their input
// and output stay in `directory`.
absl::Status LoadPackages(const PackageIndex& index,
                          const std::string& directory,
                          CheckedCluster& cluster);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_PACKAGE_LOAD_H_
