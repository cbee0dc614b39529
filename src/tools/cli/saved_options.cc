#include "src/tools/cli/saved_options.h"

#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "db/filename.h"
#include "db/open/options_heading.h"
#include "lissom/options.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// The other lines may name objects that only the user's program has.
absl::StatusOr<Options> ReadBlobSizeLines(FileSystem& files,
                                          const std::string& directory) {
  constexpr uint64_t kMaxBytes = uint64_t{64} << 20;
  const std::string path = OptionsFileName(directory);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type != FileInfo::Type::kFile || info.size > kMaxBytes) {
    return absl::NotFoundError(path);
  }
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  std::string scratch(info.size, '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view text,
                          file->Read(0, scratch.size(), scratch.data(), {}));
  if (!text.starts_with(kOptionsHeading) || !text.ends_with('\n') ||
      text.find("\nmin_blob_size ") == text.npos) {
    return absl::NotFoundError(path);
  }
  std::string lines;
  for (const absl::string_view line : absl::StrSplit(ToAbsl(text), '\n')) {
    if (absl::StartsWith(line, "[") ||
        absl::StartsWith(line, "min_blob_size ")) {
      absl::StrAppend(&lines, line, "\n");
    }
  }
  return Options::FromText(lines);
}

}  // namespace

std::map<std::string, size_t> SavedBlobSizes(FileSystem& files,
                                             const std::string& directory) {
  std::map<std::string, size_t> sizes;
  const absl::StatusOr<Options> saved = ReadBlobSizeLines(files, directory);
  if (!saved.ok()) return sizes;
  sizes["default"] = saved->min_blob_size;
  for (const auto& [name, its] : saved->column_families) {
    sizes[name] = its.min_blob_size;
  }
  return sizes;
}

}  // namespace lissom::tools
