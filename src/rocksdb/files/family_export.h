// Export and import of a column family. An export scans a snapshot into
// external files, so merges are resolved and blob values are included. An
// import creates the family, and ingests all files in one atomic step.
//
// An external file cannot hold expiry times, so an export fails if it finds a
// value that expires.
//
// After a crash, the imported family is absent, empty or complete. Unless it is
// complete, the exported files still exist. An interrupted import leaves a
// marker file in the database directory, which lets the next import fill the
// family of that name. A marker can outlive its import for any length of time,
// so a family is only filled if it has no entry in a memtable or a table. That
// family is never dropped, because the program can write to it at any moment.
#ifndef LISSOM_SRC_ROCKSDB_FILES_FAMILY_EXPORT_H_
#define LISSOM_SRC_ROCKSDB_FILES_FAMILY_EXPORT_H_

#include <memory>
#include <span>
#include <string>

#include "src/rocksdb/metrics/live_files.h"
#include "src/rocksdb/open/database.h"

// Programs save these fields and rebuild the object, so an import must not need
// anything that the C functions cannot get and set.
struct rocksdb_export_import_files_metadata_t {
  std::string comparator;
  rocksdb_livefiles_t files;
};

namespace lissom::rocksdb_c {

using Exports = std::span<const rocksdb_export_import_files_metadata_t* const>;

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
