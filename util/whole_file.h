// Reads and writes small files in one piece, and checks whether files exist.
#ifndef LISSOM_UTIL_WHOLE_FILE_H_
#define LISSOM_UTIL_WHOLE_FILE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "lissom/file_system.h"
#include "util/status_macros.h"

namespace lissom {

inline absl::StatusOr<std::string> ReadWholeFile(FileSystem& files,
                                                 const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const auto file, files.OpenForRead(path, {}));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string scratch(size, '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          file->Read(0, size, scratch.data(), {}));
  return std::string(bytes);
}

// Creates the file and makes its bytes durable, but not its name.
inline absl::Status WriteWholeFile(FileSystem& files, const std::string& path,
                                   std::string_view bytes,
                                   const IoContext& context = {}) {
  LISSOM_ASSIGN_OR_RETURN(const auto file, files.Create(path, context));
  LISSOM_RETURN_IF_ERROR(file->Append({&bytes, 1}, context));
  LISSOM_RETURN_IF_ERROR(file->Sync(context));
  return file->Close();
}

// Returns whether `path` names anything, such as a file or a directory.
inline absl::StatusOr<bool> FileExists(FileSystem& files,
                                       const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  return info.type != FileInfo::Type::kAbsent;
}

inline absl::Status RemoveIfExists(FileSystem& files, const std::string& path,
                                   const IoContext& context = {}) {
  LISSOM_ASSIGN_OR_RETURN(const bool exists, FileExists(files, path));
  return exists ? files.RemoveFile(path, context) : absl::OkStatus();
}

}  // namespace lissom

#endif  // LISSOM_UTIL_WHOLE_FILE_H_
