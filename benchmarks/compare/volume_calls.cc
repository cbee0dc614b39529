#include "benchmarks/compare/volume_calls.h"

#include <dlfcn.h>
#include <sys/types.h>
#include <sys/uio.h>

#include <atomic>
#include <cstddef>

#include "benchmarks/compare/volume.h"

namespace lissom::bench {
namespace {

// They are never destroyed, because an engine's background threads can be in
// the middle of a call when the emulation is turned off.
constinit Volume volume;
constinit std::atomic<bool> is_emulated = false;
constinit thread_local VolumeUser volume_user;

// Returns the C library's function with this name, and the type of `ours`.
template <typename Function>
Function* Original(Function* /*ours*/, const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

ssize_t AfterWrite(ssize_t result) {
  if (is_emulated && result > 0) {
    volume.Write(volume_user, static_cast<uint64_t>(result));
  }
  return result;
}

ssize_t AfterRead(int fd, int64_t offset, ssize_t result) {
  if (is_emulated && result > 0) {
    volume.Read(volume_user, fd, static_cast<uint64_t>(offset),
                static_cast<uint64_t>(result));
  }
  return result;
}

int SyncOrEmulate(int (*original)(int), int fd) {
  if (!is_emulated) return original(fd);
  volume.Sync(volume_user);
  return 0;
}

}  // namespace

EmulatedVolume::EmulatedVolume() : written_before_(volume.written_bytes()) {
  is_emulated = true;
}

EmulatedVolume::~EmulatedVolume() { is_emulated = false; }

uint64_t EmulatedVolume::WrittenBytes() const {
  return volume.written_bytes() - written_before_;
}

// The labels give the functions their names for the linker. Definitions under
// those names would conflict with the C library's headers, which rename or wrap
// some of them, depending on _FILE_OFFSET_BITS and _FORTIFY_SOURCE.
#pragma GCC visibility push(default)
ssize_t VolumeWrite(int, const void*, size_t) __asm__("write");
ssize_t VolumePwrite(int, const void*, size_t, long) __asm__("pwrite");
ssize_t VolumePwrite64(int, const void*, size_t, int64_t) __asm__("pwrite64");
ssize_t VolumePwritev(int, const iovec*, int, long) __asm__("pwritev");
ssize_t VolumePwritev64(int, const iovec*, int, int64_t) __asm__("pwritev64");
ssize_t VolumePread(int, void*, size_t, long) __asm__("pread");
ssize_t VolumePread64(int, void*, size_t, int64_t) __asm__("pread64");
int VolumeFsync(int) __asm__("fsync");
int VolumeFdatasync(int) __asm__("fdatasync");
int VolumeSyncfs(int) __asm__("syncfs");
int VolumeSyncFileRange(int, int64_t, int64_t,
                        unsigned) __asm__("sync_file_range");
#pragma GCC visibility pop

ssize_t VolumeWrite(int fd, const void* from, size_t size) {
  static auto* const original = Original(VolumeWrite, "write");
  return AfterWrite(original(fd, from, size));
}

ssize_t VolumePwrite(int fd, const void* from, size_t size, long offset) {
  static auto* const original = Original(VolumePwrite, "pwrite");
  return AfterWrite(original(fd, from, size, offset));
}

ssize_t VolumePwrite64(int fd, const void* from, size_t size, int64_t offset) {
  static auto* const original = Original(VolumePwrite64, "pwrite64");
  return AfterWrite(original(fd, from, size, offset));
}

ssize_t VolumePwritev(int fd, const iovec* pieces, int count, long offset) {
  static auto* const original = Original(VolumePwritev, "pwritev");
  return AfterWrite(original(fd, pieces, count, offset));
}

ssize_t VolumePwritev64(int fd, const iovec* pieces, int count,
                        int64_t offset) {
  static auto* const original = Original(VolumePwritev64, "pwritev64");
  return AfterWrite(original(fd, pieces, count, offset));
}

ssize_t VolumePread(int fd, void* to, size_t size, long offset) {
  static auto* const original = Original(VolumePread, "pread");
  return AfterRead(fd, offset, original(fd, to, size, offset));
}

ssize_t VolumePread64(int fd, void* to, size_t size, int64_t offset) {
  static auto* const original = Original(VolumePread64, "pread64");
  return AfterRead(fd, offset, original(fd, to, size, offset));
}

int VolumeFsync(int fd) {
  static auto* const original = Original(VolumeFsync, "fsync");
  return SyncOrEmulate(original, fd);
}

int VolumeFdatasync(int fd) {
  static auto* const original = Original(VolumeFdatasync, "fdatasync");
  return SyncOrEmulate(original, fd);
}

int VolumeSyncfs(int fd) {
  static auto* const original = Original(VolumeSyncfs, "syncfs");
  return SyncOrEmulate(original, fd);
}

// The volume starts to transfer bytes without being asked, and the real disk
// must not delay the caller.
int VolumeSyncFileRange(int fd, int64_t offset, int64_t size, unsigned flags) {
  static auto* const original =
      Original(VolumeSyncFileRange, "sync_file_range");
  return is_emulated ? 0 : original(fd, offset, size, flags);
}

}  // namespace lissom::bench
