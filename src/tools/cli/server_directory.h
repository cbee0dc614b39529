// The directory of a lissomd is a database, too. But the server gives its keys
// a meaning (src/distributed/cluster/record/FORMAT.md): after a change from
// outside it would disagree with the other servers, so it refuses to start.
#ifndef LISSOM_SRC_TOOLS_CLI_SERVER_DIRECTORY_H_
#define LISSOM_SRC_TOOLS_CLI_SERVER_DIRECTORY_H_

#include <string>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "src/tools/arguments.h"

namespace lissom::tools {

// Call it before the first change of `db`. If that has the keys that every
// server stores about itself, the result is kFailedPrecondition; with `force`
// it stores a key that tells the server of the change instead. If those keys
// cannot be read, `db` is taken for an ordinary database.
absl::Status PrepareChange(DB& db, const std::string& directory, bool force);

// kFailedPrecondition: it is the directory of a server, and a repair would save
// nothing that DB::Open drops, but would keep the server from starting.
absl::Status CheckRepairIsNeeded(const Options& options,
                                 const std::string& directory);

// Call it after a repair that may have lost or changed keys. In the database of
// a server, or a part of its backup, it stores a key that says so. Errors:
// those of DB::Open and DB::Put.
absl::Status MarkAsRepaired(const Options& options,
                            const std::string& directory);

// Adds --force.
void AddForceForServers(Arguments verb, bool& force);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_SERVER_DIRECTORY_H_
