// The scheduler goes on freeing space after a compaction has filled the disk.
#include <cerrno>
#include <cstdint>
#include <optional>

#include "db/compaction/compaction_scheduler.h"
#include "gtest/gtest.h"
#include "tests/support/shape.h"
#include "util/error.h"

namespace lissom::retry_for_space_test {
namespace {

TEST(RetryForSpace, TheSmallestPlanRunsAgainAlthoughNoLevelIsDue) {
  const ColumnFamilyOptions options;
  CompactionScheduler scheduler(options);
  const auto tree = testing::ParseShape("L0: 2[a-c]:1M\nL6: 1[a-d]:7M");
  for (int minute = 0; minute < 3; ++minute) {
    const CompactionScheduler::Conditions conditions = {
        .now = absl::Minutes(minute),
        .space = {.max_budget = uint64_t{20} << 20, .shortage = 1}};
    const std::optional<CompactionPlan> plan = scheduler.Next(tree, conditions);
    ASSERT_TRUE(plan.has_value()) << minute;
    scheduler.Finished(*plan, ErrnoError(ENOSPC, "write", "3.sst"), tree,
                       conditions);
  }
}

TEST(RetryForSpace, AlsoUnderALimitIfTheDiskDoesNotSayWhatItHas) {
  const ColumnFamilyOptions options;
  CompactionScheduler scheduler(options);
  const auto tree = testing::ParseShape("L0: 2[a-c]:1M\nL6: 1[a-d]:7M");
  for (int minute = 0; minute < 9; ++minute) {
    const CompactionScheduler::Conditions conditions = {
        .now = absl::Minutes(minute),
        .space = {.target_budget = uint64_t{20} << 20, .shortage = 1}};
    const std::optional<CompactionPlan> plan = scheduler.Next(tree, conditions);
    ASSERT_TRUE(plan.has_value()) << minute;
    scheduler.Finished(*plan, ErrnoError(ENOSPC, "write", "3.sst"), tree,
                       conditions);
  }
}

TEST(RetryForSpace, TablesThatWereCutSmallForTheDiskAreNotMergedAgain) {
  const ColumnFamilyOptions options;
  const CompactionScheduler scheduler(options);
  const auto tree =
      testing::ParseShape("L6: 1[a-b]:4M 2[c-d]:4M 3[e-f]:4M 4[g-h]:3M");
  CompactionScheduler::Conditions conditions;
  EXPECT_TRUE(scheduler.HasWork(tree, conditions));
  conditions.space.max_table_bytes = uint64_t{5} << 20;
  EXPECT_FALSE(scheduler.HasWork(tree, conditions));
}

}  // namespace
}  // namespace lissom::retry_for_space_test
