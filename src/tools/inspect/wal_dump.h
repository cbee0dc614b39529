// DumpWal shows the contents of a log, or of all logs of a database: each
// record with its offset, sequences and sync mark, and on request its changes.
// It also shows how the log ends, and whether the engine takes that for a torn
// tail or for damage.
#ifndef LISSOM_SRC_TOOLS_INSPECT_WAL_DUMP_H_
#define LISSOM_SRC_TOOLS_INSPECT_WAL_DUMP_H_

#include <string>

#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "src/tools/inspect/dump.h"

namespace lissom::tools {

struct WalDumpOptions {
  DumpStyle style = {};
  bool keys = false;    // A line for each change, with its key,
  bool values = false;  // and, with this, its value. Implies keys.
};

// `path` is a log under any name, or a database's directory. A file that is
// named like a log must have the number in its name. For a directory it shows
// the logs in order, and then what opening the database would recover from
// them. A torn tail, which a power cut leaves, is OK. kDataLoss: damage;
// everything readable was shown. kInvalidArgument: no such file, or it cannot
// be a log. kUnimplemented: a newer format. kUnavailable: a writer changed the
// files during every attempt.
absl::Status DumpWal(FileSystem& files, const std::string& path,
                     const WalDumpOptions& options, LineSink& sink);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_INSPECT_WAL_DUMP_H_
