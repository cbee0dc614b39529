#include "db/jobs/flush_manager.h"

#include <cstddef>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/db_parts.h"
#include "tests/support/expect_ok.h"
#include "tests/support/latch.h"
#include "util/threads/epoch.h"

namespace lissom::flush_manager_test {
namespace {

using ::testing::ElementsAre;

TEST(FlushManager, FlushesOneMemtableAtATimeOldestFirst) {
  DbParts db;
  std::vector<size_t> sealed;  // After each flush.
  db.hooks.pin_tables = [&] { sealed.push_back(db.SealedMemtables()); };
  ASSERT_OK(db.Put("a", "old"));
  ASSERT_OK(db.Seal());
  ASSERT_OK(db.Put("a", "new"));
  ASSERT_OK(db.Put("b", "new"));
  ASSERT_OK(db.Seal());
  EXPECT_EQ(db.TablesInLevel0(), 0u) << "the flush is a task of the executor";
  db.RunTasks();
  EXPECT_THAT(sealed, ElementsAre(1, 0));
  ASSERT_EQ(db.recorded->flushes.size(), 2u);
  EXPECT_EQ(db.recorded->flushes[0].memtable_entries, 1u);
  EXPECT_EQ(db.recorded->flushes[1].memtable_entries, 2u);
  EXPECT_EQ(db.Get("a"), "new");
}

TEST(FlushManager, FreesTheMemtableSoonAfterASuspendedReadHasEnded) {
  DbParts db;
  ASSERT_OK(db.Put("a", "1"));
  const Ref<const Memtable> memtable = db.writes->memtable();
  ASSERT_OK(db.Seal());
  Latch has_begun(1);
  Latch may_end(1);
  std::thread reader([&] {
    const EpochGuard guard;
    has_begun.count_down();
    may_end.wait();
  });
  has_begun.wait();
  db.RunTasks();
  db.Advance(absl::Milliseconds(10));
  EXPECT_EQ(db.TablesInLevel0(), 1u);
  EXPECT_FALSE(memtable->HasOneOwner());
  may_end.count_down();
  reader.join();
  db.Advance(absl::Milliseconds(20));
  EXPECT_TRUE(memtable->HasOneOwner());
}

TEST(FlushManager, InstallsMemtablesThatWereSealedTogetherAtOnce) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  std::vector<size_t> tables;  // After each flush.
  db.hooks.pin_tables = [&] { tables.push_back(db.versions.TableCount()); };
  ASSERT_OK(db.Put("a", "1"));
  ASSERT_OK(db.Put("a", "2", &other));
  ASSERT_OK(db.Seal());
  db.RunTasks();
  EXPECT_THAT(tables, ElementsAre(2));
}

TEST(FlushManager, AFailedSyncOfTheDirectoryLeavesNoTableOfTheGroup) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  ASSERT_OK(db.Put("a", "1"));
  ASSERT_OK(db.Put("a", "2", &other));
  ASSERT_OK(db.Seal());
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
  ASSERT_OK(db.Put("a", "1"));
  ASSERT_OK(db.Put("a", "2", &other));
  ASSERT_OK(db.Seal(&other));
  db.RunTasks();
  EXPECT_EQ(db.TablesInLevel0(&other), 1u);
  EXPECT_EQ(db.versions.min_log_number(), first_log);
  EXPECT_EQ(db.CountFiles(".log"), 2u);
  ASSERT_OK(db.Seal());
  db.RunTasks();
  EXPECT_EQ(db.versions.min_log_number(), db.writes->log_number());
  EXPECT_EQ(db.CountFiles(".log"), 1u);
}

TEST(FlushManager, AFailedFlushRefusesWritesAndKeepsItsMemtable) {
  DbParts db;
  ASSERT_OK(db.Put("a", "1"));
  ASSERT_OK(db.Seal());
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
  ASSERT_OK(db.Put("a", "1", &other));
  ASSERT_OK(db.Seal());
  ASSERT_OK(db.Put("a", "2"));
  ASSERT_OK(db.Seal());
  EXPECT_OK(db.flushes.WaitForFlush(&other));
  EXPECT_EQ(db.SealedMemtables(&other), 0u);
  EXPECT_EQ(db.SealedMemtables(), 1u);
  EXPECT_OK(db.flushes.WaitForFlush(nullptr));
  EXPECT_EQ(db.SealedMemtables(), 0u);
}

TEST(FlushManager, FlushingAllMemoryLeavesNoTableIfOneFails) {
  DbParts db;
  const Family& other = db.CreateFamily("other");
  ASSERT_OK(db.Put("a", "1"));
  ASSERT_OK(db.Put("a", "2", &other));
  db.files->Arm(
      {.op = FileOp::kCreate, .kind = IoContext::Kind::kTable, .skip = 1});
  VersionEdit edit;
  EXPECT_EQ(db.flushes.FlushAllMemory(edit).code(),
            absl::StatusCode::kInternal);
  EXPECT_TRUE(edit.added.empty());
  EXPECT_EQ(db.CountFiles(".sst"), 0u);
  EXPECT_OK(db.flushes.FlushAllMemory(edit));
  EXPECT_EQ(edit.added.size(), 2u);
}

}  // namespace
}  // namespace lissom::flush_manager_test
