#include "src/distributed/cluster/controller/node_place.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/placement.h"
#include "src/distributed/cluster/map/voters.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// The only server of a cluster is the only voter, so it may put a new address
// into the map without a vote. For other servers see AddressBook.
absl::StatusOr<StoredPlace> AtAddress(const StoredPlace& stored,
                                      const std::string& address) {
  const ServerNumber self = FindDirectory(*stored.map, stored.directory);
  if (self == 0) {
    return absl::DataLossError(
        "the stored map does not contain the server that stored it");
  }
  const Server& server = stored.map->servers[self - 1];
  if (server.state == Server::State::kGone) return GoneError(*stored.map, self);
  if (server.address == address || stored.map->CountServers() != 1)
    return stored;
  auto next = std::make_shared<Map>(*stored.map);
  ++next->version;
  next->servers[self - 1].address = address;
  StoredPlace place = stored;
  place.map = std::move(next);
  return place;
}

absl::Status CheckList(const Map& list, const std::string& address) {
  if (FindAddress(list, address) != 0) return absl::OkStatus();
  std::vector<std::string> addresses;
  addresses.reserve(list.servers.size());
  for (const Server& server : list.servers) addresses.push_back(server.address);
  return absl::FailedPreconditionError(absl::StrCat(
      "the servers that are to create the cluster are ",
      absl::StrJoin(addresses, ","), ", and ", address, " is not one of them"));
}

}  // namespace

absl::StatusOr<StoredPlace> ChoosePlace(const StoredPlace& stored,
                                        const NodeOptions& options,
                                        uint64_t random) {
  if (!stored.failure.ok()) return stored.failure;
  if (stored.map != nullptr && stored.map->cluster != 0) {
    LISSOM_RETURN_IF_ERROR(CheckEventualDb(*stored.map, options.eventual_db));
    return AtAddress(stored, options.address);
  }
  // Other servers may know the number already, so it stays.
  StoredPlace place = {.directory = stored.directory};
  if (place.directory == 0) place.directory = std::max(random, uint64_t{1});
  if (options.join.has_value()) {
    if (stored.map == nullptr) return place;
    return absl::FailedPreconditionError(
        "this directory belongs to a server that is to create a cluster with "
        "others, which may have happened. To join a cluster, name a new "
        "directory");
  }
  if (stored.directory != 0 && stored.map == nullptr) {
    return absl::FailedPreconditionError(
        "this directory belongs to a server that was joining a cluster, and "
        "may "
        "be a server of it now: start it with the address to join again");
  }
  // Until the cluster exists, the list of servers may be corrected.
  place.map = stored.map;
  if (options.map.has_value()) {
    place.map = std::make_shared<const Map>(*options.map);
  }
  if (place.map == nullptr) {
    return absl::InvalidArgumentError(
        "this directory does not belong to a cluster yet: name the servers");
  }
  LISSOM_RETURN_IF_ERROR(CheckList(*place.map, options.address));
  if (place.map->servers.size() ==
      1) {  // There is no other server to wait for.
    place.map = std::make_shared<const Map>(CreateCluster(
        *place.map, {place.directory}, kMaxLevel, options.eventual_db));
    place.accepted = place.map->level;
  }
  return place;
}

// The first directory is as random as a new number.
Map CreateCluster(const Map& list, const std::vector<uint64_t>& directories,
                  FeatureLevel level, std::optional<int> eventual_db) {
  Map map = StartAtLevel(list, level);
  if (level >= kSixthLevel)
    map.eventual_db = eventual_db.value_or(kNoEventualDb);
  map.cluster = directories[0];
  for (size_t i = 0; i < directories.size(); ++i) {
    map.servers[i].directory = directories[i];
  }
  return map;
}

absl::Status CheckEventualDb(const Map& map, std::optional<int> eventual_db) {
  if (map.level < kSixthLevel || !eventual_db.has_value() ||
      *eventual_db == map.eventual_db) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "--eventual-db is ", *eventual_db, ", but in this cluster ",
      map.eventual_db == kNoEventualDb
          ? "all database numbers are strong"
          : absl::StrCat("the eventual database is number ", map.eventual_db),
      ". That cannot change, so leave the option out"));
}

absl::StatusOr<Map> PlaceOnFounders(Map list) {
  const size_t copies = list.partitions[0].replicas().size();
  const auto keepers = static_cast<size_t>(
      std::count_if(list.servers.begin(), list.servers.end(),
                    [](const Server& server) { return server.KeepsData(); }));
  if (keepers < copies) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the cluster cannot be created: ", copies,
        " copies need as many servers with a weight above 0, and there are ",
        keepers));
  }
  const Placement placement = Place(
      list.servers,
      Placement(list.partitions.size(), std::vector<ServerNumber>(copies)));
  for (size_t i = 0; i < placement.size(); ++i) {
    list.partitions[i] = PartitionMap::Of(list.version, placement[i]);
  }
  return list;
}

ServerNumber FindAddress(const Map& map, const std::string& address) {
  const auto found = std::find_if(map.servers.begin(), map.servers.end(),
                                  [&](const Server& server) {
                                    return server.address == address &&
                                           server.state != Server::State::kGone;
                                  });
  return found == map.servers.end() ? 0 : found->number;
}

absl::Status CheckMissing(const Map& map, ServerNumber server,
                          const std::vector<ServerNumber>& down) {
  for (const PartitionMap& partition : map.partitions) {
    if (server == 0 || !partition.HasCopy(server)) continue;
    std::vector<Replica> replicas = partition.replicas();
    for (Replica& replica : replicas) {
      if (replica.server == server || Contains(down, replica.server))
        replica.server = 0;
    }
    if (HasMajority(PartitionMap(partition.epoch(), std::move(replicas)))) {
      continue;
    }
    return absl::FailedPreconditionError(
        "other servers with the same data are down: start or replace them "
        "first");
  }
  return absl::OkStatus();
}

absl::Status GoneError(const Map& before, ServerNumber server) {
  const std::string come_back = absl::StrCat(
      " To bring it back as a new server, start it with --rejoin ", server);
  const bool owned = std::any_of(
      before.partitions.begin(), before.partitions.end(),
      [&](const PartitionMap& each) { return each.IsOwner(server); });
  if (before.servers[server - 1].state == Server::State::kLeaving && !owned) {
    return absl::CancelledError(absl::StrCat(
        "server ", server,
        " has left the cluster. The others have all of its data, so it may be "
        "switched off.",
        come_back));
  }
  return absl::DataLossError(
      absl::StrCat("server ", server,
                   " was replaced, and is no server of the cluster any more. "
                   "The others make new copies of its data.",
                   come_back,
                   ": that also hands over the eventual writes that only this "
                   "directory has, so do not delete it"));
}

}  // namespace lissom::cluster
