// Flushes compress even if writers wait, and what becomes of their tables.
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"

namespace lissom::flush_compression_test {
namespace {

// A flush runs only when a call waits for it.
class FlushCompressionTest : public testing::Test {
 protected:
  void Load(size_t value_bytes) {
    options_.create_if_missing = true;
    options_.file_system = std::make_shared<MemoryFileSystem>();
    options_.executor = std::make_shared<SimulatedExecutor>(/*seed=*/1);
    options_.write_buffer_size = 1 << 20;
    options_.max_write_buffer_number = 2;
    options_.level0_file_num_compaction_trigger = 16;
    db_ = DB::Open(options_, "/db").value();
    const std::string value(value_bytes, 'v');
    for (size_t i = 0; i < 3'600'000 / (value_bytes + 50); ++i) {
      ASSERT_OK(db_->Put({}, std::to_string(100'000 + i), value));
    }
    ASSERT_OK(db_->Flush());
  }
  int UncompressedTables() const {
    int count = 0;
    const std::vector<LiveTable> tables = db_->GetLiveTables().value();
    for (const LiveTable& table : tables)
      count += table.bytes > 300'000 ? 1 : 0;
    return count;
  }

  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(FlushCompressionTest, SmallEntriesAreAlwaysCompressed) {
  Load(150);
  EXPECT_EQ(UncompressedTables(), 0);
}

TEST_F(FlushCompressionTest, LargeOnesAreAlwaysCompressed) {
  Load(2000);
  EXPECT_EQ(UncompressedTables(), 0);
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  EXPECT_EQ(UncompressedTables(), 0);
}

TEST_F(FlushCompressionTest, ValuesThatCompactionsCopyAreAlwaysCompressed) {
  Load(10'000);
  EXPECT_EQ(UncompressedTables(), 0);
}

TEST_F(FlushCompressionTest, ACompressionThatWasSetHolds) {
  options_.compression = {Compression::Auto()};
  Load(2000);
  EXPECT_EQ(UncompressedTables(), 0);
}

TEST_F(FlushCompressionTest, ATableIsNotMovedToALevelWithAnotherCompression) {
  for (const bool differs : {false, true}) {
    if (differs) options_.compression.back() = Compression::Zstd(3);
    Load(150);
    ASSERT_OK(db_->SetOptions({{"level0_file_num_compaction_trigger", "2"}}));
    ASSERT_OK(db_->WaitForIdle());
    const std::vector<LiveTable> tables = db_->GetLiveTables().value();
    EXPECT_GT(tables.back().level, 0);
    EXPECT_EQ(db_->GetMetrics().levels[6].moves == 0, differs);
  }
}

}  // namespace
}  // namespace lissom::flush_compression_test
