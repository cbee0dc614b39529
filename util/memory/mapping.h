// Maps fresh memory at aligned addresses.
#ifndef LISSOM_UTIL_MEMORY_MAPPING_H_
#define LISSOM_UTIL_MEMORY_MAPPING_H_

#include <cstddef>

namespace lissom {

// The largest page size that Linux machines have by default (ppc64el, some
// arm64). munmap accepts only addresses that are multiples of the page size.
inline constexpr size_t kMaxPageBytes = size_t{64} << 10;
// As on most machines; SystemHugePageBytes knows the real size.
inline constexpr size_t kHugePageBytes = size_t{2} << 20;
// The address space that glibc's malloc reserves for a thread.
inline constexpr size_t kMallocArenaBytes = size_t{64} << 20;

// Maps `bytes` bytes at a multiple of `alignment`. Returns null if this fails.
// Several of these mappings become neighbours, whether the kernel maps
// downwards or upwards, and it counts them as one. Requires: both are multiples
// of kMaxPageBytes.
void* MapAligned(size_t bytes, size_t alignment);

// The same at a multiple of kHugePageBytes, with huge pages if the system has
// any. The first access to each huge page can take several milliseconds.
void* MapHuge(size_t bytes);
// Maps kHugePageBytes like MapHuge, and does that first access.
char* MapTouchedHugePage();

// Returns any number of bytes with unspecified content, or throws
// std::bad_alloc. From kHugePageBytes on it maps them like MapHuge, unless
// `huge` is false.
//
// If the system rejects the mapping, the memory comes from malloc, and is only
// aligned to 64 bytes. Under a limit on the address space, malloc often has
// room when mmap has none, because glibc reserves 64 MiB for each thread.
char* MapOrAllocate(size_t bytes, bool huge = true);
// Both require a result of MapOrAllocate.
bool IsMapped(const void* memory);
void UnmapOrFree(void* memory, size_t bytes);

// Unmaps memory that may be a part of a huge page. After a plain munmap such a
// part stays charged to the process until the system lacks memory.
void UnmapPart(void* memory, size_t bytes);

// Gives the whole pages within any memory back to the system. They stay usable,
// but lose their content.
void DiscardPages(char* memory, size_t bytes);

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_MAPPING_H_
