#include "src/distributed/cluster/store/outside_change.h"

#include <memory>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

constexpr char kDatabaseIdKey[] = "sdatabase";
constexpr char kChangedKey[] = "schanged";
constexpr char kDatabaseIdProperty[] = "lissom.database-id";

// A report lists the damaged ranges first, and then the files that were moved.
absl::StatusOr<bool> ReportsHurtKeys(FileSystem& files,
                                     const std::string& repair) {
  constexpr std::string_view kMoved = "moved\t";
  LISSOM_ASSIGN_OR_RETURN(FileInfo info, files.GetFileInfo(repair));
  if (info.type != FileInfo::Type::kDirectory) return false;
  const std::string path = repair + "/REPORT";
  LISSOM_ASSIGN_OR_RETURN(info, files.GetFileInfo(path));
  if (info.type != FileInfo::Type::kFile) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  std::string scratch(kMoved.size(), '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view begin,
                          file->Read(0, scratch.size(), scratch.data(), {}));
  return !begin.empty() && begin != kMoved;
}

absl::StatusOr<bool> HasRepairHurtKeys(FileSystem& files,
                                       const std::string& directory) {
  const std::string lost = directory + "/lost";
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(lost));
  if (info.type != FileInfo::Type::kDirectory) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(lost));
  for (const std::string& name : names) {
    const std::string repair = absl::StrCat(lost, "/", name);
    LISSOM_ASSIGN_OR_RETURN(const bool has_hurt,
                            ReportsHurtKeys(files, repair));
    if (has_hurt) return true;
  }
  return false;
}

}  // namespace

std::string OutsideTraces::Describe() const {
  if (was_repaired) return "has lost keys in a repair";
  if (is_marked) return "was written with --force";
  if (!has_other_id) return "";
  return "was repaired, or is a checkpoint or a restored backup of the engine";
}

absl::StatusOr<OutsideTraces> FindOutsideTraces(DB& db, FileSystem& files,
                                                const std::string& directory) {
  const absl::StatusOr<std::string> stored_id = db.Get(kDatabaseIdKey);
  const absl::StatusOr<std::string> mark = db.Get(kChangedKey);
  for (const absl::Status& read : {stored_id.status(), mark.status()}) {
    if (!absl::IsNotFound(read)) LISSOM_RETURN_IF_ERROR(read);
  }
  LISSOM_ASSIGN_OR_RETURN(const std::string id,
                          db.GetProperty(kDatabaseIdProperty));
  LISSOM_ASSIGN_OR_RETURN(const bool was_repaired,
                          HasRepairHurtKeys(files, directory));
  return OutsideTraces{
      .has_other_id = stored_id.ok() && *stored_id != id,
      .was_repaired = was_repaired || mark.value_or("") == "repair",
      .is_marked = mark.ok()};
}

absl::Status StoreDatabaseId(DB& db) {
  absl::Status read = db.Get(kDatabaseIdKey).status();
  if (!absl::IsNotFound(read)) return read;
  LISSOM_ASSIGN_OR_RETURN(const std::string id,
                          db.GetProperty(kDatabaseIdProperty));
  return db.Put({.sync = true, .frees_space = true}, kDatabaseIdKey, id);
}

}  // namespace lissom::cluster
