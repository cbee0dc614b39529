#include "src/rocksdb/files/backups.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// RocksDB puts its backups beside other files, and grocksdb even into the
// directory of the database. lissom needs a directory of its own for them.
rocksdb_backup_engine_t OpenBackups(
    const std::shared_ptr<FileSystem>& given_files, const std::string& path,
    const std::shared_ptr<FileSystem>& database_files) {
  const auto files = WithFileMode(given_files, /*must_be_valid=*/false);
  const std::string inner = path + "/lissom-backups";
  CreateParents(*files, path);
  if (!Exists(*files, inner)) {
    auto opened = BackupEngine::Open({.file_system = files}, path);
    if (!HasKind(opened.status(), ErrorKind::kForeignFiles)) {
      return {Check(std::move(opened)), database_files};
    }
    if (Exists(*files, path + "/meta") && Exists(*files, path + "/private")) {
      Reject(path +
             " contains RocksDB backups. Restore one with RocksDB, and copy it "
             "with `lissom import NEW OLD`");
    }
  }
  return {Check(BackupEngine::Open({.file_system = files}, inner)),
          database_files};
}

// A user's file may have a name that the restored database needs.
void MoveAside(FileSystem& files, const std::string& path) {
  if (Check(files.GetFileInfo(path)).size == 0) return;
  std::string aside = path;
  while (Exists(files, aside)) aside += ".before-restore";
  Check(files.RenameFile(path, aside, {}));
}

// CURRENT goes first: after a crash the directory is a damaged database, which
// the next restore replaces. The manifest goes last, so that nothing opens it.
void MoveDatabase(FileSystem& files, const std::string& from,
                  const std::string& to) {
  const auto step_of = [](const std::string& name) {
    return name == "CURRENT" ? 0 : name.starts_with("MANIFEST") ? 2 : 1;
  };
  const std::vector<std::string> names = Check(files.ListDirectory(from));
  for (int step = 0; step < 3; ++step) {
    for (const std::string& name : names) {
      if (step_of(name) != step) continue;
      MoveAside(files, to + "/" += name);
      Check(files.RenameFile(from + "/" += name, to + "/" += name, {}));
    }
    Check(files.SyncDirectory(to));
  }
  Check(files.RemoveDirectory(from));
}

// Removes the files that an interrupted restore has left, and their directory.
void RemoveLeftovers(FileSystem& files, const std::string& path) {
  if (!Exists(files, path)) return;
  for (const std::string& name : Check(files.ListDirectory(path))) {
    Check(files.RemoveFile(path + "/" += name, {}));
  }
  Check(files.RemoveDirectory(path));
}

// The old database stays until the whole backup has been copied and verified.
void Restore(const rocksdb_backup_engine_t& handle, uint64_t id,
             const std::string& path) {
  Options options;
  options.file_system = WithFileMode(handle.database_files);
  FileSystem& files = *options.file_system;
  CreateParents(files, path);
  const auto restore_to = [&](const std::string& to) {
    return handle.engine->RestoreBackup(id, to, options.file_system);
  };
  const absl::Status status = restore_to(path);
  if (!absl::IsAlreadyExists(status)) return Check(status);
  const bool has_database = HasDatabase(options, path);
  const std::string copy = path + "/lissom-restoring";
  RemoveLeftovers(files, copy);
  Check(restore_to(copy));
  const absl::Status destroyed = DB::Destroy(options, path);
  if (!destroyed.ok() &&
      (has_database || !absl::IsInvalidArgument(destroyed))) {
    RemoveLeftovers(files, copy);
    Throw(destroyed);
  }
  RemoveSavedOptions(files, path);
  RemoveRepairMarker(files, path);
  MoveDatabase(files, copy, path);
}

bool HasLogs(FileSystem& files, const std::string& path) {
  return Exists(files, path) &&
         std::ranges::any_of(
             Check(files.ListDirectory(path)),
             [](const std::string& name) { return name.ends_with(".log"); });
}

// With keep_log_files RocksDB replays the logs in `wal_path` on top of the
// backup. If that is another directory, lissom has never put its logs there.
// A database without logs has those writes in its tables: Close flushes them.
void CheckNoLogsToKeep(const std::shared_ptr<FileSystem>& files,
                       const std::string& path, const char* wal_path) {
  const auto trimmed = [](std::string_view its) {
    return its.substr(0, its.find_last_not_of('/') + 1);
  };
  if (wal_path != nullptr && *wal_path != '\0' &&
      trimmed(wal_path) != trimmed(path)) {
    Refuse("keep_log_files with a wal_dir other than the database directory");
  }
  Options options;
  options.file_system = files;
  if (HasLogs(*files, path) || !LacksDatabase(options, path)) {
    Refuse(
        "keep_log_files in a directory that contains WAL files or a database");
  }
}

const BackupInfo& At(const rocksdb_backup_engine_info_t* info, int index) {
  return info->backups.at(static_cast<size_t>(index));
}

}  // namespace

rocksdb_backup_engine_options_t* BackupEngineOptionsCreate(const char* path) {
  return new rocksdb_backup_engine_options_t{{}, path, nullptr};
}

void BackupEngineOptionsSetBackupDir(rocksdb_backup_engine_options_t* options,
                                     const char* path) {
  options->directory = path;
}

void BackupEngineOptionsSetEnv(rocksdb_backup_engine_options_t* options,
                               rocksdb_env_t* env) {
  options->files = env == nullptr ? nullptr : env->files;
}

rocksdb_backup_engine_t* BackupEngineOpen(const rocksdb_options_t* options,
                                          const char* path) {
  return new rocksdb_backup_engine_t(
      OpenBackups(options->files, path, options->files));
}

rocksdb_backup_engine_t* BackupEngineOpenOpts(
    const rocksdb_backup_engine_options_t* options, rocksdb_env_t* env) {
  auto handle = std::make_unique<rocksdb_backup_engine_t>(
      OpenBackups(options->files ? options->files : env->files,
                  options->directory, env->files));
  if (options->destroy_old_data != 0) Check(handle->engine->PurgeOldBackups(0));
  return handle.release();
}

void BackupEngineCreateNewBackup(rocksdb_backup_engine_t* handle,
                                 rocksdb_t* database) {
  handle->mark.Check();
  database->SettleSavedOptions();
  const CopyCount::Scope copying(database->copies);
  Check(handle->engine->CreateBackup(*database->db));
}

void BackupEnginePurgeOldBackups(rocksdb_backup_engine_t* handle,
                                 uint32_t keep) {
  handle->mark.Check();
  Check(handle->engine->PurgeOldBackups(keep));
}

void BackupEngineVerifyBackup(rocksdb_backup_engine_t* handle, uint32_t id) {
  handle->mark.Check();
  Check(handle->engine->VerifyBackup(id));
}

void BackupEngineRestoreDbFromBackup(rocksdb_backup_engine_t* handle,
                                     const char* path, const char* wal_path,
                                     const rocksdb_restore_options_t* options,
                                     uint32_t id) {
  handle->mark.Check();
  if (options->keep_log_files != 0) {
    CheckNoLogsToKeep(handle->database_files, path, wal_path);
  }
  Restore(*handle, id, path);
}

void BackupEngineRestoreDbFromLatestBackup(
    rocksdb_backup_engine_t* handle, const char* path, const char* wal_path,
    const rocksdb_restore_options_t* options) {
  const std::vector<BackupInfo> all = Check(handle->engine->ListBackups());
  if (all.empty()) throw Error("NotFound: there is no backup");
  BackupEngineRestoreDbFromBackup(handle, path, wal_path, options,
                                  static_cast<uint32_t>(all.back().id));
}

// If there is no list, the next call with an argument for errors says why.
const rocksdb_backup_engine_info_t* BackupEngineGetBackupInfo(
    rocksdb_backup_engine_t* handle) {
  auto* const info = new rocksdb_backup_engine_info_t;
  try {
    info->backups = Check(handle->engine->ListBackups());
  } catch (...) {
    handle->mark.SetToException();
  }
  return info;
}

int BackupEngineInfoCount(const rocksdb_backup_engine_info_t* info) {
  return static_cast<int>(info->backups.size());
}
int64_t BackupEngineInfoTimestamp(const rocksdb_backup_engine_info_t* info,
                                  int index) {
  return absl::ToUnixSeconds(At(info, index).time);
}
uint32_t BackupEngineInfoBackupId(const rocksdb_backup_engine_info_t* info,
                                  int index) {
  return static_cast<uint32_t>(At(info, index).id);
}
uint64_t BackupEngineInfoSize(const rocksdb_backup_engine_info_t* info,
                              int index) {
  return At(info, index).bytes;
}
// Each backup has a file of its own besides these.
uint32_t BackupEngineInfoNumberFiles(const rocksdb_backup_engine_info_t* info,
                                     int index) {
  const BackupInfo& backup = At(info, index);
  return static_cast<uint32_t>(backup.tables + backup.blob_files + 1);
}

rocksdb_checkpoint_t* CheckpointObjectCreate(rocksdb_t* database) {
  return new rocksdb_checkpoint_t{database};
}

void CheckpointCreate(rocksdb_checkpoint_t* handle, const char* path,
                      uint64_t /*log_bytes_for_flush*/) {
  const rocksdb_t& database = *handle->database;
  CreateParents(*database.files, path);
  database.SettleSavedOptions();
  const CopyCount::Scope copying(database.copies);
  const absl::Status status = database.db->CreateCheckpoint({}, path).status();
  if (absl::IsAlreadyExists(status)) {
    Reject(absl::StrCat("Directory exists: ", status.message()));
  }
  Check(status);
}

}  // namespace lissom::rocksdb_c
