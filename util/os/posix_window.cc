#include "util/os/posix_window.h"

#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>

#include <cerrno>

namespace lissom {

bool FileWindow::IsSafeFor(int fd) {
  struct statfs info;
  return ::fstatfs(fd, &info) == 0 &&
         (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC ||
          info.f_type == TMPFS_MAGIC);
}

void FileWindow::Map(int fd, uint64_t end) {
  // MADV_POPULATE_WRITE, which older headers and kernels (before 5.14) lack.
  constexpr int kPopulateWrite = 23;
  Unmap();
  end_ = end;
  void* const memory =
      ::mmap(nullptr, length(), PROT_READ | PROT_WRITE, MAP_SHARED, fd,
             static_cast<off_t>(end - length()));
  if (memory == MAP_FAILED) {
    end_ = 0;
    return;
  }
  memory_ = static_cast<char*>(memory);
  // One call instead of a fault for each page. It returns an error where a
  // store would raise SIGBUS.
  if (::madvise(memory, length(), kPopulateWrite) < 0 && errno != EINVAL) {
    Unmap();
  }
}

void FileWindow::Unmap() {
  if (end_ != 0) ::munmap(memory_, length());
  end_ = 0;
}

}  // namespace lissom
