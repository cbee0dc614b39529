#include "util/os/posix_window.h"

#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include "util/memory/mapping.h"
#include "util/os/file_limit.h"
#include "util/os/system/files.h"

namespace lissom {
namespace {

// Larger windows are hardly faster, and the write that maps one takes longer.
constexpr uint64_t kMaxWindowBytes = uint64_t{128} << 10;

}  // namespace

bool FileWindow::IsSafeFor(int fd) {
  return sys::mapping::OverwritesInPlace(fd);
}

// Stores the bytes in ascending order, which memcpy does not promise. So a
// process that is killed leaves a prefix of them.
void FileWindow::Store(std::string_view record, char* to) {
  constexpr size_t kWord = sizeof(uint64_t);
  const auto store = [&](size_t at, size_t count) {
    std::memcpy(to + at, record.data() + at, count);
    std::atomic_signal_fence(std::memory_order_seq_cst);
  };
  if (record.size() < kWord) {
    for (size_t at = 0; at < record.size(); ++at) store(at, 1);
    return;
  }
  const size_t last = record.size() - kWord;
  for (size_t at = 0; at < last; at += kWord) store(at, kWord);
  store(last, kWord);
}

// Maps a window that has room for a record, if the run is long enough. After a
// failure a new run begins, so the write that needs the space reports the
// error, and the next attempt does not come soon.
bool FileWindow::Move(uint64_t offset, size_t size, uint64_t reserved) {
  if (!is_paused_.load(std::memory_order_relaxed) && size <= kMaxRecordBytes) {
    if (offset < next_window_) return false;
    if (Map(offset, size, reserved)) return true;
  }
  is_paused_.store(false, std::memory_order_relaxed);
  next_window_ = offset + size + kRunBytes;
  Close();
  return false;
}

// The window begins in the page of the record, so it has room for all of it.
bool FileWindow::Map(uint64_t offset, size_t size, uint64_t reserved) {
  const uint64_t step =
      std::clamp<uint64_t>(std::bit_floor((offset - next_window_) / 4),
                           kMaxPageBytes, kMaxWindowBytes);
  // A write beyond the process's limit for file sizes would cause a signal.
  const uint64_t end = std::min(
      {(offset + size) / step * step + step, reserved, ProcessFileSizeLimit()});
  if (end < offset + size) return false;
  if (end_ == 0 && !IsSafeFor(fd_)) return false;
  if (!WriteZeros(std::max(offset, end_), end)) return false;
  Close();
  begin_ = offset - offset % static_cast<uint64_t>(::getpagesize());
  void* const memory = ::mmap(nullptr, end - begin_, PROT_READ | PROT_WRITE,
                              MAP_SHARED, fd_, static_cast<off_t>(begin_));
  if (memory == MAP_FAILED) return false;
  memory_ = static_cast<char*>(memory);
  end_ = end;
  // One call instead of a fault for each page.
  return sys::mapping::PrepareForStores(memory, end_ - begin_);
}

// This puts the pages into the kernel's cache faster than faults do, and it
// fails if the file system accepts no more writes.
bool FileWindow::WriteZeros(uint64_t begin, uint64_t end) const {
  static constexpr char kZeros[4096] = {};
  iovec pieces[(kMaxWindowBytes + kMaxRecordBytes) / sizeof kZeros];
  int count = 0;
  for (uint64_t at = begin; at < end; at += sizeof kZeros) {
    pieces[count++] = {const_cast<char*>(kZeros),
                       std::min<size_t>(end - at, sizeof kZeros)};
  }
  return sys::WriteAt(fd_, pieces, count, static_cast<off_t>(begin)) ==
         static_cast<ssize_t>(end - begin);
}

void FileWindow::Close() {
  if (end_ != 0) ::munmap(memory_, end_ - begin_);
  end_ = 0;
}

}  // namespace lissom
