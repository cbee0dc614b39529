#include "src/rocksdb/open/directories.h"

#include <filesystem>
#include <optional>
#include <system_error>
#include <typeinfo>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "lissom/db.h"
#include "lissom/status.h"
#include "src/rocksdb/environment.h"
#include "src/rocksdb/errors.h"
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

}  // namespace

std::shared_ptr<FileSystem> WithFileMode(std::shared_ptr<FileSystem> files,
                                         bool must_be_valid) {
  const std::string text = ValueOfVariable(kFileModeVariable);
  if (text.empty()) return files;
  const std::shared_ptr<FileSystem> posix =
      WithDescriptorRetries(FileSystem::Posix());
  const FileSystem& given = *files;
  const FileSystem& of_machine = *posix;
  if (typeid(given) != typeid(of_machine)) return files;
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
