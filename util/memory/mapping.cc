#include "util/memory/mapping.h"

#include <sys/mman.h>

#include <cstdint>
#include <cstdlib>
#include <new>

#include "util/check.h"
#include "util/os/system/process.h"

namespace lissom {
namespace {

// Memory from malloc begins at an odd multiple of this, unlike any page.
constexpr size_t kHeapOffset = 64;

// The kernel takes the address as a hint, and follows it if the page is free.
// mincore could tell that, too, but systemd's filter for services forbids it.
bool IsUnmapped(void* page) {
  void* const probe =
      mmap(page, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (probe != MAP_FAILED) munmap(probe, 1);
  return probe == page;
}

}  // namespace

void* MapAligned(size_t bytes, size_t alignment) {
  LISSOM_DCHECK(bytes % kMaxPageBytes == 0 && alignment % kMaxPageBytes == 0);
  if (bytes + alignment < bytes) return nullptr;
  void* const memory = mmap(nullptr, bytes + alignment, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return nullptr;
  char* const begin = static_cast<char*>(memory);
  const size_t past = reinterpret_cast<uintptr_t>(begin) % alignment;
  size_t before = alignment - past;
  // If both ends are suitable, use the one next to the earlier mappings. Most
  // kernels map downwards, but with the legacy layout the room above is free.
  if (past == 0 && IsUnmapped(begin + bytes + alignment)) before = 0;
  if (before != 0) munmap(begin, before);
  if (before != alignment) munmap(begin + before + bytes, alignment - before);
  return begin + before;
}

void* MapHuge(size_t bytes) {
  void* const memory = MapAligned(bytes, kHugePageBytes);
  if (memory != nullptr) sys::AdviseHugePages(memory, bytes);
  return memory;
}

char* MapTouchedHugePage() {
  char* const page = static_cast<char*>(MapHuge(kHugePageBytes));
  // If the system has no huge page, these are many small ones.
  for (size_t i = 0; page != nullptr && i < kHugePageBytes; i += 4096) {
    static_cast<volatile char*>(page)[i] = 0;
  }
  return page;
}

char* MapOrAllocate(size_t bytes, bool huge) {
  void* const memory = huge && bytes >= kHugePageBytes
                           ? MapHuge(bytes)
                           : mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                                  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory != nullptr && memory != MAP_FAILED) {
    return static_cast<char*>(memory);
  }
  // glibc's posix_memalign often cannot reuse what it has allocated before. The
  // byte before the result says how far that is from the start of the block.
  char* const block = static_cast<char*>(
      bytes > kMallocArenaBytes ? nullptr
                                : std::malloc(bytes + 2 * kHeapOffset));
  if (block == nullptr) throw std::bad_alloc();
  const size_t distance =
      2 * kHeapOffset -
      (reinterpret_cast<uintptr_t>(block) + kHeapOffset) % (2 * kHeapOffset);
  block[distance - 1] = static_cast<char>(distance - 1);
  return block + distance;
}

bool IsMapped(const void* memory) {
  return (reinterpret_cast<uintptr_t>(memory) & kHeapOffset) == 0;
}

void UnmapOrFree(void* memory, size_t bytes) {
  if (IsMapped(memory)) {
    munmap(memory, bytes);
  } else {
    char* const before = static_cast<char*>(memory) - 1;
    std::free(before - *before);
  }
}

void UnmapPart(void* memory, size_t bytes) {
  madvise(memory, bytes, MADV_FREE);  // Splits a huge page at once.
  munmap(memory, bytes);
}

void DiscardPages(char* memory, size_t bytes) {
  const size_t before = -reinterpret_cast<uintptr_t>(memory) % kMaxPageBytes;
  if (bytes <= before) return;
  sys::DiscardPages(memory + before,
                    (bytes - before) / kMaxPageBytes * kMaxPageBytes);
}

}  // namespace lissom
