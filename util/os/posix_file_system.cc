// Opens, links, renames, removes and lists the machine's files. posix_file.cc
// reads and writes open files, and posix_file_lock.cc locks them.
#include "util/os/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/file_system.h"
#include "util/error.h"
#include "util/os/descriptor_retries.h"
#include "util/os/posix_descriptor.h"
#include "util/os/posix_file.h"
#include "util/os/posix_file_lock.h"
#include "util/os/posix_holes.h"
#include "util/os/system/files.h"

namespace lissom {
namespace {

constexpr mode_t kPrivateMode = 0600;

// Looks up paths from the working directory. The result of OpenDirectory looks
// up paths below that directory in the open directory instead.
class PosixFileSystem final : public FileSystem {
 public:
  explicit PosixFileSystem(mode_t mode) : mode_(mode) {}
  PosixFileSystem(mode_t mode, std::string root, Descriptor directory)
      : mode_(mode),
        root_(std::move(root)),
        owner_(std::make_shared<const Descriptor>(std::move(directory))),
        directory_(owner_) {
    while (root_.ends_with('/')) root_.pop_back();
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    // O_NONBLOCK: the call must not hang if the path is a FIFO.
    Descriptor file = Open(Find(path), O_RDONLY | O_NONBLOCK);
    if (!file.open()) return ErrnoError(errno, "open", path);
    struct stat info;
    if (::fstat(file.get(), &info) < 0) return ErrnoError(errno, "stat", path);
    if (!S_ISREG(info.st_mode)) {
      return CorruptionError(path, 0, "not a regular file");
    }
    // Reads of single blocks must not cause megabytes of read-ahead. Scans call
    // Prefetch.
    if (context.kind == IoContext::Kind::kTable &&
        context.priority == IoContext::Priority::kForeground) {
      sys::file::DisableReadAhead(file.get());
    }
    return NewPosixReader(path, std::move(file));
  }

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    // A log may be mapped, which needs both kinds of access.
    const int access =
        context.kind == IoContext::Kind::kWal ? O_RDWR : O_WRONLY;
    Descriptor file = Open(Find(path), access | O_CREAT | O_EXCL, mode_);
    if (!file.open()) return ErrnoError(errno, "create", path);
    if (mode_ != kPrivateMode)
      (void)::fchmod(file.get(), mode_);  // See Permit.
    return NewPosixWriter(path, std::move(file));
  }

  // A copy of the directory may have made a sparse file or a link of it.
  absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext& context) override {
    Descriptor file = Open(Find(path), O_WRONLY | O_NOFOLLOW | O_NONBLOCK);
    struct stat info;
    if (!file.open() || ::fstat(file.get(), &info) < 0 ||
        !S_ISREG(info.st_mode) || info.st_nlink > 1 ||
        !HasBlocksFor(info, info.st_size)) {
      return FileSystem::OpenReserve(path, context);
    }
    return NewPosixWriter(path, std::move(file));
  }

  absl::Status RemoveFile(const std::string& path, const IoContext&) override {
    const Place place = Find(path);
    return Result(::unlinkat(place.at(), place.name.c_str(), 0), "unlink",
                  path);
  }

  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext&) override {
    const Place old_place = Find(from);
    const Place place = Find(to);
    if (::renameat(old_place.at(), old_place.name.c_str(), place.at(),
                   place.name.c_str()) < 0) {
      return ErrnoError(errno, absl::StrCat("rename to ", to), from);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    const Place place = Find(path);
    struct stat info;
    if (::fstatat(place.at(), place.name.c_str(), &info, 0) < 0) {
      if (errno == ENOENT || errno == ENOTDIR) return FileInfo{};
      return ErrnoError(errno, "stat", path);
    }
    if (S_ISDIR(info.st_mode)) {
      return FileInfo{.type = FileInfo::Type::kDirectory};
    }
    if (!S_ISREG(info.st_mode)) return FileInfo{.type = FileInfo::Type::kOther};
    return FileInfo{.type = FileInfo::Type::kFile,
                    .size = static_cast<uint64_t>(info.st_size)};
  }

  absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) override {
    Descriptor file = Open(Find(path), O_RDONLY | O_DIRECTORY);
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(
        file.open() ? ::fdopendir(file.get()) : nullptr,
        [](DIR* open) { return ::closedir(open); });
    if (directory == nullptr) return ErrnoError(errno, "opendir", path);
    file.Release();
    std::vector<std::string> names;
    for (;;) {
      errno = 0;
      // Only this thread uses the stream.
      // NOLINTNEXTLINE(concurrency-mt-unsafe)
      const dirent* entry = ::readdir(directory.get());
      if (entry == nullptr) break;
      std::string name = entry->d_name;
      if (name != "." && name != "..") names.push_back(std::move(name));
    }
    if (errno != 0) return ErrnoError(errno, "readdir", path);
    return names;
  }

  absl::Status CreateDirectory(const std::string& path) override {
    // Those who may read the files may also enter the directory.
    const mode_t mode = mode_ | (mode_ & 0444) >> 2;
    const Place place = Find(path);
    if (::mkdirat(place.at(), place.name.c_str(), mode) < 0) {
      return ErrnoError(errno, "mkdir", path);
    }
    Permit(place, mode);
    return absl::OkStatus();
  }

  absl::Status RemoveDirectory(const std::string& path) override {
    Place place = Find(path);
    // rmdir does not accept ".", so this uses the path. If another directory is
    // there now, it is removed only if it is empty.
    if (place.name == ".") place = {.directory = nullptr, .name = path};
    return Result(::unlinkat(place.at(), place.name.c_str(), AT_REMOVEDIR),
                  "rmdir", path);
  }

  absl::Status SyncDirectory(const std::string& path) override {
    const Descriptor directory = Open(Find(path), O_RDONLY | O_DIRECTORY);
    if (!directory.open()) {
      // The process may not be allowed to read this directory, for example the
      // parent of the database's directory. Then sync the whole file system,
      // which includes the names in the directory.
      const int error = errno;
      const auto opened = directory_.lock();
      if (error != EACCES || opened == nullptr) {
        return ErrnoError(error, "open directory", path);
      }
      return Result(sys::file::SyncFileSystem(opened->get()), "syncfs", path);
    }
    int result = sys::file::Sync(directory.get());
    // Some file systems (vboxsf, some FUSE and network file systems) cannot
    // fsync a directory.
    if (result < 0 && (errno == EINVAL || errno == EBADF ||
                       errno == EOPNOTSUPP || errno == ENOSYS)) {
      result = sys::file::SyncFileSystem(directory.get());
    }
    return Result(result, "fsync", path);
  }

  absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) override {
    const Place place = Find(path);
    auto lock = LockPosixFile(path, place, Clock::System());
    if (lock.ok()) Permit(place, mode_);
    return lock;
  }

  bool MayBeLocked(const std::string& path) override {
    return MayPosixFileBeLocked(Find(path));
  }

  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    Descriptor directory = Open(Find(path), O_RDONLY | O_DIRECTORY);
    if (!directory.open()) return ErrnoError(errno, "open directory", path);
    return std::make_shared<PosixFileSystem>(mode_, path, std::move(directory));
  }

  std::optional<uint64_t> FreeBytes(const std::string& path) override {
    const Place place = Find(path);
    return place.directory == nullptr ? sys::file::FreeBytes(path.c_str())
                                      : sys::file::FreeBytes(place.at());
  }

  absl::Status SyncFile(const std::string& path, const IoContext&) override {
    const Descriptor file = Open(Find(path), O_RDONLY | O_NONBLOCK);
    if (!file.open()) return ErrnoError(errno, "open", path);
    return Result(sys::file::Sync(file.get()), "fsync", path);
  }

  absl::Status PunchHole(const std::string& path, uint64_t offset,
                         uint64_t size, const IoContext&) override {
    // The file behind a symbolic link has another name.
    const Descriptor file =
        Open(Find(path), O_WRONLY | O_NONBLOCK | O_NOFOLLOW);
    if (!file.open()) return ErrnoError(errno, "open", path);
    return PunchHoleIn(file, path, offset, size);
  }

  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext&) override {
    const Place old_place = Find(from);
    const Place place = Find(to);
    // If `from` is a symbolic link, link the file that it leads to. A second
    // name of the symbolic link would lead nowhere once that file is removed.
    if (::linkat(old_place.at(), old_place.name.c_str(), place.at(),
                 place.name.c_str(), AT_SYMLINK_FOLLOW) == 0) {
      Permit(place, mode_);
      return absl::OkStatus();
    }
    if (errno == EEXIST) return ErrnoError(EEXIST, "link", to);
    return ErrnoError(errno, absl::StrCat("link to ", to), from);
  }

  void CloseDirectory() {
    if (!is_closed_.exchange(true)) owner_.reset();
  }

 private:
  static absl::Status Result(int result, std::string_view call,
                             const std::string& path) {
    return result < 0 ? ErrnoError(errno, call, path) : absl::OkStatus();
  }

  // Adds the permissions that the umask has removed, or that a linked file
  // lacks. It removes none: the file may have other names, and a directory may
  // pass on its group. Errors are ignored, because some file systems have no
  // modes.
  void Permit(const Place& place, mode_t mode) const {
    if (mode_ == kPrivateMode) return;
    const char* const name = place.name.c_str();
    struct stat info;
    if (::fstatat(place.at(), name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
        !S_ISLNK(info.st_mode) && (info.st_mode & mode) != mode) {
      (void)::fchmodat(place.at(), name, (info.st_mode & 07777) | mode, 0);
    }
  }

  Place Find(const std::string& path) const {
    std::shared_ptr<const Descriptor> opened = directory_.lock();
    if (opened == nullptr || !path.starts_with(root_)) return {{}, path};
    std::string_view name = std::string_view(path).substr(root_.size());
    if (!name.empty() && name.front() != '/') return {{}, path};
    name.remove_prefix(std::min(name.find_first_not_of('/'), name.size()));
    return {std::move(opened), name.empty() ? "." : std::string(name)};
  }

  const mode_t mode_;
  // The path of the open directory, and the directory. Null: there is none.
  std::string root_;
  std::shared_ptr<const Descriptor> owner_;
  // Calls use this, and so need no mutex, which a fork could leave locked.
  const std::weak_ptr<const Descriptor> directory_;
  std::atomic<bool> is_closed_{
      false};  // The thread that sets it resets owner_.
};

}  // namespace

std::shared_ptr<FileSystem> FileSystem::Posix() {
  // It has no state, so each call returns a new one: no singleton is needed.
  return std::make_shared<PosixFileSystem>(kPrivateMode);
}

std::shared_ptr<FileSystem> PosixWithMode(int file_mode) {
  return WithDescriptorRetries(std::make_shared<PosixFileSystem>(
      IsFileMode(file_mode) ? static_cast<mode_t>(file_mode) : kPrivateMode));
}

std::string ResolvedPosixPath(const std::string& path) {
  const std::unique_ptr<char, decltype(&std::free)> resolved(
      ::realpath(path.c_str(), nullptr), &std::free);
  return resolved == nullptr ? path : resolved.get();
}

void ClosePosixDirectory(FileSystem& posix) {
  static_cast<PosixFileSystem&>(WithoutDescriptorRetries(posix))
      .CloseDirectory();
}

std::optional<int> ParseFileMode(std::string_view text) {
  int mode = 0;
  const char* const end = text.data() + text.size();
  if (std::from_chars(text.data(), end, mode, 8).ptr != end ||
      !IsFileMode(mode)) {
    return std::nullopt;
  }
  return mode;
}

}  // namespace lissom
