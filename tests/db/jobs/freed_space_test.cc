// When the directory of a database gives space back.
#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/hooked_executor.h"
#include "tests/support/simulated_executor.h"
#include "util/threads/sync_point.h"

namespace lissom::freed_space_test {
namespace {

class FreedSpaceTest : public testing::Test {
 protected:
  FreedSpaceTest() {
    options_.create_if_missing = true;
    options_.file_system = std::make_shared<MemoryFileSystem>();
  }
  auto CountFiles(std::string_view suffix) const {
    const std::vector<std::string> names =
        options_.file_system->ListDirectory("/db").value();
    return std::count_if(
        names.begin(), names.end(),
        [&](const std::string& name) { return name.ends_with(suffix); });
  }

  Options options_;
};

TEST_F(FreedSpaceTest, CompactRangeReturnsAfterItsInputsAreRemoved) {
  const auto db = DB::Open(options_, "/db").value();
  for (int round = 0; round < 200; ++round) {
    ASSERT_OK(db->Put({}, "key", "value"));
    ASSERT_OK(db->CompactRange({}, {}, {}));
    ASSERT_EQ(CountFiles(".sst"), 1) << round;
  }
}

#ifdef LISSOM_CHECKS
// An iterator ends just after the compaction. The executor rejects its task, so
// the thread of the iterator removes the input.
TEST_F(FreedSpaceTest, CompactRangeWaitsForAnotherThreadThatRemovesAnInput) {
  const auto executor = std::make_shared<HookedExecutor>(
      std::make_shared<SimulatedExecutor>(/*seed=*/1));
  options_.executor = executor;
  const auto db = DB::Open(options_, "/db").value();
  ASSERT_OK(db->Put({}, "key", "value"));
  ASSERT_OK(db->CompactRange({}, {}, {}));
  ASSERT_OK(db->WaitForIdle());
  std::optional iterator(db->NewIterator({}));
  std::atomic<bool> has_input = false;
  std::atomic<bool> may_remove = false;
  std::thread reader;
  const auto end_reader = [&] {
    may_remove = true;
    if (reader.joinable()) reader.join();
  };
  SyncPoints::Set("FileRemover:BeforeTable", [&] {
    has_input = true;
    while (!may_remove) std::this_thread::yield();
  });
  SyncPoints::Set("FileCleaner:FilesRemoved", [&] {
    if (has_input) return;
    executor->RefuseNext();
    reader = std::thread([&] { iterator.reset(); });
    while (!has_input) std::this_thread::yield();
    // This executor runs a task only while a call waits.
    options_.executor->Schedule(Executor::Priority::kLow, end_reader);
  });
  EXPECT_OK(db->CompactRange({.rewrite_last_level = true}, {}, {}));
  EXPECT_TRUE(has_input);
  EXPECT_EQ(CountFiles(".sst"), 1);
  end_reader();
  SyncPoints::ClearAll();
  EXPECT_OK(db->Close());
}
#endif

TEST_F(FreedSpaceTest, ATinyMemtableKeepsNoLongLogs) {
  options_.executor = std::make_shared<SimulatedExecutor>(/*seed=*/1);
  options_.write_buffer_size = 12 << 20;
  const auto db = DB::Open(options_, "/db").value();
  const auto quiet = db->CreateColumnFamily(options_, "quiet").value();
  ASSERT_OK(db->Put({}, quiet, "key", "value"));
  const std::string value(100 << 10, 'v');
  for (int i = 0; i < 140; ++i) ASSERT_OK(db->Put({}, "key", value));
  ASSERT_OK(db->WaitForIdle());
  EXPECT_EQ(CountFiles(".sst"), 2);
  EXPECT_LT(db->GetMetrics().wal_file_bytes, 3u << 20);
}

}  // namespace
}  // namespace lissom::freed_space_test
