// NumericAddress is an IP address and a port, as people write them:
//
//   127.0.0.1:6379    [::1]:6379
//
// A server listens on such an address, so that it can start without a name
// server. Others may reach it by a name: see HostAddress.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_NUMERIC_ADDRESS_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_NUMERIC_ADDRESS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace lissom {

struct NumericAddress {
  std::string host;       // Without brackets, in canonical form.
  uint16_t port = 0;      // 0: any that is free.
  bool loopback = false;  // Only this machine can reach it.

  // kInvalidArgument: `text` is not such an address, or it is the wildcard
  // address (0.0.0.0), to which other servers cannot connect.
  static absl::StatusOr<NumericAddress> Parse(std::string_view text);
  // Also takes the wildcard addresses, and localhost for 127.0.0.1.
  static absl::StatusOr<NumericAddress> ParseToListen(std::string_view text);

  bool IsWildcard() const { return host == "0.0.0.0" || host == "::"; }

  // Returns the form that Parse reads. Equal addresses give equal strings.
  std::string ToString() const;
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_NUMERIC_ADDRESS_H_
