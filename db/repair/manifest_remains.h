// What can still be read of the manifest of a damaged database.
#ifndef LISSOM_DB_REPAIR_MANIFEST_REMAINS_H_
#define LISSOM_DB_REPAIR_MANIFEST_REMAINS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

struct ManifestRemains {
  // Why Open would not accept CURRENT or the manifest. OK: it would.
  absl::Status damage = {};
  bool has_state = false;  // At least the first edit could be read.
  // No edit is known to be missing. A manifest that was cut off between two
  // edits looks like this, too.
  bool is_whole = false;
  ManifestState state = {};         // After the last edit before any damage.
  std::set<uint64_t> removed = {};  // Tables that these edits have removed.
};

// `manifests` are the numbers of those that exist, ascending. It reads the one
// that CURRENT names, or else the newest one that has a first edit. Damage is
// no error.
absl::StatusOr<ManifestRemains> ReadManifestRemains(
    FileSystem& files, const std::string& directory,
    const std::vector<uint64_t>& manifests);

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_MANIFEST_REMAINS_H_
