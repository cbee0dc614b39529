// How many files the process may have open, and how large each may become.
#ifndef LISSOM_UTIL_OS_FILE_LIMIT_H_
#define LISSOM_UTIL_OS_FILE_LIMIT_H_

#include <cstdint>

namespace lissom {

// The current soft limits. UINT64_MAX: there is no limit.
uint64_t ProcessFileLimit();      // Files.
uint64_t ProcessFileSizeLimit();  // Bytes of one file.

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_FILE_LIMIT_H_
