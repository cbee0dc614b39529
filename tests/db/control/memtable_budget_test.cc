#include "db/control/memtable_budget.h"

#include <cstddef>
#include <string>

#include "gtest/gtest.h"
#include "tests/db/control/controlled.h"
#include "tests/support/expect_ok.h"

namespace lissom::memtable_budget_test {
namespace {

class MemtableBudgetTest : public testing::Test, public Controlled {
 protected:
  // Runs the tasks while this thread is the leader, as if it were writing.
  void RunTasksDuringAWrite() {
    ASSERT_OK(db.writes->RunExclusive([this] {
      db.RunTasks();
      return absl::OkStatus();
    }));
  }
  // Returns a family with a larger memtable than that of the default family.
  const Family& AddLargestFamily() {
    const Family& family = db.CreateFamily("large");
    EXPECT_OK(db.Put("a", "1"));
    EXPECT_OK(db.Put("a", std::string(40'000, 'v'), &family));
    return family;
  }
};

TEST_F(MemtableBudgetTest, SealsTheLargestOfFamiliesThatUseHalfTheMemory) {
  const Family& small = db.CreateFamily("small");
  const Family& large = db.CreateFamily("large");
  for (int i = 0; i < 50; ++i) {
    const std::string key = std::to_string(i);
    ASSERT_OK(db.Put(key, std::string(500, 'v')));
    ASSERT_OK(db.Put(key, std::string(500, 'v'), &small));
    ASSERT_OK(db.Put(key, std::string(900, 'v'), &large));
  }
  ASSERT_EQ(db.SealedMemtables(&large), 0u) << "none is full";
  budget.NoteGrowth();
  ASSERT_OK(db.Put("next", "1"));
  EXPECT_EQ(db.SealedMemtables(&large), 1u);
  EXPECT_EQ(db.SealedMemtables(&small) + db.SealedMemtables(), 0u);
}

TEST_F(MemtableBudgetTest, ALargeBatchMustFitBesideTheSealedMemtables) {
  ASSERT_OK(db.Put("a", std::string(10'000, 'x')));
  ASSERT_OK(db.Seal());
  const size_t limit = 3 * (size_t{64} << 10);
  MutexLock lock(db.deps.mu);
  const size_t sealed = db.flushes.queue().sealed_bytes();
  EXPECT_GT(sealed, 10'000u);
  EXPECT_FALSE(budget.FlushesHoldTooMuch(limit - sealed));
  EXPECT_TRUE(budget.FlushesHoldTooMuch(limit - sealed + 1));
}

TEST_F(MemtableBudgetTest, ATaskSealsTheLargestMemtableOfAnIdleDatabase) {
  const Family& large = AddLargestFamily();
  budget.FlushSoon();
  db.RunTasks();
  EXPECT_EQ(db.TablesInLevel0(&large), 1u);
  EXPECT_EQ(db.TablesInLevel0(), 0u);
}

TEST_F(MemtableBudgetTest, TheNextWriteSealsItOnceIfAWriterWasInTheWay) {
  const Family& large = AddLargestFamily();
  budget.FlushSoon();
  RunTasksDuringAWrite();
  EXPECT_EQ(db.SealedMemtables(&large), 0u);
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK(db.Put("b", "1", &large));
    EXPECT_EQ(db.SealedMemtables(&large), 1u);
    EXPECT_EQ(db.SealedMemtables(), 0u);
  }
}

TEST_F(MemtableBudgetTest, ATimerSealsItIfThatWriterWasTheLast) {
  const Family& large = AddLargestFamily();
  budget.FlushSoon();
  RunTasksDuringAWrite();
  db.Advance(absl::Seconds(1));
  EXPECT_EQ(db.TablesInLevel0(&large), 1u);
}

// Other databases may ask many times while a writer is stuck on a slow disk.
TEST_F(MemtableBudgetTest, RepeatedRequestsShareOneTimer) {
  AddLargestFamily();
  db.RunTasks();
  ASSERT_OK(db.writes->RunExclusive([this] {
    for (int i = 0; i < 100; ++i) budget.FlushSoon();
    db.RunTasks();
    db.clock->Advance(absl::Milliseconds(100));
    int timers = 0;
    while (db.executor->RunOne()) ++timers;
    EXPECT_EQ(timers, 1);
    return absl::OkStatus();
  }));
}

}  // namespace
}  // namespace lissom::memtable_budget_test
