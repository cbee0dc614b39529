#include "src/distributed/server/context/scan_share.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <string>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/server/context/client_address.h"
#include "src/distributed/server/context/server_facts.h"
#include "src/distributed/server/context/sessions.h"

namespace lissom::server {
namespace {

// Returns the servers whose shares this one lists. The first leader that has
// clients also lists those of the servers that have none.
std::vector<cluster::ServerNumber> ServersListedBy(
    const ServerFacts& server, const cluster::Map& map,
    const std::vector<cluster::ServerNumber>& leaders) {
  const cluster::ServerNumber self = server.self();
  const bool leads = cluster::Contains(leaders, self);
  std::vector<cluster::ServerNumber> servers = {self};
  for (const cluster::Server& other : map.servers) {
    if (!ClientAddressOf(server, map, other.number).has_value()) {
      servers.push_back(other.number);
    } else if ((other.number < self || !leads) &&
               cluster::Contains(leaders, other.number)) {
      return {self};
    }
  }
  return servers;
}

}  // namespace

void ScanShare::Update(const ServerFacts& server) {
  constexpr absl::Duration kTimeToAgree = absl::Seconds(2);
  constexpr absl::Duration kTimeToCreate = absl::Seconds(10);
  const std::shared_ptr<const cluster::Map> map = server.map();
  if (map == nullptr) return;
  const size_t count = map->partitions.size();
  std::vector<cluster::ServerNumber> leaders = server.leaders();
  leaders.resize(count);
  kept_until_.resize(count, -absl::InfiniteDuration());
  first_owners_.resize(count);
  listed_.resize(count);
  led_.resize(count);
  const std::vector<cluster::ServerNumber> absent = server.absent();
  const std::vector<cluster::ServerNumber> own =
      ServersListedBy(server, *map, leaders);
  const absl::Duration now = server.clock->Monotonic();
  // Until its links are open, a server takes too much for its share. In a new
  // cluster the others may become ready seconds later.
  if (map->cluster == 0) is_new_ = true;
  const absl::Duration wait =
      is_new_ && !absent.empty() ? kTimeToCreate : kTimeToAgree;
  if (server.ready()) remembers_from_ = std::min(remembers_from_, now + wait);
  for (size_t p = 0; p < count; ++p) {
    const cluster::ServerNumber first = map->partitions[p].owners().front();
    const bool leads = cluster::Contains(own, leaders[p]);
    const bool has_reason = leads || cluster::Contains(own, first) ||
                            cluster::Contains(absent, first);
    const bool has_moved = first_owners_[p] != 0 && first_owners_[p] != first;
    if (map->cluster != 0) first_owners_[p] = first;
    if (has_moved) ++version_;
    if (has_moved || (has_reason && now >= remembers_from_)) {
      kept_until_[p] = now + kKeepTime;
    }
    listed_[p] = has_reason || now < kept_until_[p];
    led_[p] = leads;
  }
}

void AddPartitionsOfUnknownOwners(const ServerFacts& server,
                                  const Sessions& sessions,
                                  const Session& client,
                                  std::vector<bool>* covers) {
  const std::shared_ptr<const cluster::Map> map = server.map();
  if (map == nullptr) return;
  const std::string host =
      client.address.substr(0, client.address.rfind(':') + 1);
  std::set<std::vector<cluster::ServerNumber>> lists;
  for (const auto& [id, session] : sessions.all()) {
    if (!session.shown_leaders.empty() && session.address.starts_with(host)) {
      lists.insert(session.shown_leaders);
    }
  }
  for (const std::vector<cluster::ServerNumber>& known : lists) {
    for (size_t p = 0; p < covers->size(); ++p) {
      const cluster::ServerNumber first = map->partitions[p].owners().front();
      if (!cluster::Contains(known, first) &&
          ClientAddressOf(server, *map, first).has_value()) {
        (*covers)[p] = true;
      }
    }
  }
}

}  // namespace lissom::server
