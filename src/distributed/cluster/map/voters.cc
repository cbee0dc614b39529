#include "src/distributed/cluster/map/voters.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <string>
#include <tuple>
#include <utility>

namespace lissom::cluster {
namespace {

using IsDown = std::function<bool(ServerNumber)>;

size_t CountWantedVoters(const Map& map) {
  size_t members = 0;
  size_t spares = 0;
  size_t leaving_owners = 0;  // They stay until others can take their copies.
  for (const Server& server : map.servers) {
    if (server.state == Server::State::kMember) ++members;
    if (server.IsIdleSpare()) ++spares;
    if (server.state == Server::State::kLeaving &&
        map.OwnsAPartition(server.number)) {
      ++leaving_owners;
    }
  }
  // A single voter is only for a cluster of one or two servers.
  const size_t usual = std::max(
      VoterCount(members - spares),
      VoterCount(std::min<size_t>(members - spares + leaving_owners, 3)));
  if (members == 0) return usual;
  const auto odd_up_to = [](size_t max) {
    return max == 0 ? 1 : (max - 1) | 1;
  };
  size_t copies =
      std::min(static_cast<size_t>(map.copies), odd_up_to(members - spares));
  for (const PartitionMap& partition : map.partitions) {
    copies = std::max(copies, partition.replicas().size() | 1);
  }
  return std::max(usual, std::min(copies, odd_up_to(members + leaving_owners)));
}

// Chooses the voters one by one. It prefers a server that stays in the cluster,
// then one that is up, then one that is no idle spare, then one in a data
// centre and rack with few chosen voters. In a tie, a current voter stays.
std::vector<ServerNumber> BestVoters(const Map& map, const IsDown& is_down) {
  std::vector<const Server*> servers;
  for (const Server& server : map.servers) {
    if (server.state != Server::State::kGone) servers.push_back(&server);
  }
  std::map<std::string, size_t> centers;
  std::map<std::pair<std::string, std::string>, size_t> racks;
  const auto rank = [&](const Server* server) {
    return std::tuple(server->state, is_down(server->number),
                      server->IsIdleSpare(), centers[server->data_center],
                      racks[{server->data_center, server->rack}],
                      !Contains(map.voters, server->number), server->number);
  };
  std::vector<ServerNumber> best;
  const size_t count = std::min(CountWantedVoters(map), servers.size());
  while (best.size() < count) {
    const auto next = std::min_element(
        servers.begin(), servers.end(),
        [&](const auto* a, const auto* b) { return rank(a) < rank(b); });
    best.push_back((*next)->number);
    ++centers[(*next)->data_center];
    ++racks[{(*next)->data_center, (*next)->rack}];
    servers.erase(next);
  }
  return best;
}

}  // namespace

std::vector<ServerNumber> NextVoters(const Map& map, const IsDown& is_down) {
  const std::vector<ServerNumber> best = BestVoters(map, is_down);
  std::vector<ServerNumber> joining;
  for (const ServerNumber server : best) {
    if (!Contains(map.voters, server) && !is_down(server)) {
      joining.push_back(server);
    }
  }
  std::vector<ServerNumber> leaving;
  for (const ServerNumber server : map.voters) {
    if (Contains(best, server)) continue;
    const bool is_gone = map.Find(server) == nullptr;
    leaving.insert(is_gone ? leaving.begin() : leaving.end(), server);
  }

  std::vector<ServerNumber> voters = map.voters;
  if (!leaving.empty() && !joining.empty()) {
    std::replace(voters.begin(), voters.end(), leaving[0], joining[0]);
  } else if (voters.size() > best.size()) {  // Both numbers are odd.
    std::erase(voters, leaving[0]);
    std::erase(voters, leaving[1]);
  } else if (joining.size() >= 2) {
    voters.insert(voters.end(), joining.begin(), joining.begin() + 2);
  }
  return voters;
}

Map StartAtLevel(Map first, FeatureLevel level) {
  first.level = level;
  for (Server& server : first.servers) {
    server.never_had_data =
        server.weight == 0 && !first.OwnsAPartition(server.number);
  }
  first.voters.resize(CountWantedVoters(first));
  std::iota(first.voters.begin(), first.voters.end(), ServerNumber{1});
  return first;
}

ServerNumber FindPlanner(const Map& map,
                         const std::vector<ServerNumber>& down) {
  for (const ServerNumber voter : map.voters) {
    if (!Contains(down, voter)) return voter;
  }
  return 0;
}

}  // namespace lissom::cluster
