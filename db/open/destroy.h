// Removes the files of a database, including those that repairs have put into
// `lost`, and no other files. An unfinished checkpoint counts as a database,
// and so does one whose CURRENT is missing or corrupt.
#ifndef LISSOM_DB_OPEN_DESTROY_H_
#define LISSOM_DB_OPEN_DESTROY_H_

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom {

// DB::Destroy.
absl::Status DestroyDb(const Options& options, const std::string& path);

// Removes the files of lissom in `path`, and then the directory, unless other
// files are there, it cannot be removed by this process, or `keep_directory` is
// true. `lock` is held on its LOCK. `proof` is the file by which Destroy knows
// that the database is lissom's. It goes last but for LOCK, so that after an
// error or a crash the rest can be destroyed later. `manifest` is null if it
// cannot be read.
absl::Status RemoveDatabase(FileSystem& files, const std::string& path,
                            const ManifestState* manifest,
                            std::unique_ptr<FileLock> lock, bool keep_directory,
                            std::string_view proof = "CURRENT");

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_DESTROY_H_
