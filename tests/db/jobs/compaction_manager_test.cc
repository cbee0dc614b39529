#include "db/jobs/compaction_manager.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/db_parts.h"
#include "tests/support/expect_ok.h"
#include "util/memory/block_cache.h"
#include "util/threads/sync_point.h"

namespace lissom::compaction_manager_test {
namespace {

using ::testing::ElementsAre;

bool IsCompacting(DbParts& db) {
  MutexLock lock(db.state.mu());
  return db.compactions.Compacting();
}

absl::Status LastError(DbParts& db) {
  MutexLock lock(db.state.mu());
  return db.compactions.LastError();
}

// Flushes tables that overlap, so that a compaction must merge them.
void FlushTables(DbParts& db, int count, const Family* family = nullptr) {
  for (int i = 0; i < count; ++i) db.FlushTable("a", family);
}

TEST(CompactionManager, CompactsWhenItIsDueAndRemovesTheInputs) {
  DbParts db;
  FlushTables(db, 1);
  EXPECT_FALSE(IsCompacting(db));
  FlushTables(db, 1);
  EXPECT_TRUE(IsCompacting(db));
  std::vector<size_t> shapes;  // Tables in level 0 at each notice.
  db.hooks.on_shape = [&] { shapes.push_back(db.TablesInLevel0()); };
  db.RunTasks();
  EXPECT_FALSE(IsCompacting(db));
  EXPECT_THAT(shapes, ElementsAre(0));
  EXPECT_EQ(db.CountFiles(".sst"), 1u);
  EXPECT_EQ(db.Get("a"), "value");
}

TEST(CompactionManager, TheFamilyThatStopsWritesComesFirst) {
  DbParts db;
  FlushTables(db, 2, &db.CreateFamily("due"));
  FlushTables(db, 4, &db.CreateFamily("full"));
  db.RunTasks();
  std::vector<std::string> order;
  for (const CompactionEvent& event : db.recorded->compactions) {
    order.push_back(event.family);
  }
  EXPECT_THAT(order, ElementsAre("full", "due"));
}

TEST(CompactionManager, AFailedCompactionIsTriedAgainAndStopsNoWrite) {
  DbParts db;
  std::vector<bool> succeeded;
  db.hooks.on_compaction = [&](const absl::Status& end) {
    succeeded.push_back(end.ok());
  };
  FlushTables(db, 2);
  db.files->Arm({.op = FileOp::kCreate, .kind = IoContext::Kind::kTable});
  db.RunTasks();
  EXPECT_EQ(LastError(db).code(), absl::StatusCode::kInternal);
  EXPECT_OK(db.Put("b", "1"));
  ASSERT_EQ(db.recorded->errors.size(), 1u);
  EXPECT_EQ(db.recorded->errors[0].operation, "compaction");
  db.Advance(absl::Minutes(1));
  EXPECT_THAT(succeeded, ElementsAre(false, true));
  EXPECT_OK(LastError(db));
}

TEST(CompactionManager, AnEditThatFailsRefusesWrites) {
  DbParts db;
  FlushTables(db, 2);
  db.files->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kManifest});
  db.RunTasks();
  EXPECT_TRUE(absl::IsFailedPrecondition(db.Put("b", "1")));
  EXPECT_FALSE(IsCompacting(db));
  EXPECT_EQ(db.Get("a"), "value");
}

TEST(CompactionManager, CompactRangeWaitsForACompactionThatIsNotDue) {
  DbParts db;
  FlushTables(db, 1);
  EXPECT_OK(db.compactions.Compact(db.families.default_family(), {}));
  EXPECT_EQ(db.TablesInLevel0(), 0u);
}

#ifdef LISSOM_CHECKS
TEST(CompactionManager, CompactRangeFailsAlthoughWritesResumeBeforeItReturns) {
  DbParts db;
  FlushTables(db, 1);
  db.writes->Latch(absl::InternalError("a flush failed"));
  SyncPoints::Set("CompactionManager:RangeAwaited",
                  [&] { db.writes->queue().Restart(/*log_number=*/100); });
  const absl::Status status =
      db.compactions.Compact(db.families.default_family(), {});
  SyncPoints::ClearAll();
  EXPECT_EQ(db.TablesInLevel0(), 1u);
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
}

// The buffers of even the smallest compaction take more than 1 MiB.
TEST(CompactionManager, ACompactionReservesAtMostAThirdOfTheBlockCache) {
  constexpr size_t kThird = size_t{512} << 10;
  Options options = DbParts::SmallOptions();
  options.block_cache_size = 3 * kThird;
  DbParts db(options);
  FlushTables(db, 2);
  const BlockCache& cache = *db.KeyspaceOf().source().cache;
  size_t reserved = 0;
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall",
                  [&] { reserved = cache.reserved(); });
  db.RunTasks();
  SyncPoints::ClearAll();
  constexpr size_t kForTables = size_t{64} << 10;
  EXPECT_GE(reserved, kThird);
  EXPECT_LE(reserved, kThird + kForTables);
  EXPECT_LE(cache.reserved(), kForTables);
}
#endif

// The disk has no room for the plan, although space does not count as short.
TEST(CompactionAgenda, EachRequestThatFindsNoSpaceEnds) {
  DbParts db;
  FlushTables(db, 2);
  CompactionAgenda agenda(db.versions, db.families);
  MutexLock lock(db.state.mu());
  CompactionScheduler::Conditions conditions =
      db.compactions.CurrentConditions();
  conditions.space = {.target_budget = 0, .max_budget = 0, .shortage = 0};
  Keyspace& keyspace = db.KeyspaceOf();
  std::vector<std::shared_ptr<const ManualCompaction>> requests;
  requests.reserve(2);
  for (int i = 0; i < 2; ++i) {
    requests.push_back(
        keyspace.compactions().AddManual({}, keyspace.version()));
  }
  for (const auto& request : requests) {
    agenda.Search(conditions, [&](Family& family) LISSOM_DB_LOCKED {
      return agenda.Next(family, conditions).has_value();
    });
    ASSERT_TRUE(request->done());
    EXPECT_TRUE(absl::IsResourceExhausted(request->status()));
  }
}

TEST(CompactionManager, SmallCompactionsRunWhileTheDatabaseCloses) {
  DbParts db;
  FlushTables(db, 2);
  {
    MutexLock lock(db.state.mu());
    db.state.BeginClose();
    db.state.set_stopping(true);
    db.compactions.job().Stop();
  }
  db.RunTasks();
  EXPECT_EQ(db.TablesInLevel0(), 2u);
  db.compactions.CompactLittle();
  EXPECT_EQ(db.TablesInLevel0(), 0u);
}

}  // namespace
}  // namespace lissom::compaction_manager_test
