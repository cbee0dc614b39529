// The portable path, which macOS uses. Beyond POSIX it needs the few calls at
// the top of this file. On Linux they have substitutes that can do no more than
// Apple's, so that the tests run all the code below them.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __APPLE__
#include <sys/mount.h>
#else
#include <sys/vfs.h>
#endif

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "util/os/system/files.h"

namespace lissom::sys::file {
namespace {

int Fail(int error) {
  errno = error;
  return -1;
}

}  // namespace

#ifdef __APPLE__
namespace {

// Its file systems have two more errors for a call that they lack.
int Normalized(int result) {
  if (result != -1) return 0;
  return Fail(errno == ENOTSUP || errno == ENOTTY ? EOPNOTSUPP : errno);
}

int SyncAndFlushDrive(int fd) { return Normalized(::fcntl(fd, F_FULLFSYNC)); }

// Adds disk space after the file's end, and leaves its length as it is.
int Preallocate(int fd, off_t /*end*/, off_t bytes) {
  fstore_t space = {};
  // Without the first flag, the call succeeds with less than it was asked for.
  space.fst_flags = F_ALLOCATEALL | F_ALLOCATEPERSIST;
  space.fst_posmode = F_PEOFPOSMODE;
  space.fst_length = bytes;
  return Normalized(::fcntl(fd, F_PREALLOCATE, &space));
}

// Requires: the range consists of whole blocks.
int FreeBlocks(int fd, off_t offset, off_t size) {
  fpunchhole_t hole = {};
  hole.fp_offset = offset;
  hole.fp_length = size;
  return Normalized(::fcntl(fd, F_PUNCHHOLE, &hole));
}

}  // namespace

int SyncFileSystem(int fd) {
  // It returns its error, and does not set errno.
  const int error =
      ::fsync_volume_np(fd, SYNC_VOLUME_FULLSYNC | SYNC_VOLUME_WAIT);
  return error > 0 ? Fail(error) : error;
}

void ReadAhead(int fd, off_t offset, int size) {
  radvisory range = {.ra_offset = offset, .ra_count = size};
  (void)::fcntl(fd, F_RDADVISE, &range);
}

void DisableReadAhead(int fd) { (void)::fcntl(fd, F_RDAHEAD, 0); }

int RenameToNew(const char* from, const char* to) {
  return Normalized(::renamex_np(from, to, RENAME_EXCL));
}

#else
namespace {

int SyncAndFlushDrive(int fd) { return ::fsync(fd); }

int Preallocate(int fd, off_t end, off_t bytes) {
  return ::fallocate(fd, FALLOC_FL_KEEP_SIZE, end, bytes);
}

int FreeBlocks(int fd, off_t offset, off_t size) {
  constexpr off_t kMinBlockBytes = 512;
  if ((offset | size) % kMinBlockBytes != 0) return Fail(EINVAL);
  return ::fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset,
                     size);
}

}  // namespace

int SyncFileSystem(int fd) { return ::syncfs(fd); }

void ReadAhead(int fd, off_t offset, int size) {
  (void)::posix_fadvise(fd, offset, size, POSIX_FADV_WILLNEED);
}

void DisableReadAhead(int fd) {
  (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
}

int RenameToNew(const char*, const char*) { return Fail(EOPNOTSUPP); }

#endif

namespace {

int WriteZeros(int fd, off_t begin, off_t end) {
  static constexpr char kZeros[4096] = {};
  while (begin < end) {
    const size_t size =
        std::min(static_cast<size_t>(end - begin), sizeof kZeros);
    const ssize_t written = ::pwrite(fd, kZeros, size, begin);
    if (written <= 0) return Fail(written < 0 ? errno : EIO);
    begin += written;
  }
  return 0;
}

// Not statvfs, whose counts have only 32 bits on macOS.
std::optional<uint64_t> FreeBytesOf(const struct statfs& info) {
  if (info.f_blocks == 0) return std::nullopt;
  return uint64_t{info.f_bavail} * static_cast<uint64_t>(info.f_bsize);
}

}  // namespace

int Sync(int fd) {
  if (SyncAndFlushDrive(fd) == 0) return 0;
  // Some network file systems have only fsync. After any other error, its
  // success would hide that pages were lost.
  return errno == EOPNOTSUPP || errno == EINVAL ? ::fsync(fd) : -1;
}

int SyncData(int fd) { return Sync(fd); }

void StartWriteBack(int, off_t, off_t) {}

int SetDirectIo(int, bool) { return Fail(EOPNOTSUPP); }

int Reserve(int fd, off_t size) {
  struct stat info;
  if (::fstat(fd, &info) < 0) return -1;
  if (size <= info.st_size) return 0;
  // ftruncate alone would make a hole, which takes no space.
  if (Preallocate(fd, info.st_size, size - info.st_size) < 0) return -1;
  return ::ftruncate(fd, size);
}

int ReserveBlock(int fd) { return Preallocate(fd, 0, 1); }

int PunchHole(int fd, off_t offset, off_t size) {
  if (offset < 0 || size <= 0) return Fail(EINVAL);
  struct stat info;
  struct statfs disk;
  if (::fstat(fd, &info) < 0 || ::fstatfs(fd, &disk) < 0) return -1;
  const off_t block = std::max<off_t>(static_cast<off_t>(disk.f_bsize), 1);
  const auto round_up = [&](off_t n) {
    return (n + block - 1) / block * block;
  };
  const off_t begin = std::min(offset, info.st_size);
  const off_t end = begin + std::min(size, info.st_size - begin);
  const off_t blocks_begin = round_up(begin);
  const off_t blocks_end = end / block * block;
  if (blocks_begin >= blocks_end) {
    // Nothing can be freed. The block after the end shows whether holes work.
    if (FreeBlocks(fd, round_up(info.st_size), block) < 0) return -1;
    return WriteZeros(fd, begin, end);
  }
  // The blocks go first, because an overwrite may need space.
  if (FreeBlocks(fd, blocks_begin, blocks_end - blocks_begin) < 0 ||
      WriteZeros(fd, begin, blocks_begin) < 0) {
    return -1;
  }
  return WriteZeros(fd, blocks_end, end);
}

std::optional<uint64_t> FreeBytes(int fd) {
  struct statfs info;
  return ::fstatfs(fd, &info) < 0 ? std::nullopt : FreeBytesOf(info);
}

std::optional<uint64_t> FreeBytes(const char* path) {
  struct statfs info;
  return ::statfs(path, &info) < 0 ? std::nullopt : FreeBytesOf(info);
}

ssize_t ReadCached(int, void*, size_t, off_t) { return Fail(EOPNOTSUPP); }

int StatAfresh(int directory, const char* name, struct stat* info) {
  return ::fstatat(directory, name, info, 0);
}

}  // namespace lissom::sys::file

namespace lissom::sys::mapping {

// APFS copies a block that a snapshot or a clone shares.
bool OverwritesInPlace(int) { return false; }
bool PrepareForStores(void*, size_t) { return true; }

}  // namespace lissom::sys::mapping
