#include "src/server/client_address.h"

#include <cstddef>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "src/member/cluster_status.h"
#include "src/net/resp/integer.h"

namespace lissom::server {

std::optional<ClientAddress> ClientAddressOf(const ServerFacts& self,
                                             const cluster::Map& map,
                                             cluster::ServerNumber server) {
  const cluster::Server* const found = map.Find(server);
  if (found == nullptr) return std::nullopt;
  const std::string_view address = found->address;
  const size_t colon = address.rfind(':');
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  const int64_t port =
      server == self.self()
          ? self.port
          : resp::ParseInteger(address.substr(colon + 1)).value_or(0) -
                kServerPortOffset;
  if (port <= 0) return std::nullopt;
  return ClientAddress{std::string(host), static_cast<uint16_t>(port)};
}

std::string NodeIdOf(const cluster::Map& map, cluster::ServerNumber server) {
  const cluster::Server* const found = map.Find(server);
  return absl::StrCat(
      absl::Hex(server, absl::kZeroPad8),
      absl::Hex(map.cluster, absl::kZeroPad16),
      absl::Hex(found == nullptr ? 0 : found->directory, absl::kZeroPad16));
}

}  // namespace lissom::server
