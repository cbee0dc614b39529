// While a SmallBlobLimits lives, every flush with the default min_blob_size
// puts its large values into an automatic blob file, and a table has at most
// four blob files before they are merged. So the small databases of random
// tests have adopted WALs and merged files too.
#ifndef LISSOM_TESTS_SUPPORT_SMALL_BLOB_LIMITS_H_
#define LISSOM_TESTS_SUPPORT_SMALL_BLOB_LIMITS_H_

#include <atomic>
#include <cstdint>

#include "db/data_files/blob_depth.h"
#include "gtest/gtest.h"
#include "util/threads/sync_point.h"

namespace lissom {

// It may be in memory that several processes share.
struct SmallBlobLimits {
#ifdef LISSOM_CHECKS
  SmallBlobLimits() {
    blob_limits_are_small = true;
    SyncPoints::Set("TableOutput:AdoptsWal", [this] { ++adoptions; });
    SyncPoints::Set("BlobOutput:MergesValue", [this] { ++merged_values; });
  }
  ~SmallBlobLimits() {
    blob_limits_are_small = false;
    SyncPoints::ClearAll();
  }
#endif

  void ExpectAdoptionsAndMerges() const {
    if (!blob_limits_are_small) return;  // This build has no checks.
    EXPECT_GT(adoptions.load(), 0u);
    EXPECT_GT(merged_values.load(), 0u);
  }

  std::atomic<uint64_t> adoptions{0};
  std::atomic<uint64_t> merged_values{
      0};  // From one automatic file to another.
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_SMALL_BLOB_LIMITS_H_
