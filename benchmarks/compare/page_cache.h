// Makes the next reads of a database go to the disk.
#ifndef LISSOM_BENCHMARKS_COMPARE_PAGE_CACHE_H_
#define LISSOM_BENCHMARKS_COMPARE_PAGE_CACHE_H_

#include <string>

#include "absl/status/status.h"

namespace lissom::bench {

// Drops the files in `directory` from the kernel's page cache. It needs no
// privileges and leaves all other files alone. On tmpfs it has no effect.
absl::Status DropFromPageCache(const std::string& directory);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_PAGE_CACHE_H_
