// An ingested table has the same bytes as the file of SstFileWriter from which
// it came. Such a file may also wait in the database directory, under a name
// like 000012.sst. So each table that the database has taken over has a *mark*,
// the empty file INGESTED-000012. Without its mark or an entry in the manifest,
// a file of SstFileWriter belongs to the user (db/open/own_files.h).
//
// Invariant: a mark is durable before its table is created, and the removal of
//   the table is durable before the mark is removed. Checkpoints, backups and
//   the databases of releases up to 0.7.0 have no marks, so Open adds them.
#ifndef LISSOM_DB_DATA_FILES_INGEST_MARK_H_
#define LISSOM_DB_DATA_FILES_INGEST_MARK_H_

#include <cstdint>
#include <span>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"

namespace lissom {

// Creates the mark unless it exists. The caller syncs the directory.
absl::Status MarkAsIngested(FileSystem& files, const std::string& directory,
                            uint64_t number);

// Returns the first result of `new_number` that no table file has, and marks
// it. The caller syncs the directory.
absl::StatusOr<uint64_t> NewMarkedNumber(
    FileSystem& files, const std::string& directory,
    absl::FunctionRef<uint64_t()> new_number);

// Removes the marks of those tables among `numbers` that no longer exist. Costs
// one sync if there are any. Throws no exception. After an error the marks
// stay until the next Open.
void UnmarkRemovedTables(FileSystem& files, const std::string& directory,
                         std::span<const uint64_t> numbers);

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_INGEST_MARK_H_
