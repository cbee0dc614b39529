// The path of a database: how it is checked, and how its directory is made.
// Opening, destroying and making a checkpoint all begin with these functions.
#ifndef LISSOM_DB_OPEN_PATHS_H_
#define LISSOM_DB_OPEN_PATHS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "util/paths.h"

namespace lissom {

// kInvalidArgument: `path` is empty or contains a NUL byte.
absl::Status CheckPath(const std::string& path);

// Creates the directory `path`. False: it exists already. kInvalidArgument: its
// parent directory does not exist.
absl::StatusOr<bool> MakeDirectory(FileSystem& files, const std::string& path);
// The error of MakeDirectory if the parent directory does not exist.
absl::Status MissingParentError(const std::string& path);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_PATHS_H_
