#include "src/rocksdb/open/directories.h"

#include <sys/stat.h>

#include <climits>
#include <filesystem>
#include <optional>
#include <system_error>
#include <typeinfo>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "db/bindings.h"
#include "lissom/db.h"
#include "lissom/status.h"
#include "src/rocksdb/environment.h"
#include "src/rocksdb/errors.h"
#include "src/rocksdb/options/options.h"
#include "util/os/descriptor_retries.h"
#include "util/os/posix_file_system.h"

namespace lissom::rocksdb_c {
namespace {

bool IsForeign(const absl::Status& status) {
  return HasKind(status, ErrorKind::kForeignFiles);
}

bool HasCurrentFile(FileSystem& files, const std::string& path) {
  return Check(files.GetFileInfo(path)).type == FileInfo::Type::kDirectory &&
         Exists(files, path + "/CURRENT");
}

// Returns the file system on which `path` is, or would be created.
std::optional<dev_t> DeviceOf(const std::string& path) {
  std::error_code ignored;  // The path is then empty.
  std::filesystem::path at = std::filesystem::absolute(path, ignored);
  struct stat info = {};
  for (; stat(at.c_str(), &info) != 0; at = at.parent_path()) {
    if (!at.has_relative_path()) return std::nullopt;
  }
  return info.st_dev;
}

}  // namespace

bool IsOfMachine(const FileSystem& files) {
  const std::shared_ptr<FileSystem> posix =
      WithDescriptorRetries(FileSystem::Posix());
  const FileSystem& of_machine = *posix;
  return typeid(files) == typeid(of_machine);
}

void CheckOneFileSystem(const rocksdb_options_t& options,
                        const std::string& database) {
  const auto check = [&](const char* option, const std::string& path) {
    if (path.empty() || DeviceOf(path) == DeviceOf(database)) return;
    Refuse(absl::StrCat(option,
                        " on another file system than the database: ", path));
  };
  if (const auto wal_dir = options.tuning_values.find("wal_dir");
      wal_dir != options.tuning_values.end()) {
    check("wal_dir", wal_dir->second);
  }
  for (const std::string& path : options.db_paths) check("db_paths", path);
  for (const std::string& path : options.cf_paths) check("cf_paths", path);
}

void ApplyWalTtl(const rocksdb_options_t& options, const std::string& path,
                 DB& db) {
  if (options.WAL_ttl_seconds == 0 || !IsOfMachine(*options.files)) return;
  const auto is_too_old = [directory = std::filesystem::absolute(path).string(),
                           ttl = options.WAL_ttl_seconds](uint64_t number) {
    char name[PATH_MAX];  // This function must not throw std::bad_alloc.
    absl::SNPrintF(name, sizeof name, "%s/%06d.log", directory, number);
    struct stat info = {};
    if (stat(name, &info) != 0) return false;
    const int64_t age = absl::ToUnixSeconds(absl::Now()) - info.st_mtime;
    return std::cmp_greater(age, ttl);
  };
  bindings::LimitAgeOfKeptLogs(db, is_too_old);
}

std::shared_ptr<FileSystem> WithFileMode(std::shared_ptr<FileSystem> files,
                                         bool must_be_valid) {
  const std::string text = ValueOfVariable(kFileModeVariable);
  if (text.empty() || !IsOfMachine(*files)) return files;
  const std::optional<int> mode = ParseFileMode(text);
  if (mode.has_value()) return PosixWithMode(*mode);
  if (!must_be_valid) return files;
  Reject(absl::StrCat(kFileModeVariable, " cannot be '", text, "': give ",
                      kFileModeRule));
}

std::string LogPathIn(const std::string& directory,
                      const std::string& database) {
  std::error_code ignored;  // The name is then empty.
  std::string name = std::filesystem::absolute(database, ignored).string();
  name.erase(0, 1);
  for (char& c : name) {
    if (!absl::ascii_isalnum(c) && c != '-' && c != '.') c = '_';
  }
  return directory + "/" + name + "_LOG";
}

bool Exists(FileSystem& files, const std::string& path) {
  return Check(files.GetFileInfo(path)).type != FileInfo::Type::kAbsent;
}

void CreateParents(FileSystem& files, const std::string& path) {
  std::string above = path.starts_with('/') ? "/" : ".";
  // `path` itself is not among them, even if it ends with a slash.
  for (size_t end = path.find('/', 1);
       end < path.find_last_not_of('/') && end != std::string::npos;
       end = path.find('/', end + 1)) {
    const std::string parent = path.substr(0, end);
    // It may exist. Any other error shows when `path` is used.
    if (files.CreateDirectory(parent).ok()) {
      files.SyncDirectory(above).IgnoreError();  // It may not be readable.
    }
    above = parent;
  }
}

void CreateDirectoryIfMissing(FileSystem& files, const std::string& path) {
  CreateParents(files, path);
  if (Check(files.GetFileInfo(path)).type != FileInfo::Type::kDirectory) {
    Check(files.CreateDirectory(path));
  }
}

std::shared_ptr<FileSystem> OpenedOrSame(
    const std::shared_ptr<FileSystem>& files, const std::string& path) {
  auto opened = files->OpenDirectory(path);
  return opened.ok() && *opened != nullptr ? *std::move(opened) : files;
}

bool HasDatabase(const Options& options, const std::string& path) {
  if (!HasCurrentFile(*options.file_system, path)) return false;
  const absl::Status status = DB::ListColumnFamilies(options, path).status();
  if (IsForeign(status)) Throw(status);
  return true;
}

bool LacksDatabase(const Options& options, const std::string& path) {
  if (HasCurrentFile(*options.file_system, path)) return false;
  const absl::Status status = DB::ListColumnFamilies(options, path).status();
  return IsForeign(status) || HasKind(status, ErrorKind::kNoDatabase);
}

}  // namespace lissom::rocksdb_c
