// The functions with RocksDB's C names keep the settings of a program in a file
// of the database (src/rocksdb/options/saved_options.h). The engine does not
// know its format, but checkpoints and backups have its bytes.
#ifndef LISSOM_DB_BACKUP_ROCKSDB_OPTIONS_FILE_H_
#define LISSOM_DB_BACKUP_ROCKSDB_OPTIONS_FILE_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"

namespace lissom {

inline constexpr const char* kRocksDbOptionsName = "/rocksdb-options";

// Returns nullopt if there is no such file. Damage must not keep the data from
// being copied. So the bytes of what is not a readable file are empty, which
// counts as damage in the copy, too.
absl::StatusOr<std::optional<std::string>> ReadRocksDbOptions(
    FileSystem& files, const std::string& directory);

// Creates the file and syncs it, but not the directory. The file is never
// empty: without bytes it gets a line that counts as damage, too.
absl::Status WriteRocksDbOptions(FileSystem& files,
                                 const std::string& directory,
                                 std::string_view bytes);

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_ROCKSDB_OPTIONS_FILE_H_
