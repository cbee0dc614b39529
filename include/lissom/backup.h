// BackupEngine keeps backups of databases in one directory (docs/backups.md).
//
//   auto backups = lissom::BackupEngine::Open({}, "/mnt/backups");
//   auto made = (*backups)->CreateBackup(*db);
//   (*backups)->RestoreBackup(made->id, "/data/restored");
//
// Each backup is complete, but a table that several of them have is stored only
// once. So a new backup writes only the tables that are new. It shares no file
// with the database. Blob files (min_blob_size) are treated like tables.
//
// A call that fails or is interrupted, even by a power cut, harms no other
// backup. A backup is either there and whole, or not there.
//
// Threads: thread-safe, and several processes may use one directory. Only one
//   call at a time can create, delete or purge; another one returns
//   kFailedPrecondition (ErrorKind::kLocked) at once. The other calls take no
//   lock and write nothing to the directory.
// Errors: a call with the id of a backup that does not exist, or that is
//   deleted meanwhile, returns kFailedPrecondition.
//
// Listing and deleting read no tables, only the .backup files, which a
// BackupEngine remembers from one delete to the next. A purge also reads the
// remaining backups, newest first, until one is sound.
//
// A call opens one table at a time. It needs 1 MiB of memory, plus the list of
// tables and the largest block or value.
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
  // The file system that has the directory of the backups. Null:
  // FileSystem::Posix().
  std::shared_ptr<FileSystem> file_system = nullptr;
  // Gives each backup its time. Null: Clock::System().
  std::shared_ptr<Clock> clock = nullptr;
  // Create the directory if it does not exist. Its parent must exist.
  bool create_if_missing = true;
  // CreateBackup reads each stored table that it is going to share, and copies
  // it again if it is damaged. That mends the older backups, too. If this is
  // off, only its size and its two ends are checked.
  bool verify_shared_tables = true;
  // Called now and then while tables are read, in the thread of the call. If it
  // returns true, the call removes what it has made and returns kCancelled.
  std::function<bool()> should_stop = nullptr;
  // As DBOptions::file_mode, for backups and for restored databases.
  int file_mode = 0600;
};

// Describes one backup.
struct BackupInfo {
  uint64_t id = 0;  // Its number, from 1 on. A directory uses none twice.
  // OK, or kDataLoss if the backup's own file is damaged. Then the fields below
  // are not known. Only VerifyBackup looks at the tables.
  absl::Status status = {};
  absl::Time time = absl::UnixEpoch();  // When it was begun.
  uint64_t last_sequence = 0;           // It has all changes up to this one.
  uint64_t tables = 0;                  // The number of its tables.
  uint64_t bytes = 0;         // The size of all its files, shared or not.
  uint64_t copied_bytes = 0;  // The size of those that were written for it.
  uint64_t blob_files = 0;    // The number of its blob files.
};

class LISSOM_EXPORT BackupEngine {
 public:
  // Opens the directory of backups at `path`. kInvalidArgument: `path` has
  // other files and no backups (kForeignFiles), or there is nothing and
  // create_if_missing is off (kNoDatabase).
  static absl::StatusOr<std::unique_ptr<BackupEngine>> Open(
      const BackupOptions& options, const std::string& path);
  BackupEngine(const BackupEngine&) = delete;
  BackupEngine& operator=(const BackupEngine&) = delete;

  // Makes a durable backup of all column families at one moment, while writes
  // go on. It has what DB::CreateCheckpoint would have. `db` may be read-only,
  // beside a writer in another process. All checksums of a table are verified
  // while it is copied. kDataLoss: one of them is damaged. kCancelled: `db`
  // was closed. kUnavailable: see DB::OpenReadOnly.
  absl::StatusOr<BackupInfo> CreateBackup(DB& db);

  // Returns all backups, the oldest first.
  absl::StatusOr<std::vector<BackupInfo>> ListBackups() const;

  // Reads and checks every byte of a backup. kDataLoss names the first damaged
  // file.
  absl::Status VerifyBackup(uint64_t id) const;

  // Makes a durable database in `path` from a backup, and verifies all that it
  // copies. If `file_system` is null, it is that of the backups. After an error
  // nothing is left in `path`. A power cut may leave an unfinished checkpoint
  // there, which DB::Open refuses and DB::Destroy removes. kAlreadyExists:
  // `path` exists and is not an empty directory. kDataLoss: the backup is
  // damaged.
  absl::Status RestoreBackup(
      uint64_t id, const std::string& path,
      const std::shared_ptr<FileSystem>& file_system = nullptr) const;

  // Removes a backup, and the tables that no other one has. As long as the file
  // of another backup is damaged, all tables may stay.
  absl::Status DeleteBackup(uint64_t id);
  // Removes all backups but the `keep` newest, and what interrupted calls have
  // left. kDataLoss, and nothing is removed: the file of one of those that
  // would stay is damaged, one of their tables is missing, or none of them
  // passes VerifyBackup. So a purge that removes a backup reads the newest one.
  absl::Status PurgeOldBackups(size_t keep);

 private:
  BackupEngine(BackupOptions options, std::string path);

  const BackupOptions options_;
  const std::string path_;
  const std::shared_ptr<KeptFileIndex> index_;  // For DeleteBackup.
};

}  // namespace lissom

#endif  // LISSOM_BACKUP_H_
