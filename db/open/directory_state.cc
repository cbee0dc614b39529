#include "db/open/directory_state.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/options_heading.h"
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
      "#.ldb", "#.sst", "#.log", "#.blob", "#.dbtmp", "CURRENT.*", "IDENTITY",
      "LOG.old.*", "MANIFEST-*", "OPTIONS-*", "marker.manifest.*",
      // LMDB, MDBX, Badger, WiredTiger and Berkeley DB.
      "data.mdb", "lock.mdb", "mdbx.dat", "#.vlog", "KEYREGISTRY",
      "WiredTiger*", "__db.*",
      // PostgreSQL, MySQL, SQLite and Redis.
      "PG_VERSION", "ibdata1", "*.sqlite", "*.sqlite3", "*.rdb", "*.aof",
      "appendonlydir",
      // lissom's backups, and an import or a restore that has not ended.
      "backup-tables", "unfinished-import", "lissom-restoring"};
  return std::any_of(std::begin(kPatterns), std::end(kPatterns),
                     [name](std::string_view pattern) {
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

enum class Author { kUnknown, kLissom, kOther };

// Logs and manifests begin with eight bytes that say what they are, and tables
// end with them (FORMAT.md). A crash may leave a file without them.
absl::StatusOr<Author> AuthorOf(FileSystem& files, const std::string& path,
                                bool is_table) {
  constexpr std::string_view kLissom = "lissom";
  constexpr std::string_view kRocksDbTable = "\xf7\xcf\xf4\x85\xb7\x41\xe2\x88";
  constexpr std::string_view kLevelDbTable = "\x57\xfb\x80\x8b\x24\x75\x47\xdb";
  std::array<char, 8> scratch{};
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return Author::kUnknown;
  if (info.type != FileInfo::Type::kFile) return Author::kOther;
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, {}));
  const uint64_t offset =
      is_table && info.size > scratch.size() ? info.size - scratch.size() : 0;
  LISSOM_ASSIGN_OR_RETURN(
      const std::string_view magic,
      file->Read(offset, scratch.size(), scratch.data(), {}));
  if (magic == "lissomwl" || magic == "lissommf" || magic == "lissomtb") {
    return Author::kLissom;
  }
  if (is_table) {
    const bool is_known = magic == kRocksDbTable || magic == kLevelDbTable;
    return is_known ? Author::kOther : Author::kUnknown;
  }
  const std::string_view written =
      magic.substr(0, magic.find_last_not_of('\0') + 1);
  return kLissom.starts_with(written.substr(0, kLissom.size()))
             ? Author::kUnknown
             : Author::kOther;
}

}  // namespace

absl::StatusOr<DirectoryState> InspectDirectory(FileSystem& files,
                                                const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(directory));
  if (info.type == FileInfo::Type::kAbsent) return DirectoryState::kAbsent;
  if (info.type != FileInfo::Type::kDirectory) {
    return PathError(ErrorKind::kForeignFiles, directory,
                     "exists and is not a directory");
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(directory));
  std::string ours;
  bool is_shared = false;
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (!file.has_value()) {
      // Destroy leaves what a repair has put aside in "lost".
      is_shared = is_shared || (name != "lost+found" && name != "lost");
    } else if (file->type == FileType::kCurrent) {
      return DirectoryState::kDatabase;
    } else if (!MayBeUnfinishedCreation(*file)) {
      ours = name;
    }
  }
  if (!ours.empty()) {
    return MissingFileError(CurrentFileName(directory),
                            absl::StrCat("the file is gone, but ", ours,
                                         " of a database is there"));
  }
  if (!is_shared) return DirectoryState::kEmpty;
  LISSOM_ASSIGN_OR_RETURN(const std::string obstacle,
                          FindObstacle(files, directory, names));
  if (obstacle.empty()) return DirectoryState::kEmpty;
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
  std::string manifest;
  std::string data_file;
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (!file.has_value() ||
        (file->type != FileType::kManifest && file->type != FileType::kWal &&
         file->type != FileType::kTable)) {
      continue;
    }
    LISSOM_ASSIGN_OR_RETURN(const Author author,
                            AuthorOf(files, absl::StrCat(directory, "/", name),
                                     file->type == FileType::kTable));
    if (author == Author::kLissom) {
      (file->type == FileType::kManifest ? manifest : data_file) = name;
    }
    if (author != Author::kOther) continue;
    return PathError(
        ErrorKind::kForeignFiles, directory,
        absl::StrCat("is not a lissom database (", name, " is not lissom's)"));
  }
  // Tables and logs alone may be a user's files for an ingestion, or an
  // archive.
  const bool was_opened =
      std::find(names.begin(), names.end(), "LOCK") != names.end();
  return manifest.empty() && was_opened ? data_file : manifest;
}

}  // namespace lissom
