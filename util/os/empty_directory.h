// Backups, restores, checkpoints and imports need an empty directory. These
// functions say what counts as one.
#ifndef LISSOM_UTIL_OS_EMPTY_DIRECTORY_H_
#define LISSOM_UTIL_OS_EMPTY_DIRECTORY_H_

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace lissom {

// Does a file system or a desktop put this name into a directory unasked?
inline bool IsFileOfSystem(std::string_view name) {
  return name == "lost+found" || name == ".DS_Store" || name == ".snapshot" ||
         name == ".snapshots" || name == ".zfs" || name.starts_with(".nfs") ||
         name.starts_with("._");
}

// Returns the end of a message that a directory with these files is not empty.
// It names one, since it may be hidden. A database needs no such hint.
inline std::string HintAtFiles(const std::vector<std::string>& names) {
  if (names.empty() || std::count(names.begin(), names.end(), "CURRENT") > 0) {
    return "";
  }
  return " (it contains " + *std::min_element(names.begin(), names.end()) + ")";
}

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_EMPTY_DIRECTORY_H_
