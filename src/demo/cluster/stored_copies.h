// CompareCopies checks whether the servers of a cluster have stored the same
// data. It reads their directories, as `lissom scan DIRECTORY --prefix d` does.
// The servers may be running meanwhile, and do not notice it.
#ifndef LISSOM_SRC_DEMO_CLUSTER_STORED_COPIES_H_
#define LISSOM_SRC_DEMO_CLUSTER_STORED_COPIES_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace lissom::tools {

struct StoredCopies {
  uint64_t keys = 0;     // Distinct keys on all servers together.
  uint64_t unequal = 0;  // Keys that do not have `copies` equal copies.
  std::vector<uint64_t> records = {};  // How many each directory has.
};

// Compares the keys of both databases, deleted ones included. A write that is
// under way counts as a difference. Errors: those of DB::OpenReadOnly, and
// of reading. Cost: reads all that is stored.
absl::StatusOr<StoredCopies> CompareCopies(
    std::span<const std::string> directories, size_t copies);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_STORED_COPIES_H_
