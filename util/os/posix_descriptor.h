// Shared by the sources of the POSIX file system: a class that owns a file
// descriptor, a path relative to a directory, and the function that opens
// files.
#ifndef LISSOM_UTIL_OS_POSIX_DESCRIPTOR_H_
#define LISSOM_UTIL_OS_POSIX_DESCRIPTOR_H_

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <string>
#include <utility>

namespace lissom {

template <typename Call>
auto RetryInterrupted(Call call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

// Owns a file descriptor.
class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(other.Release()) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Descriptor() { Close(); }

  int get() const { return fd_; }
  bool open() const { return fd_ >= 0; }
  // The caller must close the result.
  int Release() { return std::exchange(fd_, -1); }
  // Returns 0 or an errno. Linux closes the descriptor even if it returns
  // EINTR.
  int Close() {
    if (fd_ < 0) return EBADF;
    return ::close(Release()) < 0 && errno != EINTR ? errno : 0;
  }

 private:
  int fd_;
};

// A name and the directory in which it is looked up: an open one, or the
// working directory.
struct Place {
  std::shared_ptr<const Descriptor> directory;  // Null: the working directory.
  std::string name;

  int at() const { return directory == nullptr ? AT_FDCWD : directory->get(); }
};

// Calls openat(2) with O_CLOEXEC. If it fails, errno says why. Never returns
// the descriptors 0 to 2: if a process runs without them, everything that it
// prints would be written to the file.
Descriptor Open(const Place& place, int flags, mode_t mode = 0600);

// Estimates how many more files the process can open, counting up to `enough`.
// It looks only at the highest descriptor numbers below `limit`, because the
// system uses these last.
int FreeDescriptors(int limit, int enough);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_DESCRIPTOR_H_
