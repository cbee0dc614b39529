// Options as RocksDB's text, such as "ttl=60;use_fsync=true".
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_OPTIONS_TEXT_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_OPTIONS_TEXT_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "src/rocksdb/options/options.h"

namespace lissom::rocksdb_c {

using Assignment = std::pair<std::string, std::string>;  // A name and a value.

// Both throw for a wrong value. A size may end with K, M, G or T.
size_t SizeOf(const Assignment& assignment);
// Also throws for an unknown name.
void AssignOption(const Assignment& assignment, rocksdb_options_t& options);

// Splits an options string. Throws if its braces do not match.
std::vector<Assignment> SplitOptions(const std::string& text);

// Returns what makes default options into these, apart from callbacks and
// shared objects such as a cache.
std::vector<Assignment> AssignmentsOf(const rocksdb_options_t& options);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_OPTIONS_TEXT_H_
