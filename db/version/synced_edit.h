// A manifest whose end is damaged looks like one whose last edit a crash has
// interrupted. Most lost edits are harmless, or are noticed because a file is
// missing. For the others, the name of an empty file says that they were
// synced. A name cannot be torn, and damage of the manifest does not reach it.
#ifndef LISSOM_DB_VERSION_SYNCED_EDIT_H_
#define LISSOM_DB_VERSION_SYNCED_EDIT_H_

#include <cstdint>
#include <span>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"

namespace lissom {

// Thread-compatible.
class SyncedEditWriter {
 public:
  // Makes the name durable, and removes that of the last call. Requires: the
  // edit with this ordinal is durable. False: there is no space for a file.
  absl::StatusOr<bool> Write(FileSystem& file_system,
                             const std::string& directory, uint64_t manifest,
                             uint64_t edit);

 private:
  std::string last_path_;
};

// Returns how many edits the manifest has at least, by the names in the
// directory. Beside a writer, list them before you open the manifest.
uint64_t SyncedEditIn(std::span<const std::string> names, uint64_t manifest);

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_SYNCED_EDIT_H_
