#include "src/rocksdb/files/labeled_backups.h"

#include <set>
#include <string_view>
#include <utility>

#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

constexpr const char* kMetadataPrefix = "lissom-metadata-";

std::string MetadataPath(const LabeledBackups& backups, uint64_t id) {
  return backups.path + "/" + kMetadataPrefix + std::to_string(id);
}

void WriteMetadata(LabeledBackups& backups, uint64_t id,
                   std::string_view text) {
  FileSystem& files = *backups.files;
  const std::string temporary = MetadataPath(backups, id) + ".tmp";
  const auto file = Check(files.Create(temporary, {}));
  Check(file->Append({&text, 1}, {}));
  Check(file->Sync({}));
  Check(file->Close());
  Check(files.RenameFile(temporary, MetadataPath(backups, id), {}));
  Check(files.SyncDirectory(backups.path));
}

// The files are listed first, so a backup that is made meanwhile keeps its own.
void RemoveStaleMetadata(LabeledBackups& backups) {
  std::set<std::string> old;
  for (auto& name : Check(backups.files->ListDirectory(backups.path))) {
    if (name.starts_with(kMetadataPrefix))
      old.insert(backups.path + "/" += name);
  }
  for (const BackupInfo& backup : Check(backups.engine->ListBackups())) {
    old.erase(MetadataPath(backups, backup.id));
    old.erase(MetadataPath(backups, backup.id) + ".tmp");
  }
  for (const auto& path : old) Check(backups.files->RemoveFile(path, {}));
}

}  // namespace

LabeledBackups* OpenLabeledBackups(
    const std::string& path, const std::shared_ptr<FileSystem>& backup_files,
    const std::shared_ptr<FileSystem>& database_files, bool destroys) {
  rocksdb_options_t options;
  options.files = backup_files;
  const std::unique_ptr<rocksdb_backup_engine_t> opened(
      BackupEngineOpen(&options, path.c_str()));
  LabeledBackups backups = {
      {std::move(opened->engine), database_files},
      path,
      WithFileMode(backup_files, /*must_be_valid=*/false)};
  if (destroys) PurgeBackups(&backups, 0);
  return new LabeledBackups(std::move(backups));
}

uint64_t AddLabeledBackup(LabeledBackups* backups, rocksdb_t* database,
                          const std::string& metadata) {
  database->CheckComparators();
  database->SettleSavedOptions();
  const CopyCount::Scope copying(database->copies);
  const uint64_t id = Check(backups->engine->CreateBackup(*database->db)).id;
  try {
    database->CheckComparators();
    if (!metadata.empty()) WriteMetadata(*backups, id, metadata);
  } catch (const Error&) {
    DeleteBackup(backups, id);
    throw;
  }
  return id;
}

std::string ReadMetadata(LabeledBackups& backups, uint64_t id) {
  const std::string path = MetadataPath(backups, id);
  if (!Exists(*backups.files, path)) return "";
  const auto file = Check(backups.files->OpenForRead(path, {}));
  std::string buffer(Check(file->Size()), '\0');
  return std::string(Check(file->Read(0, buffer.size(), buffer.data(), {})));
}

void DeleteBackup(LabeledBackups* backups, uint64_t id) {
  Check(backups->engine->DeleteBackup(id));
  RemoveStaleMetadata(*backups);
}

void PurgeBackups(LabeledBackups* backups, uint32_t keep) {
  BackupEnginePurgeOldBackups(backups, keep);
  RemoveStaleMetadata(*backups);
}

}  // namespace lissom::rocksdb_c
