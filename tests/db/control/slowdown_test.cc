// Which writes are slowed down or stopped, for how long, and what ends the
// wait.
#include "db/control/slowdown.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/control/controlled.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::slowdown_test {
namespace {

constexpr size_t kKiB = 1024;

Options Roomy() {
  Options options = DbParts::SmallOptions();
  options.write_buffer_size = 1024 * kKiB;
  options.memory_budget = 256 * kKiB * kKiB;
  options.level0_slowdown_writes_trigger = 8;
  options.level0_stop_writes_trigger = 12;
  return options;
}

class SlowdownTest : public testing::Test, protected Controlled {
 protected:
  SlowdownTest() : Controlled(Roomy()) {}

  absl::Duration now() { return db.clock->Monotonic(); }
  absl::Status Put(size_t bytes, const Family* family = nullptr) {
    return db.Put("key", std::string(bytes, 'v'), family);
  }
  absl::Status PutAtOnce(const Family* family = nullptr) {
    db.write_options.no_slowdown = true;
    absl::Status status = Put(1, family);
    db.write_options.no_slowdown = false;
    return status;
  }
  // Flushes tables without letting a write wait, which would run compactions.
  void AddTables(int count, const Family* family = nullptr) {
    auto admit = std::exchange(db.hooks.admit, DbParts::Hooks().admit);
    for (int i = 0; i < count; ++i) db.FlushTable("a", family);
    db.hooks.admit = std::move(admit);
  }
  uint64_t RateOf(const Family* family = nullptr) {
    MutexLock lock(db.state.mu());
    return backpressure.slowdown().DelayedRate(db.KeyspaceOf(family));
  }
  // This allows 1 MiB per second, and no job ends it.
  void ApproachSpaceLimit() {
    MutexLock lock(db.state.mu());
    db.state.throttle().Set(StallCause::kSpaceLimit, 64.0 / 65);
  }
  StallMetrics Stalls(StallCause cause) {
    Metrics metrics;
    db.metrics.ReadInto(&metrics);
    return metrics.stall(cause);
  }
};

TEST_F(SlowdownTest, AWriteWaitsForTheBytesBeforeIt) {
  ApproachSpaceLimit();
  for (const bool disable_wal : {false, true}) {
    db.write_options.disable_wal = disable_wal;
    const absl::Duration start = now();
    ASSERT_OK(Put(64 * kKiB));
    EXPECT_EQ(now(), start) << "nothing was owed before it";
    ASSERT_OK(Put(1));
    const absl::Duration end = now();
    EXPECT_NEAR(absl::ToDoubleMilliseconds(end - start), 62.5, 0.5);
    ASSERT_OK(Put(1));
    EXPECT_EQ(now(), end) << "too little to wait for";
  }
  EXPECT_EQ(Stalls(StallCause::kSpaceLimit).count, 2u);
}

TEST_F(SlowdownTest, ADelayTakesAtMostHalfOfATimeout) {
  ApproachSpaceLimit();
  ASSERT_OK(Put(64 * kKiB));
  const absl::Duration start = now();
  db.write_options.timeout = absl::Microseconds(300);
  EXPECT_OK(Put(1));
  EXPECT_EQ(now() - start, absl::Microseconds(150));
  db.write_options = {};
  EXPECT_OK(Put(1));
  EXPECT_GT(now() - start, absl::Milliseconds(62)) << "the next write pays";
}

// Deletes free space, so they must not be rejected.
TEST_F(SlowdownTest, NearTheSpaceLimitNoSlowdownIsAcceptedAtOnce) {
  ApproachSpaceLimit();
  const absl::Duration start = now();
  ASSERT_OK(Put(64 * kKiB));
  EXPECT_OK(PutAtOnce());
  EXPECT_EQ(now(), start);
  EXPECT_OK(Put(1));
  EXPECT_GT(now() - start, absl::Milliseconds(62)) << "the next write pays";
}

TEST_F(SlowdownTest, AFailureEndsADelay) {
  ApproachSpaceLimit();
  ASSERT_OK(Put(64 * kKiB));
  const absl::Duration start = now();
  db.executor->ScheduleAfter(
      absl::Microseconds(100), Executor::Priority::kHigh,
      [this] { db.writes->Latch(absl::InternalError("a flush failed")); });
  EXPECT_TRUE(absl::IsFailedPrecondition(Put(1)));
  EXPECT_EQ(now() - start, absl::Microseconds(100));
}

TEST_F(SlowdownTest, CloseEndsADelay) {
  ApproachSpaceLimit();
  ASSERT_OK(Put(64 * kKiB));
  const absl::Duration start = now();
  {
    MutexLock lock(db.state.mu());
    db.state.BeginClose();
  }
  Put(1).IgnoreError();
  EXPECT_EQ(now(), start);
}

TEST_F(SlowdownTest, Level0DelaysAndStopsOnlyItsOwnColumnFamily) {
  const Family& loaded = db.CreateFamily("loaded");
  const Family& quiet = db.CreateFamily("quiet");
  for (const int more : {8, 4}) {
    AddTables(more, &loaded);
    const size_t tables = db.TablesInLevel0(&loaded);
    EXPECT_EQ(PutAtOnce(&loaded), StalledError(StallCause::kLevel0Files));
    for (const Family* const other :
         {&quiet, static_cast<const Family*>(nullptr)}) {
      EXPECT_OK(PutAtOnce(other));
      EXPECT_OK(Put(100 * kKiB, other));
      EXPECT_OK(Put(1, other));
      EXPECT_EQ(RateOf(other), 0u);
    }
    EXPECT_EQ(db.TablesInLevel0(&loaded), tables) << "no write has waited";
  }
  EXPECT_OK(Put(1, &loaded));
  EXPECT_LT(db.TablesInLevel0(&loaded), 12u);
}

Options WithSmallTables() {
  Options options = Roomy();
  options.target_file_size_base = 1024 * kKiB;
  options.compression = {Compression::None()};
  return options;
}

// The first step compacts almost half of level 0, and takes ten seconds.
TEST(SlowdownInSteps, TheRoomLastsUntilASlowCompactionShouldEnd) {
  DbParts db(WithSmallTables());
  for (int table = 0; table < 12; ++table) {
    for (int key = 0; key < 80; ++key) {
      ASSERT_OK(db.Put(absl::StrCat(100 + key, "/", table),
                       std::string(10 * kKiB, 'v')));
    }
    db.FlushTable("a");
  }
  std::vector<absl::Duration> horizons;
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [&] {
    if (horizons.empty()) db.clock->Advance(absl::Seconds(10));
    const absl::Duration now = db.clock->Monotonic();
    MutexLock lock(db.state.mu());
    horizons.push_back(db.KeyspaceOf().throttle().level0.Horizon(now));
  });
  db.RunTasks();
  SyncPoints::ClearAll();
  ASSERT_GE(horizons.size(), 2u);
  EXPECT_LT(horizons[0], absl::Seconds(6));
  EXPECT_GT(horizons[1], absl::Seconds(20));
  EXPECT_LT(horizons[1], absl::Seconds(30));
}

TEST_F(SlowdownTest, FullMemtablesStopOnlyTheirOwnColumnFamily) {
  const Family& other = db.CreateFamily("other");
  for (const bool loads_default : {false, true}) {
    const Family* const loaded = loads_default ? nullptr : &other;
    const Family* const quiet = loads_default ? &other : nullptr;
    for (int i = 0; i < 3; ++i) ASSERT_OK(Put(1024 * kKiB, loaded));
    ASSERT_EQ(db.SealedMemtables(loaded), 2u);
    for (int i = 0; i < 3; ++i) {
      EXPECT_OK(PutAtOnce(quiet));
      EXPECT_EQ(PutAtOnce(loaded), StalledError(StallCause::kMemtables));
    }
    EXPECT_EQ(db.SealedMemtables(loaded), 2u);
    EXPECT_OK(Put(1, loaded));
    db.RunTasks();
  }
}

TEST_F(SlowdownTest, ABatchThatDoesNotFitStopsNoSmallerOne) {
  for (int i = 0; i < 2; ++i) ASSERT_OK(Put(1024 * kKiB));
  ASSERT_OK(Put(300 * kKiB));
  db.write_options.no_slowdown = true;
  EXPECT_EQ(Put(1400 * kKiB), StalledError(StallCause::kMemtables));
  EXPECT_OK(Put(1));
}

// An ingestion makes room in this way, and could not be admitted again.
TEST_F(SlowdownTest, OnlyAWriteIsSentBack) {
  const Family& other = db.CreateFamily("other");
  AddTables(12);
  for (int i = 0; i < 3; ++i) ASSERT_OK(Put(1024 * kKiB, &other));
  EXPECT_OK(db.writes->RunExclusive([&] { return backpressure.MakeRoom({}); }));
}

TEST_F(SlowdownTest, TheSecondHalfOfTheLastMemtableFillsSlowly) {
  for (int i = 0; i < 2; ++i) ASSERT_OK(Put(1024 * kKiB));
  db.hooks.admit = DbParts::Hooks().admit;  // A delay would run the flush.
  std::vector<uint64_t> rates;
  for (int i = 0; i < 9; ++i) {
    ASSERT_OK(Put(100 * kKiB));
    budget.NoteGrowth();
    if (i < 4) {
      EXPECT_EQ(RateOf(), 0u);
    } else if (i > 4) {
      rates.push_back(RateOf());
    }
  }
  EXPECT_TRUE(std::is_sorted(rates.rbegin(), rates.rend()));
  EXPECT_GT(rates.back(), 0u);
  EXPECT_GT(rates.front(), 3 * rates.back());
  db.RunTasks();
  EXPECT_FALSE(db.state.throttle().active());
}

TEST_F(SlowdownTest, TheRateFollowsTheTimeThatCompactionsTake) {
  const auto rate_after = [this](absl::Duration each) {
    for (int i = 0; i < 12; ++i) {
      AddTables(8);
      db.Advance(each);
    }
    AddTables(8);
    const auto rate = static_cast<double>(RateOf());
    db.Advance(each);
    return rate;
  };
  const double fast = rate_after(absl::Milliseconds(100));
  const double slow = rate_after(absl::Seconds(10));
  ASSERT_GT(slow, 0);
  EXPECT_NEAR(fast / slow, 100, 10);
}

// Otherwise a fast writer would fill level 0 at once, and then have to crawl.
TEST_F(SlowdownTest, WritesStaySlowUntilCompactionsHaveCaughtUp) {
  AddTables(7);
  EXPECT_EQ(RateOf(), 0u);
  AddTables(1);
  // More tables arrive while these are compacted.
  bool has_added = false;
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [&] {
    if (!std::exchange(has_added, true)) AddTables(3);
  });
  while (db.TablesInLevel0() != 3 && db.executor->RunOne()) {
  }
  SyncPoints::ClearAll();
  ASSERT_EQ(db.TablesInLevel0(), 3u);
  EXPECT_GT(RateOf(), 0u);
  EXPECT_OK(PutAtOnce()) << "level 0 is below its slowdown trigger";
  db.Advance(absl::Seconds(1));
  EXPECT_EQ(db.TablesInLevel0(), 0u);
  EXPECT_EQ(RateOf(), 0u);
}

TEST_F(SlowdownTest, LowPriIsDelayedFirstButNotRejectedEarlier) {
  AddTables(5);
  for (int i = 0; i < 3; ++i) ASSERT_OK(Put(100 * kKiB));
  db.write_options.low_pri = true;
  EXPECT_OK(PutAtOnce());
  EXPECT_EQ(Stalls(StallCause::kLevel0Files).count, 0u);
  for (int i = 0; i < 2; ++i) ASSERT_OK(Put(100 * kKiB));
  EXPECT_EQ(Stalls(StallCause::kLevel0Files).count, 1u);
}

}  // namespace
}  // namespace lissom::slowdown_test
