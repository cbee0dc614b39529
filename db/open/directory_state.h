// Finds out what a directory contains: a database, what is left of one, or room
// for a new one. A database may share its directory with other files, such as
// .gitkeep, but not with another database. These functions only read.
#ifndef LISSOM_DB_OPEN_DIRECTORY_STATE_H_
#define LISSOM_DB_OPEN_DIRECTORY_STATE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "db/open/own_files.h"
#include "lissom/file_system.h"

namespace lissom {

// The number of the first manifest of a new database. A database has no logs
// until CURRENT is durable. So a directory with a log but without CURRENT has
// lost a file, and a directory with only this manifest never was a database.
inline constexpr uint64_t kFirstManifestNumber = 1;

enum class DirectoryState {
  kAbsent,  // The path does not exist.
  // A database may be created there. It has only files that no database will
  // touch, and files of a crash during a creation.
  kEmpty,
  kDatabase,  // It has a CURRENT, perhaps of another engine.
};

// kInvalidArgument (kForeignFiles): the path is not a directory. Or there is no
// CURRENT, and a file looks like one of another database, or has a name that a
// new database needs. kDataLoss: CURRENT is missing, but other files of a
// database exist. With kEmpty, the files are stored in *found, unless that is
// null.
absl::StatusOr<DirectoryState> InspectDirectory(FileSystem& files,
                                                const std::string& directory,
                                                FoundFiles* found = nullptr);

// For a directory whose CURRENT is missing or corrupt. Returns the name of a
// file whose bytes show that the database is lissom's: a manifest, or else a
// log or a table beside LOCK. Empty if there is none.
// kInvalidArgument (kForeignFiles): a manifest or a table may be of another
// engine.
absl::StatusOr<std::string> FindFileOfLissom(FileSystem& files,
                                             const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_DIRECTORY_STATE_H_
