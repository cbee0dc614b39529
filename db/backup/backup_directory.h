// BackupDirectory knows the names in a directory of backups, and removes what
// is not needed.
//
//   000007.backup    a backup (backup_file.h); it exists when it has this name
//   000009.deleted   was the newest backup; it keeps its id from being reused
//   backup-tables/   the tables and blob files of all backups (StoredFile)
//   backup-tables/new.tmp, 000012.sst   are being written, or were left
//   LOCK             is locked during a call that changes the directory
//
// Invariant: a backup's name appears after its tables are durable, and its
//   removal is durable before one of them is removed.
// Threads: immutable. Functions that change files require the lock.
#ifndef LISSOM_DB_BACKUP_BACKUP_DIRECTORY_H_
#define LISSOM_DB_BACKUP_BACKUP_DIRECTORY_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/backup/backup_file.h"
#include "db/backup/stored_file_index.h"
#include "lissom/file_system.h"

namespace lissom {

class BackupDirectory {
 public:
  struct Ids {
    std::vector<uint64_t> backups;  // Ascending.
    std::vector<uint64_t> deleted;
    uint64_t last = 0;  // The largest that was ever used.
  };

  BackupDirectory(std::shared_ptr<FileSystem> files, std::string path)
      : files_(std::move(files)), path_(std::move(path)) {}

  // Checks that the directory is one of backups, or makes it one. For the
  // errors see BackupEngine::Open.
  absl::Status Enter(bool create) const;
  // Returns the same directory, which holds the lock as long as it exists.
  absl::StatusOr<BackupDirectory> Lock() const;

  const std::shared_ptr<FileSystem>& files() const { return files_; }
  const std::string& path() const { return path_; }
  std::string tables() const { return path_ + "/backup-tables"; }
  std::string TablePath(const std::string& name) const {
    return tables() + "/" + name;
  }
  std::string TemporaryPath() const { return TablePath("new.tmp"); }
  std::string BackupPath(uint64_t id) const;

  absl::StatusOr<Ids> ListIds() const;
  absl::StatusOr<std::vector<BackupInfo>> List() const;  // Oldest first.
  absl::StatusOr<uint64_t> Newest() const;  // As BackupEngine::NewestBackup.
  // Returns `status` of a call that has read this backup. But if a file was
  // missing because the backup does not exist, it returns kFailedPrecondition.
  absl::Status Explain(absl::Status status, uint64_t id) const;

  // Removes the files that were being written when a call ended.
  absl::Status RemoveTemporaries() const;
  // As in BackupEngine. `needed` is new, or from an earlier Delete.
  absl::Status Delete(uint64_t id, StoredFileIndex& needed) const;
  absl::Status Purge(size_t keep,
                     absl::FunctionRef<absl::Status(uint64_t id)> verify) const;

 private:
  std::string DeletedPath(uint64_t id) const;
  absl::Status NoBackupError(uint64_t id) const;
  absl::Status Index(const std::vector<uint64_t>& backups,
                     StoredFileIndex& index) const;
  absl::Status RemoveBackups(const std::vector<uint64_t>& backups,
                             const Ids& ids) const;
  absl::Status RemoveTablesExcept(const StoredFileIndex& needed) const;

  std::shared_ptr<FileSystem> files_;
  std::string path_;
  std::unique_ptr<FileLock> lock_;
};

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_BACKUP_DIRECTORY_H_
