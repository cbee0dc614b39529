// What the hot paths may not do: allocate.
#include <memory>
#include <string>
#include <thread>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::allocation_test {
namespace {

std::string Key(int n) { return "user" + std::to_string(1000000 + n); }

class AllocationTest : public testing::Test {
 protected:
  AllocationTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options.executor = std::make_shared<SimulatedExecutor>(1);
    options.info_log = std::make_shared<NullLogger>();
    db_ = *DB::Open(options, "/db");
    for (int i = 0; i < 2000; i += 2) {
      EXPECT_OK(
          db_->Put({}, Key(i), std::string(i % 20 == 0 ? 2000 : 100, 'v')));
    }
  }

  // Reads hits and misses once to warm up, then counts.
  unsigned long CountGets() {
    PinnedValue value;
    const auto read_all = [&] {
      for (int i = 0; i < 2000; ++i) {
        const absl::Status status = db_->Get({}, Key(i), &value);
        if (status.ok() != (i % 2 == 0)) ADD_FAILURE() << i;
      }
    };
    read_all();
    return CountAllocations(read_all);
  }

  std::unique_ptr<DB> db_;
};

// A copy would be in the batch of the thread, which is freed at its end.
TEST_F(AllocationTest, APutDoesNotCopyALargeValueIntoABatch) {
  const std::string value(size_t{16} << 10, 'v');
  size_t with_thread = 0;
  std::thread([&] {
    EXPECT_OK(db_->Put({}, "large", value));
    with_thread = AllocatedBytes();
  }).join();
  EXPECT_LT(with_thread, AllocatedBytes() + value.size());
  EXPECT_TRUE(db_->Get("large").value_or("") == value);
}

TEST_F(AllocationTest, AGetFromTheMemtableAllocatesNothing) {
  EXPECT_EQ(CountGets(), 0u);
}

TEST_F(AllocationTest, AGetFromCachedBlocksAllocatesNothing) {
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(CountGets(), 0u);
}

TEST_F(AllocationTest, AGetThroughSeveralTablesAllocatesNothing) {
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->Put({}, Key(0), "newer"));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->Put({}, Key(2), "newest"));
  EXPECT_EQ(CountGets(), 0u);
}

}  // namespace
}  // namespace lissom::allocation_test
