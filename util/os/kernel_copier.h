// KernelCopier is a memcpy that the kernel carries out. So a destination whose
// page the kernel cannot provide causes an error, and not SIGBUS.
//
//   bytes --memcpy--> slot of a mapped file in memory --pread--> destination
//
// All copiers of a process share one such file, and so one file descriptor. It
// has no name, exists only while a copier is open, and has 64 slots. A forked
// child creates its own.
//
// Threads: thread-compatible.
#ifndef LISSOM_UTIL_OS_KERNEL_COPIER_H_
#define LISSOM_UTIL_OS_KERNEL_COPIER_H_

#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <string_view>

namespace lissom {

class KernelCopier {
 public:
  // Of one copy. For more bytes, copying twice is slower than a write.
  static constexpr size_t kMaxBytes = size_t{16} << 10;
  static constexpr size_t kSlots = 64;

  KernelCopier() = default;
  KernelCopier(const KernelCopier&) = delete;
  KernelCopier& operator=(const KernelCopier&) = delete;
  ~KernelCopier() { Close(); }

  // Takes a slot. False: none is free, or the system has no such files or no
  // memory. Requires: it is not open.
  bool Open() noexcept;
  void Close();  // Does nothing if it is not open.

  // False: at most a prefix was copied. Requires: it is open.
  bool Copy(std::string_view bytes, char* to);

 private:
  struct SharedFile;

  std::shared_ptr<SharedFile> file_;  // Null: it is not open.
  int fd_ = -1;
  char* slot_ = nullptr;
  off_t offset_ = 0;  // Of the slot in the file.
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_KERNEL_COPIER_H_
