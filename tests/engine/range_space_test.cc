// The disk space under range deletes that hide only parts of tables comes back
// by itself, and only if that is worth the work (db/compaction/hidden_bytes.h).
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::range_space_test {
namespace {

constexpr int kKeys = 1000;
constexpr size_t kValueBytes = 500;

class RangeSpaceTest : public testing::Test {
 protected:
  RangeSpaceTest() {
    options_.create_if_missing = true;
    options_.info_log = std::make_shared<NullLogger>();
    options_.clock = clock_;
    options_.executor = executor_;
    options_.compression = {Compression::None()};
    options_.write_buffer_size = size_t{1} << 20;
    options_.target_file_size_base = size_t{128} << 10;
    Create();
  }

  void Create() {
    db_.reset();
    options_.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    db_ = OpenDb(options_);
  }
  static std::string Key(int i) { return absl::StrFormat("k%06d", i); }
  void Put(int keys = kKeys) {
    for (int i = 0; i < keys; ++i) {
      ASSERT_OK(db_->Put({}, Key(i), std::string(kValueBytes, 'v')));
    }
  }
  void PutIntoLastLevel(int keys = kKeys) {
    Put(keys);
    ASSERT_OK(db_->CompactRange({}, {}, {}));
    Rest();
  }
  // Deletes this part of each 50 keys, so no whole table.
  void Delete(int begin, int end, int keys = kKeys) {
    for (int i = 0; i < keys; i += 50) {
      ASSERT_OK(db_->DeleteRange({}, Key(i + begin), Key(i + end)));
    }
  }
  void Flush() { ASSERT_OK(db_->Flush()); }
  // Lets some seconds pass without a call.
  void Rest() {
    for (int i = 0; i < 10; ++i) {
      clock_->Advance(absl::Seconds(1));
      while (executor_->RunOne()) {
      }
    }
  }
  uint64_t bytes_read() { return db_->GetMetrics().compaction_read_bytes; }
  // After Delete(5, 50).
  void ExpectATenthIsLeft() {
    const Metrics metrics = db_->GetMetrics();
    EXPECT_LT(metrics.table_bytes, kKeys * kValueBytes / 8);
    EXPECT_EQ(metrics.memtable_entries, 0u);
    EXPECT_OK(db_->Get(Key(54)));
    EXPECT_TRUE(IsNotFound(db_->Get(Key(55)).status()));
  }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(1, clock_);
  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(RangeSpaceTest, ComesBackFromTheLastLevelWithoutACall) {
  PutIntoLastLevel();
  Delete(5, 50);
  Rest();
  ExpectATenthIsLeft();
}

TEST_F(RangeSpaceTest, ComesBackThroughSeveralLevels) {
  options_.max_bytes_for_level_base = uint64_t{64} << 10;
  options_.max_bytes_for_level_multiplier = 2;
  Create();
  PutIntoLastLevel();
  ASSERT_LT(db_->GetMetrics().base_level, 5u);
  Delete(5, 50);
  Rest();
  ExpectATenthIsLeft();
}

TEST_F(RangeSpaceTest, ComesBackFromLevel0BeforeWaitForIdleReturns) {
  Put();
  Flush();
  Delete(5, 50);
  ASSERT_OK(db_->WaitForIdle());
  ExpectATenthIsLeft();
}

TEST_F(RangeSpaceTest, ComesBackFromAMemtable) {
  Put();
  Delete(5, 50);
  Rest();
  ExpectATenthIsLeft();
}

TEST_F(RangeSpaceTest, ComesBackFromAMemtableThatIsBeingFlushed) {
  Put();
  ASSERT_OK(db_->Flush({.wait = false}));
  Delete(5, 50);
  ASSERT_OK(db_->WaitForIdle());
  Rest();
  ExpectATenthIsLeft();
}

TEST_F(RangeSpaceTest, ComesBackAfterAReopen) {
  PutIntoLastLevel();
  Delete(5, 50);
  db_.reset();
  db_ = OpenDb(options_);
  Rest();
  ExpectATenthIsLeft();
}

TEST_F(RangeSpaceTest, NothingIsRewrittenUntilASnapshotEnds) {
  for (const bool in_one_table : {false, true}) {
    Create();
    in_one_table ? Put() : PutIntoLastLevel();
    const uint64_t before = bytes_read();
    std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    Delete(5, 50);
    Rest();
    const uint64_t tables = db_->GetMetrics().tables;
    Delete(5, 50);
    Rest();
    EXPECT_EQ(bytes_read(), before);
    if (!in_one_table) {
      EXPECT_EQ(db_->GetMetrics().tables, tables) << "no second flush";
    }
    snapshot.reset();
    Rest();
    ExpectATenthIsLeft();
  }
}

TEST_F(RangeSpaceTest, SmallRangesRewriteNothingHoweverOftenTheyAreDeleted) {
  options_.level0_file_num_compaction_trigger = 12;
  for (const int keys : {kKeys, 10 * kKeys}) {
    Create();
    PutIntoLastLevel(keys);
    const uint64_t before = bytes_read();
    for (int i = 0; i < 10; ++i) {
      Delete(0, 4, keys);
      Flush();
      Rest();
    }
    EXPECT_EQ(bytes_read(), before) << keys;
  }
}

TEST_F(RangeSpaceTest, TheRangesOfSeveralFlushesAddUp) {
  options_.level0_file_num_compaction_trigger = 12;
  Create();
  PutIntoLastLevel();
  for (int begin = 0; begin < 30; begin += 5) {
    Delete(begin, begin + 5);
    Flush();
    Rest();
  }
  EXPECT_LT(db_->GetMetrics().table_bytes, kKeys * kValueBytes * 4 / 5);
}

TEST_F(RangeSpaceTest, AnEstimateOpensNoMoreTablesIfThereAreMore) {
  options_.target_file_size_base = size_t{16} << 10;
  options_.max_open_files = 4096;
  for (const int keys : {kKeys, 10 * kKeys}) {
    Create();
    PutIntoLastLevel(keys);
    db_.reset();
    db_ = OpenDb(options_);
    const uint64_t before = db_->GetMetrics().table_opens;
    WriteBatch batch;
    for (int i = 0; i < keys; ++i)
      batch.DeleteRange(Key(i) + "a", Key(i) + "b");
    ASSERT_OK(db_->Write({}, batch));
    Flush();
    Rest();
    EXPECT_LE(db_->GetMetrics().table_opens - before, 257u) << keys;
  }
}

}  // namespace
}  // namespace lissom::range_space_test
