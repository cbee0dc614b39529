// What lissomd asks the operating system about its process, and what it tells
// the service manager that has started it.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_PROCESS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_PROCESS_H_

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"

namespace lissom::server {

// The memory of this process that is in RAM. 0: the system does not say.
uint64_t ResidentBytes();

// Sends `state`, such as "READY=1", to systemd. `address` is
// the value of NOTIFY_SOCKET: a path, or @ and an abstract name. If it is
// empty, nothing is sent. kInvalidArgument: it is no such address.
// kUnavailable: it was not sent.
absl::Status NotifyServiceManager(std::string_view address,
                                  std::string_view state);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_PROCESS_H_
