// Where Redis clients reach the servers of the map, and by which ids they know
// them.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_CLIENT_ADDRESS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_CLIENT_ADDRESS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/server/context/server_facts.h"

namespace lissom::server {

struct ClientAddress {
  std::string host;  // Without brackets.
  uint16_t port = 0;
};

// nullopt: the server is gone, or its port shows that it has no clients.
std::optional<ClientAddress> ClientAddressOf(const ServerFacts& self,
                                             const cluster::Map& map,
                                             cluster::ServerNumber server);

// Returns 40 hexadecimal digits that no other server of any cluster has.
std::string NodeIdOf(const cluster::Map& map, cluster::ServerNumber server);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_CLIENT_ADDRESS_H_
