// A manual compaction for callers that can report its error.
#ifndef LISSOM_SRC_ROCKSDB_OPEN_UPKEEP_H_
#define LISSOM_SRC_ROCKSDB_OPEN_UPKEEP_H_

#include <rocksdb/c.h>

#include <string_view>

#include "absl/status/status.h"

namespace lissom::rocksdb_c {

// A view without data means that there is no bound. If `canceled` is not null,
// another thread may set that flag atomically, and this then throws.
absl::Status CompactRange(rocksdb_t* handle,
                          rocksdb_column_family_handle_t* family,
                          bool rewrites_last_level, std::string_view begin,
                          std::string_view end,
                          const unsigned char* canceled = nullptr);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPEN_UPKEEP_H_
