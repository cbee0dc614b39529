// WriteCheckpoint makes a second database out of the tables of an open one, for
// DB::CreateCheckpoint. It gives each table a second name, a hard link. If the
// system cannot link a table, it copies the table. The blob files of these
// tables are treated in the same way.
//
//   directory, LOCK, the marks "unfinished"     sync: directory, its parent
//   tables, options, manifest, empty CURRENT    sync: options, manifest,
//   directory the line in CURRENT                         sync: CURRENT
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
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

inline constexpr IoContext kCheckpointIo = {
    .kind = IoContext::Kind::kTable,
    .priority = IoContext::Priority::kCompaction};

struct CheckpointDeps {  // Everything that making a checkpoint may touch.
  std::shared_ptr<FileSystem> files;
  const std::string& source;  // The directory that has the tables.
  FileId id;                  // Of the new database.
  // If this returns true, the call ends with kCancelled.
  std::function<bool()> cancelled;
  // Puts more tables into the new directory, with these files, and adds them to
  // the state. Their bytes must be durable. May be null.
  std::function<absl::Status(const std::shared_ptr<FileSystem>&,
                             ManifestState&)>
      add_tables = nullptr;
  std::string options = {};  // The text for the file OPTIONS. Empty: none.
  std::optional<std::string> rocksdb_options = {};  // See ReadRocksDbOptions.
};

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

// Creates the file `to` with the first `size` bytes of `table`, and syncs it.
// `from` is the name of the table in errors.
absl::Status CopyTable(const RandomAccessFile& table, const std::string& from,
                       uint64_t size, FileSystem& files, const std::string& to,
                       const std::function<bool()>& cancelled);

// Makes a database in `path` with the tables of `state`. It has the changes up
// to state.flushed_sequence. After an error nothing is left in `path`. If that
// is not possible, an unfinished checkpoint is left. kFailedPrecondition: the
// directory was removed or replaced during the call. What is there now stays as
// it is.
// Requires: the tables have all these changes, and no later ones. Their files
// exist until the call returns.
absl::Status WriteCheckpoint(const CheckpointDeps& deps, ManifestState state,
                             const std::string& path);

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_CHECKPOINT_H_
