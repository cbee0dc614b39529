// The file of one backup says what the database was, and which stored tables
// and blob files it has. Numbers are fixed64, except for the first two.
//
//   header  "lissombk", format version (0, fixed32), blob files (fixed32), id,
//           time (microseconds since 1970), last sequence, tables, bytes,
//           copied bytes, size of the body, XXH3-64 of all these
//   body    HashOfEnds of each file, in the order of DataFilesOf;
//           perhaps the byte 124, a varint length and the text of the options
//           (up to 0.7.0 the byte 127, and a text for FromOldText);
//           perhaps the byte 126, a varint length and the file rocksdb-options;
//           since 0.8.0 the byte 125, a varint length, the database's id as 32
//           hexadecimal digits and its path;
//           since 0.9.0 the byte 123, a varint length and the series;
//           older versions skip these four as unknown fields of
//           the first edit of a manifest (db/FORMAT.md)
//   end     XXH3-64 of the body, with the checksum of the header as its seed
#ifndef LISSOM_DB_BACKUP_BACKUP_FILE_H_
#define LISSOM_DB_BACKUP_BACKUP_FILE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "db/open/data_files.h"
#include "db/version/manifest.h"
#include "lissom/backup.h"
#include "lissom/file_system.h"

namespace lissom {

inline constexpr std::string_view kBackupMagic = "lissombk";

// Returns the id as in BackupInfo::database_id.
std::string DigitsOfId(const FileId& id);

// Distinguishes a backup from all others, also from those in other directories.
uint64_t FingerprintOf(const BackupInfo& info);

struct StoredFile {
  DataFile data = {};
  uint64_t hash = 0;  // HashOfEnds.

  // The name under which the file is stored: its id, size and hash. The hash
  // separates files of databases that were given the same random seed.
  std::string Name() const;
};

struct BackupContent {
  BackupInfo info = {};
  ManifestState state = {};
  std::vector<StoredFile> files = {};  // For DataFilesOf(state.tables).
  std::string options = {};  // The text for the file OPTIONS. Empty: none.
  std::optional<std::string> rocksdb_options = {};  // See ReadRocksDbOptions.
};

// kInternal: a reader would refuse the content.
absl::StatusOr<std::string> EncodeBackup(const BackupContent& content);

// kDataLoss: the file is missing or damaged, or is of another backup.
// kUnimplemented: a newer release wrote it.
absl::StatusOr<BackupInfo> ReadBackupInfo(FileSystem& files,
                                          const std::string& path, uint64_t id);
absl::StatusOr<BackupContent> ReadBackup(FileSystem& files,
                                         const std::string& path, uint64_t id);

}  // namespace lissom

#endif  // LISSOM_DB_BACKUP_BACKUP_FILE_H_
