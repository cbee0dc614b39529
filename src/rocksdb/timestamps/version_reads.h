// Gets in column families with timestamps. A get is a seek within the versions
// of one key, which lets the engine skip tables by their Bloom filters
// (util/binding_comparator.h).
#ifndef LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_READS_H_
#define LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_READS_H_

#include <rocksdb/c.h>

#include <string>
#include <string_view>
#include <vector>

#include "src/rocksdb/read/reads.h"
#include "src/rocksdb/timestamps/history.h"

namespace lissom::rocksdb_c {

// Returns the timestamp of a read. Rejects options that have none, or one of
// the wrong size.
std::string_view ReadTimestampOf(const rocksdb_readoptions_t& options,
                                 const History& history);

// Reads the newest version of `wanted.key` that is not newer than
// `wanted.timestamp`, and returns a status as DB::Get does. Throws if that
// timestamp is below the cutoff. `timestamp` receives the timestamp of the
// value, and may be null.
absl::Status GetVersion(const History& history, ReadOptions options,
                        const StampedKey& wanted, PinnedValue& value,
                        std::string* timestamp = nullptr);

// Returns whether any of the keys is in a family with timestamps.
bool HasTimestamps(const rocksdb_t& handle, const ManyKeys& many);

// Reads keys of families with timestamps, as ReadMany does. `timestamps`
// receives one for each key, and may be null.
void ReadManyVersions(const rocksdb_t& handle,
                      const rocksdb_readoptions_t& options,
                      const ManyKeys& many,
                      std::vector<std::string>* timestamps = nullptr);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_TIMESTAMPS_VERSION_READS_H_
