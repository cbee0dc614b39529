#include "benchmarks/compare/page_cache.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

namespace lissom::bench {

absl::Status DropFromPageCache(const std::string& directory) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::directory_iterator file(directory, error);
       !error && file != fs::directory_iterator(); file.increment(error)) {
    const int fd = open(file->path().c_str(), O_RDONLY | O_CLOEXEC);
    // The engine may just have removed the input of a compaction.
    if (fd < 0 && errno == ENOENT) continue;
    if (fd < 0) return absl::ErrnoToStatus(errno, file->path().string());
    // The kernel drops only the pages that it has written to the disk.
    const int failure = fdatasync(fd) < 0
                            ? errno
                            : posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    close(fd);
    if (failure != 0)
      return absl::ErrnoToStatus(failure, file->path().string());
  }
  return error ? absl::ErrnoToStatus(error.value(), directory)
               : absl::OkStatus();
}

}  // namespace lissom::bench
