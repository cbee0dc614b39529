#include "src/cluster/map/voters.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

namespace lissom::cluster {
namespace {

using IsDown = std::function<bool(ServerNumber)>;

// Chooses the voters one by one. It prefers a server that stays in the cluster,
// then one that is up, then one in a data centre and rack with few chosen
// voters. In a tie, a current voter stays.
std::vector<ServerNumber> BestVoters(const Map& map, const IsDown& is_down) {
  std::vector<const Server*> servers;
  size_t members = 0;
  for (const Server& server : map.servers) {
    if (server.state != Server::State::kGone) servers.push_back(&server);
    if (server.state == Server::State::kMember) ++members;
  }
  std::map<std::string, size_t> centers;
  std::map<std::pair<std::string, std::string>, size_t> racks;
  const auto rank = [&](const Server* server) {
    return std::tuple(server->state, is_down(server->number),
                      centers[server->data_center],
                      racks[{server->data_center, server->rack}],
                      !Contains(map.voters, server->number), server->number);
  };
  std::vector<ServerNumber> best;
  const size_t count = std::min(VoterCount(members), servers.size());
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

ServerNumber FindPlanner(const Map& map,
                         const std::vector<ServerNumber>& down) {
  for (const ServerNumber voter : map.voters) {
    if (!Contains(down, voter)) return voter;
  }
  return 0;
}

}  // namespace lissom::cluster
