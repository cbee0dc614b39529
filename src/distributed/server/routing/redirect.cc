#include "src/distributed/server/routing/redirect.h"

#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/server/context/client_address.h"

namespace lissom::server {

// Each server names the leader of the highest ballot that it knows, and a
// leader knows its own. So the ballots rise along a chain of redirections,
// which ends. If the leader does not answer, servers may guess different
// successors and name each other. So they run the command themselves.
std::string RedirectFor(const ServerFacts& server, std::string_view key) {
  const std::shared_ptr<const cluster::Map> map = server.map();
  if (map == nullptr || map->servers.size() == 1) return "";
  const cluster::HashSlot slot = cluster::HashSlotOf(key);
  const cluster::ServerNumber leader = server.leader_of(map->PartitionOf(slot));
  if (leader == 0 || leader == server.self()) return "";
  const std::optional<ClientAddress> address =
      ClientAddressOf(server, *map, leader);
  if (!address.has_value()) return "";
  return absl::StrCat("MOVED ", slot, " ", address->host, ":", address->port);
}

}  // namespace lissom::server
