// The natives of BackupEngine.
#include <cstdint>
#include <string>

#include "src/java/native/fields.h"
#include "src/rocksdb/files/labeled_backups.h"
#include "src/rocksdb/handles.h"

namespace lissom::java {
namespace {

using JavaBackups = c::LabeledBackups;

// Of both options it needs only the file system.
JavaBackups* OpenJavaBackups(const std::string& path,
                             rocksdb_options_t* of_backups,
                             rocksdb_options_t* of_databases, bool destroys) {
  return c::OpenLabeledBackups(path, of_backups->files, of_databases->files,
                               destroys);
}

void AddBackup(JavaBackups* backups, rocksdb_t* database,
               const std::string& metadata) {
  c::AddLabeledBackup(backups, database, metadata);
}

Fields DescribeBackups(JavaBackups* backups, bool intact) {
  const rocksdb_backup_engine_info_t all = {
      c::Check(backups->engine->ListBackups())};
  Fields fields;
  for (int i = 0; const BackupInfo& backup : all.backups) {
    const uint32_t files = c::BackupEngineInfoNumberFiles(&all, i++);
    if (backup.status.ok() != intact) continue;
    AddFields(fields, c::ReadMetadata(*backups, backup.id), backup.id,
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
     Native<AddBackup>("add"), Native<c::DeleteBackup>("delete"),
     Native<c::PurgeBackups>("purge"), Native<DescribeBackups>("describe"),
     Native<RestoreBackup>("restore")});

}  // namespace
}  // namespace lissom::java
