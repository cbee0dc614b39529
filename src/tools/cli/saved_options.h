// The verbs keep the settings with which a database was last used. They do not
// simply set use_saved_options, because a flag may ask for a default value, and
// because this program lacks the user's compaction filters and merge operators.
#ifndef LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_
#define LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom::tools {

// The min_blob_size of a family that has blob files, but no saved settings.
inline constexpr size_t kGuessedBlobSize = 4096;

// What a database says about its own options.
struct StoredOptions {
  // They list every column family. In place of a user's filter or operator they
  // have one that does nothing, so that the next open saves its name again. A
  // family whose data needs the user's operator has none, so it cannot be
  // opened for writing.
  Options options = {};
  // The merge operator that the data of each family needs. The name is empty
  // for a family without operands.
  std::map<std::string, std::string> merge_operators = {};
  std::set<std::string> guessed_blob_sizes = {};  // The names of families.
  absl::Status error = {};  // Not OK: the saved settings could not be used.

  bool Has(const std::string& family) const {
    return merge_operators.contains(family);
  }
};

// Returns all column families, beginning with the one called "default".
std::vector<VersionEdit::Family> FamiliesOf(const ManifestState& manifest);

StoredOptions ReadStoredOptions(FileSystem& files, const std::string& directory,
                                const ManifestState& manifest);

// Returns true if there are valid settings, with or without a manifest.
bool HasSavedSettings(FileSystem& files, const std::string& directory);

// The settings of one family as a dump has them, and back. The text has neither
// the comparator nor an object of the user.
std::string DumpedSettings(ColumnFamilyOptions options);
absl::StatusOr<ColumnFamilyOptions> SettingsOfDump(const std::string& text);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_
