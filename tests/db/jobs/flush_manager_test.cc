#include "db/jobs/flush_manager.h"

#include <cstddef>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/db_parts.h"

namespace lissom::flush_manager_test {
namespace {

using ::testing::ElementsAre;

TEST(FlushManager, FlushesOneMemtableAtATimeOldestFirst) {
  DbParts db;
  std::vector<size_t> sealed;  // After each flush.
  db.hooks.pin_tables = [&] { sealed.push_back(db.SealedMemtables()); };
  ASSERT_TRUE(db.Put("a", "old").ok());
  ASSERT_TRUE(db.Seal().ok());
  ASSERT_TRUE(db.Put("a", "new").ok());
  ASSERT_TRUE(db.Put("b", "new").ok());
  ASSERT_TRUE(db.Seal().ok());
  EXPECT_EQ(db.TablesInLevel0(), 0u) << "the flush is a task of the executor";
  db.RunTasks();
  EXPECT_THAT(sealed, ElementsAre(1, 0));
  ASSERT_EQ(db.recorded->flushes.size(), 2u);
  EXPECT_EQ(db.recorded->flushes[0].memtable_entries, 1u);
  EXPECT_EQ(db.recorded->flushes[1].memtable_entries, 2u);
  EXPECT_EQ(db.Get("a"), "new");
}

TEST(FlushManager, InstallsMemtablesThatWereSealedTogetherAtOnce) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  std::vector<size_t> tables;  // After each flush.
  db.hooks.pin_tables = [&] { tables.push_back(db.versions.TableCount()); };
  ASSERT_TRUE(db.Put("a", "1").ok());
  ASSERT_TRUE(db.Put("a", "2", &other).ok());
  ASSERT_TRUE(db.Seal().ok());
  db.RunTasks();
  EXPECT_THAT(tables, ElementsAre(2));
}

TEST(FlushManager, AFailedSyncOfTheDirectoryLeavesNoTableOfTheGroup) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  ASSERT_TRUE(db.Put("a", "1").ok());
  ASSERT_TRUE(db.Put("a", "2", &other).ok());
  ASSERT_TRUE(db.Seal().ok());
  db.files->Arm({.op = FileOp::kSyncDirectory});
  EXPECT_TRUE(absl::IsFailedPrecondition(db.flushes.WaitForFlush(nullptr)));
  db.RunTasks();
  EXPECT_EQ(db.CountFiles(".sst"), 0u);
  EXPECT_EQ(db.Get("a", &other), "2");
}

TEST(FlushManager, KeepsALogUntilAllFamiliesInItAreFlushed) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  const uint64_t first_log = db.writes->log_number();
  ASSERT_TRUE(db.Put("a", "1").ok());
  ASSERT_TRUE(db.Put("a", "2", &other).ok());
  ASSERT_TRUE(db.Seal(&other).ok());
  db.RunTasks();
  EXPECT_EQ(db.TablesInLevel0(&other), 1u);
  EXPECT_EQ(db.versions.min_log_number(), first_log);
  EXPECT_EQ(db.CountFiles(".log"), 2u);
  ASSERT_TRUE(db.Seal().ok());
  db.RunTasks();
  EXPECT_EQ(db.versions.min_log_number(), db.writes->log_number());
  EXPECT_EQ(db.CountFiles(".log"), 1u);
}

TEST(FlushManager, AFailedFlushRefusesWritesAndKeepsItsMemtable) {
  DbParts db;
  ASSERT_TRUE(db.Put("a", "1").ok());
  ASSERT_TRUE(db.Seal().ok());
  db.files->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kTable});
  EXPECT_TRUE(absl::IsFailedPrecondition(db.flushes.WaitForFlush(nullptr)));
  db.RunTasks();
  EXPECT_TRUE(absl::IsFailedPrecondition(db.Put("b", "1")));
  EXPECT_EQ(db.SealedMemtables(), 1u) << "it is not tried again";
  EXPECT_EQ(db.Get("a"), "1");
  EXPECT_EQ(db.CountFiles(".sst"), 0u);
}

TEST(FlushManager, WaitsOnlyForTheFamilyThatIsWanted) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  ASSERT_TRUE(db.Put("a", "1", &other).ok());
  ASSERT_TRUE(db.Seal().ok());
  ASSERT_TRUE(db.Put("a", "2").ok());
  ASSERT_TRUE(db.Seal().ok());
  EXPECT_TRUE(db.flushes.WaitForFlush(&other).ok());
  EXPECT_EQ(db.SealedMemtables(&other), 0u);
  EXPECT_EQ(db.SealedMemtables(), 1u);
  EXPECT_TRUE(db.flushes.WaitForFlush(nullptr).ok());
  EXPECT_EQ(db.SealedMemtables(), 0u);
}

TEST(FlushManager, FlushingAllMemoryLeavesNoTableIfOneFails) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  ASSERT_TRUE(db.Put("a", "1").ok());
  ASSERT_TRUE(db.Put("a", "2", &other).ok());
  db.files->Arm(
      {.op = FileOp::kCreate, .kind = IoContext::Kind::kTable, .skip = 1});
  VersionEdit edit;
  EXPECT_FALSE(db.flushes.FlushAllMemory(edit).ok());
  EXPECT_TRUE(edit.added.empty());
  EXPECT_EQ(db.CountFiles(".sst"), 0u);
  EXPECT_TRUE(db.flushes.FlushAllMemory(edit).ok());
  EXPECT_EQ(edit.added.size(), 2u);
}

}  // namespace
}  // namespace lissom::flush_manager_test
