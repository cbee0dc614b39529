#include "db/open/destroy.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/files/guarded_files.h"
#include "db/open/open.h"
#include "db/open/options_heading.h"
#include "db/open/paths.h"
#include "db/open/recovery.h"
#include "db/version/manifest.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

absl::Status NoCurrentError(const std::string& path) {
  return PathError(ErrorKind::kMissingFile, path,
                   "is not a lissom database (there is no CURRENT)");
}

// Is there a database to destroy, or what is left of one? A creation or a
// Destroy that was interrupted may leave only the directory. kInvalidArgument:
// the files are not lissom's.
absl::StatusOr<bool> MayDestroy(FileSystem& files, const std::string& path) {
  const absl::StatusOr<DirectoryState> state = InspectDirectory(files, path);
  if (IsMissingFile(state.status())) {
    // Other programs use the same file names.
    return NoCurrentError(path);
  }
  LISSOM_RETURN_IF_ERROR(state.status());
  if (*state == DirectoryState::kAbsent) return false;
  if (*state == DirectoryState::kEmpty) {
    // Open creates LOCK first, and Destroy removes it last. So without LOCK, a
    // file called LOG belongs to another program.
    LISSOM_ASSIGN_OR_RETURN(const FileInfo lock,
                            files.GetFileInfo(LockFileName(path)));
    if (lock.type != FileInfo::Type::kAbsent) return true;
    LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                            files.ListDirectory(path));
    const bool has_files =
        std::any_of(names.begin(), names.end(), [](const std::string& name) {
          const std::optional<ParsedFileName> file = ParseFileName(name);
          // The Destroy of release 0.3.0 leaves such a file.
          return file.has_value() && file->type != FileType::kSyncedEdit;
        });
    if (has_files) return NoCurrentError(path);
    return true;
  }
  LISSOM_ASSIGN_OR_RETURN(const bool ours, CurrentIsOurs(files, path));
  if (ours) return true;
  return PathError(ErrorKind::kForeignFiles, path,
                   "is not a lissom database (CURRENT is not lissom's)");
}

// Does this result of RemoveDirectory say that the directory is not ours to
// remove? The process may not change the one above it, or it is a mount point,
// or its path is a symbolic link.
bool MustStay(const absl::Status& removed) {
  const int error = DetailOf(removed).value_or(ErrorDetail{}).error_number;
  return absl::IsPermissionDenied(removed) || error == EBUSY ||
         error == ENOTDIR;
}

}  // namespace

absl::Status DestroyDb(const Options& given, const std::string& given_path) {
  Options options = given;
  FillIn(options);
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  LISSOM_ASSIGN_OR_RETURN(const bool present,
                          MayDestroy(*options.file_system, path));
  if (!present) return absl::OkStatus();
  // From here on all steps work in this directory, even if another one takes
  // its place.
  LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<FileSystem> opened,
                          options.file_system->OpenDirectory(path));
  if (opened != nullptr) options.file_system = std::move(opened);
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<FileLock> lock,
                          options.file_system->LockFile(LockFileName(path)));
  GuardedDirectory guarded =
      GuardDirectory(std::move(options.file_system), std::move(lock));
  // Look again now that the directory is locked: its content may have changed.
  LISSOM_RETURN_IF_ERROR(MayDestroy(*guarded.files, path).status());
  return RemoveDatabase(*guarded.files, path, std::move(guarded.lock),
                        /*keep_directory=*/false);
}

absl::Status RemoveDatabase(FileSystem& files, const std::string& path,
                            std::unique_ptr<FileLock> lock,
                            bool keep_directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(path));
  bool others = false;
  bool has_current = false;
  // Remove CURRENT last. As long as it exists the directory counts as a
  // database, so a Destroy that was interrupted can be repeated.
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    bool is_foreign = !file.has_value();
    if (file.has_value() && file->type == FileType::kOptions) {
      LISSOM_ASSIGN_OR_RETURN(is_foreign, HasForeignOptionsFile(files, path));
    }
    if (is_foreign) {
      others = true;
    } else if (file->type == FileType::kCurrent) {
      has_current = true;
    } else if (file->type != FileType::kLock) {
      LISSOM_RETURN_IF_ERROR(
          files.RemoveFile(absl::StrCat(path, "/", name), IoContext{}));
    }
  }
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(path));
  if (has_current) {
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(CurrentFileName(path), IoContext{}));
  }
  LISSOM_RETURN_IF_ERROR(files.RemoveFile(LockFileName(path), IoContext{}));
  lock.reset();
  if (others || keep_directory) return files.SyncDirectory(path);
  const absl::Status removed = files.RemoveDirectory(path);
  if (MustStay(removed)) return files.SyncDirectory(path);
  LISSOM_RETURN_IF_ERROR(removed);
  return files.SyncDirectory(ParentOf(path));
}

}  // namespace lissom
