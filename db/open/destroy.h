// Removes the files of a database, and no other files. An unfinished checkpoint
// counts as a database.
#ifndef LISSOM_DB_OPEN_DESTROY_H_
#define LISSOM_DB_OPEN_DESTROY_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom {

// DB::Destroy.
absl::Status DestroyDb(const Options& options, const std::string& path);

// Removes the files of lissom in `path`, and then the directory, unless other
// files are there, it cannot be removed by this process, or `keep_directory` is
// true. `lock` is held on its LOCK. After an error the directory still counts
// as a database, so that it can be destroyed later.
absl::Status RemoveDatabase(FileSystem& files, const std::string& path,
                            std::unique_ptr<FileLock> lock,
                            bool keep_directory);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_DESTROY_H_
