// FetchAndRead answers a command that reads several keys together, such as
// SINTER. It fetches their values to this server, and runs the command in the
// thread of ServerFacts::compute. Each key is read at a moment of its own.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_FETCH_AND_READ_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_FETCH_AND_READ_H_

#include <cstddef>
#include <string>
#include <vector>

#include "src/distributed/server/context/command_info.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

// If the values together are larger, the reply is an error.
inline constexpr size_t kMaxFetchedBytes = size_t{128} << 20;

// Requires: `command` has read_keys, and `arguments` name keys.
LateReply FetchAndRead(const commands::Command& command,
                       std::vector<std::string> arguments,
                       const ServerFacts& server, const Session& session);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_FETCH_AND_READ_H_
