// A program gets about the memory that it has given to RocksDB.
#include <cstdint>
#include <string>
#include <vector>

#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::memory_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::NewOptions;
using c_helpers::Owned;
using c_helpers::Set;
using c_helpers::Variable;
using ::testing::AllOf;
using ::testing::Ge;
using ::testing::HasSubstr;
using ::testing::Le;

class CMemory : public c_helpers::CFixture {
 protected:
  static auto SetCache(rocksdb_options_t* options, size_t mebibytes) {
    auto cache =
        Owned(rocksdb_cache_create_lru(mebibytes << 20), rocksdb_cache_destroy);
    const auto table = Owned(rocksdb_block_based_options_create(),
                             rocksdb_block_based_options_destroy);
    rocksdb_block_based_options_set_block_cache(table.get(), cache.get());
    rocksdb_options_set_block_based_table_factory(options, table.get());
    return cache;
  }
  static uint64_t CacheMebibytes(rocksdb_t* db) {
    uint64_t bytes = 0;
    rocksdb_property_int(db, "rocksdb.block-cache-capacity", &bytes);
    return bytes >> 20;
  }
  static auto About(uint64_t number) {
    return AllOf(Ge(number * 9 / 10), Le(number * 11 / 10));
  }
  uint64_t Tables() {
    const auto live = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
    return static_cast<uint64_t>(rocksdb_livefiles_count(live.get()));
  }
};

TEST_F(CMemory, TheCachesOfAllFamiliesCount) {
  const auto small = NewOptions();
  const auto large = NewOptions();
  SetCache(small.get(), 8);
  SetCache(large.get(), 1024);
  ASSERT_EQ(OpenFamilies({small.get(), large.get(), large.get()}), "");
  EXPECT_THAT(CacheMebibytes(db_), About(32 + 8 + 1024));
}

TEST_F(CMemory, TheCacheDoesNotGetTheMemoryOfTheMemtables) {
  rocksdb_options_optimize_level_style_compaction(options_, 512 << 20);
  const auto cache = SetCache(options_, 32);
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(CacheMebibytes(db_), About(32));
  ASSERT_EQ(Put("k", std::string(3000, 'v')), "");
  Compact();
  EXPECT_EQ(Get("k").size(), 3000u);
  EXPECT_GT(rocksdb_cache_get_usage(cache.get()), 3000u);
  Close();
  EXPECT_EQ(rocksdb_cache_get_usage(cache.get()), 0u);
}

TEST_F(CMemory, WithoutACacheThereIsASmallOne) {
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(CacheMebibytes(db_), About(64));
}

TEST_F(CMemory, ManyDatabasesDoNotMultiplyASmallCache) {
  SetCache(options_, 100);
  std::vector<rocksdb_t*> all(8);
  uint64_t sum = 0;
  for (size_t i = 0; i < all.size(); ++i) {
    all[i] =
        rocksdb_open(options_, (path_ + std::to_string(i)).c_str(), nullptr);
    sum += CacheMebibytes(all[i]);
  }
  for (rocksdb_t* db : all) rocksdb_close(db);
  EXPECT_LT(sum, 300u);
}

TEST_F(CMemory, EachFamilyHasItsMemtablesUnlessThereIsALimitForAll) {
  const auto has_flushed = [&] {
    EXPECT_EQ(OpenFamilies(std::vector<const rocksdb_options_t*>(7, options_)),
              "");
    const uint64_t before = Tables();
    const std::string value(10'000, 'v');
    for (size_t i = 0; i < 400; ++i) {
      const std::string key = std::to_string(i);
      rocksdb_put_cf(db_, write_, families_[i % 8], key.data(), key.size(),
                     value.data(), value.size(), nullptr);
    }
    const auto how = Owned(rocksdb_wait_for_compact_options_create(),
                           rocksdb_wait_for_compact_options_destroy);
    EXPECT_EQ(ErrorOf(rocksdb_wait_for_compact, db_, how.get()), "");
    return Tables() > before;
  };
  ASSERT_EQ(Set(options_, "write_buffer_size=2M;disable_auto_compactions=true"),
            "");
  EXPECT_FALSE(has_flushed());
  rocksdb_options_set_db_write_buffer_size(options_, 2 << 20);
  EXPECT_TRUE(has_flushed());
}

TEST_F(CMemory, AVariableSetsOneBudgetForAllDatabases) {
  {
    const Variable wrong("LISSOM_ROCKSDB_MEMORY", "much");
    EXPECT_THAT(Open(), HasSubstr("LISSOM_ROCKSDB_MEMORY"));
  }
  const Variable variable("LISSOM_ROCKSDB_MEMORY", "1G");
  ASSERT_EQ(Open(), "");
  SetCache(options_, 8);
  const auto other = Owned(
      rocksdb_open(options_, (path_ + "2").c_str(), nullptr), rocksdb_close);
  EXPECT_THAT(CacheMebibytes(db_), About(576));
  EXPECT_THAT(CacheMebibytes(other.get()), About(576));
  Close();
}

}  // namespace
}  // namespace lissom::memory_test
