#include "src/distributed/member/member_place.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lissom/iterator.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/controller/relocation.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

using Addresses = std::vector<std::string>;

// Leaves out the servers that are gone.
Addresses AddressesOf(const cluster::Map& map) {
  Addresses addresses;
  for (const cluster::Server& server : map.servers) {
    if (map.Find(server.number) != nullptr) {
      addresses.push_back(server.address);
    }
  }
  return addresses;
}

// Operators need not change the list when other servers join or leave. The only
// server of a cluster may have any address, and all servers may have moved.
bool IsListOf(const cluster::Map& map, const Addresses& list) {
  return list.size() == 1 ? map.CountServers() == 1
                          : list.size() <= map.servers.size();
}

absl::Status CheckAgreement(const MemberOptions& options,
                            const cluster::Map& map) {
  if (!options.servers.empty() && !IsListOf(map, options.servers)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "this directory belongs to a cluster of the servers ",
        absl::StrJoin(AddressesOf(map), ","), ", and the list now is ",
        absl::StrJoin(options.servers, ","),
        ". Replace --servers with --join and the address of another server of "
        "that cluster"));
  }
  const auto partitions = static_cast<int>(map.partitions.size());
  const int given_copies = options.copies.value_or(map.copies);
  const int given_partitions = options.partitions.value_or(partitions);
  if (given_copies == map.copies && given_partitions == partitions) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this cluster was created with ", map.copies, " copies of ", partitions,
      " partitions, not with ", given_copies, " of ", given_partitions));
}

void SetShare(const MemberOptions& options, cluster::Server* server) {
  server->weight = options.weight;
  server->rack = cluster::ChooseDomain(options.rack);
  server->data_center = cluster::ChooseDomain(options.data_center);
}

// Returns the map of a new cluster. Until the cluster exists, `stored` reflects
// the options of an earlier start.
absl::StatusOr<cluster::Map> FirstMap(const MemberOptions& options,
                                      const cluster::Map* stored) {
  cluster::FixedMapOptions wanted = {.addresses = options.servers};
  if (wanted.addresses.empty()) {
    wanted.addresses = stored == nullptr ? Addresses{options.advertised()}
                                         : AddressesOf(*stored);
  }
  // For another list of servers the stored number may be impossible.
  if (stored != nullptr && stored->servers.size() == wanted.addresses.size()) {
    wanted.copies = stored->copies;
    wanted.partitions = static_cast<int>(stored->partitions.size());
  }
  wanted.copies = options.copies.value_or(wanted.copies);
  wanted.partitions = options.partitions.value_or(wanted.partitions);
  LISSOM_ASSIGN_OR_RETURN(cluster::Map map, cluster::FixedMap(wanted));
  if (map.servers.size() > 1) {  // Server 1 collects the shares of all.
    const cluster::ServerNumber self =
        cluster::FindAddress(map, options.advertised());
    if (self != 0) SetShare(options, &map.servers[self - 1]);
    return map;
  }
  if (options.weight == 0) {
    return absl::InvalidArgumentError(
        "the first server of a cluster keeps all data, so its weight cannot be "
        "0. It can get that weight when others have joined");
  }
  SetShare(options, &map.servers[0]);
  return map;
}

}  // namespace

absl::StatusOr<MemberPlace> FindPlace(const MemberOptions& options,
                                      const cluster::Map* stored) {
  if (stored != nullptr && stored->cluster != 0) {
    LISSOM_RETURN_IF_ERROR(CheckAgreement(options, *stored));
    return MemberPlace();
  }
  if (!options.join.empty()) {
    if (options.copies.has_value() || options.partitions.has_value()) {
      return absl::InvalidArgumentError(
          "the number of copies and the number of partitions are fixed when a "
          "cluster is created: leave them out when a new server joins it");
    }
    cluster::JoinOptions join = {.through = {options.join}};
    SetShare(options, &join.server);
    return MemberPlace{.join = std::move(join)};
  }
  LISSOM_ASSIGN_OR_RETURN(cluster::Map map, FirstMap(options, stored));
  return MemberPlace{.map = std::move(map)};
}

absl::StatusOr<std::shared_ptr<const cluster::Map>> ReadMap(DB& db) {
  LISSOM_ASSIGN_OR_RETURN(cluster::StoredPlace place, cluster::ReadPlace(db));
  if (place.directory != 0) return std::move(place.map);
  // The directory's number is the first thing that a server writes.
  const std::unique_ptr<Iterator> entries = db.NewIterator();
  entries->SeekToFirst();
  if (entries->Valid()) {
    return absl::FailedPreconditionError(
        "this directory has a database that does not belong to a cluster: "
        "name another directory, which may be new");
  }
  LISSOM_RETURN_IF_ERROR(entries->status());
  return nullptr;
}

}  // namespace lissom
