// The verbs keep the settings with which a database was last used. They do not
// simply set use_saved_options, because a flag may ask for a default value, and
// because this program lacks the user's compaction filters and merge operators.
#ifndef LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_
#define LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom::tools {

// Returns the saved settings, or nullopt if there are none. In place of a
// user's filter or operator they have one that does nothing, so that the next
// open saves its name again.
absl::StatusOr<std::optional<Options>> SavedSettings(
    FileSystem& files, const std::string& directory);

// The settings of one family as a dump has them, and back. The text has neither
// the comparator nor an object of the user.
std::string DumpedSettings(ColumnFamilyOptions options);
absl::StatusOr<ColumnFamilyOptions> SettingsOfDump(const std::string& text);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_SAVED_OPTIONS_H_
