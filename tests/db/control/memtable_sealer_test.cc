#include "db/control/memtable_sealer.h"

#include "gtest/gtest.h"
#include "tests/support/db_parts.h"

namespace lissom::memtable_sealer_test {
namespace {

TEST(MemtableSealer, FamiliesWithUnloggedChangesAreSealedTogether) {
  DbParts db;
  const Family& logged = db.CreateFamily("logged");
  const Family& unlogged = db.CreateFamily("unlogged");
  ASSERT_TRUE(db.Put("a", "1", &logged).ok());
  EXPECT_FALSE(db.sealer.HasUnlogged());
  db.write_options.disable_wal = true;
  ASSERT_TRUE(db.Put("a", "1").ok());
  ASSERT_TRUE(db.Put("a", "1", &unlogged).ok());
  ASSERT_TRUE(db.Seal(&unlogged).ok());
  EXPECT_EQ(db.SealedMemtables(), 1u);
  EXPECT_EQ(db.SealedMemtables(&logged), 0u);
  EXPECT_TRUE(db.sealer.HasUnlogged());
  db.RunTasks();
  EXPECT_FALSE(db.sealer.HasUnlogged());
}

TEST(MemtableSealer, AFamilyThatKeepsTooManyLogsIsSealedWithTheUnloggedOnes) {
  DbParts db;
  const Family& old = db.CreateFamily("old");
  const Family& young = db.CreateFamily("young");
  const auto put_unlogged = [&db](const Family& family) {
    db.write_options.disable_wal = true;
    ASSERT_TRUE(db.Put("a", "1", &family).ok());
    db.write_options.disable_wal = false;
  };
  const auto flush_default = [&db] {
    ASSERT_TRUE(db.Put("a", "1").ok());
    ASSERT_TRUE(db.Seal(&db.families.default_family()).ok());
    db.RunTasks();
  };
  put_unlogged(old);
  for (size_t logs = 1; logs < FlushQueue::kMaxLogs; ++logs) flush_default();
  put_unlogged(young);
  EXPECT_EQ(db.TablesInLevel0(&old), 0u);
  flush_default();
  EXPECT_EQ(db.TablesInLevel0(&old), 1u);
  EXPECT_EQ(db.TablesInLevel0(&young), 1u);
  EXPECT_EQ(db.versions.min_log_number(), db.writes->log_number());
}

TEST(MemtableSealer, RefusesWritesIfThereIsNoNextLog) {
  DbParts db;
  ASSERT_TRUE(db.Put("a", "1").ok());
  db.files->Arm({.op = FileOp::kCreate, .kind = IoContext::Kind::kWal});
  EXPECT_FALSE(db.Seal().ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(db.Put("b", "1")));
  EXPECT_EQ(db.Get("a"), "1");
}

}  // namespace
}  // namespace lissom::memtable_sealer_test
