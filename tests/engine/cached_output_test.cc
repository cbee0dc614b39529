// Flushes and compactions put their new blocks into the cache if reads use the
// cache, and if it has room. Hot blocks stay in it across compactions
// (db/output/cache_use.h).
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/resource_manager.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::cached_output_test {
namespace {

constexpr int kKeys = 12'000;

std::string Key(int n) { return "key" + std::to_string(100'000 + n); }
std::string Value(int n, char fill) { return Key(n) + std::string(100, fill); }

class CachedOutputTest : public testing::Test {
 protected:
  CachedOutputTest() {
    options_.create_if_missing = true;
    options_.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options_.executor = std::make_shared<SimulatedExecutor>(1);
    options_.info_log = std::make_shared<NullLogger>();
    options_.block_size = 512;  // So a table has several partitions.
    options_.block_cache_size = size_t{64} << 20;
    options_.compression = {Compression::None()};
    options_.level0_file_num_compaction_trigger = 8;
  }

  // Opens the database, and puts all keys into its last level.
  void Fill() {
    db_ = OpenDb(options_);
    PutAndFlush(kKeys, 'a');
    Compact();
  }
  void PutAndFlush(int keys, char fill) {
    for (int i = 0; i < keys; ++i) {
      ASSERT_OK(db_->Put({}, Key(i), Value(i, fill)));
    }
    ASSERT_OK(db_->Flush());
  }
  void Compact() {
    ASSERT_OK(db_->CompactRange({}, {}, {}));
    ASSERT_OK(db_->WaitForIdle());
  }
  // Gets the first `keys` keys, and returns how many blocks were not cached.
  uint64_t Read(int keys, char fill) {
    const uint64_t before = db_->GetMetrics().block_cache_misses;
    for (int i = 0; i < keys; ++i) {
      const absl::StatusOr<std::string> value = db_->Get(Key(i));
      EXPECT_EQ(value.value_or("missing"), Value(i, fill));
    }
    return db_->GetMetrics().block_cache_misses - before;
  }
  uint64_t usage() const { return db_->GetMetrics().block_cache_usage; }

  void ExpectNewTablesAreCached() {
    Fill();
    EXPECT_GT(Read(kKeys, 'a'), 1'000u);
    PutAndFlush(kKeys, 'b');
    EXPECT_EQ(Read(kKeys, 'b'), 0u) << "after a flush";
    Compact();
    EXPECT_EQ(Read(kKeys, 'b'), 0u) << "after a compaction";
    EXPECT_OK(db_->VerifyChecksums());
  }

  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(CachedOutputTest, ReadsFindNewTablesInTheCache) {
  ExpectNewTablesAreCached();
}

TEST_F(CachedOutputTest, CompressedBlocksAreCachedWithoutCompression) {
  options_.compression = {Compression::Zstd(1, /*dictionary_bytes=*/4096)};
  ExpectNewTablesAreCached();
}

TEST_F(CachedOutputTest, ATableWithOnePartitionIsCached) {
  Fill();
  Read(kKeys, 'a');
  PutAndFlush(100, 'b');
  EXPECT_EQ(Read(100, 'b'), 0u);
}

TEST_F(CachedOutputTest, WritesAloneCacheNothing) {
  Fill();
  PutAndFlush(kKeys, 'b');
  Compact();
  EXPECT_EQ(usage(), 0u);
}

TEST_F(CachedOutputTest, AFewReadsDoNotCacheWholeTables) {
  Fill();
  Read(kKeys / 20, 'a');
  const uint64_t after_reads = usage();
  PutAndFlush(kKeys, 'b');
  EXPECT_EQ(usage(), after_reads);
  Compact();
  EXPECT_LT(usage(), after_reads * 11 / 10);
  EXPECT_EQ(Read(kKeys / 20, 'b'), 0u);
}

TEST_F(CachedOutputTest, HotBlocksNeedNoRoomForASecondCopy) {
  Fill();
  for (const int hot : {kKeys / 20, kKeys / 2}) {
    db_.reset();
    options_.block_cache_size = size_t{64} << 20;
    db_ = OpenDb(options_);
    Read(hot, 'a');
    const uint64_t hot_bytes = usage();
    db_.reset();
    constexpr size_t kBuffersOfCompaction = size_t{1900} << 10;
    options_.block_cache_size = hot_bytes * 3 / 2 + kBuffersOfCompaction;
    db_ = OpenDb(options_);
    Read(hot, 'a');
    // Each of these keys moves the ends of all blocks.
    for (const char* key : {"a", "b", "c"}) {
      ASSERT_OK(db_->Put({}, key + std::to_string(hot), Value(0, 'a')));
      ASSERT_OK(db_->Put({}, "z", ""));
      Compact();
    }
    EXPECT_LT(Read(hot, 'a'), 6u) << hot;
  }
}

TEST_F(CachedOutputTest, BlocksThatAreNotReadAgainDoNotMultiply) {
  Fill();
  for (int i = 0; i < 2 * kKeys; i += 200) {
    ASSERT_OK(db_->Get(Key(i % kKeys)));
  }
  const uint64_t after_reads = usage();
  for (const char* key : {"a", "b", "c", "d", "e"}) {
    ASSERT_OK(db_->Put({}, key, Value(0, 'a')));
    ASSERT_OK(db_->Put({}, "z", ""));
    Compact();
    EXPECT_LT(usage(), 2 * after_reads);
  }
  EXPECT_EQ(usage(), 0u);
}

TEST_F(CachedOutputTest, ReadsOfCompactionsAreNeitherHitsNorMisses) {
  Fill();
  Read(kKeys / 2, 'a');
  const Metrics before = db_->GetMetrics();
  PutAndFlush(kKeys, 'b');
  Compact();
  EXPECT_EQ(db_->GetMetrics().block_cache_hits, before.block_cache_hits);
  EXPECT_EQ(db_->GetMetrics().block_cache_misses, before.block_cache_misses);
}

TEST_F(CachedOutputTest, CachingEndsWhenReadsEnd) {
  Fill();
  Read(kKeys, 'a');
  const uint64_t once = usage();
  PutAndFlush(kKeys, 'b');
  Compact();
  EXPECT_LT(usage(), once * 11 / 10);
  EXPECT_GT(usage(), once * 9 / 10);
  // Blocks that were read stay for four compactions.
  for (int i = 0; i < 5; ++i) {
    PutAndFlush(kKeys, 'c');
    Compact();
  }
  EXPECT_EQ(usage(), 0u);
}

TEST_F(CachedOutputTest, BlocksLeaveWithATableThatWasNeverOpened) {
  Fill();
  Read(kKeys, 'a');
  PutAndFlush(kKeys, 'b');
  ASSERT_OK(db_->DeleteRange({}, "a", "z"));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->WaitForIdle());
  ASSERT_EQ(db_->GetMetrics().hidden_tables_removed, 2u);
  EXPECT_LT(usage(), 4096u) << "only the table of the range delete";
}

TEST_F(CachedOutputTest, NoBlockIsEvictedForANewTable) {
  Fill();
  Read(kKeys, 'a');
  options_.block_cache_size = usage() * 3 / 2;
  db_.reset();
  db_ = OpenDb(options_);
  Read(kKeys, 'a');
  const uint64_t before = usage();
  PutAndFlush(kKeys, 'b');
  EXPECT_GT(usage(), before * 5 / 4) << "a part of the new table";
  EXPECT_LE(usage(), *options_.block_cache_size);
  // The new table reserves some bytes of the cache for its metadata.
  EXPECT_LT(db_->GetMetrics().block_cache_evictions, 5u);
  EXPECT_GT(Read(kKeys, 'b'), 0u);
}

}  // namespace
}  // namespace lissom::cached_output_test
