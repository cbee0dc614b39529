// Asks the processor to load memory into its caches before it is needed. A
// prefetch reads nothing, so the address need not be valid.
//
// Use these functions, never the compiler's builtin. GCC thinks that a function
// which only prefetches has no effect, and removes the calls that it has not
// inlined early. tests/layering_test.cc checks this rule.
#ifndef LISSOM_UTIL_MEMORY_PREFETCH_H_
#define LISSOM_UTIL_MEMORY_PREFETCH_H_

#include <cstddef>
#include <cstdint>

namespace lissom {

inline constexpr size_t kCacheLine = 64;

// Prefetches the cache line with the byte at `offset` from `address`.
[[gnu::always_inline]] inline void PrefetchLine(const void* address,
                                                size_t offset = 0) {
  // A sum of integers, because it may be outside of any object.
  const uintptr_t at = reinterpret_cast<uintptr_t>(address) + offset;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): it is only prefetched.
  __builtin_prefetch(reinterpret_cast<const void*>(at));
  asm volatile("");  // No instruction, but an effect that GCC must keep.
}

// Prefetches the lines of the first `bytes` bytes. Requires: `address` is at
// the beginning of a line.
[[gnu::always_inline]] inline void PrefetchLines(const void* address,
                                                 size_t bytes) {
  for (size_t at = 0; at < bytes; at += kCacheLine) PrefetchLine(address, at);
}

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_PREFETCH_H_
