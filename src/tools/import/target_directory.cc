#include "src/tools/import/target_directory.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "lissom/file_system.h"
#include "lissom/status.h"
#include "util/guarded.h"
#include "util/os/empty_directory.h"
#include "util/os/posix_file_system.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

constexpr char kUnfinishedName[] = "unfinished-import";

// Symbolic links are removed, not followed.
absl::Status RemoveTree(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (!error) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("cannot remove ", path, ": ", error.message()));
}

}  // namespace

TargetDirectory::~TargetDirectory() {
  // CURRENT goes first. What cannot be removed is no database either.
  Guarded([this]() -> absl::Status {
    for (; !moved_.empty(); moved_.pop_back()) {
      LISSOM_RETURN_IF_ERROR(RemoveTree(moved_.back()));
    }
    if (made_unfinished_) LISSOM_RETURN_IF_ERROR(RemoveTree(Unfinished()));
    if (!made_path_) return absl::OkStatus();
    return FileSystem::Posix()->RemoveDirectory(path_);
  }).IgnoreError();
}

std::string TargetDirectory::Unfinished() const {
  return absl::StrCat(path_, "/", kUnfinishedName);
}
std::string TargetDirectory::database() const { return Unfinished() + "/db"; }
std::string TargetDirectory::scratch() const {
  return Unfinished() + "/source";
}

absl::Status TargetDirectory::CheckEmpty() const {
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::string> names,
                          FileSystem::Posix()->ListDirectory(path_));
  std::erase_if(names, IsFileOfSystem);
  if (made_unfinished_) std::erase(names, kUnfinishedName);
  if (names.empty()) return absl::OkStatus();
  const bool unfinished = std::ranges::count(names, kUnfinishedName) > 0 &&
                          std::ranges::count(names, "CURRENT") == 0;
  return absl::AlreadyExistsError(absl::StrCat(
      path_, unfinished ? ": contains an unfinished import; unless that is "
                          "still running, empty the directory and try again"
                        : ": is not empty; import makes a new database" +
                              HintAtFiles(names)));
}

absl::Status TargetDirectory::Create(int file_mode) {
  const std::shared_ptr<FileSystem> files = PosixWithMode(file_mode);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files->GetFileInfo(path_));
  if (info.type == FileInfo::Type::kAbsent) {
    const absl::Status created = files->CreateDirectory(path_);
    if (IsDataLoss(created)) {
      return absl::FailedPreconditionError(
          path_ + ": its parent directory does not exist");
    }
    LISSOM_RETURN_IF_ERROR(created);
    made_path_ = true;
  } else if (info.type != FileInfo::Type::kDirectory) {
    return absl::AlreadyExistsError(path_ + ": exists and is not a directory");
  }
  LISSOM_RETURN_IF_ERROR(CheckEmpty());
  // Only one of several imports can create this.
  LISSOM_RETURN_IF_ERROR(files->CreateDirectory(Unfinished()));
  made_unfinished_ = true;
  LISSOM_RETURN_IF_ERROR(files->SyncDirectory(path_));
  return made_path_ ? files->SyncDirectory(path_ + "/..") : absl::OkStatus();
}

absl::Status TargetDirectory::Move(const std::string& name) {
  moved_.push_back(absl::StrCat(path_, "/", name));
  return FileSystem::Posix()->RenameFile(absl::StrCat(database(), "/", name),
                                         moved_.back(), {});
}

absl::Status TargetDirectory::Commit() {
  const std::shared_ptr<FileSystem> files = FileSystem::Posix();
  LISSOM_RETURN_IF_ERROR(RemoveTree(scratch()));
  // A rename would replace the files of another program.
  LISSOM_RETURN_IF_ERROR(CheckEmpty());
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files->ListDirectory(database()));
  for (const std::string& name : names) {
    if (name != "CURRENT") LISSOM_RETURN_IF_ERROR(Move(name));
  }
  // Otherwise a power cut could keep CURRENT without the files that it needs.
  LISSOM_RETURN_IF_ERROR(files->SyncDirectory(path_));
  LISSOM_RETURN_IF_ERROR(Move("CURRENT"));
  LISSOM_RETURN_IF_ERROR(files->SyncDirectory(path_));
  moved_.clear();
  made_path_ = false;
  return absl::OkStatus();  // The destructor removes the empty directories.
}

}  // namespace lissom::tools
