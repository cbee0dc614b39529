// What a writable open does with the files that it has found and does not need.
// Requires: the directory is locked.
#ifndef LISSOM_DB_OPEN_LEFTOVERS_H_
#define LISSOM_DB_OPEN_LEFTOVERS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/files/kept_logs.h"
#include "db/open/recovery.h"
#include "db/wal/log_writer.h"
#include "lissom/file_system.h"
#include "lissom/logger.h"

namespace lissom {

// Removes those of state.files that a crash during creation has left. They were
// never part of a database. Requires: InspectDirectory has found no database.
absl::Status ClearUnfinishedCreation(FileSystem& files,
                                     const std::string& directory,
                                     RecoveredState& state);

// A crash during a Resume may leave an empty log that no manifest names. Its
// header calls the failed writes abandoned, but recovery may have applied
// them. If that log were kept, a feed would leave these writes out.
absl::Status RemoveLogsOfUnfinishedResumes(FileSystem& files,
                                           const std::string& directory,
                                           uint64_t keep_wal_bytes,
                                           RecoveredState& state);

// Returns the logs before `own_log` that stay for feeds. A log whose header
// cannot be read is not kept, and neither are those before it. The same holds
// for a log that may have lost writes which no later header calls abandoned.
std::vector<LogFile> KeptLogsAmong(FileSystem& files,
                                   const std::string& directory,
                                   uint64_t keep_wal_bytes,
                                   const FoundFiles& found,
                                   const LogWriter& own_log);

// Looks only at the files that were there before the recovery. Returns those
// that could not be removed. Also gives each ingested table its mark.
std::vector<std::string> RemoveObsolete(FileSystem& files,
                                        const std::string& directory,
                                        const RecoveredState& state,
                                        const std::vector<LogFile>& kept_logs,
                                        Logger& log);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_LEFTOVERS_H_
