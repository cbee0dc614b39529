#include "src/tools/report/disk_use.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/metrics/stats_text.h"
#include "db/open/data_files.h"
#include "src/tools/report/html.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Returns the size of a file, or of the files up to `depth` directories below
// `path`. What cannot be examined counts as empty, because a writer may remove
// files meanwhile.
uint64_t BytesAt(FileSystem& files, const std::string& path, int depth) {
  const FileInfo info = files.GetFileInfo(path).value_or(FileInfo());
  if (info.type != FileInfo::Type::kDirectory || depth == 0) return info.size;
  uint64_t bytes = 0;
  for (const std::string& name :
       files.ListDirectory(path).value_or(std::vector<std::string>())) {
    bytes += BytesAt(files, absl::StrCat(path, "/", name), depth - 1);
  }
  return bytes;
}

}  // namespace

absl::StatusOr<DiskUse> MeasureDiskUse(FileSystem& files,
                                       const std::string& directory,
                                       const ManifestState& manifest) {
  constexpr int kDepth = 3;              // A symbolic link may form a cycle.
  std::map<uint64_t, uint64_t> trimmed;  // Of the files in use, by number.
  for (const DataFile& file : DataFilesOf(manifest.tables)) {
    trimmed[file.number] = file.trimmed_bytes;
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(directory));
  DiskUse use = {.has_writer = files.MayBeLocked(LockFileName(directory))};
  for (const std::string& name : names) {
    const uint64_t bytes =
        BytesAt(files, absl::StrCat(directory, "/", name), kDepth);
    const ParsedFileName parsed =
        ParseFileName(name).value_or(ParsedFileName{FileType::kInfoLog});
    if (parsed.type == FileType::kWal) {
      use.wal_bytes += bytes;
    } else if (parsed.type != FileType::kTable &&
               parsed.type != FileType::kBlob) {
      use.other_bytes += bytes;
    } else if (const auto used = trimmed.find(parsed.number);
               used != trimmed.end()) {
      use.data_bytes += bytes - std::min(bytes, used->second);
    } else {
      use.unused_bytes += bytes;
    }
  }
  return use;
}

std::string ExplainUnusedFiles(const DiskUse& use,
                               const std::optional<LoggedMetrics>& logged,
                               absl::Time now) {
  constexpr uint64_t kMinBytes = uint64_t{4} << 20;
  constexpr double kMinShare = 0.3;
  if (use.unused_bytes < kMinBytes ||
      Ratio(use.unused_bytes, use.unused_bytes + use.data_bytes) < kMinShare) {
    return "";
  }
  const std::string text = absl::StrCat(
      BytesText(use.unused_bytes), " of the directory's ",
      BytesText(use.total()), " are files that the database does not use. ");
  if (!use.has_writer) {
    return text +
           "The last writer has left them behind, and the next one removes "
           "them.";
  }
  const uint64_t iterators =
      logged ? logged->Get("open_iterators").value_or(0) : 0;
  const uint64_t obsolete =
      logged ? logged->Get("obsolete_bytes").value_or(0) : 0;
  if (iterators > 0 && obsolete > 0) {
    return absl::StrCat(
        text, "The probable cause is forgotten iterators: ",
        AgeText(now - logged->time), " ago, the writer had ",
        Counted(iterators, "open iterator"), ", which kept ",
        BytesText(obsolete),
        ". The files are removed when the program destroys its old iterators.");
  }
  return text +
         "The writer may be running a large compaction, a checkpoint or a "
         "backup, may have disabled file deletions, or may keep old iterators.";
}

}  // namespace lissom::tools
