// When a write with range deletes causes a flush, so that the tables that it
// hides can be removed. What readers see of it, and more cases of the same, are
// in tests/engine/range_delete_test.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/hooked_executor.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::flush_triggers_test {
namespace {

constexpr size_t kMemtableBytes = size_t{64} << 10;

class DbRangeDeletesTest : public testing::Test {
 protected:
  DbRangeDeletesTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options.info_log = std::make_shared<NullLogger>();
    options.executor = executor_;
    options.clock = clock_;
    options.compression = {Compression::None()};
    options.write_buffer_size = kMemtableBytes;
    db_ = OpenDb(options);
  }

  void RunTasks() {
    while (simulated_->RunOne()) {
    }
  }
  // Moves a key with a value of this size to a table of its own.
  void AddTable(const ColumnFamily& family, size_t value_bytes) {
    const std::string value(value_bytes, 'v');
    ASSERT_OK(db_->Put({}, family, "k", value));
    ASSERT_OK(db_->CompactRange({}, family, {}, {}));
    RunTasks();
  }
  uint64_t TableBytes(const ColumnFamily& family) const {
    return db_->GetMetrics(family).value().table_bytes;
  }
  uint64_t TableBytes() const { return TableBytes(db_->DefaultColumnFamily()); }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> simulated_ =
      std::make_shared<SimulatedExecutor>(1, clock_);
  const std::shared_ptr<HookedExecutor> executor_ =
      std::make_shared<HookedExecutor>(simulated_);
  std::unique_ptr<DB> db_;
};

TEST_F(DbRangeDeletesTest, FreesTheTablesOfEachFamily) {
  const ColumnFamily first = db_->DefaultColumnFamily();
  ColumnFamilyOptions options;
  options.compression = {Compression::None()};
  const ColumnFamily second = *db_->CreateColumnFamily(options, "second");
  const ColumnFamily third = *db_->CreateColumnFamily(options, "third");
  for (const ColumnFamily& family : {first, second, third}) {
    ASSERT_NO_FATAL_FAILURE(AddTable(family, 2 * kMemtableBytes));
  }
  WriteBatch batch;
  batch.DeleteRange(first, "k", "l");
  batch.DeleteRange(third, "k", "l");
  ASSERT_OK(db_->Write({}, batch));
  RunTasks();
  EXPECT_LT(TableBytes(first), kMemtableBytes);
  EXPECT_GT(TableBytes(second), kMemtableBytes);
  EXPECT_LT(TableBytes(third), kMemtableBytes);
}

// A flush would write about as much as it frees.
TEST_F(DbRangeDeletesTest, ASmallTableIsNotWorthAFlush) {
  ASSERT_NO_FATAL_FAILURE(
      AddTable(db_->DefaultColumnFamily(), kMemtableBytes / 2));
  const uint64_t bytes = TableBytes();
  WriteBatch batch;  // However often it is deleted.
  for (int i = 0; i < 5; ++i) batch.DeleteRange("k", "l");
  ASSERT_OK(db_->Write({}, batch));
  RunTasks();
  EXPECT_EQ(TableBytes(), bytes);
}

TEST_F(DbRangeDeletesTest, TheNextWriteFlushesIfTheExecutorRefusesTheTask) {
  ASSERT_NO_FATAL_FAILURE(
      AddTable(db_->DefaultColumnFamily(), 2 * kMemtableBytes));
  executor_->RefuseNext();
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  RunTasks();
  EXPECT_GT(TableBytes(), kMemtableBytes);
  ASSERT_OK(db_->Put({}, "a", "1"));
  RunTasks();
  EXPECT_LT(TableBytes(), kMemtableBytes);
}

#ifdef LISSOM_CHECKS
TEST_F(DbRangeDeletesTest, ATimerFlushesIfAWriterWasInTheWay) {
  ASSERT_NO_FATAL_FAILURE(
      AddTable(db_->DefaultColumnFamily(), 2 * kMemtableBytes));
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  SyncPoints::Set("WritePath:Logged", [this] { RunTasks(); });
  ASSERT_OK(db_->Put({}, "a", "1"));
  SyncPoints::ClearAll();
  RunTasks();
  EXPECT_GT(TableBytes(), kMemtableBytes);
  clock_->Advance(absl::Seconds(1));
  RunTasks();
  EXPECT_LT(TableBytes(), kMemtableBytes);
}
#endif

}  // namespace
}  // namespace lissom::flush_triggers_test
