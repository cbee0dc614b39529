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

// The error for a user that must not run `command` with these arguments. Empty:
// it may. Besides CommandInfo::right, a command needs the right to read if its
// reply may contain stored data. Counts and lengths are not such data.
std::string CheckRights(const CommandInfo& command, commands::Arguments args,
                        const User& user);

// Like CheckRights, for a client that may not have authenticated.
std::string CheckAccess(const CommandInfo& command, commands::Arguments args,
                        const ServerFacts& server, const Session& session);

// Makes the client that user. False: it stays as it was, and the reply has the
// error. After several wrong passwords the connection is closed.
bool Authenticate(Invocation& call, std::string_view name,
                  std::string_view password);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_ACCESS_H_
