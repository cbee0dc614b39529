// The functions of object_calls.h for backups.
#include <string>

#include "src/rocksdb/cpp/object_calls.h"
#include "src/rocksdb/files/labeled_backups.h"
#include "src/rocksdb/replies.h"
#include "src/rocksdb/resources/resources.h"
#include "src/rocksdb/written.h"

namespace binding = lissom::rocksdb_c;

namespace {

binding::LabeledBackups* Labeled(rocksdb_backup_engine_t* backups) {
  return static_cast<binding::LabeledBackups*>(backups);
}

}  // namespace

rocksdb_backup_engine_t* rocksdb_cpp_open_backups(const char* path,
                                                  rocksdb_env_t* of_backups,
                                                  rocksdb_env_t* of_databases,
                                                  bool destroys, char** error) {
  return binding::Reporting(error, [&] {
    return binding::OpenLabeledBackups(path, of_backups->files,
                                       of_databases->files, destroys);
  });
}

void rocksdb_cpp_close_backups(rocksdb_backup_engine_t* backups) {
  delete Labeled(backups);
}

void rocksdb_cpp_add_backup(rocksdb_backup_engine_t* backups, rocksdb_t* db,
                            rocksdb_slice_t metadata, uint32_t* id,
                            char** error) {
  binding::Reporting(error, [&] {
    backups->mark.Check();
    const uint64_t made = binding::AddLabeledBackup(
        Labeled(backups), db, std::string(binding::ViewOf(metadata)));
    if (id != nullptr) *id = static_cast<uint32_t>(made);
  });
}

void rocksdb_cpp_delete_backup(rocksdb_backup_engine_t* backups, uint32_t id,
                               char** error) {
  binding::Reporting(error, [&] {
    backups->mark.Check();
    binding::DeleteBackup(Labeled(backups), id);
  });
}

void rocksdb_cpp_purge_backups(rocksdb_backup_engine_t* backups, uint32_t keep,
                               char** error) {
  binding::Reporting(error,
                     [&] { binding::PurgeBackups(Labeled(backups), keep); });
}

void rocksdb_cpp_list_backups(rocksdb_backup_engine_t* backups, bool intact,
                              LissomCppSink sink, char** error) try {
  const rocksdb_backup_engine_info_t all = {
      binding::Check(backups->engine->ListBackups())};
  for (int i = 0; const lissom::BackupInfo& backup : all.backups) {
    const uint32_t files = binding::BackupEngineInfoNumberFiles(&all, i++);
    if (backup.status.ok() != intact) continue;
    binding::Reply()
        .Add("backup_id", backup.id)
        .Add("timestamp", absl::ToUnixSeconds(backup.time))
        .Add("size", backup.bytes)
        .Add("number_files", files)
        .Add("app_metadata",
             binding::ReadMetadata(*Labeled(backups), backup.id))
        .Send(sink);
  }
} catch (...) {
  backups->mark.SetToException();
  binding::ReportException(error);
}
