#include "src/distributed/member/restore_member.h"

#include <memory>
#include <optional>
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
namespace {

// Sets the level and the number of the eventual database, so that clients find
// the keys of the cluster `old` under the same numbers.
absl::Status KeepNumbers(const cluster::Map& old, const MemberOptions& options,
                         cluster::RestoreTarget& target) {
  LISSOM_RETURN_IF_ERROR(cluster::CheckEventualDb(old, options.eventual_db));
  const std::optional<int> number =
      old.level >= cluster::kSixthLevel ? old.eventual_db : options.eventual_db;
  target.eventual_db = number.value_or(cluster::kNoEventualDb);
  // Then the servers' options decide when the level rises, as in an upgrade.
  if (!number.has_value()) target.level = cluster::kMinLevel;
  return absl::OkStatus();
}

}  // namespace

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
  cluster::RestoreTarget target = {.directory = options.directory,
                                   .db = options.db,
                                   .map = map,
                                   .self = self,
                                   .id = restore.id,
                                   .accept_loss = restore.accept_loss};
  LISSOM_RETURN_IF_ERROR(KeepNumbers(plan.map(), options, target));
  return cluster::Restore(plan, target);
}

}  // namespace lissom
