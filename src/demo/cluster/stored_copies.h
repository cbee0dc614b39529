// CompareCopies tells whether the servers of a cluster have stored the same. It
// looks into their directories, as `lissom scan DIRECTORY --prefix d` does. So
// the servers may run meanwhile, and do not notice it.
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
  uint64_t keys = 0;     // That any server has stored, each counted once.
  uint64_t unequal = 0;  // Those that do not have `copies` equal copies.
  std::vector<uint64_t> records = {};  // How many each directory has.
};

// Compares the keys of both databases, deleted ones included. A write that is
// under way counts as a difference. Errors: those of DB::OpenReadOnly, and
// of reading. Cost: reads all that is stored.
absl::StatusOr<StoredCopies> CompareCopies(
    std::span<const std::string> directories, size_t copies);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_STORED_COPIES_H_
