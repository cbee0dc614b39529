// FileWindow appends small records to a WAL through a shared mapping of the
// file's end, which avoids the write path of the file system. The bytes are in
// the kernel's cache at once, as after write(2): readers see them, they survive
// the process, and fdatasync makes them durable.
//
//   by default     the kernel copies a record into the window (KernelCopier).
//                  If it cannot provide the page, the copy fails, and the owner
//                  writes the record, which reports the real error.
//   after          the process stores the record itself, without a system call.
//   AllowStores    If the kernel cannot provide the page, it sends SIGBUS.
//
// A window covers only reserved space, which is filled with zeros first. That
// work is wasted if a sync or a large record follows. So a window is mapped
// only after a run of small records without either, and by default it has at
// most 25% of the bytes of that run. It has 64 KiB at first, and later 128 KiB.
//
// Threads: thread-compatible, except for Pause.
#ifndef LISSOM_UTIL_OS_POSIX_WINDOW_H_
#define LISSOM_UTIL_OS_POSIX_WINDOW_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "util/os/kernel_copier.h"

namespace lissom {

class FileWindow {
 public:
  // The length of the run before the first window, without and with stores.
  static constexpr uint64_t kRunBeforeCopies = uint64_t{256} << 10;
  static constexpr uint64_t kRunBeforeStores = uint64_t{64} << 10;

  // Does the file's file system overwrite in place? Others may need new disk
  // space for a page that was written back and is changed again.
  static bool IsSafeFor(int fd);

  // `fd` is open for reading and writing, and outlives the calls of Append.
  explicit FileWindow(int fd) : fd_(fd) {}
  FileWindow(const FileWindow&) = delete;
  FileWindow& operator=(const FileWindow&) = delete;
  ~FileWindow() { Close(); }

  // Turns stores on (Options::map_wal), beginning with the next record.
  void AllowStores();

  // Puts `record` at `offset`, where the last one has ended. The file has disk
  // space for its first `reserved` bytes. False: the caller must write the
  // record, and a prefix of it may be in the file already.
  bool Append(uint64_t offset, std::string_view record, uint64_t reserved) {
    if (offset + record.size() > end_ ||
        record.size() > KernelCopier::kMaxBytes ||
        is_paused_.load(std::memory_order_relaxed)) {
      if (!Move(offset, record.size(), reserved)) return false;
    }
    char* const to = memory_ + (offset - begin_);
    if (stores_) {
      Store(record, to);
    } else if (!copier_.Copy(record, to)) [[unlikely]] {
      Pause();
      return false;
    }
    return true;
  }

  // Ends the run of small records. After a sync each page would fault again,
  // which is slower than a write. Any thread may call this, also during Append.
  void Pause() { is_paused_.store(true, std::memory_order_relaxed); }

  // Unmaps the window. Call it before the file is shortened or closed.
  void Close();

 private:
  static void Store(std::string_view record, char* to);
  bool Move(uint64_t offset, size_t size, uint64_t reserved);
  bool Map(uint64_t offset, size_t size, uint64_t reserved);
  bool WriteZeros(uint64_t begin, uint64_t end) const;
  void Unmap();

  const int fd_;
  char* memory_ = nullptr;
  uint64_t begin_ = 0;  // The offset of memory_ in the file.
  uint64_t end_ = 0;    // 0: nothing is mapped.
  // No window is mapped before the records reach this offset.
  uint64_t next_window_ = kRunBeforeCopies;
  bool stores_ = false;
  std::atomic<bool> is_paused_{false};  // Relaxed: it only affects speed.
  KernelCopier copier_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_WINDOW_H_
