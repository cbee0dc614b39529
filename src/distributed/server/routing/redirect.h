// With --redirect a server sends a client to the leader of its key, instead of
// forwarding the command.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_REDIRECT_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_REDIRECT_H_

#include <string>
#include <string_view>

#include "src/distributed/server/context/server_facts.h"

namespace lissom::server {

// Returns the text of the error for a command on `key`, which is
// "MOVED slot host:port". Empty: this server runs the command.
std::string RedirectFor(const ServerFacts& server, std::string_view key);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_REDIRECT_H_
