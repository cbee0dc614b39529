// The calls of Linux. musl 1.2.3 has no functions and constants for preadv2,
// statx and renameat2, so these go through syscall.
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>
#ifndef STATX_BASIC_STATS  // Otherwise the C library has its own struct statx.
#include <linux/stat.h>
#endif

#include <algorithm>
#include <cerrno>

#include "util/os/system/files.h"

namespace lissom::sys::file {
namespace {

std::optional<uint64_t> FreeBytesOf(const struct statvfs& info) {
  if (info.f_blocks == 0) return std::nullopt;
  // Not f_bfree: it also counts blocks that ext4 gives to no user, not even
  // root.
  return uint64_t{info.f_bavail} * info.f_frsize;
}

timespec TimeOf(const statx_timestamp& stamp) {
  timespec time = {};
  time.tv_sec = static_cast<time_t>(stamp.tv_sec);
  time.tv_nsec = static_cast<decltype(time.tv_nsec)>(stamp.tv_nsec);
  return time;
}

}  // namespace

int Sync(int fd) { return ::fsync(fd); }
int SyncData(int fd) { return ::fdatasync(fd); }
int SyncFileSystem(int fd) { return ::syncfs(fd); }

void StartWriteBack(int fd, off_t offset, off_t size) {
  (void)::sync_file_range(fd, offset, size, SYNC_FILE_RANGE_WRITE);
}

int SetDirectIo(int fd, bool is_on) {
  const int flags = ::fcntl(fd, F_GETFL);
  if (flags < 0) return -1;
  return ::fcntl(fd, F_SETFL, is_on ? flags | O_DIRECT : flags & ~O_DIRECT);
}

// XFS wants free space for the whole range, even where that has blocks. Btrfs
// frees an extent only as a whole, so there they are kept short.
int Reserve(int fd, off_t size) {
  struct stat info;
  struct statfs disk = {};
  if (::fstat(fd, &info) < 0) return -1;
  (void)::fstatfs(fd, &disk);
  const off_t step = static_cast<uint32_t>(disk.f_type) == BTRFS_SUPER_MAGIC
                         ? 128 << 10
                         : size;
  for (off_t at = info.st_size; at < size; at += step) {
    if (::fallocate(fd, 0, at, std::min(step, size - at)) < 0) return -1;
  }
  return 0;
}

int ReserveBlock(int fd) { return ::fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, 1); }

int PunchHole(int fd, off_t offset, off_t size) {
  return ::fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset,
                     size);
}

std::optional<uint64_t> FreeBytes(int fd) {
  struct statvfs info;
  return ::fstatvfs(fd, &info) < 0 ? std::nullopt : FreeBytesOf(info);
}

std::optional<uint64_t> FreeBytes(const char* path) {
  struct statvfs info;
  return ::statvfs(path, &info) < 0 ? std::nullopt : FreeBytesOf(info);
}

ssize_t ReadCached(int fd, void* to, size_t size, off_t offset) {
  constexpr long kNoWait = 8;  // RWF_NOWAIT
  const iovec piece = {.iov_base = to, .iov_len = size};
  // The offset takes two arguments. A 64-bit kernel ignores the second.
  return ::syscall(SYS_preadv2, long{fd}, &piece, 1L, static_cast<long>(offset),
                   static_cast<long>(int64_t{offset} >> 32), kNoWait);
}

void ReadAhead(int fd, off_t offset, int size) {
  (void)::posix_fadvise(fd, offset, size, POSIX_FADV_WILLNEED);
}

void DisableReadAhead(int fd) {
  (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
}

int StatAfresh(int directory, const char* name, struct stat* info) {
  constexpr long kForceSync = 0x2000;  // AT_STATX_FORCE_SYNC
  struct statx fresh = {};
  if (::syscall(SYS_statx, long{directory}, name, kForceSync,
                long{STATX_BASIC_STATS}, &fresh) < 0) {
    // Old kernels and some sandboxes refuse statx.
    return ::fstatat(directory, name, info, 0);
  }
  *info = {};
  info->st_dev = makedev(fresh.stx_dev_major, fresh.stx_dev_minor);
  info->st_ino = static_cast<ino_t>(fresh.stx_ino);
  info->st_blocks = static_cast<blkcnt_t>(fresh.stx_blocks);
  info->st_atim = TimeOf(fresh.stx_atime);
  info->st_mtim = TimeOf(fresh.stx_mtime);
  info->st_ctim = TimeOf(fresh.stx_ctime);
  return 0;
}

int RenameToNew(const char* from, const char* to) {
  constexpr long kNoReplace = 1;  // RENAME_NOREPLACE
  return static_cast<int>(::syscall(SYS_renameat2, long{AT_FDCWD}, from,
                                    long{AT_FDCWD}, to, kNoReplace));
}

}  // namespace lissom::sys::file

namespace lissom::sys::mapping {

bool OverwritesInPlace(int fd) {
  // Older kernels do not have it in linux/magic.h.
  constexpr int kXfsMagic = 0x58465342;
  struct statfs info;
  return ::fstatfs(fd, &info) == 0 &&
         (info.f_type == EXT4_SUPER_MAGIC || info.f_type == kXfsMagic ||
          info.f_type == TMPFS_MAGIC);
}

bool PrepareForStores(void* memory, size_t bytes) {
  // MADV_POPULATE_WRITE, which older headers and kernels (before 5.14) lack.
  constexpr int kPopulateWrite = 23;
  return ::madvise(memory, bytes, kPopulateWrite) == 0 || errno == EINVAL;
}

}  // namespace lissom::sys::mapping
