// FrozenDb is a database at one moment, for a caller that copies it. It is lent
// to a function, and is valid until that returns. Writes go on meanwhile.
#ifndef LISSOM_DB_BACKUP_FROZEN_DB_H_
#define LISSOM_DB_BACKUP_FROZEN_DB_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/open/data_files.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

struct FrozenDb {
  // Its tables and those of add_tables have all changes up to flushed_sequence,
  // and no later ones.
  ManifestState state;
  std::string directory;  // Of the tables, for messages.
  std::function<absl::StatusOr<std::shared_ptr<const RandomAccessFile>>(
      const DataFile&)>
      open;
  std::function<bool()> cancelled;  // True: the database was closed.
  // Writes the changes that are only in memory to new tables in a directory,
  // and adds these to a copy of `state`. They have no blob files. Null: there
  // are no such changes.
  std::function<absl::Status(const std::shared_ptr<FileSystem>& files,
                             const std::string& directory, ManifestState&)>
      add_tables = nullptr;
  // May another process remove the file before it is opened? Null: never.
  std::function<bool(const DataFile&)> may_vanish = nullptr;
  std::string options = {};  // The text for the file OPTIONS. Empty: none.
  std::optional<std::string> rocksdb_options = {};  // See ReadRocksDbOptions.
};

using FrozenDbUser = absl::FunctionRef<absl::Status(const FrozenDb&)>;

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_FROZEN_DB_H_
