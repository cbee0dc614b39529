#include "src/distributed/member/restore_member.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/restore/repair_space.h"
#include "src/distributed/cluster/restore/restore.h"
#include "src/distributed/cluster/restore/restore_plan.h"
#include "src/distributed/cluster/restore/restore_source.h"
#include "src/distributed/member/member_place.h"
#include "util/os/posix_file_system.h"
#include "util/status_macros.h"

namespace lissom {

absl::StatusOr<std::string> RestoreMember(MemberOptions options,
                                          const RestoreOptions& restore) {
  if (!options.join.empty() || options.rejoin != 0) {
    return absl::InvalidArgumentError(
        "a restore creates a new cluster, so its server cannot join one");
  }
  LISSOM_ASSIGN_OR_RETURN(options, CheckOptions(std::move(options)));
  options.db.file_system = FileSystemFor(options.db);
  LISSOM_ASSIGN_OR_RETURN(
      std::vector<cluster::RestoreSource> sources,
      cluster::OpenSources(options.db.file_system, restore.sources,
                           std::make_shared<cluster::RepairSpace>(
                               options.db.file_system, options.directory)));
  LISSOM_ASSIGN_OR_RETURN(const cluster::RestorePlan plan,
                          cluster::RestorePlan::Make(std::move(sources)));
  options.copies = options.copies.value_or(plan.map().copies);
  options.partitions = options.partitions.value_or(
      static_cast<int>(plan.map().partitions.size()));
  // All servers must compute the same map, and none knows the share of another.
  // Racks and data centres get into the map when the servers run.
  if (options.servers.size() > 1) {
    options.weight = cluster::Server::kUsualWeight;
    options.rack = options.data_center = "";
  }
  LISSOM_ASSIGN_OR_RETURN(const MemberPlace place, FindPlace(options, nullptr));
  const cluster::Map map = place.map.value_or(cluster::Map());
  const cluster::ServerNumber self =
      cluster::FindAddress(map, options.advertised());
  if (self == 0) {
    return absl::InvalidArgumentError(
        "the list of servers does not contain the address of this one");
  }
  return cluster::Restore(plan,
                          {.directory = options.directory,
                           .db = options.db,
                           .map = map,
                           .self = self,
                           .id = restore.id,
                           .accept_loss = restore.accept_loss,
                           .level = options.keep_level ? cluster::kFirstLevel
                                                       : cluster::kMaxLevel});
}

}  // namespace lissom
