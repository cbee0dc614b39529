// The natives of BackupEngine. The engine's backups have no metadata of the
// program, so that is in a file beside them, named after the id of its backup.
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "src/java/native/fields.h"
#include "src/rocksdb/handles.h"
#include "src/rocksdb/open/directories.h"

namespace lissom::java {
namespace {

constexpr const char* kMetadataPrefix = "lissom-metadata-";

struct JavaBackups : rocksdb_backup_engine_t {
  std::string MetadataPath(uint64_t id) const {
    return path + "/" + kMetadataPrefix + std::to_string(id);
  }

  std::string path;
  std::shared_ptr<FileSystem> files;
};

void WriteMetadata(JavaBackups& backups, uint64_t id, std::string_view text) {
  FileSystem& files = *backups.files;
  const std::string temporary = backups.MetadataPath(id) + ".tmp";
  const auto file = c::Check(files.Create(temporary, {}));
  c::Check(file->Append({&text, 1}, {}));
  c::Check(file->Sync({}));
  c::Check(file->Close());
  c::Check(files.RenameFile(temporary, backups.MetadataPath(id), {}));
  c::Check(files.SyncDirectory(backups.path));
}

std::string ReadMetadata(JavaBackups& backups, uint64_t id) {
  const std::string path = backups.MetadataPath(id);
  if (!c::Exists(*backups.files, path)) return "";
  const auto file = c::Check(backups.files->OpenForRead(path, {}));
  std::string buffer(c::Check(file->Size()), '\0');
  return std::string(c::Check(file->Read(0, buffer.size(), buffer.data(), {})));
}

// The files are listed first, so a backup that is made meanwhile keeps its own.
void RemoveStaleMetadata(JavaBackups& backups) {
  std::set<std::string> old;
  for (auto& name : c::Check(backups.files->ListDirectory(backups.path))) {
    if (name.starts_with(kMetadataPrefix))
      old.insert(backups.path + "/" += name);
  }
  for (const BackupInfo& backup : c::Check(backups.engine->ListBackups())) {
    old.erase(backups.MetadataPath(backup.id));
    old.erase(backups.MetadataPath(backup.id) + ".tmp");
  }
  for (const auto& path : old) c::Check(backups.files->RemoveFile(path, {}));
}

void DeleteBackup(JavaBackups* backups, uint64_t id) {
  c::Check(backups->engine->DeleteBackup(id));
  RemoveStaleMetadata(*backups);
}

void PurgeBackups(JavaBackups* backups, uint32_t keep) {
  c::BackupEnginePurgeOldBackups(backups, keep);
  RemoveStaleMetadata(*backups);
}

// Of both options it needs only the file system.
JavaBackups* OpenJavaBackups(const std::string& path,
                             rocksdb_options_t* of_backups,
                             rocksdb_options_t* of_databases, bool destroys) {
  const std::unique_ptr<rocksdb_backup_engine_t> opened(
      c::BackupEngineOpen(of_backups, path.c_str()));
  JavaBackups backups = {
      {std::move(opened->engine), of_databases->files},
      path,
      c::WithFileMode(of_backups->files, /*must_be_valid=*/false)};
  if (destroys) PurgeBackups(&backups, 0);
  return new JavaBackups(std::move(backups));
}

void AddBackup(JavaBackups* backups, rocksdb_t* database,
               const std::string& metadata) {
  database->CheckComparators();
  database->SettleSavedOptions();
  const uint64_t id = c::Check(backups->engine->CreateBackup(*database->db)).id;
  try {
    database->CheckComparators();
    if (!metadata.empty()) WriteMetadata(*backups, id, metadata);
  } catch (const c::Error&) {
    DeleteBackup(backups, id);
    throw;
  }
}

Fields DescribeBackups(JavaBackups* backups, bool intact) {
  const rocksdb_backup_engine_info_t all = {
      c::Check(backups->engine->ListBackups())};
  Fields fields;
  for (int i = 0; const BackupInfo& backup : all.backups) {
    const uint32_t files = c::BackupEngineInfoNumberFiles(&all, i++);
    if (backup.status.ok() != intact) continue;
    AddFields(fields, ReadMetadata(*backups, backup.id), backup.id,
              absl::ToUnixSeconds(backup.time), backup.bytes, files);
  }
  return fields;
}

// A negative id stands for the latest backup.
void RestoreBackup(JavaBackups* backups, int64_t id, const char* path,
                   const char* wal_path, bool keeps_logs) {
  rocksdb_restore_options_t options;
  options.keep_log_files = keeps_logs;
  if (id < 0) {
    c::BackupEngineRestoreDbFromLatestBackup(backups, path, wal_path, &options);
  } else {
    c::BackupEngineRestoreDbFromBackup(backups, path, wal_path, &options,
                                       static_cast<uint32_t>(id));
  }
}

const Natives kBackupNatives(
    "BackupEngine",
    {Native<OpenJavaBackups>("create"), Native<Delete<JavaBackups>>("free"),
     Native<AddBackup>("add"), Native<DeleteBackup>("delete"),
     Native<PurgeBackups>("purge"), Native<DescribeBackups>("describe"),
     Native<RestoreBackup>("restore")});

}  // namespace
}  // namespace lissom::java
