// WriteCheckpoint makes a new database out of a FrozenDb, for a checkpoint or a
// restore. It gives each table and blob file a second name, a hard link. If it
// cannot link a file, it copies the file and verifies its checksums.
//
//   directory, LOCK, CURRENT.unfinished        sync: directory, its parent
//   tables, options, manifest, empty CURRENT   sync: options, manifest,
//                                                    directory
//   the line in CURRENT                        sync: CURRENT
//   CURRENT.unfinished and LOCK are removed
//
// The checkpoint is complete when CURRENT is valid, and all other files are
// durable by then. So a power cut leaves an empty directory, an unfinished
// checkpoint, or a complete one. Open refuses an unfinished checkpoint, and
// Destroy removes it. A complete one has no empty file, because programs that
// upload checkpoints fail on those.
//
// The two databases share the files of tables, and never change them: a
// FileSystem can create a file, but it cannot open an existing one for writing.
// Both give the same numbers to new files, but each file has an id of its own.
#ifndef LISSOM_DB_BACKUP_CHECKPOINT_H_
#define LISSOM_DB_BACKUP_CHECKPOINT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/backup/frozen_db.h"
#include "db/version/manifest.h"
#include "lissom/db.h"
#include "lissom/file_system.h"

namespace lissom {

class DbCore;

// Implements DB::CreateCheckpoint, for a database that is open.
absl::StatusOr<uint64_t> CreateCheckpointOf(DbCore& db,
                                            const CheckpointOptions& options,
                                            const std::string& path);

// OK if a checkpoint can be made in `path`: it does not exist, or is an empty
// directory. For the errors see DB::CreateCheckpoint.
absl::Status CheckCheckpointPath(FileSystem& files, const std::string& path);

// Removes all column families from `state` but those with the `wanted` ids. If
// there are none, all stay. The default family always exists. If it is not
// wanted it is empty, and needs no merge operator. kFailedPrecondition: `state`
// lacks one of them, because it was dropped.
absl::Status KeepFamilies(std::vector<uint32_t> wanted, ManifestState& state);

// Makes `state` that of a database without logs, whose tables have all changes
// up to state.flushed_sequence.
void LeaveOutLogs(ManifestState& state);

// Makes the name of the directory `path` durable.
absl::Status SyncNameOf(FileSystem& files, const std::string& path);

// Makes a database with the content of `db` in the directory `path` of `files`.
// After an error nothing is left in `path`. If that is not possible, an
// unfinished checkpoint is left. kFailedPrecondition: the directory was removed
// or replaced during the call. What is there now stays as it is.
absl::Status WriteCheckpoint(const FrozenDb& db,
                             std::shared_ptr<FileSystem> files,
                             const std::string& path);

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_CHECKPOINT_H_
