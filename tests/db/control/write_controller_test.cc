#include "db/control/write_controller.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/write_batch.h"
#include "tests/db/control/controlled.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::write_controller_test {
namespace {

using ::testing::ElementsAre;

TEST(WriteController, SealsFullMemtablesUntilThereAreTooMany) {
  Controlled test;
  test.db.write_options.no_slowdown = true;
  EXPECT_EQ(test.FillUntil(3), StalledError(StallCause::kMemtables));
  EXPECT_EQ(test.db.SealedMemtables(), 2u);
  EXPECT_EQ(test.db.TablesInLevel0(), 0u);
}

TEST(WriteController, AWriteWaitsForOneFlushAndNoMore) {
  Controlled test;
  ASSERT_OK(test.FillUntil(2));
  for (int i = 0; i < 100 && test.db.TablesInLevel0() == 0; ++i) {
    ASSERT_OK(test.db.Put(std::to_string(i), std::string(1000, 'v')));
  }
  EXPECT_EQ(test.db.TablesInLevel0(), 1u);
  EXPECT_EQ(test.db.SealedMemtables(), 2u);
}

TEST(WriteController, Level0SlowsWritesDownAndThenStopsThem) {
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

TEST(WriteController, AStallGetsTheCauseOfEachObstacleInTurn) {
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
        [&] { return test.controller.SealChanged(nullptr); }));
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

TEST(WriteController, NoWriteWaitsForACompactionThatHasFailed) {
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
  EXPECT_OK(test.AdmitToDisk(&batch, 20));
  batch.Put("a", "1");
  EXPECT_TRUE(absl::IsResourceExhausted(test.AdmitToDisk(&batch, 20)));
  EXPECT_OK(test.AdmitToDisk(/*batch=*/nullptr, 20));
}

TEST(WriteController, FlushesBeforeItRefusesAPutForLackOfSpace) {
  Options options = DbParts::SmallOptions();
  options.max_space_bytes = uint64_t{1} << 20;
  Controlled test(options);
  ASSERT_OK(test.db.Put("a", "1"));
  WriteBatch batch;
  batch.Put("b", "1");
  EXPECT_OK(test.AdmitToDisk(&batch, 20));
  EXPECT_EQ(test.db.TablesInLevel0(), 0u);
  EXPECT_TRUE(absl::IsResourceExhausted(
      test.AdmitToDisk(&batch, options.max_space_bytes)));
  EXPECT_EQ(test.db.versions.TableCount(), 1u);
  {
    MutexLock lock(test.db.state.mu());
    EXPECT_FALSE(test.backpressure.space().writes_wait());
  }
}

TEST(WriteController, SealsTheLargestOfFamiliesThatUseHalfTheMemory) {
  Controlled test;
  DbParts& db = test.db;
  const Family& small = db.CreateFamily("small");
  const Family& large = db.CreateFamily("large");
  for (int i = 0; i < 50; ++i) {
    const std::string key = std::to_string(i);
    ASSERT_OK(db.Put(key, std::string(500, 'v')));
    ASSERT_OK(db.Put(key, std::string(500, 'v'), &small));
    ASSERT_OK(db.Put(key, std::string(900, 'v'), &large));
  }
  ASSERT_EQ(db.SealedMemtables(&large), 0u) << "none is full";
  test.controller.budget().NoteGrowth();
  ASSERT_OK(db.Put("next", "1"));
  EXPECT_EQ(db.SealedMemtables(&large), 1u);
  EXPECT_EQ(db.SealedMemtables(&small) + db.SealedMemtables(), 0u);
}

}  // namespace
}  // namespace lissom::write_controller_test
