#include "db/open/paths.h"

#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {

absl::Status MissingParentError(const std::string& path) {
  return PathError(ErrorKind::kMissingFile, path,
                   "the parent directory does not exist");
}

absl::StatusOr<bool> MakeDirectory(FileSystem& files, const std::string& path) {
  absl::Status made = files.CreateDirectory(path);
  if (made.ok()) return true;
  if (IsMissingFile(made)) return MissingParentError(path);
  if (!absl::IsAlreadyExists(made)) return made;
  // It was there before, or another process has just created it, or the path is
  // a symbolic link.
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type != FileInfo::Type::kAbsent) return false;
  return PathError(ErrorKind::kMissingFile, path,
                   "is a link to a directory that does not exist");
}

absl::Status CheckPath(const std::string& path) {
  if (path.empty()) return absl::InvalidArgumentError("the path is empty");
  if (path.find('\0') != std::string::npos) {
    return absl::InvalidArgumentError("the path contains a NUL byte");
  }
  return absl::OkStatus();
}

}  // namespace lissom
