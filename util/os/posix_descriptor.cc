#include "util/os/posix_descriptor.h"

#include <algorithm>

namespace lissom {

Descriptor Open(const Place& place, int flags, mode_t mode) {
  constexpr int kFirst = 3;
  const auto open = [&] {
    return RetryInterrupted([&] {
      return ::openat(place.at(), place.name.c_str(), flags | O_CLOEXEC, mode);
    });
  };
  int low = open();
  if (low < 0 && errno == EWOULDBLOCK) {
    // O_NONBLOCK is set because of pipes, which never cause this error. Here
    // another process, perhaps a file server, has a lease on the file. Without
    // O_NONBLOCK the call waits until that process has given the lease back.
    flags &= ~O_NONBLOCK;
    low = open();
  }
  if (low < 0 || low >= kFirst) return Descriptor(low);
  const int fd = ::fcntl(low, F_DUPFD_CLOEXEC, kFirst);
  const int error = errno;
  ::close(low);
  if ((flags & O_EXCL) != 0) {  // A new file.
    if (fd < 0) {
      ::unlinkat(place.at(), place.name.c_str(), 0);
    } else if (::ftruncate(fd, 0) < 0) {
      // Text that another thread has printed to the file meanwhile stays until
      // it is overwritten.
    }
  }
  errno = error;
  return Descriptor(fd);
}

int FreeDescriptors(int limit, int enough) {
  constexpr int kMaxProbes = 512;
  const auto is_free = [](int number) { return ::fcntl(number, F_GETFD) < 0; };
  // Most processes have never come close to their limit.
  if (is_free(limit - enough) && is_free(limit - enough / 2) &&
      is_free(limit - 1)) {
    return enough;
  }
  int found = 0;
  const int lowest = std::max(limit - kMaxProbes, 0);
  for (int number = limit - 1; number >= lowest && found < enough; --number) {
    if (is_free(number)) ++found;
  }
  return found;
}

}  // namespace lissom
