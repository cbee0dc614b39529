// The verbs that look at a database as a whole, tidy it up or copy it.
#ifndef LISSOM_SRC_TOOLS_CLI_STATE_H_
#define LISSOM_SRC_TOOLS_CLI_STATE_H_

#include <string>

#include "absl/status/status.h"
#include "src/tools/cli/verb.h"

namespace lissom::tools {

void AddShape(Cli& cli);
void AddProperty(Cli& cli);
void AddVerify(Cli& cli);
void AddCompact(Cli& cli);
void AddCheckpoint(Cli& cli);
void AddBackup(Cli& cli);
void AddRepair(Cli& cli);
void AddFamilies(Cli& cli);
void AddCreateFamily(Cli& cli);
void AddDropFamily(Cli& cli);

// A table with a row for each level.
std::string LevelsTable(const Metrics& metrics);

// "2 tables of 19.0 KiB", and " and 1 blob file of 4.0 MiB" if there are any.
std::string FilesText(const Metrics& metrics);
// The same as members of a JSON object, without braces.
std::string FilesJson(const Metrics& metrics);

// DB::CreateCheckpoint. After a signal it is kCancelled, and `db` is closed.
absl::Status MakeCheckpoint(DB& db, const std::string& copy);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_STATE_H_
