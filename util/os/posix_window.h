// FileWindow appends small records to a WAL by storing them into a shared
// mapping of the file's end, without a system call (Options::map_wal). The
// bytes are in the kernel's cache at once, as after write(2): readers see them,
// they survive the process, and fdatasync makes them durable. Unlike a write, a
// store does not change the file's modification time, and it raises SIGBUS if
// the kernel cannot provide the page.
//
// A window has 128 KiB, or 64 KiB at first. It covers only reserved space,
// which is filled with zeros before it is mapped. That work is wasted if a sync
// or a large record follows. After either of them, the next window is therefore
// mapped only after a run of small records.
//
// Threads: thread-compatible, except for Pause.
#ifndef LISSOM_UTIL_OS_POSIX_WINDOW_H_
#define LISSOM_UTIL_OS_POSIX_WINDOW_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace lissom {

class FileWindow {
 public:
  static constexpr size_t kMaxRecordBytes = size_t{16} << 10;
  // The length of the run of small records.
  static constexpr uint64_t kRunBytes = uint64_t{64} << 10;

  // Does the file's file system overwrite in place? Others may need new disk
  // space for a page that was written back and is changed again.
  static bool IsSafeFor(int fd);

  // `fd` is open for reading and writing, and outlives the calls of Append.
  explicit FileWindow(int fd) : fd_(fd) {}
  FileWindow(const FileWindow&) = delete;
  FileWindow& operator=(const FileWindow&) = delete;
  ~FileWindow() { Close(); }

  // Puts `record` at `offset`, where the last one has ended. The file has disk
  // space for its first `reserved` bytes. False: the caller must write the
  // record.
  bool Append(uint64_t offset, std::string_view record, uint64_t reserved) {
    if (offset + record.size() > end_ || record.size() > kMaxRecordBytes ||
        is_paused_.load(std::memory_order_relaxed)) {
      if (!Move(offset, record.size(), reserved)) return false;
    }
    Store(record, memory_ + (offset - begin_));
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

  const int fd_;
  char* memory_ = nullptr;
  uint64_t begin_ = 0;  // The offset of memory_ in the file.
  uint64_t end_ = 0;    // 0: nothing is mapped.
  // No window is mapped before the records reach this offset.
  uint64_t next_window_ = 0;
  std::atomic<bool> is_paused_{false};  // Relaxed: it only affects speed.
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_POSIX_WINDOW_H_
