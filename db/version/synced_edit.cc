#include "db/version/synced_edit.h"

#include <algorithm>
#include <optional>

#include "db/filename.h"
#include "util/status_macros.h"

namespace lissom {

absl::StatusOr<bool> SyncedEditWriter::Write(FileSystem& file_system,
                                             const std::string& directory,
                                             uint64_t manifest, uint64_t edit) {
  std::string path = SyncedEditFileName(directory, manifest, edit);
  const auto file = file_system.Create(path, {});
  if (absl::IsResourceExhausted(file.status())) return false;
  LISSOM_RETURN_IF_ERROR(file.status());
  LISSOM_RETURN_IF_ERROR((*file)->Close());
  LISSOM_RETURN_IF_ERROR(file_system.SyncDirectory(directory));
  // An old name is still true, and the next Open removes it.
  if (!last_path_.empty()) file_system.RemoveFile(last_path_, {}).IgnoreError();
  last_path_.swap(path);
  return true;
}

uint64_t SyncedEditIn(std::span<const std::string> names, uint64_t manifest) {
  uint64_t edit = 0;
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (file.has_value() && file->number == manifest) {
      edit = std::max(edit, file->edit);
    }
  }
  return edit;
}

}  // namespace lissom
