#include "src/server/context/scan_share.h"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "src/cluster/map/map.h"
#include "src/server/context/client_address.h"
#include "src/server/context/server_facts.h"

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

cluster::ServerNumber FirstOwnerThatIsUp(
    const cluster::PartitionMap& partition,
    const std::vector<cluster::ServerNumber>& down) {
  for (const cluster::ServerNumber owner : partition.owners()) {
    if (!cluster::Contains(down, owner)) return owner;
  }
  return 0;
}

}  // namespace

void ScanShare::Update(const ServerFacts& server) {
  constexpr absl::Duration kTimeToAgree = absl::Seconds(2);
  const std::shared_ptr<const cluster::Map> map = server.map();
  if (map == nullptr) return;
  const size_t count = map->partitions.size();
  std::vector<cluster::ServerNumber> leaders = server.leaders();
  leaders.resize(count);
  last_.resize(count);
  listed_.resize(count);
  led_.resize(count);
  const std::vector<cluster::ServerNumber> down = server.down();
  const std::vector<cluster::ServerNumber> own =
      ServersListedBy(server, *map, leaders);
  const absl::Duration now = server.clock->Monotonic();
  if (server.ready()) ready_since_ = std::min(ready_since_, now);
  // Until its links are open, a server takes itself for the leader of too much.
  const bool remembers = now - ready_since_ >= kTimeToAgree;
  has_lost_lead_ = false;
  for (size_t p = 0; p < count; ++p) {
    const bool leads = cluster::Contains(own, leaders[p]);
    const bool owns =
        cluster::Contains(own, FirstOwnerThatIsUp(map->partitions[p], down));
    LastSeen& last = last_[p];
    if (remembers && leads) last.led = now;
    if (remembers && owns) last.owned = now;
    const bool lists =
        leads || owns || now - std::max(last.led, last.owned) < kKeepTime;
    if (listed_[p] && !lists) ++version_;
    if (!leads && now - last.led < kTimeToAgree) has_lost_lead_ = true;
    listed_[p] = lists;
    led_[p] = leads;
  }
}

}  // namespace lissom::server
