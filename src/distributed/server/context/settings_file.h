// Reads the small text files that an operator writes for lissomd: its
// configuration and its users.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SETTINGS_FILE_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SETTINGS_FILE_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::server {

inline constexpr size_t kMaxSettingsBytes = size_t{1} << 20;

struct SettingsLine {
  std::string place;  // For messages: "FILE, line 3".
  std::string text;   // Without white space at its ends. Not empty.

  // kInvalidArgument, with the place of the line.
  absl::Status Error(std::string_view problem) const;
};

// Returns the lines that are neither empty nor comments, which begin with #.
// Lines may end as on any system, and the file may begin with a byte order
// mark. It may be a pipe. kInvalidArgument: it cannot be read, is too large, or
// is not text in UTF-8. No message repeats what the file contains.
absl::StatusOr<std::vector<SettingsLine>> ReadSettings(const std::string& path);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SETTINGS_FILE_H_
