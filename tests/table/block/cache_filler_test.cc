// A table that was built with a CacheFiller is read without its file, and its
// blocks leave the cache with the filler.
#include "table/block/cache_filler.h"

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/table/table_testing.h"

namespace lissom::cache_filler_test {
namespace {

class CacheFillerTest : public testing::Test {
 protected:
  TableBuilderOptions OptionsWithCache(size_t bytes) {
    cache_ = NewCache(bytes);
    filler_.emplace(cache_);
    TableBuilderOptions options = BuilderOptions();
    options.block_size = 512;
    options.filler = &*filler_;
    return options;
  }

  // Checks all entries, and returns how often the file was read for them.
  int ReadsOfAScan(const TestTable& table) {
    std::atomic<int> reads = 0;
    const std::unique_ptr<TableReader> reader = *TableReader::Open(
        {.order = table.options.order,
         .cache = cache_,
         .cache_key = filler_->cache_key(),
         .id = table.options.id,
         .file_size = table.bytes->size()},
        "test.table", std::make_unique<StringReadFile>(table.bytes, &reads));
    reads = 0;
    const auto it = reader->NewIterator({.fill_cache = false});
    it->SeekToFirst();
    for (const TestEntry& entry : entries_) {
      if (!it->Valid() || it->key() != entry.key.view() ||
          it->value() != entry.value) {
        ADD_FAILURE() << DebugString(entry.key.view());
        break;
      }
      it->Next();
    }
    return reads;
  }

  const std::vector<TestEntry> entries_ = AlikeEntries(20'000);
  std::shared_ptr<BlockCache> cache_;
  std::optional<CacheFiller> filler_;
};

TEST_F(CacheFillerTest, ReadsNeedNoFileAsLongAsTheFillerLives) {
  const TestTable table = BuildTable(OptionsWithCache(8 << 20), entries_);
  EXPECT_EQ(ReadsOfAScan(table), 0);
  filler_.reset();
  EXPECT_EQ(cache_->usage(), 0u);
}

TEST_F(CacheFillerTest, ASmallCacheGetsAPartOfTheTable) {
  constexpr size_t kBytes = 1 << 20;
  const TestTable table = BuildTable(OptionsWithCache(kBytes), entries_);
  EXPECT_GT(cache_->usage(), kBytes / 2);
  EXPECT_EQ(cache_->evictions(), 0u);
  EXPECT_GT(ReadsOfAScan(table), 0);
  filler_.reset();
  EXPECT_EQ(cache_->usage(), 0u);
}

TEST_F(CacheFillerTest, NothingStaysOfATableThatWasNotFinished) {
  std::string bytes;
  const auto builder =
      TableBuilder::Create(OptionsWithCache(8 << 20), "test.table",
                           std::make_unique<StringWritableFile>(&bytes));
  for (const TestEntry& entry : entries_) {
    ASSERT_OK(builder->Add(entry.key.view(), entry.value));
  }
  EXPECT_GT(cache_->usage(), 0u);
  filler_.reset();
  EXPECT_EQ(cache_->usage(), 0u);
}

}  // namespace
}  // namespace lissom::cache_filler_test
