// What tests must know about the system for which they are built.
#ifndef LISSOM_TESTS_SUPPORT_THIS_SYSTEM_H_
#define LISSOM_TESTS_SUPPORT_THIS_SYSTEM_H_

#include <unistd.h>

// For a function that takes the place of the C library's. Only glibc declares
// its functions as noexcept.
#ifdef __GLIBC__
#define LISSOM_LIBC_NOEXCEPT noexcept
#else
#define LISSOM_LIBC_NOEXCEPT
#endif

namespace lissom {

#ifdef __linux__
inline constexpr bool kIsLinux = true;
#else
inline constexpr bool kIsLinux = false;
#endif

// It has an entry for each open descriptor of the process.
inline constexpr const char* kDescriptorDirectory =
    kIsLinux ? "/proc/self/fd" : "/dev/fd";

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_THIS_SYSTEM_H_
