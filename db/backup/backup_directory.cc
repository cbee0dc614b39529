#include "db/backup/backup_directory.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/files/guarded_files.h"
#include "db/open/own_files.h"
#include "db/open/paths.h"
#include "lissom/status.h"
#include "util/error.h"
#include "util/os/empty_directory.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Does the name have the form of StoredFile::Name?
bool IsStoredName(std::string_view name) {
  constexpr size_t kIdDigits = 32;
  return name.find_first_not_of("0123456789abcdef") == kIdDigits &&
         name[kIdDigits] == '-' &&
         (name.ends_with(".sst") || name.ends_with(".blob"));
}

// The ids of the intact backups by the path of their database and their series,
// newest first. The series alone is not enough, because it may be the id of the
// database, which `cp -r` copies.
using BackupsByDatabase =
    std::map<std::pair<std::string, std::string>, std::vector<uint64_t>>;

BackupsByDatabase ByDatabase(const std::vector<BackupInfo>& all) {
  BackupsByDatabase databases;
  std::map<std::string, std::string> paths;  // By id.
  for (auto backup = all.rbegin(); backup != all.rend(); ++backup) {
    if (!backup->status.ok()) continue;
    // A backup of an older release takes the path of the next one with its id.
    std::string& path = paths[backup->database_id];
    if (!backup->database_path.empty()) path = backup->database_path;
    databases[{path, backup->series}].push_back(backup->id);
  }
  return databases;
}

}  // namespace

std::string BackupDirectory::BackupPath(uint64_t id) const {
  return absl::StrCat(path_, "/", absl::Dec(id, absl::kZeroPad6), ".backup");
}

std::string BackupDirectory::DeletedPath(uint64_t id) const {
  return absl::StrCat(path_, "/", absl::Dec(id, absl::kZeroPad6), ".deleted");
}

absl::Status BackupDirectory::Enter(bool create) const {
  LISSOM_RETURN_IF_ERROR(CheckPath(path_));
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files_->GetFileInfo(path_));
  if (info.type == FileInfo::Type::kDirectory) {
    LISSOM_ASSIGN_OR_RETURN(std::vector<std::string> names,
                            files_->ListDirectory(path_));
    for (const std::string& name : names) {
      if (absl::StrCat(path_, "/", name) == tables()) return absl::OkStatus();
    }
    std::erase_if(names, IsFileOfSystem);
    if (!names.empty()) {
      return PathError(
          ErrorKind::kForeignFiles, path_,
          "is not a backup directory, and is not empty" + HintAtFiles(names));
    }
  } else if (info.type != FileInfo::Type::kAbsent) {
    return PathError(ErrorKind::kForeignFiles, path_,
                     "exists and is not a directory");
  }
  if (!create) {
    return PathError(ErrorKind::kNoDatabase, path_, "no backups there");
  }
  LISSOM_RETURN_IF_ERROR(MakeDirectory(*files_, path_).status());
  LISSOM_RETURN_IF_ERROR(MakeDirectory(*files_, tables()).status());
  // A power cut must not leave LOCK alone: it would count as a foreign file.
  return files_->SyncDirectory(path_);
}

absl::StatusOr<BackupDirectory> BackupDirectory::Lock() const {
  // Something else may have taken the place of the directory since it was
  // opened.
  LISSOM_RETURN_IF_ERROR(Enter(/*create=*/false));
  absl::StatusOr<std::unique_ptr<FileLock>> lock =
      files_->LockFile(LockFileName(path_));
  if (KindOf(lock.status()) == ErrorKind::kLocked) {
    return WithDetail(
        absl::FailedPreconditionError(absl::StrCat(
            path_, ": another call is creating or deleting backups there")),
        {.kind = ErrorKind::kLocked, .file = LockFileName(path_)});
  }
  LISSOM_RETURN_IF_ERROR(lock.status());
  GuardedDirectory guarded = GuardDirectory(files_, *std::move(lock));
  BackupDirectory locked(std::move(guarded.files), path_);
  locked.lock_ = std::move(guarded.lock);
  return locked;
}

absl::StatusOr<BackupDirectory::Ids> BackupDirectory::ListIds() const {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files_->ListDirectory(path_));
  std::set<std::pair<uint64_t, std::string>> found;
  for (const std::string& name : names) {
    uint64_t id = 0;
    std::from_chars(name.data(), name.data() + name.size(), id);
    if (!IsFileNumber(id)) continue;
    const std::string path = absl::StrCat(path_, "/", name);
    if (path == BackupPath(id) || path == DeletedPath(id))
      found.emplace(id, path);
  }
  Ids ids;
  std::vector<uint64_t> doubtful;
  for (const auto& [id, path] : found) {
    // Ids are consecutive, so 20270102.backup may well be a user's file.
    if (id > ids.last + kMaxNumberGap) {
      const absl::StatusOr<FileEvidence> evidence =
          EvidenceOfHeader(*files_, path, kBackupMagic, id);
      if (!absl::IsDataLoss(evidence.status()))
        LISSOM_RETURN_IF_ERROR(evidence.status());
      if (evidence.ok() && *evidence == FileEvidence::kForeign) {
        if (path == BackupPath(id)) doubtful.push_back(id);
        continue;
      }
    }
    for (const uint64_t damaged : std::exchange(doubtful, {})) {
      if (damaged + kMaxNumberGap >= id) ids.backups.push_back(damaged);
    }
    (path == BackupPath(id) ? ids.backups : ids.deleted).push_back(id);
    ids.last = id;
  }
  return ids;
}

absl::StatusOr<std::vector<BackupInfo>> BackupDirectory::List() const {
  LISSOM_ASSIGN_OR_RETURN(const Ids ids, ListIds());
  std::vector<BackupInfo> all;
  for (const uint64_t id : ids.backups) {
    absl::StatusOr<BackupInfo> info =
        ReadBackupInfo(*files_, BackupPath(id), id);
    if (IsMissingFile(info.status())) continue;  // It was just deleted.
    if (absl::IsDataLoss(info.status())) {
      info = BackupInfo{.id = id, .status = info.status()};
    }
    LISSOM_RETURN_IF_ERROR(info.status());
    all.push_back(*std::move(info));
  }
  return all;
}

absl::StatusOr<uint64_t> BackupDirectory::Newest() const {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<BackupInfo> all, List());
  if (all.empty()) {
    return WithDetail(
        absl::FailedPreconditionError(path_ + ": no backups there"),
        {.kind = ErrorKind::kNoBackup});
  }
  // A database that was restored or repaired in its place may begin a new
  // series, but it replaces the old database.
  std::map<std::string, uint64_t> newest;
  for (const auto& [database, ids] : ByDatabase(all)) {
    const auto& [path, id] = database;
    uint64_t& its = newest[path.empty() ? "database " + id : path];
    its = std::max(its, ids.front());
  }
  if (newest.size() <= 1) return all.back().id;
  std::string message =
      path_ + ": has backups of several databases, so name the one you want";
  for (const auto& [name, id] : newest) {
    absl::StrAppend(&message, "; the newest of ", name, " is ", id);
  }
  return absl::FailedPreconditionError(message);
}

absl::Status BackupDirectory::NoBackupError(uint64_t id) const {
  return WithDetail(absl::FailedPreconditionError(
                        absl::StrCat(path_, ": there is no backup ", id)),
                    {.kind = ErrorKind::kNoBackup});
}

absl::Status BackupDirectory::Explain(absl::Status status, uint64_t id) const {
  if (!IsMissingFile(status)) return status;
  const absl::StatusOr<FileInfo> info = files_->GetFileInfo(BackupPath(id));
  return info.ok() && info->type == FileInfo::Type::kAbsent ? NoBackupError(id)
                                                            : status;
}

absl::Status BackupDirectory::RemoveTemporaries() const {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files_->ListDirectory(tables()));
  for (const std::string& name : names) {
    if (TablePath(name) == TemporaryPath() || ParseFileName(name).has_value()) {
      LISSOM_RETURN_IF_ERROR(files_->RemoveFile(TablePath(name), {}));
    }
  }
  return absl::OkStatus();
}

absl::Status BackupDirectory::Delete(uint64_t id,
                                     StoredFileIndex& needed) const {
  LISSOM_ASSIGN_OR_RETURN(const Ids ids, ListIds());
  std::vector<uint64_t> others = ids.backups;
  if (std::erase(others, id) == 0) return NoBackupError(id);
  const absl::Status indexed = Index(others, needed);
  // A damaged backup must not keep another damaged one from being deleted.
  if (!absl::IsDataLoss(indexed)) LISSOM_RETURN_IF_ERROR(indexed);
  LISSOM_RETURN_IF_ERROR(RemoveBackups({id}, ids));
  return indexed.ok() ? RemoveTablesExcept(needed) : absl::OkStatus();
}

absl::Status BackupDirectory::Purge(
    size_t keep, absl::FunctionRef<absl::Status(uint64_t id)> verify) const {
  LISSOM_ASSIGN_OR_RETURN(const Ids ids, ListIds());
  std::vector<BackupInfo> all;
  if (keep > 0) {
    LISSOM_ASSIGN_OR_RETURN(all, List());
  }
  for (const BackupInfo& backup :
       std::span(all).last(std::min(keep, all.size()))) {
    LISSOM_RETURN_IF_ERROR(backup.status);
  }
  const BackupsByDatabase databases = ByDatabase(all);
  std::vector<uint64_t> kept;
  for (const auto& [database, its] : databases) {
    std::copy_n(its.begin(), std::min(keep, its.size()),
                std::back_inserter(kept));
  }
  std::ranges::sort(kept);
  StoredFileIndex needed;
  LISSOM_RETURN_IF_ERROR(Index(kept, needed));
  // Good backups must not make room for one that cannot be restored.
  for (const auto& [name, count] : needed.files()) {
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                            files_->GetFileInfo(TablePath(name)));
    if (info.type != FileInfo::Type::kFile) {
      return MissingFileError(
          TablePath(name),
          absl::StrCat("this ", DataFileNoun(name),
                       " is missing, but a remaining backup needs it"));
    }
  }
  for (const auto& [database, its] : databases) {
    if (its.size() <= keep) continue;
    // One of those that stay must be intact.
    absl::Status status = verify(its.front());
    for (size_t i = 1; i < keep && absl::IsDataLoss(status); ++i) {
      status = verify(its[i]);
    }
    LISSOM_RETURN_IF_ERROR(status);
  }
  std::vector<uint64_t> old;
  std::ranges::set_difference(ids.backups, kept, std::back_inserter(old));
  LISSOM_RETURN_IF_ERROR(RemoveBackups(old, ids));
  return RemoveTablesExcept(needed);
}

absl::Status BackupDirectory::Index(const std::vector<uint64_t>& backups,
                                    StoredFileIndex& index) const {
  return index.Update(backups, [this](uint64_t id) {
    return ReadBackup(*files_, BackupPath(id), id);
  });
}

absl::Status BackupDirectory::RemoveBackups(
    const std::vector<uint64_t>& backups, const Ids& ids) const {
  for (const uint64_t id : backups) {
    // A rename needs no space, so this works on a full disk.
    LISSOM_RETURN_IF_ERROR(
        id == ids.last ? files_->RenameFile(BackupPath(id), DeletedPath(id), {})
                       : files_->RemoveFile(BackupPath(id), {}));
  }
  // Sync even if nothing was removed: an earlier call may have ended here.
  LISSOM_RETURN_IF_ERROR(files_->SyncDirectory(path_));
  for (const uint64_t id : ids.deleted) {
    if (id == ids.last) continue;
    LISSOM_RETURN_IF_ERROR(files_->RemoveFile(DeletedPath(id), {}));
  }
  return absl::OkStatus();
}

absl::Status BackupDirectory::RemoveTablesExcept(
    const StoredFileIndex& needed) const {
  LISSOM_RETURN_IF_ERROR(RemoveTemporaries());
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files_->ListDirectory(tables()));
  for (const std::string& name : names) {
    if (!IsStoredName(name) || needed.files().contains(name)) continue;
    LISSOM_RETURN_IF_ERROR(files_->RemoveFile(TablePath(name), {}));
  }
  return files_->SyncDirectory(tables());
}

}  // namespace lissom
