// While an UnmappedReads exists, its thread reads files with system calls, even
// those that are mapped (RandomAccessFile::AllowMapping). So a file that was
// shortened, or an error of the disk, fails a read instead of raising SIGBUS.
//
// This is no field of IoContext, because each Get would pay for setting it.
// Threads: use it only on the stack.
#ifndef LISSOM_UTIL_OS_UNMAPPED_READS_H_
#define LISSOM_UTIL_OS_UNMAPPED_READS_H_

#include <utility>

namespace lissom {

class UnmappedReads {
 public:
  UnmappedReads() : was_active_(std::exchange(active_, true)) {}
  ~UnmappedReads() { active_ = was_active_; }
  UnmappedReads(const UnmappedReads&) = delete;
  UnmappedReads& operator=(const UnmappedReads&) = delete;

  // Does this thread have one?
  static bool active() { return active_; }

 private:
  static inline constinit thread_local bool active_ = false;
  const bool was_active_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_UNMAPPED_READS_H_
