#include "src/tools/import/source_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <memory>
#include <string_view>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "lissom/file_system.h"
#include "util/hash.h"
#include "util/os/system/files.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// The number in a name such as "MANIFEST-000005" or "000012.sst".
std::optional<uint64_t> NumberInName(std::string_view name,
                                     std::string_view prefix,
                                     std::string_view suffix) {
  if (!name.starts_with(prefix)) return std::nullopt;
  uint64_t number = 0;
  const char* const end = name.data() + name.size();
  const auto parsed = std::from_chars(name.data() + prefix.size(), end, number);
  if (parsed.ec != std::errc() || std::string_view(parsed.ptr, end) != suffix) {
    return std::nullopt;
  }
  return number;
}

std::optional<uint64_t> TableNumber(std::string_view name) {
  for (const char* const suffix : {".sst", ".ldb", ".blob"}) {
    if (const auto number = NumberInName(name, "", suffix)) return number;
  }
  return std::nullopt;
}

using NamesByNumber = std::map<uint64_t, std::string>;

absl::StatusOr<NamesByNumber> ListNumbered(const std::string& directory,
                                           std::string_view prefix,
                                           std::string_view suffix) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          FileSystem::Posix()->ListDirectory(directory));
  NamesByNumber found;
  for (const std::string& name : names) {
    if (const auto number = NumberInName(name, prefix, suffix)) {
      found[*number] = name;
    }
  }
  return found;
}

absl::StatusOr<std::string> ReadWholeFile(const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          FileSystem::Posix()->OpenForRead(path, {}));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string text(size, '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          file->Read(0, text.size(), text.data(), {}));
  text.resize(bytes.size());
  return text;
}

bool IsDirectory(const std::string& path) {
  std::error_code ignored;  // Then it is none.
  return std::filesystem::is_directory(path, ignored);
}

absl::Status SourceInUse(const std::string& directory, const char* sign) {
  return absl::FailedPreconditionError(
      absl::StrCat(directory, ": ", sign,
                   "; stop the program that uses it, or import a checkpoint"));
}

// Asks for the lock without taking it.
bool IsLockedByAnother(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return false;
  struct flock lock = {};
  lock.l_type = F_RDLCK;
  lock.l_whence = SEEK_SET;
  const bool locked =
      ::fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  ::close(fd);
  return locked;
}

// Of the names, sizes and times of the files that a write changes.
uint64_t FingerprintOfDirectory(const std::string& directory) {
  const auto names = FileSystem::Posix()->ListDirectory(directory);
  if (!names.ok()) return 0;
  uint64_t sum = 0;  // A sum does not depend on the order of the names.
  for (const std::string& name : *names) {
    if (!name.starts_with("MANIFEST-") && !name.ends_with(".log")) continue;
    struct stat info = {};
    if (::stat(absl::StrCat(directory, "/", name).c_str(), &info) != 0)
      continue;
    const timespec time = sys::ModifyTime(info);
    sum += Hash64(absl::StrCat(name, " ", info.st_size, " ", time.tv_sec, " ",
                               time.tv_nsec));
  }
  return sum;
}

}  // namespace

absl::StatusOr<RecordedOptions> ReadRecordedOptions(
    const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const NamesByNumber names,
                          ListNumbered(directory, "OPTIONS-", ""));
  RecordedOptions options;
  for (auto file = names.rbegin(); file != names.rend(); ++file) {
    LISSOM_ASSIGN_OR_RETURN(
        const std::string text,
        ReadWholeFile(absl::StrCat(directory, "/", file->second)));
    options.Add(text);
  }
  return options;
}

absl::StatusOr<SourceFiles> SourceFiles::Read(
    const std::string& directory,
    const std::optional<std::string>& wal_directory, const TakeNote& note) {
  if (IsLockedByAnother(directory + "/LOCK")) {
    return SourceInUse(directory, "another process has it open");
  }
  SourceFiles files;
  files.directory_ = directory;
  files.fingerprint_ = FingerprintOfDirectory(directory);
  absl::Status status = files.ReadNames();
  if (status.ok()) status = files.FindWals(wal_directory, note);
  if (status.ok()) status = files.CheckLogs(note);
  // What looks like damage may be the work of a writer.
  LISSOM_RETURN_IF_ERROR(files.CheckUnchanged());
  LISSOM_RETURN_IF_ERROR(status);
  return files;
}

absl::Status SourceFiles::ReadNames() {
  if (IsDirectory(directory_)) {
    LISSOM_ASSIGN_OR_RETURN(options_, ReadRecordedOptions(directory_));
  }
  if (options_.pebble) {  // Its files have the same names, but other formats.
    return absl::FailedPreconditionError(
        directory_ +
        ": is a Pebble database, and that format is unsupported; let a program "
        "that uses Pebble write the entries for 'lissom load'");
  }
  const std::string current_path = directory_ + "/CURRENT";
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                          FileSystem::Posix()->GetFileInfo(current_path));
  std::string current;
  if (info.type == FileInfo::Type::kFile) {
    LISSOM_ASSIGN_OR_RETURN(current, ReadWholeFile(current_path));
  }
  if (info.type != FileInfo::Type::kFile || current.starts_with("lissom ")) {
    return absl::FailedPreconditionError(absl::StrCat(
        directory_, ": is not a RocksDB or LevelDB database (",
        current.empty() ? "there is no CURRENT" : "it is a lissom database",
        "); the new directory is the first argument, the source the second"));
  }
  if (!NumberInName(current, "MANIFEST-", "\n").has_value()) {
    return absl::DataLossError(current_path + ": does not name a manifest");
  }
  manifest_name_ = current.substr(0, current.size() - 1);
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          FileSystem::Posix()->ListDirectory(directory_));
  for (const std::string& name : names) {
    if (TableNumber(name).has_value()) tables_.push_back(name);
    if (name == "IDENTITY") has_identity_ = true;
    if (name == "LOCK") has_lock_ = true;
  }
  return absl::OkStatus();
}

absl::Status SourceFiles::FindWals(const std::optional<std::string>& given,
                                   const TakeNote& note) {
  LISSOM_ASSIGN_OR_RETURN(wals_, ListNumbered(directory_, "", ".log"));
  const std::string& recorded = options_.wal_directory;
  // A copy or a checkpoint has WALs of its own, but its OPTIONS file still
  // names those of the original.
  const std::string chosen = given.value_or(
      wals_.empty() && !recorded.empty() ? recorded : directory_);
  if (!IsDirectory(chosen)) {
    return absl::FailedPreconditionError(absl::StrCat(
        chosen, ": there is no such directory",
        given.has_value() ? ""
                          : ", but the OPTIONS file says that the WAL is "
                            "there; name its directory with --wal-dir"));
  }
  std::error_code ignored;  // Then they are different.
  if (!given.has_value() && IsDirectory(recorded) &&
      !std::filesystem::equivalent(recorded, directory_, ignored)) {
    LISSOM_ASSIGN_OR_RETURN(const NamesByNumber there,
                            ListNumbered(recorded, "", ".log"));
    // The WALs there may be those of the database of which this is a copy.
    if (!there.empty() && (!wals_.empty() || !has_lock_)) {
      return absl::FailedPreconditionError(absl::StrCat(
          directory_, ": its OPTIONS file names the WAL in ", recorded,
          ", which may belong to another copy of the database; choose with "
          "--wal-dir (a checkpoint needs its own directory)"));
    }
    if (chosen == recorded) {
      note(absl::StrCat("the WAL is read from ", chosen,
                        ", as the OPTIONS file says"));
    }
  }
  wal_directory_ = chosen;
  if (chosen != directory_) {
    fingerprint_ += FingerprintOfDirectory(chosen);
    LISSOM_ASSIGN_OR_RETURN(wals_, ListNumbered(chosen, "", ".log"));
  }
  // A checkpoint may have no WAL, but a database that was written to has one.
  if (wals_.empty() && has_lock_ && !given.has_value()) {
    return absl::FailedPreconditionError(absl::StrCat(
        chosen,
        ": has no WAL, so the latest changes may be missing; name the WAL's "
        "directory with --wal-dir, or this one if there is no WAL"));
  }
  return absl::OkStatus();
}

absl::Status SourceFiles::CheckLogs(const TakeNote& note) {
  LISSOM_ASSIGN_OR_RETURN(
      manifest_, ReadSourceManifest(directory_ + "/" + manifest_name_));
  for (const std::string& name : tables_) {
    if (TableNumber(name) < manifest_.next_file_number) continue;
    note(absl::StrCat(
        directory_, "/", name,
        " is newer than the manifest, and is left out; this is expected after "
        "a crash, but otherwise it means that the manifest is truncated"));
    break;
  }
  std::string torn;
  for (const auto& [number, name] : wals_) {
    const std::string path = absl::StrCat(wal_directory_, "/", name);
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                            FileSystem::Posix()->GetFileInfo(path));
    if (!torn.empty() && info.size > 0) {
      return absl::DataLossError(
          absl::StrCat(torn, ": its last record is incomplete, but ", name,
                       " has later ones; if a crash caused this, let the "
                       "database's own program recover it first"));
    }
    LISSOM_ASSIGN_OR_RETURN(const LogEnd end,
                            CheckSourceWal(path, number, &wal_content_));
    if (end == LogEnd::kTorn) torn = path;
    if (end == LogEnd::kClean) continue;
    note(absl::StrCat(
        path, " ends with an incomplete record, as ",
        end == LogEnd::kTorn ? "after a crash" : "a recycled WAL does",
        "; that is left out"));
  }
  return absl::OkStatus();
}

RocksDbVersion SourceFiles::needed_version() const {
  RocksDbVersion version = options_.version;
  // From this version on, tables may omit their timestamps. Earlier versions
  // would take the end of each key for one.
  if (!options_.present && manifest_.has_timestamps) version = {8, 5};
  return std::max(version, wal_content_.needed_version);
}

absl::Status SourceFiles::Mirror(const std::string& path) const {
  namespace fs = std::filesystem;
  LISSOM_RETURN_IF_ERROR(FileSystem::Posix()->CreateDirectory(path));
  std::error_code error;
  const auto failed = [&](const char* verb, const fs::path& file) {
    return absl::InternalError(absl::StrCat("cannot ", verb, " ", file.string(),
                                            " into ", path, ": ",
                                            error.message()));
  };
  const fs::path source = fs::canonical(directory_, error);
  if (error) return failed("link", directory_);
  for (const std::string& name : tables_) {
    // LevelDB would use such a number again, and write through the link.
    if (is_leveldb() && TableNumber(name) >= manifest_.next_file_number) {
      continue;
    }
    fs::create_symlink(source / name, fs::path(path) / name, error);
    if (error) return failed("link", source / name);
  }
  std::vector<fs::path> copied = {source / "CURRENT", source / manifest_name_};
  for (const auto& [number, name] : wals_) {
    copied.push_back(fs::path(wal_directory_) / name);
  }
  for (const fs::path& file : copied) {
    fs::copy_file(file, path / file.filename(), error);
    if (error) return failed("copy", file);
  }
  return absl::OkStatus();
}

uint64_t SourceFiles::Fingerprint() const {
  const bool apart = !wal_directory_.empty() && wal_directory_ != directory_;
  return FingerprintOfDirectory(directory_) +
         (apart ? FingerprintOfDirectory(wal_directory_) : 0);
}

absl::Status SourceFiles::CheckUnchanged() const {
  if (Fingerprint() == fingerprint_) return absl::OkStatus();
  return SourceInUse(directory_, "it was changed during the import");
}

}  // namespace lissom::tools
