// Writes that the throttle slows down: what they wait for, and what ends the
// wait.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/write/write_path_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "util/threads/sync_point.h"

namespace lissom::slowed_writes_test {
namespace {

using ::testing::HasSubstr;

// In one thread; time passes only during waits.
class SlowedWritesTest : public WritePathTest {
 protected:
  SlowedWritesTest() {
    use_executor_ = &simulated_;
    Start();
  }

  absl::Duration now() { return clock_.Monotonic(); }
  StallMetrics Stalls(StallCause cause) {
    Metrics metrics;
    metrics_.ReadInto(&metrics);
    return metrics.stall(cause);
  }

  SimulatedExecutor simulated_{
      1, std::shared_ptr<ManualClock>(std::shared_ptr<void>(), &clock_)};
};

TEST_F(SlowedWritesTest, TheNextLeaderPays) {
  path_->throttle().Set(StallCause::kLevel0Files, 0.95);
  const auto price = static_cast<int64_t>(path_->throttle().nanos_per_kib());
  ASSERT_OK(Write(PutOf("a", 64 * kKiB)));
  EXPECT_EQ(now(), absl::ZeroDuration()) << "nothing was owed before it";
  ASSERT_OK(Write(Puts({"b"})));
  EXPECT_EQ(now(), absl::Nanoseconds(64 * price));
  EXPECT_EQ(Stalls(StallCause::kLevel0Files).count, 1u);
  ASSERT_OK(Write(Puts({"c"})));
  EXPECT_EQ(now(), absl::Nanoseconds(64 * price)) << "too little to wait for";
  EXPECT_FALSE(path_->stopped());
  EXPECT_EQ(visible(), 3u);
}

TEST_F(SlowedWritesTest, ACloseIsNotHeldUp) {
  path_->throttle().Set(StallCause::kLevel0Files, 0.95);
  ASSERT_OK(Write(PutOf("a", 64 * kKiB)));
  path_->queue().EndThrottling();
  ASSERT_OK(Write(Puts({"b"})));
  EXPECT_EQ(now(), absl::ZeroDuration());
}

TEST_F(SlowedWritesTest, UnloggedBytesCostAsMuch) {
  path_->throttle().Set(StallCause::kLevel0Files, 0.95);
  ASSERT_OK(WriteUnlogged(PutOf("a", 64 * kKiB)));
  ASSERT_OK(Write(Puts({"b"})));
  EXPECT_GT(now(), absl::Milliseconds(18));
}

TEST_F(SlowedWritesTest, WhoWillNotBeSlowedDownIsTurnedAway) {
  path_->throttle().Set(StallCause::kPendingCompaction, 0.95);
  ASSERT_OK(Write(PutOf("a", 64 * kKiB)));
  const absl::Status status = WritingWith(Puts({"b"}), Unwilling())();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_EQ(now(), absl::ZeroDuration());
  EXPECT_EQ(Stalls(StallCause::kPendingCompaction).count, 0u);
  EXPECT_EQ(visible(), 1u);
  path_->throttle().Set(StallCause::kPendingCompaction, 0);
  EXPECT_OK(WritingWith(Puts({"c"}), Unwilling())());
}

TEST_F(SlowedWritesTest, WhoHasTooLittleTimePaysWhatItHas) {
  path_->throttle().Set(StallCause::kLevel0Files, 0.95);
  const auto price = static_cast<int64_t>(path_->throttle().nanos_per_kib());
  ASSERT_OK(Write(PutOf("a", 64 * kKiB)));
  const absl::Status status =
      WritingWith(Puts({"b"}), Until(absl::Microseconds(300)))();
  EXPECT_TRUE(absl::IsDeadlineExceeded(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr(std::string(StallCauseName(StallCause::kLevel0Files))));
  EXPECT_EQ(now(), absl::Microseconds(300));
  ASSERT_OK(Write(Puts({"c"})));
  EXPECT_EQ(now(), absl::Nanoseconds(64 * price)) << "the rest";
  EXPECT_EQ(visible(), 2u);
}

TEST_F(SlowedWritesTest, AShortTimeoutDoesNotFailForTheDelaysOfOthers) {
  path_->throttle().Set(StallCause::kLevel0Files, 0.9);
  for (int i = 0; i < 200; ++i) {
    ASSERT_OK(Write(PutOf("a", kKiB)));
    ASSERT_OK(WritingWith(PutOf("b", kKiB),
                          Until(now() + absl::Microseconds(300)))());
  }
  EXPECT_GT(now(), absl::Milliseconds(45));
}

// Deletes free space, so the wait of one write must not turn others away.
TEST_F(SlowedWritesTest, NearTheLimitOfSpaceNoWriteIsTurnedAway) {
  path_->throttle().Set(StallCause::kSpaceLimit, 0.95);
  ASSERT_OK(Write(PutOf("a", 64 * kKiB)));
  bool turns_others_away = true;
  simulated_.ScheduleAfter(absl::Microseconds(100), Executor::Priority::kHigh,
                           [&] { turns_others_away = path_->stopped(); });
  EXPECT_OK(WritingWith(Puts({"b"}), Until(absl::Microseconds(300)))());
  EXPECT_FALSE(turns_others_away);
  EXPECT_EQ(now(), absl::Microseconds(300)) << "it waits no longer than it may";
  EXPECT_OK(WritingWith(Puts({"c"}), Unwilling())());
}

TEST_F(SlowedWritesTest, AFailureEndsTheWait) {
  path_->throttle().Set(StallCause::kLevel0Files, 0.95);
  ASSERT_OK(Write(PutOf("a", 64 * kKiB)));
  simulated_.ScheduleAfter(
      absl::Microseconds(100), Executor::Priority::kHigh,
      [this] { path_->Latch(absl::InternalError("a flush failed")); });
  EXPECT_TRUE(absl::IsFailedPrecondition(Write(Puts({"b"}))));
  EXPECT_EQ(now(), absl::Microseconds(100));
}

TEST_F(SlowedWritesTest, TheSecondHalfOfTheLastMemtableFillsSlowly) {
  Start(0, 4096 * kKiB);
  path_->SetLastMemtable(true);
  while (path_->memtable()->memory_bytes() < 1920 * kKiB) {
    ASSERT_OK(Write(PutOf("k", 64 * kKiB)));
  }
  EXPECT_FALSE(path_->throttle().active());
  std::vector<uint64_t> prices;
  while (path_->memtable()->memory_bytes() < 3840 * kKiB) {
    ASSERT_OK(Write(PutOf("k", 256 * kKiB)));
    prices.push_back(path_->throttle().nanos_per_kib());
  }
  EXPECT_TRUE(std::is_sorted(prices.begin(), prices.end()));
  EXPECT_GT(prices.back(), 10 * (prices.front() + 1));
  EXPECT_EQ(path_->throttle().cause(), StallCause::kMemtables);
  EXPECT_GT(now(), absl::ZeroDuration());
  path_->SetLastMemtable(false);
  EXPECT_FALSE(path_->throttle().active());
}

#ifdef LISSOM_CHECKS
TEST_F(SlowedWritesTest, AFlushThatEndsDuringAWriteEndsTheDelays) {
  path_->SetFamilyPressure(0.9);
  path_->SetLastMemtable(true);
  bool flushed = false;
  SyncPoints::Set("WritePath:PressureRead", [&] {
    path_->SetLastMemtable(false);
    path_->SetFamilyPressure(-1);
    flushed = true;
  });
  EXPECT_OK(Write(Puts({"a"})));
  SyncPoints::ClearAll();
  EXPECT_TRUE(flushed);
  EXPECT_FALSE(path_->throttle().active());
}
#endif

}  // namespace
}  // namespace lissom::slowed_writes_test
