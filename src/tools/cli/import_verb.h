// "import": makes a database from one of RocksDB or LevelDB.
#ifndef LISSOM_SRC_TOOLS_CLI_IMPORT_VERB_H_
#define LISSOM_SRC_TOOLS_CLI_IMPORT_VERB_H_

#include "src/tools/cli/verb.h"

namespace lissom::tools {

void AddImport(Cli& cli);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_IMPORT_VERB_H_
