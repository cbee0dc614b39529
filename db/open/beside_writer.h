// Functions that read the manifest and the WALs of a database while another
// process may write to it. They take no lock and write nothing.
#ifndef LISSOM_DB_OPEN_BESIDE_WRITER_H_
#define LISSOM_DB_OPEN_BESIDE_WRITER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/open/beside_writer_files.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

// kInvalidArgument: the directory has no database, or one of another engine.
absl::Status CheckHasDatabase(FileSystem& files, const std::string& directory);

// Calls `attempt` again if the writer may have caused its failure, for example
// by removing a file. The writer records such a change in the manifest first,
// so it cannot cause the same failure twice. A failure that repeats is real,
// and is returned; if a table is missing, as kDataLoss. kUnavailable: 20
// attempts have failed, each in another way.
// Requires: each attempt starts by reading the manifest, and its errors say
// which file or offset they are about.
absl::Status RetryBesideWriter(absl::FunctionRef<absl::Status()> attempt);

// Freezes the WALs that a recovery from `manifest` would read, so that
// ReplayLogs can read them through `files`. Returns their numbers, ascending.
// Stores the size of each without preallocated zeros in `bytes`, by number.
absl::StatusOr<std::vector<uint64_t>> FreezeNeededLogs(
    BesideWriterFiles& files, const std::string& directory,
    const ManifestState& manifest, std::map<uint64_t, uint64_t>& bytes);

// ReadManifest with RetryBesideWriter.
absl::StatusOr<ManifestState> LoadManifest(
    const std::shared_ptr<FileSystem>& files, const std::string& directory);

// Checks the WALs as recovery does, and returns WarningsOfEnds. The errors are
// those of the functions above and of ReplayLogs. kDataLoss also if Open would
// leave out valid records.
absl::StatusOr<std::vector<std::string>> VerifyLogs(
    const std::shared_ptr<FileSystem>& files, const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_BESIDE_WRITER_H_
