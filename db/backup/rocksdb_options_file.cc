#include "db/backup/rocksdb_options_file.h"

#include <cstdint>

#include "util/status_macros.h"
#include "util/whole_file.h"

namespace lissom {

absl::StatusOr<std::optional<std::string>> ReadRocksDbOptions(
    FileSystem& files, const std::string& directory) {
  constexpr uint64_t kMaxBytes = uint64_t{256} << 20;
  const std::string path = directory + kRocksDbOptionsName;
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return std::nullopt;
  if (info.type != FileInfo::Type::kFile || info.size > kMaxBytes)
    return std::string();
  absl::StatusOr<std::string> read = ReadWholeFile(files, path);
  if (absl::IsDataLoss(read.status())) return std::string();
  return read;
}

absl::Status WriteRocksDbOptions(FileSystem& files,
                                 const std::string& directory,
                                 std::string_view bytes) {
  if (bytes.empty()) bytes = "damaged\n";
  return WriteWholeFile(files, directory + kRocksDbOptionsName, bytes);
}

}  // namespace lissom
