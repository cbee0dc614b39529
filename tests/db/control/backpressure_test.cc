#include "db/control/backpressure.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/write_batch.h"
#include "tests/db/control/controlled.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::backpressure_test {
namespace {

using ::testing::ElementsAre;

TEST(Backpressure, SealsFullMemtablesUntilThereAreTooMany) {
  Controlled test;
  test.db.write_options.no_slowdown = true;
  EXPECT_EQ(test.FillUntil(3), StalledError(StallCause::kMemtables));
  EXPECT_EQ(test.db.SealedMemtables(), 2u);
  EXPECT_EQ(test.db.TablesInLevel0(), 0u);
}

TEST(Backpressure, AWriteWaitsForOneFlushAndNoMore) {
  Controlled test;
  ASSERT_OK(test.FillUntil(2));
  for (int i = 0; i < 100 && test.db.TablesInLevel0() == 0; ++i) {
    ASSERT_OK(test.db.Put(std::to_string(i), std::string(1000, 'v')));
  }
  EXPECT_EQ(test.db.TablesInLevel0(), 1u);
  EXPECT_EQ(test.db.SealedMemtables(), 2u);
}

TEST(Backpressure, Level0SlowsWritesDownAndThenStopsThem) {
  Controlled test;
  DbParts& db = test.db;
  db.FlushTable("a");
  db.FlushTable("a");
  EXPECT_FALSE(db.state.throttle().active());
  db.FlushTable("a");
  EXPECT_TRUE(db.state.throttle().active());
  EXPECT_EQ(db.state.throttle().cause(), StallCause::kLevel0Files);
  EXPECT_FALSE(test.backpressure.level0_is_full());
  db.FlushTable("a");
  EXPECT_TRUE(test.backpressure.level0_is_full());
  db.write_options.no_slowdown = true;
  EXPECT_EQ(db.Put("b", "1"), StalledError(StallCause::kLevel0Files));
  db.write_options.no_slowdown = false;
  EXPECT_OK(db.Put("b", "1"));
  EXPECT_EQ(db.TablesInLevel0(), 0u) << "it has waited for the compaction";
  EXPECT_FALSE(db.state.throttle().active());
  EXPECT_THAT(test.Conditions(),
              ElementsAre(StallCondition::kDelayed, StallCondition::kStopped,
                          StallCondition::kNormal));
}

TEST(Backpressure, AStallGetsTheCauseOfEachObstacleInTurn) {
  Controlled test;
  DbParts& db = test.db;
  const auto pause_compactions = [&db](bool pauses) {
    Keyspace& keyspace = db.deps.families.default_keyspace();
    ColumnFamilyOptions options = keyspace.CopyOfOptions();
    options.disable_auto_compactions = pauses;
    MutexLock lock(db.deps.mu);
    keyspace.SetOptions(std::move(options));
  };
  pause_compactions(true);
  for (int i = 0; i < 3; ++i) db.FlushTable("a");
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK(db.Put("a", ""));
    ASSERT_OK(db.writes->RunExclusive(
        [&] { return test.backpressure.SealChanged(nullptr); }));
  }
  // The first flush makes room for a memtable, and fills level 0.
  SyncPoints::Set("FlushManager:BeforeFlushInstall",
                  [&] { pause_compactions(false); });
  ASSERT_OK(db.Put("a", std::string(size_t{64} << 10, 'v')));
  EXPECT_OK(db.Put("b", ""));
  SyncPoints::ClearAll();
  Metrics metrics;
  db.metrics.ReadInto(&metrics);
  EXPECT_EQ(metrics.stall(StallCause::kMemtables).count, 1u);
  EXPECT_EQ(metrics.stall(StallCause::kLevel0Files).count, 1u);
}

TEST(Backpressure, NoWriteWaitsForACompactionThatHasFailed) {
  Controlled test;
  DbParts& db = test.db;
  for (int i = 0; i < 4; ++i) db.FlushTable("a");
  db.files->Arm(
      {.op = FileOp::kCreate, .kind = IoContext::Kind::kTable, .sticky = true});
  db.RunTasks();
  ASSERT_TRUE(test.backpressure.level0_is_full());
  WriteBatch batch;
  batch.Delete("a");
  EXPECT_OK(test.backpressure.AwaitRoom(
      {.batch = batch.data(), .wait_limit = {.no_slowdown = true}}));
  // Puts are kept out of the queue instead, and deletes are not.
  EXPECT_OK(test.Admit(batch));
  batch.Put("a", "1");
  EXPECT_TRUE(absl::IsResourceExhausted(test.Admit(batch)));
  EXPECT_OK(test.Admit(batch, {.frees_space = true}));
}

// The put begins to wait before the compaction has failed for the first time.
TEST(Backpressure, APutAtAFullLevel0WaitsForOneRetryOfItsCompaction) {
  for (const bool fails_again : {false, true}) {
    SCOPED_TRACE(fails_again);
    Controlled test;
    DbParts& db = test.db;
    for (int i = 0; i < 4; ++i) db.FlushTable("a");
    const uint64_t fault = db.files->Arm({.op = FileOp::kCreate,
                                          .kind = IoContext::Kind::kTable,
                                          .sticky = fails_again});
    EXPECT_EQ(db.Put("b", "1").code(),
              fails_again ? absl::StatusCode::kResourceExhausted
                          : absl::StatusCode::kOk);
    EXPECT_EQ(db.files->hits(fault), fails_again ? 2u : 1u);
    EXPECT_EQ(db.TablesInLevel0(), fails_again ? 4u : 0u);
  }
}

TEST(Backpressure, ListenersAreToldOfAWaitForSpace) {
  Options options = DbParts::SmallOptions();
  options.max_space_bytes = uint64_t{1} << 20;
  Controlled test(options);
  ASSERT_OK(test.db.Put("a", "1"));
  EXPECT_TRUE(absl::IsResourceExhausted(
      test.db.Put("b", std::string(options.max_space_bytes, 'v'))));
  ASSERT_THAT(test.Conditions(),
              ElementsAre(StallCondition::kStopped, StallCondition::kNormal));
  EXPECT_EQ(test.db.recorded->stalls[0].cause, StallCause::kSpaceLimit);
}

TEST(Backpressure, FlushesBeforeItRefusesAPutForLackOfSpace) {
  Options options = DbParts::SmallOptions();
  options.max_space_bytes = uint64_t{1} << 20;
  Controlled test(options);
  ASSERT_OK(test.db.Put("a", "1"));
  WriteBatch batch;
  batch.Put("b", "1");
  EXPECT_OK(test.Admit(batch));
  EXPECT_EQ(test.db.TablesInLevel0(), 0u);
  batch.Put("c", std::string(options.max_space_bytes, 'v'));
  EXPECT_TRUE(absl::IsResourceExhausted(test.Admit(batch)));
  EXPECT_EQ(test.db.versions.TableCount(), 1u);
  {
    MutexLock lock(test.db.state.mu());
    EXPECT_FALSE(test.backpressure.writes_wait_for_space());
  }
}

}  // namespace
}  // namespace lissom::backpressure_test
