// The directory of a lissomd is a database, too. But the server gives its keys
// a meaning (src/cluster/record/FORMAT.md): after a change from outside it may
// refuse to start, or disagree with the other servers.
#ifndef LISSOM_SRC_TOOLS_CLI_SERVER_DIRECTORY_H_
#define LISSOM_SRC_TOOLS_CLI_SERVER_DIRECTORY_H_

#include <string>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "src/tools/arguments.h"

namespace lissom::tools {

// kFailedPrecondition: `db` has the keys that every server stores about itself.
// If they cannot be read, it is taken for an ordinary database.
absl::Status CheckNotOfServer(DB& db, const std::string& directory);

// Adds --force, with which the caller leaves that check out.
void AddForceForServers(Arguments verb, bool& force);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_SERVER_DIRECTORY_H_
