#include "src/distributed/cluster/map/change.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/backup_pause.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/majority.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/map/voters.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

absl::Status CheckWeight(uint32_t weight) {
  if (weight <= Server::kMaxWeight) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the weight of a server is at most ",
                   Server::kMaxWeight / Server::kUsualWeight));
}

absl::Status CheckAddress(const Map& map, const std::string& address) {
  for (const Server& server : map.servers) {
    if (server.state == Server::State::kGone || server.address != address) {
      continue;
    }
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", server.number, " has the address ", address,
        " already. If that server is lost with its data, use LISSOM REPLACE ",
        server.number, " first; else give this one another address"));
  }
  return absl::OkStatus();
}

// A server that is gone stays in the map, and a handshake must have room for
// the map and for the heartbeats of each server.
absl::Status CheckRoom(const Map& map) {
  constexpr size_t kBytesBesideTexts = 32;
  constexpr size_t kMaxBytes = size_t{400} << 10;
  if (map.servers.size() < kMaxServers) return absl::OkStatus();
  size_t present = 0;
  size_t bytes = 0;
  for (const Server& server : map.servers) {
    if (server.state != Server::State::kGone) ++present;
    bytes += kBytesBesideTexts + server.address.size() + server.rack.size() +
             server.data_center.size();
  }
  if (present >= kMaxServers) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the cluster has ", kMaxServers, " servers, and cannot have more"));
  }
  if (map.servers.size() < kMaxServerNumber && bytes < kMaxBytes) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "the map is full of the ", map.servers.size(),
      " servers that the cluster has had. Restore a backup as a new cluster"));
}

absl::StatusOr<Map> Join(const Map& map, const Server& joining) {
  const auto known = std::find_if(
      map.servers.begin(), map.servers.end(), [&](const Server& server) {
        return server.directory == joining.directory;
      });
  if (known != map.servers.end()) {
    if (known->state != Server::State::kGone) return map;
    return absl::FailedPreconditionError(absl::StrCat(
        "this directory was that of server ", known->number,
        ", which is no server of the cluster any more, and its data are old. "
        "Join with a new directory"));
  }
  if (!map.backup.empty()) {
    return absl::UnavailableError(absl::StrCat(
        "servers can join again when the backup ", map.backup, " is made"));
  }
  LISSOM_RETURN_IF_ERROR(CheckWeight(joining.weight));
  LISSOM_RETURN_IF_ERROR(CheckAddress(map, joining.address));
  LISSOM_RETURN_IF_ERROR(CheckRoom(map));
  Map next = map;
  next.servers.push_back(joining);
  next.servers.back().number = static_cast<ServerNumber>(next.servers.size());
  next.servers.back().state = Server::State::kMember;
  next.servers.back().never_had_data = joining.weight == 0;
  return next;
}

size_t CountCopies(const Map& map) {
  size_t copies = 0;
  for (const PartitionMap& partition : map.partitions) {
    copies = std::max(copies, partition.replicas().size());
  }
  return copies | 1;  // An even number is about to grow.
}

size_t CountServersThatKeepData(const Map& map) {
  return static_cast<size_t>(
      std::count_if(map.servers.begin(), map.servers.end(),
                    [](const Server& server) { return server.KeepsData(); }));
}

// Returns why the existing copies need this server, or "" if they do not.
std::string WhyNeeded(const Map& map, const Server& server) {
  if (!server.KeepsData()) return "";
  const size_t copies = CountCopies(map);
  const size_t others = CountServersThatKeepData(map) - 1;
  if (others >= copies) return "";
  if (others == 0) return "no other server keeps data";
  return absl::StrCat("the data have ", copies,
                      " copies, each on another server, and only ", others,
                      " servers would be left for them");
}

absl::StatusOr<Map> Leave(const Map& map, ServerNumber number) {
  const Server& server = map.servers[number - 1];
  if (server.state != Server::State::kMember) return map;
  if (const std::string why = WhyNeeded(map, server); !why.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", number, " cannot leave: ", why,
                     ". Let another server join first"));
  }
  Map next = map;
  next.servers[number - 1].state = Server::State::kLeaving;
  return next;
}

absl::StatusOr<Map> SetWeight(const Map& map, ServerNumber number,
                              uint32_t weight) {
  const Server& server = map.servers[number - 1];
  LISSOM_RETURN_IF_ERROR(CheckWeight(weight));
  if (server.state != Server::State::kMember && !MayCallOffLeave(map, number)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", number,
        " is leaving the cluster, or has left it. So it gets no data, "
        "whatever its weight is"));
  }
  if (weight == 0) {
    if (const std::string why = WhyNeeded(map, server); !why.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("server ", number, " cannot have the weight 0: ", why,
                       ". Let another server join first"));
    }
  }
  Map next = map;
  next.servers[number - 1].state = Server::State::kMember;
  next.servers[number - 1].weight = weight;
  next.servers[number - 1].spare_weight = 0;
  return next;
}

// A server that has data keeps them, and does not become a spare.
absl::StatusOr<Map> MakeSpare(const Map& map, ServerNumber number,
                              uint32_t weight) {
  LISSOM_RETURN_IF_ERROR(CheckWeight(weight));
  const Server& server = map.servers[number - 1];
  if (server.state != Server::State::kMember || server.weight != 0) return map;
  Map next = map;
  next.servers[number - 1].spare_weight = weight;
  return next;
}

absl::StatusOr<Map> UseSpare(const Map& map, ServerNumber number,
                             bool is_needed) {
  const Server& server = map.servers[number - 1];
  if (!server.IsSpare()) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", number, " is no spare"));
  }
  LISSOM_ASSIGN_OR_RETURN(
      Map next, SetWeight(map, number, is_needed ? server.spare_weight : 0));
  next.servers[number - 1].spare_weight = server.spare_weight;
  return next;
}

PartitionMap Without(const PartitionMap& partition, ServerNumber server,
                     Epoch epoch) {
  std::vector<Replica> replicas = partition.replicas();
  for (Replica& replica : replicas) {
    if (replica.server == server) replica.server = 0;
    if (replica.next == server) replica.next = 0;
  }
  std::vector<ServerNumber> learners = partition.learners();
  std::erase(learners, server);
  return {epoch, std::move(replicas), std::move(learners)};
}

// `needed` are the partitions that would have no majority without the server.
absl::Status TooFewCopies(const Map& map, ServerNumber server,
                          const std::vector<PartitionNumber>& needed) {
  const std::string instead =
      absl::StrCat("start server ", server, " again with its directory");
  if (map.partitions[needed.front()].replicas().size() <= 2) {
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", server,
        " cannot be replaced: it may have the only copy of some data. To get "
        "them back, ",
        instead));
  }
  return absl::FailedPreconditionError(
      absl::StrCat("server ", server, " cannot be replaced: without it ",
                   DescribeWithoutMajority(needed),
                   ", because other copies are missing, too. If you can, ",
                   instead, ". ", kRestoreAdvice));
}

// Declares the server's copies lost wherever a majority is left, so that those
// partitions are repaired. The server stays in the map for the `needed` ones.
// If it comes back, it helps to repair them and then leaves. The result is the
// same if that was done before, because a request ends by being applied again.
absl::StatusOr<Map> ReplacePartly(const Map& map, ServerNumber number,
                                  const std::vector<PartitionNumber>& needed) {
  Map next = map;
  for (PartitionNumber p = 0; p < map.partitions.size(); ++p) {
    const PartitionMap& partition = map.partitions[p];
    if (!std::binary_search(needed.begin(), needed.end(), p)) {
      if (!partition.IsOwner(number)) continue;
      next.partitions[p] = Without(partition, number, map.version + 1);
    } else if (partition.replicas().size() <= 2) {
      return TooFewCopies(map, number, {p});
    }
  }
  const bool is_leaving =
      map.servers[number - 1].state == Server::State::kLeaving;
  if (next == map && !is_leaving) return TooFewCopies(map, number, needed);
  next.servers[number - 1].state = Server::State::kLeaving;
  return next;
}

absl::StatusOr<Map> Replace(const Map& map, const MapChange& change) {
  const ServerNumber number = change.server;
  if (map.Find(number) == nullptr) return map;
  Map next = map;
  next.servers[number - 1].state = Server::State::kGone;
  std::vector<PartitionNumber> needed;
  for (PartitionNumber p = 0; p < next.partitions.size(); ++p) {
    PartitionMap& partition = next.partitions[p];
    if (!partition.IsOwner(number)) continue;
    partition = Without(partition, number, map.version + 1);
    if (!HasMajority(partition)) needed.push_back(p);
  }
  if (!needed.empty()) {
    if (change.only_whole || change.successor != 0)
      return TooFewCopies(map, number, needed);
    return ReplacePartly(map, number, needed);
  }
  // If it is lost, no map can be decided. If it is not, it could learn that it
  // is gone, and stop, before any other server has that map.
  if (map.voters == std::vector{number}) {
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", number,
        " cannot be replaced: it is the only voter. Start it again with its "
        "directory, or make a new cluster from the other directories with "
        "lissomd --restore"));
  }
  if (Contains(map.voters, number)) {
    // A server without copies may never have been reached. If another new voter
    // is down, the next plan exchanges it.
    Map choice = next;
    for (const ServerNumber server : change.unreachable) {
      if (map.Find(server) != nullptr && !map.OwnsAPartition(server) &&
          !Contains(map.voters, server)) {
        choice.servers[server - 1].state = Server::State::kGone;
      }
    }
    next.voters = NextVoters(choice, [](ServerNumber) { return false; });
  }
  return next;
}

// The successor stays a spare only if the lost server was one.
absl::StatusOr<Map> ReplaceBy(const Map& map, const MapChange& change) {
  const ServerNumber successor = change.successor;
  const Server* const lost = map.Find(change.server);
  if (lost == nullptr) return map;
  const Server* const spare = map.Find(successor);
  if (spare == nullptr || spare == lost || !spare->IsSpare()) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", successor, " is no spare"));
  }
  LISSOM_ASSIGN_OR_RETURN(Map next, Replace(map, change));
  next.servers[successor - 1].weight = lost->weight;
  next.servers[successor - 1].spare_weight = lost->spare_weight;
  return next;
}

Map Relocate(const Map& map, ServerNumber number, const Location& location) {
  if (map.Find(number) == nullptr) return map;
  Map next = map;
  SetAddress(number, location.address, &next.servers);
  next.servers[number - 1].rack = location.rack;
  next.servers[number - 1].data_center = location.data_center;
  return next;
}

// The new epochs keep the answers of servers that do not know the new level yet
// from counting together with those of servers that do (rule S2).
absl::StatusOr<Map> RaiseLevel(const Map& map, const MapChange& change) {
  if (change.level <= map.level) return map;
  if (change.server != map.servers.size()) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", map.servers.size(),
                     " has not accepted feature level ", change.level));
  }
  Map next = map;
  next.level = change.level;
  if (map.level < kSixthLevel && next.level >= kSixthLevel) {
    next.eventual_db = change.eventual_db;
  }
  for (PartitionMap& partition : next.partitions) {
    partition = PartitionMap(map.version + 1, partition.replicas(),
                             partition.learners());
  }
  return next;
}

absl::StatusOr<Map> Change(const Map& map, const MapChange& change) {
  switch (change.kind) {
    case MapChange::Kind::kConfirm:
      return map;
    case MapChange::Kind::kRaiseLevel:
      return RaiseLevel(map, change);
    case MapChange::Kind::kJoin:
      // The level may have risen since the handshake of the server.
      LISSOM_RETURN_IF_ERROR(
          CheckKnowsLevel(map, "the server that wants to join", change.level));
      return Join(map, change.joining);
    case MapChange::Kind::kLeave:
      return Leave(map, change.server);
    case MapChange::Kind::kReplace:
      return change.successor == 0 ? Replace(map, change)
                                   : ReplaceBy(map, change);
    case MapChange::Kind::kSetWeight:
      return SetWeight(map, change.server, change.weight);
    case MapChange::Kind::kRelocate:
      return Relocate(map, change.server, change.location);
    case MapChange::Kind::kMakeSpare:
      return MakeSpare(map, change.server, change.weight);
    case MapChange::Kind::kSweep:
      return BeginSweeps(map, change.partitions, change.min_epoch);
    case MapChange::Kind::kBeginBackup:
      return BeginBackup(map, change.backup, change.backup_id);
    case MapChange::Kind::kEndBackup:
      return EndBackup(map, change.backup_id);
    case MapChange::Kind::kTakeIn:
    case MapChange::Kind::kRelease:
      return UseSpare(map, change.server,
                      change.kind == MapChange::Kind::kTakeIn);
  }
  return absl::InvalidArgumentError("there is no such change");
}

}  // namespace

absl::Status CheckKnowsLevel(const Map& map, const std::string& who,
                             FeatureLevel max_level) {
  if (max_level >= map.level) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the map of the cluster was written by a later version of lissom: it has "
      "feature level ",
      map.level, ", and ", who, " knows the levels up to ", max_level,
      ". Upgrade that server"));
}

absl::StatusOr<Map> Apply(const Map& map, const MapChange& change) {
  if (change.kind != MapChange::Kind::kJoin && change.backup_id == 0 &&
      change.kind != MapChange::Kind::kSweep &&
      change.kind != MapChange::Kind::kConfirm &&
      (change.server == 0 || change.server > map.servers.size())) {
    return absl::NotFoundError(
        absl::StrCat("the cluster has never had a server ", change.server));
  }
  LISSOM_ASSIGN_OR_RETURN(Map next, Change(map, change));
  if (next == map) return next;
  for (Server& server : next.servers) {
    if (server.weight != 0) server.never_had_data = false;
  }
  if (change.only_after != 0 && change.only_after != map.version) {
    return absl::FailedPreconditionError(
        "the map has changed meanwhile: try again");
  }
  ++next.version;
  LISSOM_RETURN_IF_ERROR(CheckStep(map, next));
  return next;
}

size_t CountMissingServers(const Map& map) {
  const size_t copies = CountCopies(map);
  return copies - std::min(copies, CountServersThatKeepData(map));
}

void SetAddress(ServerNumber server, const std::string& address,
                std::vector<Server>* servers) {
  Server& moved = (*servers)[server - 1];
  if (moved.state == Server::State::kGone || moved.address == address) return;
  for (Server& other : *servers) {
    if (other.state != Server::State::kGone && other.address == address) {
      return other.address.swap(moved.address);
    }
  }
  moved.address = address;
}

}  // namespace lissom::cluster
