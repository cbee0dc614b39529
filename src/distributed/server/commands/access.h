// Who may run which command: see CommandInfo::right and ::needs_user.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_ACCESS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_ACCESS_H_

#include <string>
#include <string_view>

#include "src/distributed/server/context/command_info.h"

namespace lissom::server {

// Whether the server has users, and the client is none of them.
inline bool NeedsPassword(const ServerFacts& server, const Session& session) {
  return server.users != nullptr &&
         (session.user == nullptr || session.user->is_revoked());
}

// The error for a client that must not run `command`. Empty: it may.
std::string CheckAccess(const CommandInfo& command, const ServerFacts& server,
                        const Session& session);

// Makes the client that user. False: it stays as it was, and the reply has the
// error. After several wrong passwords the connection is closed.
bool Authenticate(Invocation& call, std::string_view name,
                  std::string_view password);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_ACCESS_H_
