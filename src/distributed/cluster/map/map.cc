#include "src/distributed/cluster/map/map.h"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/placement.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

absl::Status CheckAddresses(const std::vector<std::string>& addresses) {
  if (addresses.empty()) {
    return absl::InvalidArgumentError("a cluster needs at least one server");
  }
  if (addresses.size() == 2) {
    return absl::InvalidArgumentError(
        "two servers cannot form a cluster: both would be needed for every "
        "call. Name one, or at least three");
  }
  std::set<std::string> seen;
  for (const std::string& address : addresses) {
    if (address.empty()) {
      return absl::InvalidArgumentError("the address of a server is empty");
    }
    if (!seen.insert(address).second) {
      return absl::InvalidArgumentError(
          absl::StrCat("the list of servers contains ", address, " twice"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckShape(int copies, size_t partitions) {
  if (copies < 1 || copies > 7 || copies % 2 == 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the number of copies must be 1, 3, 5 or 7, not ", copies));
  }
  if (partitions < 64 || partitions > kHashSlotCount ||
      !std::has_single_bit(partitions)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the number of partitions must be a power of two from 64 to ",
        kHashSlotCount, ", not ", partitions));
  }
  return absl::OkStatus();
}

absl::Status Check(const FixedMapOptions& options) {
  LISSOM_RETURN_IF_ERROR(CheckAddresses(options.addresses));
  const size_t servers = options.addresses.size();
  // A negative number of partitions becomes a very large one.
  LISSOM_RETURN_IF_ERROR(
      CheckShape(options.copies, static_cast<size_t>(options.partitions)));
  if (servers > 1 && static_cast<size_t>(options.copies) > servers) {
    return absl::InvalidArgumentError(absl::StrCat(options.copies,
                                                   " copies need as many "
                                                   "servers, and there are ",
                                                   servers));
  }
  if (servers > kMaxServers) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a cluster has at most ", kMaxServers, " servers, not ", servers));
  }
  return absl::OkStatus();
}

absl::Status CheckServers(const Map& map) {
  std::set<std::string> addresses;
  for (size_t i = 0; i < map.servers.size(); ++i) {
    const Server& server = map.servers[i];
    if (server.number != i + 1 ||
        std::max(server.weight, server.spare_weight) > Server::kMaxWeight ||
        (server.never_had_data && server.weight != 0) ||
        (server.directory == 0) != (map.cluster == 0)) {
      return absl::InvalidArgumentError(
          absl::StrCat("server ", i + 1, " cannot be true"));
    }
    if (server.state == Server::State::kGone) continue;
    if (server.address.empty() || !addresses.insert(server.address).second) {
      return absl::InvalidArgumentError(absl::StrCat(
          "server ", i + 1, " has the address of another one, or none"));
    }
  }
  if (addresses.empty()) {
    return absl::InvalidArgumentError("there are no servers");
  }
  if (addresses.size() > kMaxServers || map.servers.size() > kMaxServerNumber) {
    return absl::InvalidArgumentError("there are too many servers");
  }
  return absl::OkStatus();
}

absl::Status CheckLevel(const Map& map) {
  if (map.level < kFirstLevel || map.level > kMaxLevel ||
      (map.level < kSixthLevel && map.eventual_db != kNoEventualDb) ||
      map.eventual_db < 1 || map.eventual_db > kNoEventualDb ||
      (!map.swept.empty() && map.swept.size() != map.partitions.size())) {
    return absl::InvalidArgumentError(
        absl::StrCat("the map does not fit its level, ", map.level));
  }
  return absl::OkStatus();
}

absl::Status CheckVoters(const Map& map) {
  ServerSet voters;
  for (const ServerNumber voter : map.voters) {
    if (map.Find(voter) == nullptr || voters.Contains(voter)) {
      return absl::InvalidArgumentError(
          absl::StrCat("server ", voter, " cannot vote"));
    }
    voters.Insert(voter);
  }
  if (voters.size() % 2 == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("there are ", voters.size(), " voters"));
  }
  return absl::OkStatus();
}

bool HasSomeTwice(std::vector<ServerNumber> servers) {
  std::sort(servers.begin(), servers.end());
  return std::adjacent_find(servers.begin(), servers.end()) != servers.end();
}

absl::Status CheckPartition(const Map& map, const PartitionMap& partition) {
  const std::vector<ServerNumber>& owners = partition.owners();
  const bool all_members =
      std::all_of(owners.begin(), owners.end(), [&](ServerNumber number) {
        const Server* const server = map.Find(number);
        return server != nullptr && !server->never_had_data;
      });
  const size_t copies = partition.replicas().size();
  if (partition.epoch() == 0 || partition.epoch() > map.version ||
      copies == 0 ||
      copies + partition.learners().size() > static_cast<size_t>(map.copies) ||
      !all_members || HasSomeTwice(owners)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a partition with ", copies, " of ", map.copies, " copies and epoch ",
        partition.epoch(), " cannot be true in version ", map.version));
  }
  return absl::OkStatus();
}

}  // namespace

bool Contains(const std::vector<ServerNumber>& servers, ServerNumber server) {
  return std::find(servers.begin(), servers.end(), server) != servers.end();
}

PartitionMap::PartitionMap(Epoch epoch, std::vector<Replica> replicas,
                           std::vector<ServerNumber> learners)
    : epoch_(epoch),
      replicas_(std::move(replicas)),
      learners_(std::move(learners)) {
  owners_.reserve(replicas_.size() + learners_.size());
  for (const Replica& replica : replicas_) {
    if (replica.server != 0) owners_.push_back(replica.server);
  }
  for (const Replica& replica : replicas_) {
    if (replica.next != 0) owners_.push_back(replica.next);
  }
  owners_.insert(owners_.end(), learners_.begin(), learners_.end());
}

PartitionMap PartitionMap::Of(Epoch epoch,
                              const std::vector<ServerNumber>& servers) {
  std::vector<Replica> replicas;
  replicas.reserve(servers.size());
  for (const ServerNumber server : servers)
    replicas.push_back({.server = server});
  return {epoch, std::move(replicas)};
}

bool PartitionMap::IsOwner(ServerNumber server) const {
  return Contains(owners_, server);
}

bool PartitionMap::HasCopy(ServerNumber server) const {
  return server != 0 && std::any_of(replicas_.begin(), replicas_.end(),
                                    [server](const Replica& replica) {
                                      return replica.server == server;
                                    });
}

bool PartitionMap::IsChanging() const {
  return !learners_.empty() || std::any_of(replicas_.begin(), replicas_.end(),
                                           [](const Replica& replica) {
                                             return replica.server == 0 ||
                                                    replica.next != 0;
                                           });
}

size_t Map::CountServers() const {
  return servers.size() -
         std::ranges::count(servers, Server::State::kGone, &Server::state);
}

bool Map::OwnsAPartition(ServerNumber server) const {
  return std::ranges::any_of(partitions, [server](const PartitionMap& each) {
    return each.IsOwner(server);
  });
}

const Server* Map::Find(ServerNumber server) const {
  if (server == 0 || server > servers.size()) return nullptr;
  const Server& found = servers[server - 1];
  return found.state == Server::State::kGone ? nullptr : &found;
}

std::vector<ServerNumber> PreferenceList(const Map& map,
                                         PartitionNumber partition) {
  std::vector<ServerNumber> list;
  const size_t count = map.partitions.size();
  const size_t members = map.CountServers();
  for (size_t i = 0; i < count && list.size() < members; ++i) {
    for (const ServerNumber server :
         map.partitions[(partition + i) % count].owners()) {
      const bool leaves =
          map.servers[server - 1].state == Server::State::kLeaving;
      if ((i == 0 || !leaves) && !Contains(list, server)) {
        list.push_back(server);
      }
    }
  }
  return list;
}

bool ServerSet::Contains(ServerNumber server) const {
  return cluster::Contains(servers_, server);
}

void ServerSet::Insert(ServerNumber server) {
  if (!Contains(server)) servers_.push_back(server);
}

bool Counts(const PartitionMap& partition, const ServerSet& answered,
            size_t replica) {
  const Replica& of = partition.replicas()[replica];
  return of.server != 0 && answered.Contains(of.server) &&
         (of.next == 0 || answered.Contains(of.next));
}

size_t CountReplicas(const PartitionMap& partition, const ServerSet& answered) {
  size_t count = 0;
  for (size_t replica = 0; replica < partition.replicas().size(); ++replica) {
    if (Counts(partition, answered, replica)) ++count;
  }
  return count;
}

bool MajorityCounts(const PartitionMap& partition, const ServerSet& answered) {
  return CountReplicas(partition, answered) > partition.replicas().size() / 2;
}

absl::StatusOr<Map> FixedMap(const FixedMapOptions& options) {
  LISSOM_RETURN_IF_ERROR(Check(options));
  Map map;
  map.version = 1;
  map.copies = options.copies;
  for (const std::string& address : options.addresses) {
    const auto number = static_cast<ServerNumber>(map.servers.size() + 1);
    map.servers.push_back({.number = number, .address = address});
  }
  const size_t servers = map.servers.size();
  for (ServerNumber voter = 1; voter <= VoterCount(servers); ++voter) {
    map.voters.push_back(voter);
  }
  const std::vector<ServerNumber> nobody(
      std::min(static_cast<size_t>(options.copies), servers));
  const Placement empty(static_cast<size_t>(options.partitions), nobody);
  for (const std::vector<ServerNumber>& owners : Place(map.servers, empty)) {
    map.partitions.push_back(PartitionMap::Of(/*epoch=*/1, owners));
  }
  return map;
}

size_t VoterCount(size_t servers) {
  if (servers < 3) return 1;
  return servers < 7 ? 3 : 5;
}

absl::Status CheckMap(const Map& map) {
  LISSOM_RETURN_IF_ERROR(CheckShape(map.copies, map.partitions.size()));
  LISSOM_RETURN_IF_ERROR(CheckServers(map));
  LISSOM_RETURN_IF_ERROR(CheckLevel(map));
  LISSOM_RETURN_IF_ERROR(CheckVoters(map));
  for (const PartitionMap& partition : map.partitions) {
    LISSOM_RETURN_IF_ERROR(CheckPartition(map, partition));
  }
  return absl::OkStatus();
}

}  // namespace lissom::cluster
