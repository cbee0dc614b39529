// Opens a log (a WAL or a manifest) under any name. A writer may be active, so
// the log is read as it was at one moment.
#ifndef LISSOM_SRC_TOOLS_INSPECT_LOG_FILE_H_
#define LISSOM_SRC_TOOLS_INSPECT_LOG_FILE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "db/open/beside_writer_files.h"
#include "db/wal/log_reader.h"
#include "lissom/file_system.h"

namespace lissom::tools {

struct OpenedLog {
  std::unique_ptr<LogReader> reader;
  uint64_t size = 0;  // Of the file, in bytes.
};

// If the file is named like a database's log, it must have the number in its
// name. Otherwise the number in its header is used. Returns the errors of
// LogReader::Open. kInvalidArgument: there is no file, or it is a database's
// file of another kind.
absl::StatusOr<OpenedLog> OpenLog(FileSystem& files, const std::string& path,
                                  LogKind kind);

// Like OpenLog, for a file that `files` has frozen. The file may have been
// removed since. It must have `number`.
absl::StatusOr<OpenedLog> OpenFrozenLog(BesideWriterFiles& files,
                                        const std::string& path, LogKind kind,
                                        uint64_t number);

// Returns a shared_ptr that does not own `files`. `files` must outlive its
// users.
std::shared_ptr<FileSystem> Borrowed(FileSystem& files);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_INSPECT_LOG_FILE_H_
