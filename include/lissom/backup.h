// BackupEngine keeps backups of databases in one directory (docs/backups.md).
//
//   auto backups = lissom::BackupEngine::Open({}, "/mnt/backups");
//   auto made = (*backups)->CreateBackup(*db);
//   (*backups)->RestoreBackup(made->id, "/data/restored");
//
// Each backup is complete, but an SSTable that belongs to several backups is
// stored only once. A new backup therefore copies only the new tables. A backup
// shares no file with the database. Blob files (min_blob_size) are treated like
// tables.
//
// A call that fails or is interrupted, even by power loss, does not affect
// other backups. A backup either exists completely or does not exist.
//
// Threads: thread-safe, and several processes may use the same directory. Only
// one call at a time can create, delete or purge backups; a second one
// immediately returns kFailedPrecondition (ErrorKind::kLocked). The other calls
// take no lock and write nothing to the directory.
// Errors: a call returns kFailedPrecondition if the backup with the given id
// does not exist, or is deleted during the call.
//
// Cost: listing and deleting backups read only the .backup files, not the
// tables. A BackupEngine caches their contents, so consecutive deletes do not
// read them again. A purge also reads the remaining backups of a database,
// newest first, until it finds an intact one.
//
// A call opens one table at a time. It needs 1 MiB of memory, plus enough for
// the list of tables and for the largest block or value.
#ifndef LISSOM_BACKUP_H_
#define LISSOM_BACKUP_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/export.h"
#include "lissom/file_system.h"

namespace lissom {

class DB;
class KeptFileIndex;

// The options of BackupEngine::Open.
struct BackupOptions {
  // The file system that holds the backup directory. If null,
  // FileSystem::Posix() is used.
  std::shared_ptr<FileSystem> file_system = nullptr;
  // The clock for the timestamps of backups. If null, Clock::System() is used.
  std::shared_ptr<Clock> clock = nullptr;
  // Create the directory if it does not exist. Its parent must exist.
  bool create_if_missing = true;
  // Let CreateBackup read each stored SSTable that the new backup will share,
  // and copy it again if it is corrupt. That also repairs the older backups. If
  // false, only the size of the table and its beginning and end are checked.
  bool verify_shared_tables = true;
  // Called periodically on the calling thread while tables are read. If it
  // returns true, the call removes what it has created and returns kCancelled.
  std::function<bool()> should_stop = nullptr;
  // The permissions of the files of backups and restored databases; see
  // DBOptions::file_mode.
  int file_mode = 0600;
};

// Describes one backup.
struct BackupInfo {
  // The backup's id, starting at 1. Ids are never reused within a directory.
  uint64_t id = 0;
  // OK, or kDataLoss if the backup's .backup file is corrupt, in which case the
  // fields below are unknown. This status does not cover the SSTables; only
  // VerifyBackup checks those.
  absl::Status status = {};
  absl::Time time = absl::UnixEpoch();  // When the backup was started.
  // The backup contains all changes up to this sequence number.
  uint64_t last_sequence = 0;
  uint64_t tables = 0;        // The number of its tables.
  uint64_t bytes = 0;         // The size of all its files, shared or not.
  uint64_t copied_bytes = 0;  // The size of the files that were copied for it.
  uint64_t blob_files = 0;    // The number of its blob files.
  // The property lissom.database-id of the database. A checkpoint and a
  // restored database have a new id.
  std::string database_id = {};
  // The absolute path of the database's directory. It is empty if the backup
  // does not record it.
  std::string database_path = {};
  // Backups with the same database_path and series are one history, of which a
  // purge keeps the newest. A database continues a series if the newest backup
  // in it is its own, or is the one that it was restored from.
  std::string series = {};
};

class LISSOM_EXPORT BackupEngine {
 public:
  // Opens the backup directory at `path`.
  // kInvalidArgument: `path` contains other files and no backups
  // (kForeignFiles), or there is nothing at `path` and create_if_missing is
  // false (kNoDatabase).
  static absl::StatusOr<std::unique_ptr<BackupEngine>> Open(
      const BackupOptions& options, const std::string& path);
  BackupEngine(const BackupEngine&) = delete;
  BackupEngine& operator=(const BackupEngine&) = delete;

  // Creates a durable point-in-time backup of all column families, while writes
  // continue. It contains the same data as a checkpoint from
  // DB::CreateCheckpoint. `db` may be a read-only database whose writer is
  // another process. All checksums of an SSTable are verified while it is
  // copied.
  // kDataLoss: a table is corrupt.
  // kCancelled: `db` was closed.
  // kUnavailable: see DB::OpenReadOnly.
  absl::StatusOr<BackupInfo> CreateBackup(DB& db);

  // Returns all backups, oldest first.
  absl::StatusOr<std::vector<BackupInfo>> ListBackups() const;

  // Returns the id of the newest backup.
  // kFailedPrecondition: there is no backup, or the backups are of databases in
  // different directories. The message then names the newest backup of each.
  absl::StatusOr<uint64_t> NewestBackup() const;

  // Reads and verifies every byte of a backup.
  // kDataLoss: the backup is corrupt. The error names the first corrupt file.
  absl::Status VerifyBackup(uint64_t id) const;

  // Restores a backup as a durable database in `path`, and verifies everything
  // that it copies. If `file_system` is null, the file system of the backups is
  // used. After an error, nothing is left in `path`. Power loss may leave an
  // unfinished checkpoint there, which DB::Open rejects and DB::Destroy
  // removes.
  // kAlreadyExists: `path` exists and is not an empty directory.
  // kDataLoss: the backup is corrupt.
  absl::Status RestoreBackup(
      uint64_t id, const std::string& path,
      const std::shared_ptr<FileSystem>& file_system = nullptr) const;

  // Deletes a backup, and the SSTables that no other backup uses. If the
  // .backup file of another backup is corrupt, the call may have to keep all
  // tables.
  absl::Status DeleteBackup(uint64_t id);
  // Deletes all backups except the `keep` newest of each series (see
  // BackupInfo::series), and any leftovers from interrupted calls. Before a
  // purge deletes a backup, it verifies one that remains of the same series. A
  // backup with a corrupt .backup file is in no series, and is deleted too.
  // kDataLoss: one of the `keep` newest backups has a corrupt .backup file, a
  // remaining backup lacks a table, or none of the remaining backups of a
  // series passes VerifyBackup. Nothing was deleted.
  absl::Status PurgeOldBackups(size_t keep);

 private:
  BackupEngine(BackupOptions options, std::string path);

  const BackupOptions options_;
  const std::string path_;
  const std::shared_ptr<KeptFileIndex> index_;  // For DeleteBackup.
};

}  // namespace lissom

#endif  // LISSOM_BACKUP_H_
