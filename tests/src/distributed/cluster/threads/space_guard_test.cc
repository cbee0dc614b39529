#include "src/distributed/cluster/threads/space_guard.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/metrics.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"

namespace lissom::cluster::space_guard_test {
namespace {

constexpr size_t kBytes = 100'000;

// Background work begins after a delay.
class LateExecutor final : public Executor {
 public:
  explicit LateExecutor(std::shared_ptr<ManualClock> clock)
      : base_(1, std::move(clock)) {}
  void Schedule(Priority priority, std::function<void()> task) override {
    base_.ScheduleAfter(delay, priority, std::move(task));
  }
  void Await(Wait& wait) override { base_.Await(wait); }

  absl::Duration delay;

 private:
  SimulatedExecutor base_;
};

class SpaceGuardTest : public testing::Test {
 protected:
  Options MakeOptions() const {
    Options options;
    options.create_if_missing = true;
    options.file_system = disk_;
    options.executor = executor_;
    options.clock = clock_;
    return options;
  }
  std::string RandomValue(size_t bytes) {
    std::string value(bytes, 0);
    for (char& c : value) c = static_cast<char>(random_.Next());
    return value;
  }
  WriteBatch BatchOf(int key, size_t bytes) {
    WriteBatch batch;
    batch.Put(std::to_string(key), RandomValue(bytes));
    return batch;
  }
  absl::Status Put(int key, size_t bytes = kBytes) {
    return space_.Write(BatchOf(key, bytes), /*sync=*/false);
  }
  void LimitSpace() {
    ASSERT_OK(db_->SetOptions({{"max_space_bytes", "2000000"}}));
  }
  void Fill() {
    for (int key = 0; key < 200 && !space_.is_full(); ++key)
      ASSERT_OK(Put(key));
    ASSERT_TRUE(space_.is_full());
  }
  bool FindsSpaceWithin(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      clock_->Advance(absl::Seconds(1));
      EXPECT_OK(space_.WriteHeartbeat(BatchOf(-1, 10)));
      if (space_.Check(clock_->Monotonic())) return true;
    }
    return false;
  }

  Random random_{1};
  int times_full_ = 0;
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<LateExecutor> executor_ =
      std::make_shared<LateExecutor>(clock_);
  const std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(uint64_t{100} << 30);
  const std::unique_ptr<DB> db_ = OpenDb(MakeOptions());
  SpaceGuard space_{*db_, *clock_,
                    [this] { return DiskUse{.free_bytes = disk_->free()}; },
                    [this] { ++times_full_; }};
};

TEST_F(SpaceGuardTest, AnIdleServerRarelyFlushesButNoticesTombstones) {
  LimitSpace();
  Fill();
  EXPECT_EQ(times_full_, 1);
  EXPECT_FALSE(space_.is_overdue());
  const uint64_t flushes = db_->GetMetrics().flushes;
  EXPECT_FALSE(FindsSpaceWithin(1000));
  EXPECT_LT(db_->GetMetrics().flushes - flushes, 15u);
  for (int key = 0; key < 10; ++key) ASSERT_OK(Put(key, 1));
  EXPECT_TRUE(FindsSpaceWithin(4));
  EXPECT_FALSE(space_.is_full());
}

TEST_F(SpaceGuardTest, AnIdleServerNoticesFreeSpace) {
  disk_->set_capacity(4'000'000);
  Fill();
  EXPECT_FALSE(FindsSpaceWithin(100));
  disk_->set_capacity(20'000'000);
  EXPECT_TRUE(FindsSpaceWithin(4));
}

TEST_F(SpaceGuardTest, WritesWaitForSlowCompactions) {
  LimitSpace();
  executor_->delay = absl::Seconds(30);
  const absl::Duration start = clock_->Monotonic();
  for (int i = 0; i < 60; ++i) {
    ASSERT_OK(Put(i % 5));
    const Metrics metrics = db_->GetMetrics();
    ASSERT_LT(metrics.table_bytes + metrics.wal_file_bytes, 2'400'000u);
  }
  EXPECT_GE(clock_->Monotonic() - start, executor_->delay);
  EXPECT_EQ(times_full_, 0);
}

class SlowCompactions : public SpaceGuardTest {
 protected:
  void SetUp() override {
    LimitSpace();
    executor_->delay = absl::Seconds(30);
    for (int i = 0; i < 1000 && !space_.puts_wait(); ++i) {
      begin_ = clock_->Monotonic();
      ASSERT_OK(Put(i % 5, kBytes / 10));
      ASSERT_LT(Waited(), absl::Milliseconds(500));
    }
    ASSERT_TRUE(space_.puts_wait());
  }
  absl::Duration Waited() const { return clock_->Monotonic() - begin_; }
  void AwaitSpace(absl::Duration put_timeout) {
    for (int i = 0; i < 100'000 && space_.puts_wait(); ++i)
      space_.AwaitSpace(put_timeout);
    ASSERT_FALSE(space_.puts_wait());
  }

  absl::Duration begin_;
};

TEST_F(SlowCompactions, DeletesPassAndPatientPutsGetTheirSpace) {
  WriteBatch deletes;
  deletes.Delete("0");
  ASSERT_OK(space_.Write(deletes, /*sync=*/false));
  ASSERT_OK(space_.WriteHeartbeat(BatchOf(-1, 10)));
  EXPECT_LT(Waited(), absl::Seconds(1));
  EXPECT_TRUE(space_.puts_wait());
  AwaitSpace(absl::Hours(1));
  EXPECT_EQ(times_full_, 0);
}

TEST_F(SlowCompactions, TheDiskIsFullWhenPutsHaveWaitedTooLong) {
  AwaitSpace(absl::Seconds(7));
  EXPECT_TRUE(space_.is_full());
  EXPECT_EQ(Waited() / absl::Seconds(1), 7);
  EXPECT_TRUE(FindsSpaceWithin(200));
  EXPECT_FALSE(space_.puts_wait());
}

TEST_F(SlowCompactions, OverdueSpaceIsNoticedAtOnce) {
  AwaitSpace(absl::Seconds(7));
  EXPECT_FALSE(space_.CheckOverdue(clock_->Monotonic()));
  EXPECT_FALSE(space_.Check(clock_->Monotonic()));
  EXPECT_EQ(space_.FindFullDisks(1).overdue.size(), 1u);
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_TRUE(space_.CheckOverdue(clock_->Monotonic()));
  EXPECT_FALSE(space_.is_full());
  EXPECT_FALSE(space_.puts_wait());
}

TEST_F(SlowCompactions, NoSpaceIsOverdueOnceTheyHaveFreedTooLittle) {
  AwaitSpace(absl::Seconds(7));
  ASSERT_OK(Put(100, 21 * kBytes));
  ASSERT_OK(db_->WaitForIdle());
  ASSERT_OK(space_.WriteHeartbeat(BatchOf(-1, 10)));
  EXPECT_FALSE(space_.Check(clock_->Monotonic()));
  EXPECT_FALSE(space_.is_overdue());
  EXPECT_TRUE(space_.is_full());
}

TEST_F(SlowCompactions, ALargeWriteStopsItsWorkerOnlyUntilItsTimeout) {
  ASSERT_OK(
      space_.Write(BatchOf(0, 2 * kBytes), /*sync=*/false, absl::Seconds(2)));
  EXPECT_TRUE(space_.is_full());
  EXPECT_EQ(Waited() / absl::Seconds(1), 2);
}

TEST_F(SpaceGuardTest, AWriteFailsIfItWouldTakeTheLastSpace) {
  disk_->set_capacity(2'000'000);
  EXPECT_TRUE(absl::IsResourceExhausted(Put(0, 1'500'000)));
  EXPECT_TRUE(space_.is_full());
  EXPECT_TRUE(FindsSpaceWithin(200));
}

TEST_F(SpaceGuardTest, KnowsAllFullServers) {
  ServerSet others;
  others.Insert(3);
  EXPECT_TRUE(space_.SetFullOthers({others, others}));
  EXPECT_FALSE(space_.SetFullOthers({others, others}));
  EXPECT_EQ(space_.FindFullDisks(1).overdue.size(), 1u);
  EXPECT_THAT(space_.FullServers(1).all(), testing::ElementsAre(3));
  LimitSpace();
  Fill();
  EXPECT_THAT(space_.FullServers(1).all(), testing::UnorderedElementsAre(1, 3));
}

TEST_F(SpaceGuardTest, TombstonesFreeSpaceAfterAnotherProgramHasFilledTheDisk) {
  ASSERT_OK(db_->Put({.frees_space = true}, "as each server", "at its start"));
  for (int key = 1000; key < 1100; ++key) ASSERT_OK(Put(key));
  ASSERT_OK(db_->Flush({}));
  ASSERT_OK(db_->WaitForIdle());
  disk_->set_capacity(disk_->used());
  Fill();
  for (int key = 1000; key < 1100; key += 5) ASSERT_OK(Put(key, 1));
  EXPECT_TRUE(FindsSpaceWithin(10));
}

TEST_F(SpaceGuardTest, AFloodOfTombstonesLeavesSlowCompactionsTheirSpace) {
  constexpr int kBatchKeys = 200;
  const auto write = [this](int first, size_t bytes) {
    WriteBatch batch;
    for (int key = first; key < first + kBatchKeys; ++key)
      batch.Put(std::to_string(int64_t{key} * 7919 % 10'000'019),
                RandomValue(bytes));
    return space_.Write(batch, /*sync=*/false);
  };
  disk_->set_capacity(64'000'000);
  ASSERT_OK(db_->Put({.frees_space = true}, "as each server", "at its start"));
  int keys = 0;
  for (; !space_.is_full(); keys += kBatchKeys) ASSERT_OK(write(keys, 200));
  executor_->delay = absl::Seconds(1);
  for (int key = 0; key < keys; key += kBatchKeys) ASSERT_OK(write(key, 30));
  EXPECT_TRUE(FindsSpaceWithin(200));
}

class SmallerThanATable : public SpaceGuardTest,
                          public testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(MiB, SmallerThanATable, testing::Values(48, 56, 64));

TEST_P(SmallerThanATable, NoTableBecomesTooLargeToCompact) {
  disk_->set_capacity(static_cast<uint64_t>(GetParam()) << 20);
  ASSERT_OK(db_->Put({.frees_space = true}, "as each server", "at its start"));
  ASSERT_OK(db_->Flush({}));
  const auto key_of = [](int i) { return i * 7919 % 10007; };
  int keys = 0;
  while (!space_.is_full()) ASSERT_OK(Put(key_of(keys++), 2 * kBytes));
  for (int i = 0; i < keys / 4; ++i) ASSERT_OK(Put(key_of(i), 1));
  EXPECT_TRUE(FindsSpaceWithin(10));
}

}  // namespace
}  // namespace lissom::cluster::space_guard_test
