// By kOptionsHeading lissom knows that it has written the file OPTIONS itself.
// Older versions had no such file, so a user may have one of that
// name in the directory of a database. Open and Destroy leave that alone.
#ifndef LISSOM_DB_OPEN_OPTIONS_HEADING_H_
#define LISSOM_DB_OPEN_OPTIONS_HEADING_H_

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "db/filename.h"
#include "db/options/saved_text.h"
#include "lissom/file_system.h"
#include "util/status_macros.h"

namespace lissom {

// Is there something called OPTIONS in the directory that is not lissom's? A
// file that was cut short or filled with zeros counts as lissom's.
inline absl::StatusOr<bool> HasForeignOptionsFile(
    FileSystem& files, const std::string& directory) {
  const std::string path = OptionsFileName(directory);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type != FileInfo::Type::kFile) {
    return info.type != FileInfo::Type::kAbsent;
  }
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  std::array<char, 48> scratch{};
  LISSOM_ASSIGN_OR_RETURN(const std::string_view start,
                          file->Read(0, scratch.size(), scratch.data(), {}));
  return !kOptionsHeading.starts_with(start) &&
         start.find_first_not_of('\0') != std::string_view::npos;
}

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OPTIONS_HEADING_H_
