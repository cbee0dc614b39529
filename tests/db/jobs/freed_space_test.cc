// When the directory of a database gives space back.
#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"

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
