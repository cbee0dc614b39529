// Export and import of a column family. An export scans a snapshot into
// external files, so merges are resolved and blob values are included. An
// import creates the family, and ingests all files in one atomic step.
//
// An external file cannot hold expiry times, but an ingestion can derive them
// from write times at the ends of the values (db/ingest/external_file.h).
// Values that expire therefore go into separate files, whose names end with
// kExpiringSuffix. Their write time is kExportedLifetime before their expiry,
// and the import creates the family with this TTL. The names and the lifetime
// are part of the format of an export, and must never change.
//
// After a crash, the imported family is absent, empty or complete. Unless it is
// complete, the exported files still exist. A marker file in the database
// directory tells the empty family of an interrupted import, which the next
// import replaces, from one that the program has created.
#ifndef LISSOM_SRC_ROCKSDB_FILES_FAMILY_EXPORT_H_
#define LISSOM_SRC_ROCKSDB_FILES_FAMILY_EXPORT_H_

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "src/rocksdb/metrics/live_files.h"
#include "src/rocksdb/open/database.h"

// Programs save these fields and rebuild the object, so an import must not need
// anything that the C functions cannot get and set.
struct rocksdb_export_import_files_metadata_t {
  std::string comparator;
  rocksdb_livefiles_t files;
};

namespace lissom::rocksdb_c {

inline constexpr std::string_view kExpiringSuffix = ".ttl.sst";
inline constexpr int kExportedLifetime = 50 * 365 * 24 * 3600;  // In seconds.

using Exports = std::span<const rocksdb_export_import_files_metadata_t* const>;

// Returns whether one of the exports has values that expire.
bool HasExpiringValues(Exports exports);

// Creates the family `name` with the keys of all exports, whose key ranges must
// not overlap. If it throws, there is no new family, unless the error has also
// made the database reject writes.
std::shared_ptr<const Family> ImportFamily(rocksdb_t& handle,
                                           const std::string& name,
                                           const rocksdb_options_t& options,
                                           Exports exports, bool moves_files);

// Removes the markers that interrupted imports have left in a directory.
void RemoveImportMarkers(FileSystem& files, const std::string& directory);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_FILES_FAMILY_EXPORT_H_
