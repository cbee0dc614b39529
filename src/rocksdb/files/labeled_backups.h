// Backups with the metadata that a program can give them in C++ and Java. The
// engine's backups have none, so it is in a file beside them, which is named
// after the id of its backup.
#ifndef LISSOM_SRC_ROCKSDB_FILES_LABELED_BACKUPS_H_
#define LISSOM_SRC_ROCKSDB_FILES_LABELED_BACKUPS_H_

#include <cstdint>
#include <memory>
#include <string>

#include "src/rocksdb/files/backups.h"

namespace lissom::rocksdb_c {

struct LabeledBackups : rocksdb_backup_engine_t {
  std::string path;
  std::shared_ptr<FileSystem> files;
};

// `destroys` deletes all backups. The caller owns the result.
LabeledBackups* OpenLabeledBackups(
    const std::string& path, const std::shared_ptr<FileSystem>& backup_files,
    const std::shared_ptr<FileSystem>& database_files, bool destroys);
// Returns the id of the new backup.
uint64_t AddLabeledBackup(LabeledBackups* backups, rocksdb_t* database,
                          const std::string& metadata);
// Returns an empty string if the backup has no metadata.
std::string ReadMetadata(LabeledBackups& backups, uint64_t id);
void DeleteBackup(LabeledBackups* backups, uint64_t id);
void PurgeBackups(LabeledBackups* backups, uint32_t keep);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_FILES_LABELED_BACKUPS_H_
