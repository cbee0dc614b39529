// When FileCleaner tries again to remove tables that a short read still uses.
#include "db/jobs/file_cleaner.h"

#include <memory>

#include "gtest/gtest.h"
#include "tests/support/db_parts.h"

namespace lissom::file_cleaner_test {
namespace {

bool WillTryAgain(DbParts& db) {
  MutexLock lock(db.state.mu());
  return db.cleaner.will_try_again();
}

// Has a compaction replace two tables. Returns a version that uses the first.
std::shared_ptr<const Version> ReplaceTableInUse(DbParts& db) {
  db.FlushTable("key");
  std::shared_ptr<const Version> held = db.versions.current();
  db.FlushTable("key");
  db.RunTasks();
  EXPECT_EQ(db.CountFiles(".sst"), 2u);
  return held;
}

TEST(FileCleaner, TriesAgainEverySecondWhileAReadUsesATable) {
  DbParts db;
  EXPECT_FALSE(WillTryAgain(db));
  std::shared_ptr<const Version> held = ReplaceTableInUse(db);
  EXPECT_TRUE(WillTryAgain(db));
  const size_t timers = db.executor->timers();
  db.cleaner.DeleteObsoleteFiles();
  EXPECT_EQ(db.executor->timers(), timers) << "one timer is enough";
  db.Advance(absl::Seconds(1));
  EXPECT_TRUE(WillTryAgain(db));
  held.reset();
  db.Advance(absl::Milliseconds(999));
  EXPECT_EQ(db.CountFiles(".sst"), 2u);
  db.Advance(absl::Milliseconds(1));
  EXPECT_EQ(db.CountFiles(".sst"), 1u);
  EXPECT_FALSE(WillTryAgain(db));
}

// A put that waits for space must not count on an attempt that never comes.
TEST(FileCleaner, DoesNotTryAgainIfItGetsNoTimer) {
  DbParts db;
  const std::shared_ptr<const Version> held = ReplaceTableInUse(db);
  {
    MutexLock lock(db.state.mu());
    db.state.BeginClose();  // From now on CallLater fails.
  }
  db.Advance(absl::Seconds(1));
  EXPECT_EQ(db.CountFiles(".sst"), 2u);
  EXPECT_FALSE(WillTryAgain(db));
}

}  // namespace
}  // namespace lissom::file_cleaner_test
