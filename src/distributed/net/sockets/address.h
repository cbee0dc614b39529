// SocketAddress is an IP address and a port in the form that the system takes.
// Resolve makes them of text.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_ADDRESS_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_ADDRESS_H_

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace lissom::net {

// The parts of HOST:PORT or [HOST]:PORT. An IPv6 address has brackets, because
// it has colons itself.
struct AddressParts {
  std::string_view host;  // Without brackets.
  std::string_view port;  // Empty if there is no colon.
  bool has_brackets = false;
};
// Returns views of `address`. It checks neither part.
AddressParts SplitAddress(std::string_view address);
std::string JoinAddress(const std::string& host, uint16_t port);

// Returns the canonical text. That of ::ffff:127.0.0.1 is 127.0.0.1.
std::string HostText(const in6_addr& address);

struct SocketAddress {
  sockaddr_storage storage = {};
  socklen_t size = sizeof(sockaddr_storage);

  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  const sockaddr* get() const {
    return reinterpret_cast<const sockaddr*>(&storage);
  }

  std::string host() const;  // Numeric, and without brackets.
  uint16_t port() const;
  std::string ToString() const { return JoinAddress(host(), port()); }
};

// At least one address. kInvalidArgument: the text is not HOST:PORT. kNotFound:
// the name has no address, or no name server answers.
using Resolved = absl::StatusOr<std::vector<SocketAddress>>;
using Resolver = std::function<Resolved(const std::string& address)>;

// `address` is HOST:PORT, with brackets around an IPv6 address. "localhost"
// stands for 127.0.0.1 and then ::1. Other names may take long, because a name
// server is asked. Thread-safe.
Resolved Resolve(const std::string& address);
// The same, but returns nullopt in place of asking a name server.
std::optional<Resolved> ResolveAtOnce(const std::string& address);

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_ADDRESS_H_
