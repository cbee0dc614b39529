// A verb that works on one column family says so on stderr, unless the user has
// chosen the family or the database has no other.
#ifndef LISSOM_SRC_TOOLS_CLI_OTHER_FAMILIES_H_
#define LISSOM_SRC_TOOLS_CLI_OTHER_FAMILIES_H_

#include <string>
#include <string_view>

#include "lissom/db.h"
#include "src/tools/cli/verb.h"

namespace lissom::tools {

// Returns the names of the first ten families that the verb leaves out, and the
// number of the rest. It is empty if there are none, or if --family was given.
std::string OtherFamilies(const Cli& cli, const DB& db);

// Prints that list, unless it is empty. `advice` says how to reach them.
void NameOtherFamilies(
    const Cli& cli, const DB& db,
    std::string_view advice = "--family NAME chooses another");

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_OTHER_FAMILIES_H_
