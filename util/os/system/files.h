// The calls on files that differ between systems. files_linux.cc has those of
// Linux. files_portable.cc has those of macOS, and the CMake option
// LISSOM_PORTABLE selects it on Linux, too.
//
// Like system calls, the functions return -1 and set errno if they fail, also
// for EINTR. EOPNOTSUPP means that the system or the file system lacks the
// call. Functions without a result are hints.
#ifndef LISSOM_UTIL_OS_SYSTEM_FILES_H_
#define LISSOM_UTIL_OS_SYSTEM_FILES_H_

#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <optional>

namespace lissom::sys {

#ifdef __APPLE__
// macOS refuses a longer read or write. Linux shortens it by itself.
inline constexpr size_t kMaxTransferBytes = INT_MAX;
inline timespec AccessTime(const struct stat& s) { return s.st_atimespec; }
inline timespec ModifyTime(const struct stat& s) { return s.st_mtimespec; }
inline timespec ChangeTime(const struct stat& s) { return s.st_ctimespec; }
#else
inline constexpr size_t kMaxTransferBytes = SIZE_MAX;
inline timespec AccessTime(const struct stat& s) { return s.st_atim; }
inline timespec ModifyTime(const struct stat& s) { return s.st_mtim; }
inline timespec ChangeTime(const struct stat& s) { return s.st_ctim; }
#endif

// Writes the beginning of the pieces with one call, and returns its length.
// Requires: count > 0, and the first piece is not empty.
template <size_t kMaxBytes = kMaxTransferBytes>
[[gnu::always_inline]] inline ssize_t WriteAt(int fd, const iovec* pieces,
                                              int count, off_t offset) {
  if constexpr (kMaxBytes != SIZE_MAX) {
    size_t bytes = pieces->iov_len;
    for (int i = 1; i < count; ++i) {
      bytes += pieces[i].iov_len;
      if (bytes > kMaxBytes) count = i;
    }
  }
  // The kernel has less to do for pwrite.
  return count == 1 ? ::pwrite(fd, pieces->iov_base,
                               std::min(pieces->iov_len, kMaxBytes), offset)
                    : ::pwritev(fd, pieces, count, offset);
}

namespace file {

// Makes a file or a directory durable. Never call fsync instead: on macOS it
// leaves the data in the drive's cache. Never repeat a failed sync either: the
// second may report success for pages that the first has lost.
int Sync(int fd);
// The same for a file's bytes and length, but perhaps not for its times.
int SyncData(int fd);
// The same for everything on the file system of `fd`.
int SyncFileSystem(int fd);
// Starts to write a range to the device.
void StartWriteBack(int fd, off_t offset, off_t size);
// Turns direct I/O on or off. With it, a write fails with EINVAL unless its
// memory, offset and length are aligned as the device requires.
int SetDirectIo(int fd, bool is_on);

// Makes a file without holes at least `size` bytes long, with disk space for
// all of them. After a failure it may keep some space until it is truncated.
int Reserve(int fd, off_t size);
// Gives an empty file one block of disk space, and leaves it empty.
int ReserveBlock(int fd);
// Frees the disk space of a range, which reads as zeros then. The file keeps
// its length. A range after its end only shows whether it can have holes.
int PunchHole(int fd, off_t offset, off_t size);
// What a user may still write to the file system. Nothing if that has no limit
// or is unknown.
std::optional<uint64_t> FreeBytes(int fd);
std::optional<uint64_t> FreeBytes(const char* path);

// pread, but only from the kernel's cache.
ssize_t ReadCached(int fd, void* to, size_t size, off_t offset);
// Starts to read a range into the kernel's cache.
void ReadAhead(int fd, off_t offset, int size);
// Keeps the kernel from reading ahead by itself.
void DisableReadAhead(int fd);

// fstatat, past the cache of a network file system if the system can do that.
// It may set only the device, the inode, the blocks and the times.
int StatAfresh(int directory, const char* name, struct stat* info);
// rename, but it fails with EEXIST if `to` exists.
int RenameToNew(const char* from, const char* to);

}  // namespace file

namespace mapping {

// Is the file system of `fd` known to need no new space for an overwrite?
bool OverwritesInPlace(int fd);
// Makes the pages of a shared mapping ready for stores, if the system can.
// False: a store would raise SIGBUS.
bool PrepareForStores(void* memory, size_t bytes);

}  // namespace mapping
}  // namespace lissom::sys

#endif  // LISSOM_UTIL_OS_SYSTEM_FILES_H_
