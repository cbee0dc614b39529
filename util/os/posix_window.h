// FileWindow is a shared mapping of the end of a file. Bytes that are stored in
// it are in the kernel's cache at once, as after write(2): readers see them,
// they survive the process, and fdatasync makes them durable.
//
// A store cannot return an error. If the kernel cannot provide the page, the
// process gets SIGBUS. So the owner maps only bytes that it has reserved and
// written, and unmaps them before it shortens the file.
//
// Threads: thread-compatible.
#ifndef LISSOM_UTIL_OS_POSIX_WINDOW_H_
#define LISSOM_UTIL_OS_POSIX_WINDOW_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "util/memory/mapping.h"

namespace lissom {

class FileWindow {
 public:
  // A window begins at a multiple of this, and is at most this long. Larger
  // ones are not faster, and the next sync would have to write all of them.
  static constexpr uint64_t kBytes = kMaxPageBytes;

  // Does the file's file system overwrite in place? Others may need new disk
  // space for a page that was written back and is stored to again.
  static bool IsSafeFor(int fd);

  FileWindow() = default;
  FileWindow(const FileWindow&) = delete;
  FileWindow& operator=(const FileWindow&) = delete;
  ~FileWindow() { Unmap(); }

  // Maps the window that ends at the offset `end`, instead of the previous one.
  // If that fails, nothing is mapped. Requires: end > 0.
  void Map(int fd, uint64_t end);
  void Unmap();
  uint64_t end() const { return end_; }  // 0: nothing is mapped.

  // Stores `bytes` at `offset` of the file, in ascending order, which memcpy
  // does not promise. So a process that is killed leaves a prefix of them.
  // Requires: the range is in the window.
  void Store(uint64_t offset, std::string_view bytes) {
    constexpr size_t kWord = sizeof(uint64_t);
    char* const to = memory_ + offset % kBytes;
    const auto store = [&](size_t at, size_t count) {
      std::memcpy(to + at, bytes.data() + at, count);
      std::atomic_signal_fence(std::memory_order_seq_cst);
    };
    if (bytes.size() < kWord) {
      for (size_t at = 0; at < bytes.size(); ++at) store(at, 1);
      return;
    }
    const size_t last = bytes.size() - kWord;
    for (size_t at = 0; at < last; at += kWord) store(at, kWord);
    store(last, kWord);
  }

 private:
  size_t length() const { return (end_ - 1) % kBytes + 1; }

  char* memory_ = nullptr;
  uint64_t end_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_WINDOW_H_
