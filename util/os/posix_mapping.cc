#include "util/os/posix_mapping.h"

#include <sys/mman.h>

#include <atomic>

namespace lissom {
namespace {

std::atomic<int> file_mappings{0};  // Relaxed: only a count.

}  // namespace

void FileMapping::Map(int fd, uint64_t size) {
  void* const memory =
      file_mappings.fetch_add(1, std::memory_order_relaxed) < kMaxOfProcess
          ? ::mmap(nullptr, size, PROT_READ, MAP_SHARED, fd, 0)
          : MAP_FAILED;
  if (memory == MAP_FAILED) {
    file_mappings.fetch_sub(1, std::memory_order_relaxed);
    return;
  }
  // Otherwise a page that the kernel lacks is read with all its neighbours.
  (void)::madvise(memory, size, MADV_RANDOM);
  bytes_ = {static_cast<const char*>(memory), size};
}

FileMapping::~FileMapping() {
  if (bytes_.empty()) return;
  ::munmap(const_cast<char*>(bytes_.data()), bytes_.size());
  file_mappings.fetch_sub(1, std::memory_order_relaxed);
}

}  // namespace lissom
