// FrozenDb is a database at one point in time, for a caller that copies it. A
// writable database, a read-only database and a backup each produce one, and
// WriteCheckpoint and WriteBackup consume it.
//
// It is lent to a function, and is valid until that function returns. Writes
// continue in the meantime.
#ifndef LISSOM_DB_BACKUP_FROZEN_DB_H_
#define LISSOM_DB_BACKUP_FROZEN_DB_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/backup/checked_copy.h"
#include "db/open/data_files.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

struct FrozenDb {
  enum class Source {
    kWritable,  // The files stay in place.
    // Another process may remove a file, and give its name to a different one.
    kReadOnly,
    kBackup,  // The files are never shared through links.
  };
  struct File {
    DataFile data;
    std::string path;
    // Not null: the file is open, so it stays readable even if it is removed.
    std::shared_ptr<const RandomAccessFile> kept = nullptr;
  };

  absl::StatusOr<std::shared_ptr<const RandomAccessFile>> Open(
      const File& file) const {
    if (file.kept != nullptr) return file.kept;
    return file_system->OpenForRead(file.path, kCheckpointIo);
  }

  Source source = Source::kWritable;
  std::shared_ptr<FileSystem> file_system;  // For reading `files`.
  std::string directory;
  // Its tables and those of add_tables have all changes up to flushed_sequence,
  // and no later ones.
  ManifestState state;
  // The data files of `state`, in the order in which they should be copied.
  std::vector<File> files = {};
  // The copy stops with the error that this returns.
  std::function<absl::Status()> may_go_on;
  uint64_t random_seed = 0;  // For the id of a checkpoint.
  uint64_t backup = 0;       // With Source::kBackup, its FingerprintOf.
  // Writes the changes that are only in memory to new tables in a directory,
  // and adds these to a copy of `state`. They have no blob files. Null: there
  // are no such changes.
  std::function<absl::Status(const std::shared_ptr<FileSystem>& files,
                             const std::string& directory, ManifestState&)>
      add_tables = nullptr;
  std::string options = {};  // The text for the file OPTIONS. Empty: none.
  std::optional<std::string> rocksdb_options = {};  // See ReadRocksDbOptions.
};

using FrozenDbUser = absl::FunctionRef<absl::Status(const FrozenDb&)>;

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_FROZEN_DB_H_
