#include "util/os/posix_holes.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <string_view>

#include "util/error.h"
#include "util/hash.h"
#include "util/os/system/files.h"

namespace lissom {
namespace {

// Never 0, because a lock of the length 0 reaches to the end.
off_t ByteOfName(std::string_view path) {
  return static_cast<off_t>(Hash64(path.substr(path.rfind('/') + 1)) >> 2) + 1;
}

bool LockBytes(const Descriptor& file, short type, off_t start, off_t length) {
  struct flock range = {};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = start;
  range.l_len = length;
  return ::fcntl(file.get(), F_OFD_SETLK, &range) == 0;
}

bool IsLockedByOthers(int error) { return error == EAGAIN || error == EACCES; }

absl::Status LockAndPunch(const Descriptor& file, const std::string& path,
                          uint64_t offset, uint64_t size) {
  const off_t own = ByteOfName(path);
  if (!LockBytes(file, F_WRLCK, 0, own) ||
      !LockBytes(file, F_WRLCK, own + 1, 0)) {
    return IsLockedByOthers(errno)
               ? absl::UnavailableError(path + ": is open under another name")
               : ErrnoError(errno, "lock", path);
  }
  const int result = RetryInterrupted([&] {
    return sys::file::PunchHole(file.get(), static_cast<off_t>(offset),
                                static_cast<off_t>(size));
  });
  if (result == 0) return absl::OkStatus();
  return errno == EOPNOTSUPP
             ? absl::UnimplementedError(
                   path + ": the file system does not support punching holes")
             : ErrnoError(errno, "punch a hole", path, offset);
}

}  // namespace

// If a hole is being punched, `path` is no name of the file any more. The
// caller must look for that anyway, because the hole may have been punched
// already.
bool PreventHolesIn(const Descriptor& file, const std::string& path) {
  return LockBytes(file, F_RDLCK, ByteOfName(path), 1) ||
         IsLockedByOthers(errno);
}

absl::Status PunchHoleIn(const Descriptor& file, const std::string& path,
                         uint64_t offset, uint64_t size) {
  struct stat info;
  if (::fstat(file.get(), &info) < 0) return ErrnoError(errno, "stat", path);
  if (info.st_nlink > 1) {
    return absl::UnavailableError(path + ": has another hard link");
  }
  absl::Status status = LockAndPunch(file, path, offset, size);
  LockBytes(file, F_UNLCK, 0, 0);  // A forked child may share the descriptor.
  return status;
}

}  // namespace lissom
