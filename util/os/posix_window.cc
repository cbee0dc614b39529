#include "util/os/posix_window.h"

#include <sys/mman.h>

#include "util/os/system/files.h"

namespace lissom {

bool FileWindow::IsSafeFor(int fd) {
  return sys::mapping::OverwritesInPlace(fd);
}

void FileWindow::Map(int fd, uint64_t end) {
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
  // One call instead of a fault for each page.
  if (!sys::mapping::PrepareForStores(memory, length())) Unmap();
}

void FileWindow::Unmap() {
  if (end_ != 0) ::munmap(memory_, length());
  end_ = 0;
}

}  // namespace lissom
