#include "src/distributed/server/context/client_address.h"

#include "absl/strings/str_cat.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/net/sockets/address.h"

namespace lissom::server {

std::optional<ClientAddress> ClientAddressOf(const ServerFacts& self,
                                             const cluster::Map& map,
                                             cluster::ServerNumber server) {
  const cluster::Server* const found = map.Find(server);
  if (found == nullptr) return std::nullopt;
  const net::AddressParts parts = net::SplitAddress(found->address);
  const int64_t port =
      server == self.self()
          ? self.port
          : resp::ParseInteger(parts.port).value_or(0) - kServerPortOffset;
  if (port <= 0) return std::nullopt;
  return ClientAddress{std::string(parts.host), static_cast<uint16_t>(port)};
}

std::string NodeIdOf(const cluster::Map& map, cluster::ServerNumber server) {
  const cluster::Server* const found = map.Find(server);
  return absl::StrCat(
      absl::Hex(server, absl::kZeroPad8),
      absl::Hex(map.cluster, absl::kZeroPad16),
      absl::Hex(found == nullptr ? 0 : found->directory, absl::kZeroPad16));
}

}  // namespace lissom::server
