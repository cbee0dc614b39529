// AllocatedBytes is what this process has on its heap. Sanitizers have a heap
// of their own: then it is 0. So it is with any C library but glibc.
#ifndef LISSOM_TESTS_SUPPORT_ALLOCATED_BYTES_H_
#define LISSOM_TESTS_SUPPORT_ALLOCATED_BYTES_H_

#include <cstddef>
#include <cstdlib>
#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace lissom {

inline size_t AllocatedBytes() {
#ifdef __GLIBC__
  const struct mallinfo2 info = mallinfo2();
  return info.uordblks + info.hblkhd;
#else
  return 0;
#endif
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_ALLOCATED_BYTES_H_
