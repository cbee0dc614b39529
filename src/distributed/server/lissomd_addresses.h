// The flags of lissomd that are addresses, and the rule for who may listen
// where. Users give client ports; servers connect to those plus 10000.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_ADDRESSES_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_ADDRESSES_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/distributed/server/lissomd_flags.h"
#include "src/distributed/server/lissomd_options.h"

namespace lissom::server {

// Sets the options for --listen, --advertise, --servers and --join.
// kInvalidArgument: they are wrong. The message names the option.
absl::Status ParseAddresses(const Flags& flags, LissomdOptions* options);

// The same for --http. Call it after ParseAddresses.
absl::Status ParseHttpAddress(const Flags& flags, LissomdOptions* options);

// Checks whether `option` may have `address`, which other machines can reach.
// That needs both users and TLS without exceptions, or --trusted-network.
// kInvalidArgument: it may not. The message says what is missing.
absl::Status CheckExposure(std::string_view option, const std::string& address,
                           const Flags& flags);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_ADDRESSES_H_
