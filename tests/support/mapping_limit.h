// Lowers the limits on what the process may map. Use it only in a child process
// (in_child.h), and only if kCanLimitMappings.
#ifndef LISSOM_TESTS_SUPPORT_MAPPING_LIMIT_H_
#define LISSOM_TESTS_SUPPORT_MAPPING_LIMIT_H_

#include <sys/resource.h>
#include <unistd.h>

#include <cstddef>
#include <fstream>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define LISSOM_TEST_SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define LISSOM_TEST_SANITIZED 1
#endif
#endif

namespace lissom {

// Sanitizers map terabytes, and other C libraries have no arenas.
#if defined(__GLIBC__) && !defined(LISSOM_TEST_SANITIZED)
inline constexpr bool kCanLimitMappings = true;
#else
inline constexpr bool kCanLimitMappings = false;
#endif

// `resource` is RLIMIT_AS or RLIMIT_DATA.
inline void LimitMappings(decltype(RLIMIT_AS) resource, size_t bytes) {
  const rlimit limit = {bytes, bytes};
  if (::setrlimit(resource, &limit) != 0) ::_exit(100);
}

// Lets the address space grow by only `bytes` from now on.
inline void LeaveAddressSpace(size_t bytes) {
  size_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages;
  LimitMappings(RLIMIT_AS, pages * static_cast<size_t>(getpagesize()) + bytes);
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_MAPPING_LIMIT_H_
