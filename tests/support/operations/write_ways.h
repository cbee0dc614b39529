// WriteBy applies the changes of a batch in one of several ways. All of them
// are atomic and have the same result, so a test needs only one reference.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_WRITE_WAYS_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_WRITE_WAYS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "lissom/options.h"
#include "lissom/write_batch.h"
#include "tests/support/operations/target.h"
#include "util/random.h"

namespace lissom {

enum class WriteWay : uint8_t {
  kBatch,
  // These three read their last change before they write.
  kIndexedBatch,
  kOptimistic,
  kLocks,
  // Ignores the WriteOptions, and is durable as a write with `sync` is.
  // Requires: the batch has changes, but no merge and no put with expiry.
  kIngestion,
};

// An ingestion in one of `ingest_one_in` draws, one of the next three ways in a
// quarter of the others.
WriteWay DrawWriteWay(Random& random, uint64_t ingest_one_in);

absl::Status WriteBy(WriteWay way, const Target& target,
                     const WriteOptions& options, const WriteBatch& batch);

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_WRITE_WAYS_H_
