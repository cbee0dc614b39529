// WriteBackup adds a backup to a directory.
//
//   each table: stored and whole? --no--> copy to new.tmp, sync, rename
//   memtables of a read-only database --> new tables, rename
//   sync the names of the tables --> the backup's file: write, sync, rename
//
// A stored table has its name only when it is complete. So the tables that a
// power cut leaves are used by the next backup, or removed by the next purge.
// Blob files are stored like tables.
#ifndef LISSOM_DB_BACKUP_BACKUP_WRITER_H_
#define LISSOM_DB_BACKUP_BACKUP_WRITER_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/backup/backup_directory.h"
#include "db/backup/frozen_db.h"
#include "lissom/backup.h"

namespace lissom {

// kCancelled: options.should_stop has returned true.
absl::Status CheckNotStopped(const BackupOptions& options);

// After an error the files that it has added are removed, if that is possible.
// Its tables stay if a writer has removed a table of `db` (kUnavailable).
// Requires: `directory` is locked, and `options` have a clock.
absl::StatusOr<BackupInfo> WriteBackup(const BackupDirectory& directory,
                                       const BackupOptions& options,
                                       const FrozenDb& db);

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_BACKUP_WRITER_H_
