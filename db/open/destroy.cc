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
#include "db/open/directory_state.h"
#include "db/open/open.h"
#include "db/open/options_heading.h"
#include "db/open/own_files.h"
#include "db/open/paths.h"
#include "db/version/manifest.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

absl::Status NoCurrentError(const std::string& path) {
  return PathError(ErrorKind::kMissingFile, path,
                   "is not a lissom database (there is no CURRENT)");
}

// The file that shows that the directory has a database of lissom, or what is
// left of one. Nullopt: there is nothing to destroy.
using Proof = std::optional<std::string>;

// For a directory whose CURRENT is missing or damaged. Other programs use the
// same names, so only the bytes of a file prove anything.
absl::StatusOr<Proof> ProofBesideCurrent(FileSystem& files,
                                         const std::string& path,
                                         const absl::Status& if_none) {
  LISSOM_ASSIGN_OR_RETURN(std::string name, FindFileOfLissom(files, path));
  if (name.empty()) return if_none;
  return Proof(std::move(name));
}

// A creation or a Destroy that was interrupted may leave only the directory.
absl::StatusOr<Proof> ProofWithoutDatabase(FileSystem& files,
                                           const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(path));
  LISSOM_ASSIGN_OR_RETURN(const FoundFiles found,
                          SortOutFiles(files, path, names));
  bool has_files = false;
  bool has_remains = names.empty();
  for (const FoundFile& file : found.own) {
    if (file.type == FileType::kLock) return Proof(file.name);
    // The Destroy of release 0.3.0 leaves such a file.
    (file.type == FileType::kSyncedEdit ? has_remains : has_files) = true;
  }
  // Open creates LOCK first, and Destroy removes it last. So without LOCK, a
  // file called LOG belongs to another program.
  if (has_files) return ProofBesideCurrent(files, path, NoCurrentError(path));
  return has_remains ? Proof("LOCK") : Proof();
}

// kInvalidArgument: the files are not lissom's.
absl::StatusOr<Proof> FindProof(FileSystem& files, const std::string& path) {
  const absl::StatusOr<DirectoryState> state = InspectDirectory(files, path);
  if (IsMissingFile(state.status())) {
    return ProofBesideCurrent(files, path, NoCurrentError(path));
  }
  if (absl::IsInvalidArgument(state.status())) {
    // A Destroy that was interrupted may have left LOG and the first manifest.
    const std::string name = FindFileOfLissom(files, path).value_or("");
    if (!name.empty()) return Proof(name);
  }
  LISSOM_RETURN_IF_ERROR(state.status());
  if (*state == DirectoryState::kAbsent) return Proof();
  if (*state == DirectoryState::kEmpty)
    return ProofWithoutDatabase(files, path);
  LISSOM_ASSIGN_OR_RETURN(const bool ours, CurrentIsOurs(files, path));
  if (ours) return Proof("CURRENT");
  LISSOM_RETURN_IF_ERROR(RefuseOtherEngines(files, path));
  return ProofBesideCurrent(
      files, path,
      PathError(
          ErrorKind::kForeignFiles, path,
          "is not a lissom database (CURRENT was not written by lissom)"));
}

// Does this result of RemoveDirectory say that the directory is not ours to
// remove? The process may not change the one above it, or it is a mount point,
// or its path is a symbolic link or ends with ".".
bool MustStay(const absl::Status& removed) {
  const int error = DetailOf(removed).value_or(ErrorDetail{}).error_number;
  return absl::IsPermissionDenied(removed) || error == EBUSY ||
         error == ENOTDIR || error == EINVAL;
}

// The functions with RocksDB's C names keep the options of a database there.
bool IsFileOfCFunctions(std::string_view name) {
  return name == "rocksdb-options" || name == "rocksdb-options.tmp";
}

// Returns those of `names` that are the database's. Those come last that
// help to find the others after an interruption.
absl::StatusOr<std::vector<std::string>> NamesToRemove(
    FileSystem& files, const std::string& path, std::vector<std::string> names,
    const ManifestState* manifest) {
  LISSOM_ASSIGN_OR_RETURN(
      const FoundFiles found,
      manifest == nullptr
          ? SortOutFiles(files, path, names)
          : SortOutFiles(files, path, names, *manifest, /*is_whole=*/true));
  std::vector<std::string> last;
  std::erase_if(
      names, [](const std::string& name) { return !IsFileOfCFunctions(name); });
  for (const FoundFile& file : found.own) {
    if (absl::IsPermissionDenied(file.unread)) continue;  // It may be a user's.
    LISSOM_RETURN_IF_ERROR(file.unread);
    if (file.type == FileType::kOptions) {
      LISSOM_ASSIGN_OR_RETURN(const bool is_foreign,
                              HasForeignOptionsFile(files, path));
      if (is_foreign) continue;
    }
    const bool helps = file.type == FileType::kManifest ||
                       file.type == FileType::kOptions ||
                       file.type == FileType::kCurrent;
    (helps ? last : names).push_back(file.name);
  }
  names.insert(names.end(), last.begin(), last.end());
  return names;
}

}  // namespace

absl::Status DestroyDb(const Options& given, const std::string& given_path) {
  Options options = given;
  FillIn(options);
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  LISSOM_ASSIGN_OR_RETURN(Proof proof, FindProof(*options.file_system, path));
  if (!proof.has_value()) return absl::OkStatus();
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
  LISSOM_ASSIGN_OR_RETURN(proof, FindProof(*guarded.files, path));
  const absl::StatusOr<ManifestState> manifest =
      ReadManifest(*guarded.files, path);
  return RemoveDatabase(*guarded.files, path,
                        manifest.ok() ? &*manifest : nullptr,
                        std::move(guarded.lock),
                        /*keep_directory=*/false, proof.value_or("CURRENT"));
}

absl::Status RemoveDatabase(FileSystem& files, const std::string& path,
                            const ManifestState* manifest,
                            std::unique_ptr<FileLock> lock, bool keep_directory,
                            std::string_view proof) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(path));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> own,
                          NamesToRemove(files, path, names, manifest));
  const bool others = own.size() < names.size();
  // CURRENT of an unfinished checkpoint proves nothing.
  if (std::ranges::count(own, kUnfinishedName) != 0) proof = kUnfinishedName;
  bool has_proof = false;
  for (const std::string& name : own) {
    if (name == "LOCK") continue;
    if (name == proof) {
      has_proof = true;
    } else {
      LISSOM_RETURN_IF_ERROR(
          files.RemoveFile(absl::StrCat(path, "/", name), IoContext{}));
    }
  }
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(path));
  if (has_proof) {
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(absl::StrCat(path, "/", ToAbsl(proof)), IoContext{}));
    // A table or a log proves nothing without LOCK, so it must not outlast it.
    if (proof != "CURRENT") LISSOM_RETURN_IF_ERROR(files.SyncDirectory(path));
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
