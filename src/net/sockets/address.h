// SocketAddress is an IP address and a port in the form that the system takes.
// Resolve makes them of text.
#ifndef LISSOM_SRC_NET_SOCKETS_ADDRESS_H_
#define LISSOM_SRC_NET_SOCKETS_ADDRESS_H_

#include <sys/socket.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace lissom::net {

struct SocketAddress {
  sockaddr_storage storage = {};
  socklen_t size = sizeof(sockaddr_storage);

  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  const sockaddr* get() const {
    return reinterpret_cast<const sockaddr*>(&storage);
  }

  std::string host() const;  // Numeric, and without brackets.
  uint16_t port() const;
  std::string ToString() const;  // 127.0.0.1:6379 or [::1]:6379.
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

#endif  // LISSOM_SRC_NET_SOCKETS_ADDRESS_H_
