// ReadManifestNews finds out what a writer has changed in the manifest since a
// reader last looked. It reads only the new edits, unless CURRENT names another
// manifest now. It keeps no file open and no state.
#ifndef LISSOM_DB_READ_ONLY_MANIFEST_NEWS_H_
#define LISSOM_DB_READ_ONLY_MANIFEST_NEWS_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

struct ManifestNews {
  ManifestState state;  // Without tables.
  // True: `added` has all tables, and replaces the known ones.
  bool is_whole = false;
  // The sum of the edits. A table that came and went is in neither list.
  std::vector<VersionEdit::RemovedTable> removed = {};
  std::vector<VersionEdit::NewTable> added = {};
};

// `known` comes from this function, or is empty if nothing was read yet.
// nullopt: nothing is new. The errors are those of ReadManifest, and
// ReplacedDatabaseError.
absl::StatusOr<std::optional<ManifestNews>> ReadManifestNews(
    const std::shared_ptr<FileSystem>& files, const std::string& directory,
    const ManifestState& known);

// kFailedPrecondition: the directory has no database any more, another one, or
// an older state of this one.
absl::Status ReplacedDatabaseError(const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_MANIFEST_NEWS_H_
