#include "db/open/directory_state.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/options_io.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Can this file be left by a crash during the creation of a database? CURRENT
// is written after the first manifest, and logs and tables are created only
// after CURRENT is durable.
bool MayBeUnfinishedCreation(const ParsedFileName& file) {
  switch (file.type) {
    case FileType::kLock:
    case FileType::kInfoLog:
    case FileType::kCurrentTemp:
    case FileType::kOptions:
    case FileType::kOptionsTemp:
    case FileType::kIngestMark:  // An interrupted Destroy may leave it.
    case FileType::kSyncedEdit:  // The Destroy of release 0.3.0 leaves it.
      return true;
    case FileType::kManifest:
      return file.number == kFirstManifestNumber;
    default:
      return false;
  }
}

// Does the name fit the pattern? '*' at one end of it stands for any text, and
// '#' at its start for a number.
bool FitsNamePattern(std::string_view name, std::string_view pattern) {
  if (pattern.starts_with('*')) return name.ends_with(pattern.substr(1));
  if (pattern.ends_with('*')) {
    return name.starts_with(pattern.substr(0, pattern.size() - 1));
  }
  if (!pattern.starts_with('#')) return name == pattern;
  const size_t digits = name.find_first_not_of("0123456789");
  return digits != 0 && digits != name.npos &&
         name.substr(digits) == pattern.substr(1);
}

// A user who creates a database beside such a file has probably given a wrong
// path, or expects to find that data in it.
bool LooksLikeOtherDatabase(std::string_view name) {
  static constexpr std::string_view kPatterns[] = {
      // LevelDB, RocksDB and Pebble.
      "#.ldb", "#.dbtmp", "CURRENT.*", "IDENTITY", "LOG.old.*", "OPTIONS-*",
      "marker.manifest.*",
      // LMDB, MDBX, Badger, WiredTiger and Berkeley DB.
      "data.mdb", "lock.mdb", "mdbx.dat", "#.vlog", "KEYREGISTRY",
      "WiredTiger*", "__db.*",
      // PostgreSQL, MySQL, SQLite and Redis.
      "PG_VERSION", "ibdata1", "*.sqlite", "*.sqlite3", "*.rdb", "*.aof",
      "appendonlydir",
      // lissom's backups, and an import or a restore that has not ended.
      "backup-tables", "unfinished-import", "lissom-restoring"};
  return std::ranges::any_of(kPatterns, [name](std::string_view pattern) {
    return FitsNamePattern(name, pattern);
  });
}

// A new database would replace or remove the file. Does it have content that no
// unfinished creation leaves?
absl::StatusOr<bool> IsInTheWay(FileSystem& files, const std::string& directory,
                                const std::string& name, FileType type) {
  if (type == FileType::kOptions)
    return HasForeignOptionsFile(files, directory);
  if (type != FileType::kLock && type != FileType::kInfoLog &&
      type != FileType::kOptionsTemp) {
    return false;
  }
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(absl::StrCat(
                                                   directory, "/", name)));
  if (info.type == FileInfo::Type::kFile) return info.size != 0;
  return info.type != FileInfo::Type::kAbsent;
}

// Returns a name that keeps a database from being created beside the files of a
// user; empty if there is none.
absl::StatusOr<std::string> FindObstacle(
    FileSystem& files, const std::string& directory,
    const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (!file.has_value()) {
      if (LooksLikeOtherDatabase(name)) return name;
      continue;
    }
    LISSOM_ASSIGN_OR_RETURN(const bool is_in_the_way,
                            IsInTheWay(files, directory, name, file->type));
    if (is_in_the_way) return name;
  }
  return std::string();
}

// Other databases use the same names, and count from 1, too. A user's files
// mostly have dates, of six or eight digits.
std::string FindFileOfOtherDatabase(const FoundFiles& found) {
  for (const FoundFile& file : found.foreign) {
    const bool is_table = file.type == FileType::kTable;
    if (file.number < 100'000 &&
        (file.type == FileType::kManifest ||
         (is_table && file.evidence == FileEvidence::kForeign))) {
      return file.name;
    }
    if (is_table && file.evidence == FileEvidence::kFormat &&
        file.number < 10'000'000) {
      return file.name;
    }
  }
  return "";
}

bool HasName(const std::vector<std::string>& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace

absl::StatusOr<DirectoryState> InspectDirectory(FileSystem& files,
                                                const std::string& directory,
                                                FoundFiles* found) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(directory));
  if (info.type == FileInfo::Type::kAbsent) return DirectoryState::kAbsent;
  if (info.type != FileInfo::Type::kDirectory) {
    return PathError(ErrorKind::kForeignFiles, directory,
                     "exists and is not a directory");
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(directory));
  if (HasName(names, "CURRENT") || HasName(names, kUnfinishedName)) {
    return DirectoryState::kDatabase;
  }
  LISSOM_ASSIGN_OR_RETURN(FoundFiles all,
                          SortOutFiles(files, directory, names));
  std::string obstacle = FindFileOfOtherDatabase(all);
  const bool was_opened = HasName(names, "LOCK");
  std::string ours;
  for (const FoundFile& file : all.own) {
    if (MayBeUnfinishedCreation(file)) continue;
    if (!was_opened && file.evidence == FileEvidence::kNone) {
      obstacle = file.name;  // A new database would take it for a leftover.
    } else if (ours.empty() || file.type == FileType::kTable) {
      ours = file.name;
    }
  }
  if (!ours.empty()) {
    return MissingFileError(
        CurrentFileName(directory),
        absl::StrCat("the file is missing, but the database file ", ours,
                     " exists"));
  }
  // Destroy leaves what a repair has put aside in "lost".
  const auto count =
      std::count_if(names.begin(), names.end(), [](const std::string& name) {
        return name != "lost+found" && name != "lost";
      });
  if (obstacle.empty() && static_cast<size_t>(count) > all.own.size()) {
    LISSOM_ASSIGN_OR_RETURN(obstacle, FindObstacle(files, directory, names));
  }
  if (obstacle.empty()) {
    if (found != nullptr) *found = std::move(all);
    return DirectoryState::kEmpty;
  }
  // Another process may have finished a creation since the listing.
  LISSOM_ASSIGN_OR_RETURN(const FileInfo current,
                          files.GetFileInfo(CurrentFileName(directory)));
  if (current.type != FileInfo::Type::kAbsent) return DirectoryState::kDatabase;
  return PathError(ErrorKind::kForeignFiles, directory,
                   absl::StrCat("is not a lissom database, and contains ",
                                obstacle, ", which may belong to another one"));
}

absl::StatusOr<std::string> FindFileOfLissom(FileSystem& files,
                                             const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(directory));
  // Not even the manifest that CURRENT names is taken on trust.
  LISSOM_ASSIGN_OR_RETURN(const FoundFiles found,
                          SortOutFiles(files, directory, names, ManifestState(),
                                       /*is_whole=*/false));
  if (const std::string name = FindFileOfOtherDatabase(found); !name.empty()) {
    return PathError(ErrorKind::kForeignFiles, directory,
                     absl::StrCat("is not a lissom database (", name,
                                  " was not written by lissom)"));
  }
  std::string manifest;
  std::string data_file;
  for (const FoundFile& file : found.own) {
    if (!MayBeOfUser(file.type) || file.evidence == FileEvidence::kNone)
      continue;
    (file.type == FileType::kManifest ? manifest : data_file) = file.name;
  }
  // Tables and logs alone may be a user's files for an ingestion, or an
  // archive.
  return manifest.empty() && HasName(names, "LOCK") ? data_file : manifest;
}

}  // namespace lissom
