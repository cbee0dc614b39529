#include "util/os/posix_descriptor.h"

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

}  // namespace lissom
