#include "db/open/destroy.h"

#include <algorithm>
#include <cerrno>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "db/filename.h"
#include "db/files/guarded_files.h"
#include "db/open/directory_state.h"
#include "db/open/open.h"
#include "db/open/options_io.h"
#include "db/open/own_files.h"
#include "db/open/paths.h"
#include "db/version/manifest.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/whole_file.h"

namespace lissom {
namespace {

// The file that shows that the directory has a database of lissom, or what is
// left of one. Nullopt: there is nothing to destroy.
using Proof = std::optional<std::string>;

// kInvalidArgument: the files are not lissom's.
absl::StatusOr<Proof> FindProof(FileSystem& files, const std::string& path) {
  FoundFiles found;
  const absl::StatusOr<DirectoryState> state =
      InspectDirectory(files, path, &found);
  if (absl::IsInvalidArgument(state.status())) {
    // A Destroy that was interrupted may have left LOG and the first manifest.
    const std::string name = FindFileOfLissom(files, path).value_or("");
    if (!name.empty()) return Proof(name);
  }
  absl::Status rejection =
      PathError(ErrorKind::kMissingFile, path,
                "is not a lissom database (there is no CURRENT)");
  if (!state.ok()) {
    if (!IsMissingFile(state.status())) return state.status();
  } else if (*state == DirectoryState::kAbsent) {
    return Proof();
  } else if (*state == DirectoryState::kDatabase) {
    LISSOM_ASSIGN_OR_RETURN(const bool ours, CurrentIsOurs(files, path));
    if (ours) return Proof("CURRENT");
    LISSOM_RETURN_IF_ERROR(RefuseOtherEngines(files, path));
    rejection = PathError(
        ErrorKind::kForeignFiles, path,
        "is not a lissom database (CURRENT was not written by lissom)");
  } else {
    const auto count = [&](FileType type) {
      return static_cast<size_t>(
          std::ranges::count(found.own, type, &FoundFile::type));
    };
    // Open creates LOCK first, and Destroy removes it last. So without LOCK, a
    // file called LOG belongs to another program.
    if (count(FileType::kLock) != 0) return Proof("LOCK");
    if (found.own.empty() &&
        (!found.foreign.empty() || !found.other_names.empty())) {
      return Proof();
    }
    // A creation or a Destroy that was interrupted may leave only the
    // directory. The Destroy of release 0.3.0 also leaves these files.
    if (count(FileType::kSyncedEdit) == found.own.size()) return Proof("LOCK");
  }
  // Other programs use the same names, so only the bytes of a file prove
  // anything.
  LISSOM_ASSIGN_OR_RETURN(std::string name, FindFileOfLissom(files, path));
  if (name.empty()) return rejection;
  return Proof(std::move(name));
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

bool HelpsToFindOthers(FileType type) {
  return type == FileType::kManifest || type == FileType::kOptions ||
         type == FileType::kCurrent || type == FileType::kIngestMark;
}

// The names of the database's files, in the order of their removal.
struct NamesToRemove {
  std::vector<std::string> first;
  // After an interruption, these help to find the others.
  std::vector<std::string> last;
  bool leaves_others = false;
};

absl::StatusOr<NamesToRemove> FindNamesToRemove(FileSystem& files,
                                                const std::string& path,
                                                const ManifestState* manifest) {
  LISSOM_ASSIGN_OR_RETURN(const FoundFiles found,
                          ScanDirectory(files, path, manifest));
  NamesToRemove names = {.first = found.other_names, .last = {}};
  names.leaves_others =
      std::erase_if(names.first, std::not_fn(IsFileOfCFunctions)) != 0 ||
      !found.foreign.empty();
  for (const FoundFile& file : found.own) {
    bool may_be_of_user = absl::IsPermissionDenied(file.unread);
    if (!may_be_of_user) LISSOM_RETURN_IF_ERROR(file.unread);
    if (file.type == FileType::kOptions) {
      LISSOM_ASSIGN_OR_RETURN(may_be_of_user,
                              HasForeignOptionsFile(files, path));
    }
    names.leaves_others |= may_be_of_user;
    if (may_be_of_user) continue;
    (HelpsToFindOthers(file.type) ? names.last : names.first)
        .push_back(file.name);
  }
  return names;
}

// Returns no names if `path` is not a directory.
absl::StatusOr<std::vector<std::string>> NamesIn(FileSystem& files,
                                                 const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kDirectory) return files.ListDirectory(path);
  return std::vector<std::string>();
}

// Removes the directory, or else makes the removals in it durable.
absl::Status RemoveIfEmpty(FileSystem& files, const std::string& path) {
  return files.RemoveDirectory(path).ok() ? absl::OkStatus()
                                          : files.SyncDirectory(path);
}

// Removes what one repair has put into `directory`, which
// db/repair/lost_directory.h describes. False: it is not that of a repair.
absl::StatusOr<bool> RemoveFilesOfRepair(FileSystem& files,
                                         const std::string& directory) {
  const auto remove = [&](const std::string& name) {
    return files.RemoveFile(absl::StrCat(directory, "/", name), IoContext{});
  };
  LISSOM_ASSIGN_OR_RETURN(const auto fresh, NamesIn(files, directory + "/new"));
  for (const std::string& name : fresh) {
    if (ParseFileName(name) || name == "REPORT" || name == "CURRENT.old")
      LISSOM_RETURN_IF_ERROR(remove("new/" + name));
  }
  if (!fresh.empty())
    LISSOM_RETURN_IF_ERROR(RemoveIfEmpty(files, directory + "/new"));
  LISSOM_ASSIGN_OR_RETURN(const auto names, NamesIn(files, directory));
  if (std::ranges::count(names, "REPORT") == 0) return !fresh.empty();
  LISSOM_ASSIGN_OR_RETURN(const std::string report,
                          ReadWholeFile(files, directory + "/REPORT"));
  std::set<absl::string_view> moved = {"CURRENT"};
  for (absl::string_view line : absl::StrSplit(report, '\n')) {
    if (absl::ConsumePrefix(&line, "moved\t")) {
      moved.insert(line);
    } else if (!line.empty() && std::ranges::count(line, '\t') != 4) {
      return !fresh.empty();  // The report is a user's.
    }
  }
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (file && (moved.contains(name) || file->type == FileType::kCurrentTemp))
      LISSOM_RETURN_IF_ERROR(remove(name));
  }
  // The report goes last, because only it says which files are the repair's.
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
  LISSOM_RETURN_IF_ERROR(remove("REPORT"));
  return true;
}

absl::Status RemoveLostFiles(FileSystem& files, const std::string& path) {
  const std::string lost = path + "/lost";
  LISSOM_ASSIGN_OR_RETURN(const auto names, NamesIn(files, lost));
  bool has_repairs = false;
  for (const std::string& name : names) {
    if (name.size() < 6 || !std::ranges::all_of(name, absl::ascii_isdigit))
      continue;
    const std::string directory = absl::StrCat(lost, "/", name);
    LISSOM_ASSIGN_OR_RETURN(const bool is_of_repair,
                            RemoveFilesOfRepair(files, directory));
    if (is_of_repair) LISSOM_RETURN_IF_ERROR(RemoveIfEmpty(files, directory));
    has_repairs |= is_of_repair;
  }
  if (!has_repairs) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(RemoveIfEmpty(files, lost));
  return files.SyncDirectory(path);
}

}  // namespace

absl::Status DestroyDb(const Options& given, const std::string& given_path) {
  Options options = given;
  FillIn(options);
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  LISSOM_ASSIGN_OR_RETURN(Proof proof, FindProof(*options.file_system, path));
  // The Destroy of releases up to 0.7.0 has left the files of repairs.
  if (!proof.has_value()) return RemoveLostFiles(*options.file_system, path);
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
  LISSOM_RETURN_IF_ERROR(RemoveLostFiles(*guarded.files, path));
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
  LISSOM_ASSIGN_OR_RETURN(const NamesToRemove own,
                          FindNamesToRemove(files, path, manifest));
  // CURRENT of an unfinished checkpoint proves nothing.
  if (std::ranges::count(own.first, kUnfinishedName) != 0)
    proof = kUnfinishedName;
  bool has_proof = false;
  // Each group is synced, because an ingested table that outlasted its mark
  // would look like a user's file.
  for (const std::vector<std::string>* group : {&own.first, &own.last}) {
    for (const std::string& name : *group) {
      if (name == "LOCK") continue;
      if (name == proof) {
        has_proof = true;
      } else {
        LISSOM_RETURN_IF_ERROR(
            files.RemoveFile(absl::StrCat(path, "/", name), IoContext{}));
      }
    }
    LISSOM_RETURN_IF_ERROR(files.SyncDirectory(path));
  }
  if (has_proof) {
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(absl::StrCat(path, "/", ToAbsl(proof)), IoContext{}));
    // A table or a log proves nothing without LOCK, so it must not outlast it.
    if (proof != "CURRENT") LISSOM_RETURN_IF_ERROR(files.SyncDirectory(path));
  }
  LISSOM_RETURN_IF_ERROR(files.RemoveFile(LockFileName(path), IoContext{}));
  lock.reset();
  if (own.leaves_others || keep_directory) return files.SyncDirectory(path);
  const absl::Status removed = files.RemoveDirectory(path);
  if (MustStay(removed)) return files.SyncDirectory(path);
  LISSOM_RETURN_IF_ERROR(removed);
  return files.SyncDirectory(ParentOf(path));
}

}  // namespace lissom
