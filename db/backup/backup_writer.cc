#include "db/backup/backup_writer.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "db/backup/backup_file.h"
#include "db/backup/checked_copy.h"
#include "db/backup/checkpoint.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/os/posix_file_system.h"
#include "util/status_macros.h"
#include "util/whole_file.h"

namespace lissom {
namespace {

class BackupWriter {
 public:
  BackupWriter(const BackupDirectory& directory, const BackupOptions& options,
               const FrozenDb& db)
      : directory_(directory),
        files_(*directory.files()),
        options_(options),
        db_(db) {}

  absl::StatusOr<BackupInfo> Write() {
    absl::Status status = Guarded([this] { return Fill(); });
    if (status.ok()) return content_.info;
    // What cannot be removed now is removed by the next purge.
    Quietly([this] { Undo().IgnoreError(); });
    return status;
  }

 private:
  absl::Status Fill() {
    LISSOM_RETURN_IF_ERROR(directory_.RemoveTemporaries());
    LISSOM_ASSIGN_OR_RETURN(const BackupDirectory::Ids ids,
                            directory_.ListIds());
    content_.info = {
        .id = ids.last + 1,
        .time = absl::FromUnixMicros(absl::ToUnixMicros(options_.clock->Now())),
        .last_sequence = db_.state.flushed_sequence,
        .database_id = DigitsOfId(db_.state.database_id),
        .database_path = ResolvedPosixPath(db_.directory)};
    LISSOM_ASSIGN_OR_RETURN(content_.info.series, ChooseSeries(ids.backups));
    content_.options = db_.options;
    content_.rocksdb_options = db_.rocksdb_options;
    ManifestState& state = content_.state;
    state = db_.state;
    for (const FrozenDb::File& file : db_.files) {
      LISSOM_RETURN_IF_ERROR(Store(file));
    }
    if (db_.add_tables != nullptr) {
      LISSOM_RETURN_IF_ERROR(
          db_.add_tables(directory_.files(), directory_.tables(), state));
    }
    for (size_t i = db_.state.tables.size(); i < state.tables.size(); ++i) {
      LISSOM_RETURN_IF_ERROR(Adopt(DataFileOf(state.tables[i].table)));
    }
    LeaveOutLogs(state);
    for (const DataFile& data : DataFilesOf(state.tables)) {
      content_.files.push_back({.data = data, .hash = hashes_.at(data.number)});
      ++(data.is_blob ? content_.info.blob_files : content_.info.tables);
      content_.info.bytes += data.size;
    }
    return Publish();
  }

  // A series continues only from its newest backup, so that a database never
  // pushes out backups whose changes it has not seen.
  absl::StatusOr<std::string> ChooseSeries(const std::vector<uint64_t>& ids) {
    const BackupInfo& own = content_.info;
    std::set<std::string> passed;
    for (auto id = ids.rbegin(); id != ids.rend(); ++id) {
      const absl::StatusOr<BackupInfo> info =
          ReadBackupInfo(files_, directory_.BackupPath(*id), *id);
      if (absl::IsDataLoss(info.status())) continue;
      LISSOM_RETURN_IF_ERROR(info.status());
      if (info->database_path == own.database_path &&
          passed.insert(info->series).second &&
          (info->database_id == own.database_id ||
           FingerprintOf(*info) == db_.state.restored_from)) {
        return info->series;
      }
    }
    if (!passed.contains(own.database_id)) return own.database_id;
    return absl::StrCat(own.database_id, "-", own.id);
  }

  absl::Status MayGoOn() const {
    LISSOM_RETURN_IF_ERROR(db_.may_go_on());
    return CheckNotStopped(options_);
  }

  // Stores a file of the database, unless it is there already.
  absl::Status Store(const FrozenDb::File& from) {
    LISSOM_RETURN_IF_ERROR(MayGoOn());
    const DataFile& data = from.data;
    const auto opened = db_.Open(from);
    // A writer has removed the file. The next attempt uses what this one has
    // copied, or a large database might never get a backup.
    if (absl::IsUnavailable(opened.status())) added_.clear();
    LISSOM_RETURN_IF_ERROR(opened.status());
    const TableToCopy source = {**opened, from.path, data};
    LISSOM_ASSIGN_OR_RETURN(const uint64_t hash, HashOfEnds(source));
    hashes_[data.number] = hash;
    absl::Status stored = CheckStored({data, hash});
    if (!absl::IsDataLoss(stored)) return stored;
    LISSOM_ASSIGN_OR_RETURN(
        const std::unique_ptr<WritableFile> copy,
        files_.Create(directory_.TemporaryPath(), kCheckpointIo));
    LISSOM_RETURN_IF_ERROR(
        CopyChecked(source, copy.get(), [this] { return MayGoOn(); }));
    return GiveName(directory_.TemporaryPath(), {data, hash});
  }

  // kDataLoss: the file is not stored, or is corrupt.
  absl::Status CheckStored(const StoredFile& its) {
    const std::string path = directory_.TablePath(its.Name());
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            files_.OpenForRead(path, kCheckpointIo));
    const TableToCopy stored = {.file = *file, .path = path, .table = its.data};
    LISSOM_ASSIGN_OR_RETURN(const uint64_t hash, HashOfEnds(stored));
    if (hash != its.hash) {
      return CorruptionError(
          path, 0,
          "the hash of the file's first and last bytes does not match");
    }
    if (!options_.verify_shared_tables) return absl::OkStatus();
    return CopyChecked(stored, nullptr, [this] { return MayGoOn(); });
  }

  // Stores a table that add_tables has written.
  absl::Status Adopt(const DataFile& data) {
    const std::string path = data.PathIn(directory_.tables());
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            files_.OpenForRead(path, kCheckpointIo));
    LISSOM_ASSIGN_OR_RETURN(
        const uint64_t hash,
        HashOfEnds({.file = *file, .path = path, .table = data}));
    hashes_[data.number] = hash;
    return GiveName(path, {data, hash});
  }

  // The file may replace one that other backups have. Then it must stay, even
  // if this backup fails.
  absl::Status GiveName(const std::string& from, const StoredFile& its) {
    const std::string to = directory_.TablePath(its.Name());
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files_.GetFileInfo(to));
    if (info.type == FileInfo::Type::kAbsent) added_.push_back(to);
    content_.info.copied_bytes += its.data.size;
    return files_.RenameFile(from, to, kCheckpointIo);
  }

  absl::Status Publish() {
    LISSOM_ASSIGN_OR_RETURN(const std::string encoded, EncodeBackup(content_));
    LISSOM_RETURN_IF_ERROR(
        WriteWholeFile(files_, directory_.TemporaryPath(), encoded));
    // Sync even if all tables were there: an interrupted call may have stored
    // them, or made the directory.
    LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(directory_.tables()));
    if (content_.info.id == 1) {
      LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(directory_.path()));
      LISSOM_RETURN_IF_ERROR(SyncNameOf(files_, directory_.path()));
    }
    is_named_ = true;
    LISSOM_RETURN_IF_ERROR(
        files_.RenameFile(directory_.TemporaryPath(),
                          directory_.BackupPath(content_.info.id), {}));
    return files_.SyncDirectory(directory_.path());
  }

  absl::Status RemoveIfThere(const std::string& path) {
    absl::Status status = files_.RemoveFile(path, {});
    return IsMissingFile(status) ? absl::OkStatus() : status;
  }

  absl::Status Undo() {
    if (is_named_) {
      LISSOM_RETURN_IF_ERROR(
          RemoveIfThere(directory_.BackupPath(content_.info.id)));
      LISSOM_RETURN_IF_ERROR(files_.SyncDirectory(directory_.path()));
    }
    for (const std::string& path : added_) {
      LISSOM_RETURN_IF_ERROR(RemoveIfThere(path));
    }
    return directory_.RemoveTemporaries();
  }

  const BackupDirectory& directory_;
  FileSystem& files_;
  const BackupOptions& options_;
  const FrozenDb& db_;
  BackupContent content_;
  std::map<uint64_t, uint64_t> hashes_;  // Of the stored files, by number.
  std::vector<std::string> added_;       // New tables, which Undo removes.
  bool is_named_ = false;                // The backup's file may have its name.
};

}  // namespace

absl::Status CheckNotStopped(const BackupOptions& options) {
  return options.should_stop != nullptr && options.should_stop()
             ? absl::CancelledError("the call was asked to stop")
             : absl::OkStatus();
}

absl::StatusOr<BackupInfo> WriteBackup(const BackupDirectory& directory,
                                       const BackupOptions& options,
                                       const FrozenDb& db) {
  return BackupWriter(directory, options, db).Write();
}

}  // namespace lissom
