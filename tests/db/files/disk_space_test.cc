// What DiskSpace says about the space that is used and the space that is left.
#include "db/files/disk_space.h"

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/version/version_set_testing.h"
#include "tests/support/expect_ok.h"
#include "tests/support/small_disk.h"

namespace lissom::disk_space_test {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;

class DiskSpaceTest : public ::testing::Test {
 protected:
  DiskSpaceTest() { EXPECT_OK(disk_->CreateDirectory(kDirectory)); }

  DiskSpace SpaceWithLimit(uint64_t max_space_bytes) {
    options_.max_space_bytes = max_space_bytes;
    options_.write_buffer_size = kMiB;
    options_.max_write_buffer_number = 4;
    return {options_, reserve_, [this] { return log_bytes_; }};
  }
  static SpaceBudget With(const DiskSpace& space, const SpaceSizes& more) {
    SpaceSizes sizes = space.sizes();
    sizes.logs = more.logs;
    sizes.memtables = more.memtables;
    sizes.writes_wait = more.writes_wait;
    return BudgetOf(sizes);
  }
  void Refill(DiskSpace& space, uint64_t log_bytes) {
    log_bytes_ = log_bytes;
    space.RefillReserve();
  }
  // Adds a table of so many MiB.
  void AddTable(uint64_t number, uint64_t mib) {
    ASSERT_OK(versions_->Apply(Adding(
        1, absl::StrCat(number, "[k", number, "-k", number, "]:", mib, "M"))));
  }

  // The disk on which the database pretends to be.
  const std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(1000 * kMiB);
  const std::unique_ptr<VersionSet> versions_ = CreateNew(NewFileSystem());
  Options options_;
  uint64_t log_bytes_ = 0;
  DiskReserve reserve_{disk_, kDirectory};
};

TEST_F(DiskSpaceTest, CountsReplacedTablesUntilTheyAreTakenForRemoval) {
  DiskSpace space = SpaceWithLimit(0);
  AddTable(100, 30);
  AddTable(200, 10);
  space.CountTables(*versions_);
  EXPECT_EQ(space.table_bytes(), 40 * kMiB);
  ASSERT_OK(versions_->Apply(Removing(1, 100)));
  space.CountTables(*versions_);
  EXPECT_EQ(space.table_bytes(), 40 * kMiB);
  EXPECT_EQ(versions_->TakeObsoleteTables().size(), 1u);
  space.CountTables(*versions_);
  EXPECT_EQ(space.table_bytes(), 10 * kMiB);
  space.CountTables(*versions_, /*unremoved_bytes=*/30 * kMiB);
  EXPECT_EQ(space.table_bytes(), 40 * kMiB);
}

TEST_F(DiskSpaceTest, TheLimitIsForTablesAndLogsTogether) {
  DiskSpace space = SpaceWithLimit(100 * kMiB);
  AddTable(100, 95);
  space.CountTables(*versions_);
  EXPECT_FALSE(space.IsOverLimit(5 * kMiB));
  EXPECT_TRUE(space.IsOverLimit(5 * kMiB + 1));
  EXPECT_NEAR(LimitPressure(space.sizes()), 0.5, 1e-6);

  DiskSpace no_limit = SpaceWithLimit(0);
  no_limit.CountTables(*versions_);
  EXPECT_FALSE(no_limit.IsOverLimit(UINT64_MAX / 2));
}

TEST_F(DiskSpaceTest, CompactionsLeaveRoomForMemtablesAndLogs) {
  DiskSpace space = SpaceWithLimit(0);
  EXPECT_EQ(With(space, {}).max_budget, UINT64_MAX)
      << "nobody has asked the disk yet";
  const uint64_t small_parts = space.budget().reserve();
  space.MeasureFree();
  EXPECT_EQ(With(space, {.memtables = 100 * kMiB}).max_budget,
            900 * kMiB - small_parts);
  EXPECT_EQ(With(space, {.logs = 100 * kMiB}).max_budget,
            1000 * kMiB - 150 * kMiB - small_parts);
  EXPECT_EQ(With(space, {.memtables = 2000 * kMiB}).max_budget, 0u);
}

TEST_F(DiskSpaceTest, SpaceIsShortWhenLittleIsFreeBesideTheTables) {
  DiskSpace space = SpaceWithLimit(0);
  AddTable(100, 160);
  space.CountTables(*versions_);
  reserve_.Fit(space.WantedReserve(0));
  const auto shortage = [&](uint64_t free_bytes) {
    disk_->set_capacity(disk_->used() + free_bytes);
    space.MeasureFree();
    return With(space, {}).shortage;
  };
  EXPECT_EQ(shortage(100 * kMiB), 0);
  EXPECT_EQ(shortage(10 * kMiB), 0);
  EXPECT_GT(shortage(8 * kMiB), 0.3);
  EXPECT_EQ(shortage(0), 0.9) << "no write waits for it";
}

TEST_F(DiskSpaceTest, SpaceIsShortestWhenPutsWaitForTheLimit) {
  DiskSpace space = SpaceWithLimit(100 * kMiB);
  AddTable(100, 75);
  space.CountTables(*versions_);
  EXPECT_EQ(With(space, {}).shortage, 0);
  EXPECT_EQ(With(space, {}).target_budget, 25 * kMiB);
  EXPECT_EQ(With(space, {}).max_budget, UINT64_MAX);
  EXPECT_EQ(With(space, {.logs = 25 * kMiB}).shortage, 1);
  EXPECT_EQ(With(space, {.logs = 25 * kMiB}).target_budget, 0u);
  EXPECT_EQ(With(space, {.writes_wait = true}).shortage, 1);
}

TEST_F(DiskSpaceTest, ALargeReserveGrowsInStepsOfFourMebibytes) {
  DiskSpace space = SpaceWithLimit(0);
  Refill(space, 100 * kMiB);
  EXPECT_EQ(reserve_.held(), space.WantedReserve(100 * kMiB) + 4 * kMiB);
}

TEST_F(DiskSpaceTest, TheReserveShrinksWithTheLogs) {
  DiskSpace space = SpaceWithLimit(0);
  Refill(space, 100 * kMiB);
  Refill(space, 70 * kMiB);
  EXPECT_EQ(reserve_.held(), space.WantedReserve(70 * kMiB));
}

TEST_F(DiskSpaceTest, OnATightDiskTheReserveShrinksOnlyAfterABurst) {
  DiskSpace space = SpaceWithLimit(0);
  reserve_.Hold(999 * kMiB);
  space.MeasureFree();
  ASSERT_TRUE(space.disk_is_tight());
  reserve_.Fit(0);
  Refill(space, 100 * kMiB);
  EXPECT_GE(reserve_.held(), space.WantedReserve(100 * kMiB));
  Refill(space, 90 * kMiB);
  EXPECT_GE(reserve_.held(), space.WantedReserve(100 * kMiB))
      << "not much less";
  Refill(space, kMiB);
  EXPECT_EQ(reserve_.held(), space.WantedReserve(2 * kMiB))
      << "enough for one more memtable";
}

}  // namespace
}  // namespace lissom::disk_space_test
