// CheckFeed reads the feed of a database, which must account for every
// sequence.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_FEED_READ_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_FEED_READ_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "lissom/update_iterator.h"
#include "tests/support/operations/target.h"

namespace lissom {

// Reads the updates that have the sequences `first` to `last`, and appends them
// to *updates if that is not null. Requires: `last` was acknowledged.
// kUnavailable: the logs are gone, or one ends with an unfinished record.
absl::Status CheckFeed(const Target& target, uint64_t first, uint64_t last,
                       std::vector<Update>* updates = nullptr);

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_FEED_READ_H_
