// DumpBlobFile shows a blob file: its header, and the place and the sizes of
// each record. It verifies all checksums, and needs only the file. The keys of
// the values are in the tables that refer to it.
//
// The records of an adopted WAL are log records, which DumpWal can decode.
//
// Only the sizes of a record say where the next one begins. So the dump ends at
// the first damaged record.
#ifndef LISSOM_SRC_TOOLS_INSPECT_BLOB_DUMP_H_
#define LISSOM_SRC_TOOLS_INSPECT_BLOB_DUMP_H_

#include <string>

#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "src/tools/inspect/dump.h"

namespace lissom::tools {

struct BlobDumpOptions {
  DumpStyle style = {};
  bool values = false;  // Show each value, too.
};

// Returns true if the file is named like a table, but has the intact header of
// a blob file or a WAL.
bool IsAutomaticBlobFile(FileSystem& files, const std::string& path);

// kDataLoss: the first flaw. kInvalidArgument: there is no such file, or it is
// a WAL that is not adopted. kUnimplemented: a newer format.
absl::Status DumpBlobFile(FileSystem& files, const std::string& path,
                          const BlobDumpOptions& options, LineSink& sink);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_INSPECT_BLOB_DUMP_H_
