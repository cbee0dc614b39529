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
  // Null: the default family.
  void Fill(rocksdb_t* db, int kilobytes,
            rocksdb_column_family_handle_t* family = nullptr) {
    const std::string value(1000, 'v');
    for (int i = 0; i < kilobytes; ++i) {
      const std::string key = std::to_string(i);
      ASSERT_EQ(ErrorOf(rocksdb_put_cf, db, write_, family, key.data(),
                        key.size(), value.data(), value.size()),
                "");
    }
  }
  void FlushAndRead(rocksdb_t* db,
                    rocksdb_column_family_handle_t* family = nullptr) {
    const auto how =
        Owned(rocksdb_flushoptions_create(), rocksdb_flushoptions_destroy);
    ASSERT_EQ(ErrorOf(rocksdb_flush_cf, db, how.get(), family), "");
    const auto it = Owned(rocksdb_create_iterator_cf(db, read_, family),
                          rocksdb_iter_destroy);
    rocksdb_iter_seek_to_first(it.get());
    while (rocksdb_iter_valid(it.get()) != 0) rocksdb_iter_next(it.get());
  }
  void Settle() {
    const auto how = Owned(rocksdb_wait_for_compact_options_create(),
                           rocksdb_wait_for_compact_options_destroy);
    EXPECT_EQ(ErrorOf(rocksdb_wait_for_compact, db_, how.get()), "");
  }
  uint64_t Tables() {
    const auto live = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
    return static_cast<uint64_t>(rocksdb_livefiles_count(live.get()));
  }
};

TEST_F(CMemory, EachFamilyHasItsCacheAlsoIfItIsCreatedLater) {
  const auto early = NewOptions();
  const auto late = NewOptions();
  const auto small = SetCache(early.get(), 8);
  const auto large = SetCache(late.get(), 1024);
  ASSERT_EQ(OpenFamilies({early.get()}), "");
  families_.push_back(
      rocksdb_create_column_family(db_, late.get(), "late", nullptr));
  std::vector<uint64_t> capacities;
  for (size_t i = 0; i < 3; ++i) {
    rocksdb_property_int_cf(db_, families_[i], "rocksdb.block-cache-capacity",
                            &capacities.emplace_back());
    Fill(db_, 500 << i, families_[i]);
    FlushAndRead(db_, families_[i]);
  }
  EXPECT_THAT(capacities, testing::ElementsAre(32 << 20, 8 << 20, 1 << 30));
  EXPECT_THAT(rocksdb_cache_get_usage(small.get()),
              AllOf(Ge(1'000'000u), Le(1'400'000u)));
  EXPECT_THAT(rocksdb_cache_get_usage(large.get()),
              AllOf(Ge(2'000'000u), Le(2'800'000u)));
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
  EXPECT_THAT(CacheMebibytes(db_), About(32));
}

TEST_F(CMemory, ManyDatabasesHaveOneCacheWhichCanBeResized) {
  const auto cache = SetCache(options_, 4);
  std::vector<rocksdb_t*> all(8);
  for (size_t i = 0; i < all.size(); ++i) {
    all[i] =
        rocksdb_open(options_, (path_ + std::to_string(i)).c_str(), nullptr);
    EXPECT_EQ(CacheMebibytes(all[i]), 4u);
    Fill(all[i], 1000);
    FlushAndRead(all[i]);
  }
  EXPECT_THAT(rocksdb_cache_get_usage(cache.get()), About(4 << 20));
  rocksdb_cache_set_capacity(cache.get(), 2 << 20);
  EXPECT_THAT(rocksdb_cache_get_usage(cache.get()), About(2 << 20));
  EXPECT_EQ(CacheMebibytes(all[0]), 2u);
  ASSERT_EQ(Open(), "");
  rocksdb_cache_set_capacity(cache.get(), 64 << 20);
  for (rocksdb_t* db : all) FlushAndRead(db);
  EXPECT_GT(rocksdb_cache_get_usage(cache.get()), 8'000'000u);
  for (rocksdb_t* db : all) rocksdb_close(db);
  EXPECT_EQ(rocksdb_cache_get_usage(cache.get()), 0u)
      << "they took their blocks";
}

TEST_F(CMemory, TheLastDatabaseMayUseTheWholeWriteBufferManager) {
  const auto cache = SetCache(options_, 64);
  const auto manager = Owned(rocksdb_write_buffer_manager_create_with_cache(
                                 8 << 20, cache.get(), false),
                             rocksdb_write_buffer_manager_destroy);
  rocksdb_options_set_write_buffer_manager(options_, manager.get());
  std::vector<rocksdb_t*> idle(8);
  for (size_t i = 0; i < idle.size(); ++i) {
    idle[i] =
        rocksdb_open(options_, (path_ + std::to_string(i)).c_str(), nullptr);
  }
  ASSERT_EQ(Open(), "");
  Fill(db_, 4500);
  Settle();
  EXPECT_EQ(Tables(), 0u);
  EXPECT_EQ(CacheMebibytes(db_), 64u);
  EXPECT_GT(rocksdb_write_buffer_manager_memory_usage(manager.get()), 4u << 20);
  EXPECT_GT(
      rocksdb_write_buffer_manager_mutable_memtable_memory_usage(manager.get()),
      4u << 20);
  EXPECT_GE(rocksdb_cache_get_usage(cache.get()), 4u << 20);
  EXPECT_EQ(
      rocksdb_write_buffer_manager_dummy_entries_in_cache_usage(manager.get()),
      rocksdb_cache_get_usage(cache.get()));
  for (rocksdb_t* db : idle) rocksdb_close(db);
  rocksdb_write_buffer_manager_set_buffer_size(manager.get(), 1 << 20);
  Fill(db_, 2000);
  Settle();
  EXPECT_LT(rocksdb_write_buffer_manager_memory_usage(manager.get()), 2u << 20);
  Close();
  EXPECT_EQ(rocksdb_cache_get_usage(cache.get()), 0u);
}

TEST_F(CMemory, LaterFamiliesAndLargerWriteBuffersGetTheirMemory) {
  ASSERT_EQ(Set(options_, "write_buffer_size=1M"), "");
  ASSERT_EQ(Open(), "");
  for (int i = 0; i < 10; ++i) {
    families_.push_back(rocksdb_create_column_family(
        db_, options_, std::to_string(i).c_str(), nullptr));
    Fill(db_, 500, families_.back());
  }
  const char* const name = "write_buffer_size";
  const char* const value = "64M";
  ASSERT_EQ(ErrorOf(rocksdb_set_options, db_, 1, &name, &value), "");
  Fill(db_, 8000);
  Settle();
  EXPECT_EQ(Tables(), 0u);
}

TEST_F(CMemory, FiltersAreOutsideTheCacheUnlessTheProgramWantsThemThere) {
  const auto cache = SetCache(options_, 1);
  const auto usage_for_absent_key = [&] {
    EXPECT_EQ(Open(), "");
    Get("5-absent");
    return rocksdb_cache_get_usage(cache.get());
  };
  ASSERT_EQ(Open(), "");
  Fill(db_, 12'000);  // A small table keeps its index for itself.
  Compact();
  Close();
  EXPECT_EQ(usage_for_absent_key(), 0u);
  Close();
  ASSERT_EQ(Set(options_,
                "block_based_table_factory={cache_index_and_filter_blocks=1}"),
            "");
  EXPECT_GT(usage_for_absent_key(), 0u);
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
    Settle();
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
  EXPECT_THAT(CacheMebibytes(db_), About(704));
  EXPECT_THAT(CacheMebibytes(other.get()), About(704));
  Close();
}

}  // namespace
}  // namespace lissom::memory_test
