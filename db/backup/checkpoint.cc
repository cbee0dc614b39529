#include "db/backup/checkpoint.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/backup/checked_copy.h"
#include "db/backup/rocksdb_options_file.h"
#include "db/core/db_core.h"
#include "db/data_files/file_origin.h"
#include "db/filename.h"
#include "db/files/guarded_files.h"
#include "db/open/destroy.h"
#include "db/open/options_io.h"
#include "db/open/paths.h"
#include "db/options/option_values.h"
#include "db/read/reader.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/hash.h"
#include "util/os/empty_directory.h"
#include "util/quiet_log.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

absl::Status TakenPathError(const std::string& path, std::string_view what) {
  return WithDetail(
      absl::AlreadyExistsError(absl::StrCat(path, ": ", ToAbsl(what))),
      {.file = path});
}

// Does a directory with this file count as empty? LOCK and a temporary CURRENT
// may be left if the power fails while a checkpoint or database is begun.
bool CountsAsNothing(const std::string& name) {
  if (name == kUnfinishedName) return false;
  const std::optional<ParsedFileName> file = ParseFileName(name);
  if (!file.has_value()) return IsFileOfSystem(name);
  return file->type == FileType::kLock || file->type == FileType::kCurrentTemp;
}

// Returns the text of options without the sections of families that `state`
// lacks.
std::string OptionsOfFamiliesIn(const ManifestState& state,
                                std::string_view text) {
  constexpr char kSection[] = "\n[family ";
  std::set<std::string, std::less<>> wanted;
  for (const VersionEdit::Family& family : state.families) {
    wanted.insert(absl::StrCat(kSection, NameValueText(family.name), "]"));
  }
  std::string kept;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find(kSection, 1));
    if (kept.empty() || wanted.contains(part.substr(0, part.find('\n', 1)))) {
      kept += part;
    }
    text.remove_prefix(part.size());
  }
  return kept;
}

class CheckpointWriter {
 public:
  CheckpointWriter(const FrozenDb& db, std::shared_ptr<FileSystem> files,
                   const std::string& path)
      : db_(db), files_(std::move(files)), path_(path), state_(db.state) {
    state_.database_id = NewIdFor(
        state_.database_id, Random(Hash64(path, db.random_seed)).NextFileId());
    state_.restored_from = db.backup;
    if (state_.reserved_sequence.has_value()) state_.reserved_sequence = 0;
    state_.manifest_number = state_.next_file_number++;
    LeaveOutLogs(state_);
  }

  absl::Status Write() {
    LISSOM_RETURN_IF_ERROR(EnterDirectory());
    absl::Status status = Guarded([this] { return Fill(); });
    if (status.ok()) return status;
    // If some of the files cannot be removed, the rest must not look like a
    // corrupt database.
    if (is_unmarked_) {
      Quietly(
          [this] { MarkUnfinishedCheckpoint(*files_, path_).IgnoreError(); });
    }
    Quietly([this] {
      // What cannot be removed now can be destroyed later.
      RemoveDatabase(*files_, path_, &state_, std::move(lock_),
                     /*keep_directory=*/!is_new_)
          .IgnoreError();
    });
    return status;
  }

 private:
  static constexpr IoContext kCurrentIo = {.kind = IoContext::Kind::kCurrent};

  absl::Status EnterDirectory() {
    LISSOM_ASSIGN_OR_RETURN(is_new_, MakeDirectory(*files_, path_));
    absl::Status status = Guarded([this] { return LockDirectory(); });
    if (status.ok()) return status;
    // Others may have created a database here meanwhile. So remove only LOCK,
    // which a closed database does not need, and an empty directory.
    Quietly([this] {
      if (lock_ != nullptr) {
        files_->RemoveFile(LockFileName(path_), IoContext{}).IgnoreError();
      }
      lock_.reset();
      if (is_new_) files_->RemoveDirectory(path_).IgnoreError();
    });
    return status;
  }

  // During the call, another process may remove the directory and create a
  // database there. From here on, the call does not change that database.
  absl::Status LockDirectory() {
    LISSOM_ASSIGN_OR_RETURN(lock_, files_->LockFile(LockFileName(path_)));
    GuardedDirectory guarded = GuardDirectory(files_, std::move(lock_));
    files_ = std::move(guarded.files);
    lock_ = std::move(guarded.lock);
    // Look again now that the directory is locked.
    return CheckCheckpointPath(*files_, path_);
  }

  absl::Status Fill() {
    // The mark comes before any other file: Destroy would take tables alone for
    // a user's. It needs no LOCK beside the mark, so one sync serves both.
    LISSOM_RETURN_IF_ERROR(MarkUnfinishedCheckpoint(*files_, path_));
    LISSOM_RETURN_IF_ERROR(SyncNameOf(*files_, path_));
    LISSOM_SYNC_POINT("Checkpoint:BeforeTables");
    for (const FrozenDb::File& file : db_.files) {
      LISSOM_RETURN_IF_ERROR(db_.may_go_on());
      LISSOM_RETURN_IF_ERROR(AddFile(file));
    }
    if (db_.add_tables != nullptr) {
      LISSOM_RETURN_IF_ERROR(db_.add_tables(files_, path_, state_));
    }
    LISSOM_RETURN_IF_ERROR(AddOptions());
    LISSOM_RETURN_IF_ERROR(WriteManifest());
    is_unmarked_ = true;
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> current,
                            files_->Create(CurrentFileName(path_), kCurrentIo));
    LISSOM_RETURN_IF_ERROR(files_->SyncDirectory(path_));
    return Finish(*current);
  }

  // CURRENT is written in place, because a torn one only leaves the checkpoint
  // unfinished. A rename would need another sync of the directory.
  absl::Status Finish(WritableFile& current) {
    const std::string line = FormatCurrent(state_.manifest_number);
    const std::string_view bytes = line;
    LISSOM_RETURN_IF_ERROR(current.Append({&bytes, 1}, kCurrentIo));
    LISSOM_RETURN_IF_ERROR(current.Sync(kCurrentIo));
    LISSOM_RETURN_IF_ERROR(current.Close());
    // If a power cut brings these two back, the checkpoint still opens.
    LISSOM_RETURN_IF_ERROR(
        files_->RemoveFile(UnfinishedFileName(path_), kCurrentIo));
    absl::Status status = files_->RemoveFile(LockFileName(path_), {});
    if (status.ok()) return status;
    // If LOCK is gone all the same, the directory is not ours to clean up.
    LISSOM_ASSIGN_OR_RETURN(const FileInfo lock,
                            files_->GetFileInfo(LockFileName(path_)));
    return lock.type == FileInfo::Type::kAbsent ? absl::OkStatus() : status;
  }

  // Users edit these files, so they are never links to those of the source.
  absl::Status AddOptions() {
    if (!db_.options.empty()) {
      LISSOM_RETURN_IF_ERROR(WriteSavedText(
          *files_, path_, OptionsOfFamiliesIn(state_, db_.options)));
    }
    if (!db_.rocksdb_options.has_value()) return absl::OkStatus();
    return WriteRocksDbOptions(*files_, path_, *db_.rocksdb_options);
  }

  absl::Status AddFile(const FrozenDb::File& from) {
    const std::string to = from.data.PathIn(path_);
    LISSOM_ASSIGN_OR_RETURN(const bool is_linked, Link(from, to));
    if (is_linked) return absl::OkStatus();
    LISSOM_ASSIGN_OR_RETURN(const auto file, db_.Open(from));
    LISSOM_ASSIGN_OR_RETURN(const auto copy, files_->Create(to, kCheckpointIo));
    return CopyChecked({.file = *file, .path = from.path, .table = from.data},
                       copy.get(), db_.may_go_on);
  }

  // False: there is no link, so the file must be copied.
  absl::StatusOr<bool> Link(const FrozenDb::File& from, const std::string& to) {
    if (db_.source == FrozenDb::Source::kBackup) return false;
    const bool may_vanish = db_.source == FrozenDb::Source::kReadOnly;
    absl::Status status = files_->LinkFile(from.path, to, kCheckpointIo);
    if (IsLinkImpossible(status) || (may_vanish && IsMissingFile(status))) {
      return false;
    }
    LISSOM_RETURN_IF_ERROR(status);
    if (!may_vanish) return true;
    // No lock says that the name still stood for the same file.
    status = CheckIdentity(*files_, to, from.data);
    if (!status.ok() && !absl::IsDataLoss(status)) return status;
    // The writer may trim a table as soon as it has removed its name.
    LISSOM_ASSIGN_OR_RETURN(const FileInfo name,
                            files_->GetFileInfo(from.path));
    if (status.ok() && name.type != FileInfo::Type::kAbsent) return true;
    LISSOM_RETURN_IF_ERROR(files_->RemoveFile(to, kCheckpointIo));
    return false;
  }

  absl::Status WriteManifest() {
    const VersionEdit edit = SnapshotOf(state_);
    // A manifest that Open would refuse must not be written.
    LISSOM_RETURN_IF_ERROR(ManifestNumbers().Apply(edit));
    LISSOM_ASSIGN_OR_RETURN(const std::string record, EncodeChecked(edit));
    LISSOM_ASSIGN_OR_RETURN(
        const std::unique_ptr<ManifestWriter> manifest,
        ManifestWriter::Create(*files_, path_, state_.manifest_number,
                               Random(state_.database_id.low).NextFileId()));
    LISSOM_RETURN_IF_ERROR(manifest->Append(record));
    return manifest->Close();
  }

  const FrozenDb& db_;
  std::shared_ptr<FileSystem> files_;
  const std::string& path_;
  ManifestState state_;  // Of the new database.
  std::unique_ptr<FileLock> lock_;
  bool is_new_ = false;       // The directory did not exist before.
  bool is_unmarked_ = false;  // CURRENT may no longer say "unfinished".
};

}  // namespace

absl::Status CheckCheckpointPath(FileSystem& files, const std::string& path) {
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  // In the directory of a database, such a name would be in the way of its
  // files.
  if (ParseFileName(path.substr(path.rfind('/') + 1)).has_value()) {
    return PathError(ErrorKind::kOther, path,
                     "a checkpoint cannot have the name of a database's file");
  }
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) {
    // Other errors here are better reported by MakeDirectory.
    const absl::StatusOr<FileInfo> parent = files.GetFileInfo(ParentOf(path));
    return parent.ok() && parent->type != FileInfo::Type::kDirectory
               ? MissingParentError(path)
               : absl::OkStatus();
  }
  if (info.type != FileInfo::Type::kDirectory) {
    return TakenPathError(path, "exists and is not a directory");
  }
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::string> names,
                          files.ListDirectory(path));
  std::erase_if(names, CountsAsNothing);
  if (names.empty()) return absl::OkStatus();
  return TakenPathError(
      path, IsUnfinishedCheckpoint(files, path)
                ? "contains an unfinished checkpoint, or one that is still "
                  "being created"
                : "the directory is not empty" + HintAtFiles(names));
}

absl::Status KeepFamilies(std::vector<uint32_t> wanted, ManifestState& state) {
  if (wanted.empty()) return absl::OkStatus();
  std::sort(wanted.begin(), wanted.end());
  wanted.erase(std::unique(wanted.begin(), wanted.end()), wanted.end());
  const auto unwanted = [&wanted](uint32_t family) {
    return !std::binary_search(wanted.begin(), wanted.end(), family);
  };
  std::erase_if(state.families, [&](const VersionEdit::Family& family) {
    return unwanted(family.id);
  });
  std::erase_if(state.tables, [&](const VersionEdit::NewTable& added) {
    return unwanted(added.table.family);
  });
  // The default family exists even if the state does not describe it.
  const bool lacks_default =
      wanted.front() == 0 &&
      (state.families.empty() || state.families.front().id != 0);
  return state.families.size() + (lacks_default ? 1 : 0) == wanted.size()
             ? absl::OkStatus()
             : DroppedFamilyError();
}

void LeaveOutLogs(ManifestState& state) {
  state.last_sequence = state.flushed_sequence;
  state.min_log_number = state.next_file_number;
  state.logs.clear();
  state.closed_logs.clear();
  state.flushed_families.clear();
}

// The process may not be allowed to read the parent directory. Then the file
// system that has opened a directory syncs the whole disk of that directory. So
// this must be the directory `path`, not that of a database.
absl::Status SyncNameOf(FileSystem& files, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<FileSystem> opened,
                          files.OpenDirectory(path));
  return (opened == nullptr ? files : *opened).SyncDirectory(ParentOf(path));
}

absl::Status WriteCheckpoint(const FrozenDb& db,
                             std::shared_ptr<FileSystem> files,
                             const std::string& path) {
  return CheckpointWriter(db, std::move(files), path).Write();
}

absl::StatusOr<uint64_t> CreateCheckpointOf(DbCore& db,
                                            const CheckpointOptions& options,
                                            const std::string& path) {
  const std::string to = WithoutTrailingSlashes(path);
  // Check this before the flush: a call with wrong arguments changes nothing.
  LISSOM_RETURN_IF_ERROR(CheckCheckpointPath(*db.file_system(), to));
  std::vector<uint32_t> families;
  for (const ColumnFamily& family : options.families) {
    LISSOM_RETURN_IF_ERROR(db.UseFamily(family).status());
    families.push_back(family.id());
  }
  SequenceNumber last = 0;
  LISSOM_RETURN_IF_ERROR(
      db.Freeze(families, [&](const FrozenDb& frozen) -> absl::Status {
        LISSOM_RETURN_IF_ERROR(WriteCheckpoint(frozen, db.file_system(), to));
        last = frozen.state.flushed_sequence;
        LogQuietly(db.log(), LogLevel::kInfo, "created a checkpoint in ", to,
                   ": ", frozen.state.tables.size(),
                   " tables, last sequence number ", last);
        return absl::OkStatus();
      }));
  return last;
}

}  // namespace lissom
