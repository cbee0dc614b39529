// Column families with user-defined timestamps. The import knows RocksDB's two
// built-in comparators for them, whose timestamps are 64-bit little-endian
// numbers. It stores all versions as liblissom-rocksdb expects them
// (src/rocksdb/timestamps/layout.h).
#ifndef LISSOM_SRC_TOOLS_IMPORT_SOURCE_VERSIONS_H_
#define LISSOM_SRC_TOOLS_IMPORT_SOURCE_VERSIONS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "lissom/comparator.h"
#include "src/tools/import/store_library.h"

namespace lissom::tools {

// The name of such a comparator is the name of the order of its keys, and this.
inline constexpr std::string_view kTimestampSuffix = ".u64ts";
inline constexpr size_t kSourceTimestampBytes = 8;

// Returns a comparator of `library`. Requires: it has_timestamps().
void* NewSourceVersionOrder(const StoreLibrary& library, bool reversed);

// Returns the comparator of the new family.
std::shared_ptr<const Comparator> TargetVersionOrder(bool reversed);

struct StoredVersion {
  std::string key;
  std::string value;
};

// Translates an entry of an iterator with iter_start_ts.
// kFailedPrecondition: it is neither a value nor a deletion.
absl::StatusOr<StoredVersion> StoredVersionOf(std::string_view internal_key,
                                              std::string_view value);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_SOURCE_VERSIONS_H_
