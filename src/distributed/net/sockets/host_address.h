// HostAddress is where a server can be reached: an IP address or a DNS name,
// and a port.
//
//   10.0.0.1:6379    [::1]:6379    db-1.example.org:6379
//
// A name is only checked here. The links resolve it at each attempt to connect,
// because it may appear later, or stand for another machine tomorrow.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_HOST_ADDRESS_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_HOST_ADDRESS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace lissom {

struct HostAddress {
  // Which machines can reach it. That is unknown for names other than
  // localhost.
  enum class Reach : uint8_t { kThisMachine, kOthers, kUnknown };

  std::string host;  // Without brackets, in canonical form or lower case.
  uint16_t port = 0;
  Reach reach = Reach::kUnknown;

  // kInvalidArgument: `text` is not such an address, or it is the wildcard
  // address (0.0.0.0), to which other servers cannot connect.
  static absl::StatusOr<HostAddress> Parse(std::string_view text);

  // Returns the form that Parse reads. Equal addresses give equal strings.
  std::string ToString() const;
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_HOST_ADDRESS_H_
