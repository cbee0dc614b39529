// Backups of databases in a directory. The calls are thread-safe.
#pragma once

#include <rocksdb/lissom/utilities.h>

namespace ROCKSDB_NAMESPACE {

using BackupID = uint32_t;
using BackupableDBOptions = BackupEngineOptions;  // Its name until RocksDB 6.

class BackupEngineReadOnly {
 public:
  virtual ~BackupEngineReadOnly() = default;

  // The caller deletes the result.
  static IOStatus Open(const BackupEngineOptions& options, Env* env,
                       BackupEngineReadOnly** result) {
    if (options.destroy_old_data)
      return Status::InvalidArgument(
          "a read-only engine cannot destroy backups");
    return OpenAs(options, env, result);
  }
  static IOStatus Open(Env* env, const BackupEngineOptions& options,
                       BackupEngineReadOnly** result) {
    return Open(options, env, result);
  }

  // Appends the intact backups, oldest first. If they cannot be listed, the
  // later calls fail.
  void GetBackupInfo(std::vector<BackupInfo>* result) const {
    List(true, *result);
  }
  Status GetBackupInfo(BackupID id, BackupInfo* result) const {
    std::vector<BackupInfo> all;
    if (Status status = List(true, all); !status.ok()) return status;
    while (!all.empty() && id != kLatest && all.back().backup_id != id)
      all.pop_back();
    if (all.empty()) return Status::NotFound("there is no such backup");
    *result = all.back();
    return Status::OK();
  }
  Status GetLatestBackupInfo(BackupInfo* result) const {
    return GetBackupInfo(kLatest, result);
  }
  void GetCorruptedBackups(std::vector<BackupID>* ids) const {
    std::vector<BackupInfo> all;
    List(false, all);
    for (const BackupInfo& backup : all) ids->push_back(backup.backup_id);
  }
  // It always verifies the checksums.
  IOStatus VerifyBackup(BackupID id, bool /*with_checksum*/ = false) const {
    return lissom_c::Call(rocksdb_backup_engine_verify_backup, handle_.get(),
                          id);
  }

  IOStatus RestoreDBFromBackup(BackupID id, const std::string& path,
                               const std::string& wal_path,
                               const RestoreOptions& options = {}) const {
    return lissom_c::Call(rocksdb_backup_engine_restore_db_from_backup,
                          handle_.get(), path.c_str(), wal_path.c_str(),
                          lissom_c::NewHandle(options).get(), id);
  }
  IOStatus RestoreDBFromBackup(const RestoreOptions& options, BackupID id,
                               const std::string& path,
                               const std::string& wal_path) const {
    return RestoreDBFromBackup(id, path, wal_path, options);
  }
  IOStatus RestoreDBFromLatestBackup(const std::string& path,
                                     const std::string& wal_path,
                                     const RestoreOptions& options = {}) const {
    return lissom_c::Call(rocksdb_backup_engine_restore_db_from_latest_backup,
                          handle_.get(), path.c_str(), wal_path.c_str(),
                          lissom_c::NewHandle(options).get());
  }
  IOStatus RestoreDBFromLatestBackup(const RestoreOptions& options,
                                     const std::string& path,
                                     const std::string& wal_path) const {
    return RestoreDBFromLatestBackup(path, wal_path, options);
  }

 protected:
  BackupEngineReadOnly() = default;

  template <typename Engine>
  static IOStatus OpenAs(const BackupEngineOptions& options, Env* env,
                         Engine** result) {
    std::unique_ptr<Engine> engine(new Engine);
    Env* const of_backups = options.backup_env ? options.backup_env : env;
    char* error = nullptr;
    engine->handle_.reset(rocksdb_cpp_open_backups(
        options.backup_dir.c_str(), of_backups->LissomHandle(),
        env->LissomHandle(), options.destroy_old_data, &error));
    *result = error == nullptr ? engine.release() : nullptr;
    return lissom_c::StatusOf(error);
  }

  lissom_c::Owner<rocksdb_backup_engine_t> handle_{nullptr,
                                                   rocksdb_cpp_close_backups};

 private:
  static constexpr BackupID kLatest = UINT32_MAX;

  Status List(bool intact, std::vector<BackupInfo>& result) const {
    lissom_c::Records backups;
    Status status = lissom_c::Call(rocksdb_cpp_list_backups, handle_.get(),
                                   intact, backups.sink());
    for (const lissom_c::Texts& backup : backups)
      result.push_back(lissom_c::FieldsOf<BackupInfo>(backup));
    return status;
  }
};

// A backup has all earlier writes, so it never needs a flush. It reports no
// progress.
class BackupEngine final : public BackupEngineReadOnly {
 public:
  // The caller deletes the result.
  static IOStatus Open(const BackupEngineOptions& options, Env* env,
                       BackupEngine** result) {
    return OpenAs(options, env, result);
  }
  static IOStatus Open(Env* env, const BackupEngineOptions& options,
                       BackupEngine** result) {
    return OpenAs(options, env, result);
  }

  IOStatus CreateNewBackupWithMetadata(const CreateBackupOptions&, DB* db,
                                       const std::string& metadata,
                                       BackupID* id = nullptr) {
    return lissom_c::Call(
        rocksdb_cpp_add_backup, handle_.get(), db->LissomHandle(),
        rocksdb_slice_t{metadata.data(), metadata.size()}, id);
  }
  IOStatus CreateNewBackupWithMetadata(
      DB* db, const std::string& metadata, bool /*flush*/ = false,
      const std::function<void()>& /*progress*/ = {}) {
    return CreateNewBackupWithMetadata(CreateBackupOptions(), db, metadata);
  }
  IOStatus CreateNewBackup(const CreateBackupOptions& options, DB* db,
                           BackupID* id = nullptr) {
    return CreateNewBackupWithMetadata(options, db, "", id);
  }
  IOStatus CreateNewBackup(DB* db, bool /*flush*/ = false,
                           const std::function<void()>& /*progress*/ = {}) {
    return CreateNewBackupWithMetadata(db, "");
  }
  IOStatus DeleteBackup(BackupID id) {
    return lissom_c::Call(rocksdb_cpp_delete_backup, handle_.get(), id);
  }
  IOStatus PurgeOldBackups(uint32_t keep) {
    return lissom_c::Call(rocksdb_cpp_purge_backups, handle_.get(), keep);
  }
  // Each delete and each purge already removes the files that are not needed.
  IOStatus GarbageCollect() { return {}; }

 private:
  friend class BackupEngineReadOnly;
  BackupEngine() = default;
};

}  // namespace ROCKSDB_NAMESPACE
