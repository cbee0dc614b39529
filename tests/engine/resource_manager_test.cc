// Several databases with one budget: they share a cache, memtables of one go
// when another needs the memory, and what is closed gives its share back.
#include "lissom/resource_manager.h"

#include <algorithm>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "util/memory/block_memory.h"
#include "util/threads/sync_point.h"

namespace lissom::resource_manager_test {
namespace {

constexpr size_t kMiB = size_t{1} << 20;

class ResourceManagerTest : public testing::Test {
 protected:
  std::unique_ptr<DB> Open(const std::string& name, Options options = {}) {
    options.create_if_missing = true;
    options.file_system = files_;
    options.executor = executor_;
    options.clock = clock_;
    auto db = DB::Open(options, "/" + name);
    EXPECT_OK(db);
    return *std::move(db);
  }
  static Options With(std::shared_ptr<ResourceManager> resources) {
    Options options;
    options.resources = std::move(resources);
    return options;
  }
  static void Fill(DB& db, size_t bytes) {
    const std::string value(1000, 'v');
    for (size_t i = 0; i < bytes / 1000; ++i) {
      ASSERT_OK(db.Put({}, absl::StrCat("key", i), value));
    }
  }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }
  static void ReadAll(DB& db) {
    ASSERT_OK(db.Flush());
    const auto it = db.NewIterator({});
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
    }
    ASSERT_OK(it->status());
  }

  const std::shared_ptr<FileSystem> files_ = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(1, clock_);
};

TEST_F(ResourceManagerTest, DatabasesShareItsCache) {
  const auto resources = *ResourceManager::Create(64 * kMiB);
  EXPECT_EQ(resources->memory_budget(), 64 * kMiB);
  std::unique_ptr<DB> a = Open("a", With(resources));
  std::unique_ptr<DB> b = Open("b", With(resources));
  Fill(*a, kMiB);
  Fill(*b, 2 * kMiB);
  ReadAll(*a);
  const size_t of_a = resources->block_cache_usage();
  EXPECT_GT(of_a, kMiB / 2);
  ReadAll(*b);
  EXPECT_GT(resources->block_cache_usage(), of_a + kMiB);
  EXPECT_EQ(b->GetMetrics().block_cache_usage, resources->block_cache_usage());
  b.reset();
  EXPECT_EQ(resources->block_cache_usage(), of_a) << "it gave its share back";
  EXPECT_EQ(*a->Get("key1"), std::string(1000, 'v'));
}

TEST_F(ResourceManagerTest, AnIdleDatabaseIsFlushedForOneThatWrites) {
  // Memtables are full at 1 MiB, and may hold 4 MiB together.
  const auto resources = *ResourceManager::Create(16 * kMiB);
  std::vector<std::unique_ptr<DB>> idle;
  for (int i = 0; i < 6; ++i) {
    idle.push_back(Open(absl::StrCat("idle", i), With(resources)));
    Fill(*idle.back(), kMiB * 9 / 10);
  }
  std::unique_ptr<DB> busy = Open("busy", With(resources));
  Fill(*busy, 3 * kMiB);
  EXPECT_LE(resources->memtable_bytes(), 5 * kMiB);
  size_t flushed = 0;
  for (const auto& db : idle) {
    ASSERT_OK(db->WaitForIdle());
    const Metrics metrics = db->GetMetrics();
    flushed += metrics.memtable_entries == 0 ? 1 : 0;
    EXPECT_EQ(*db->Get("key5"), std::string(1000, 'v'));
  }
  EXPECT_GE(flushed, 2u);
}

TEST_F(ResourceManagerTest, DatabasesWithoutABudgetShareOne) {
  std::unique_ptr<DB> a = Open("a");
  std::unique_ptr<DB> b = Open("b");
  Options own;
  own.memory_budget = 32 * kMiB;
  std::unique_ptr<DB> apart = Open("apart", own);
  Options cache;
  cache.block_cache_size = 5 * kMiB;
  std::unique_ptr<DB> half = Open("half", cache);
  Fill(*a, kMiB);
  ReadAll(*a);
  const Metrics of_a = a->GetMetrics();
  EXPECT_GT(of_a.block_cache_usage, kMiB / 2);
  EXPECT_EQ(of_a.block_cache_capacity, *Options().WithSizes().block_cache_size)
      << "as if it were alone";
  EXPECT_EQ(b->GetMetrics().block_cache_usage, of_a.block_cache_usage);
  EXPECT_LT(apart->GetMetrics().block_cache_usage, kMiB / 2);
  EXPECT_LT(half->GetMetrics().block_cache_usage, kMiB / 2);
  EXPECT_EQ(half->GetMetrics().block_cache_capacity, 5 * kMiB);
  a.reset();
  b.reset();
  half.reset();
  // Nothing of the old one is left.
  EXPECT_LT(Open("b")->GetMetrics().block_cache_usage, kMiB / 2);
}

TEST_F(ResourceManagerTest, ManyOpensAndClosesLeaveNothing) {
  std::shared_ptr<ResourceManager> resources =
      *ResourceManager::Create(16 * kMiB);
  for (int i = 0; i < 50; ++i) {
    std::unique_ptr<DB> db = Open(absl::StrCat("db", i % 3), With(resources));
    Fill(*db, 100'000);
    if (i % 2 == 0) ReadAll(*db);
    db.reset();
    ASSERT_EQ(resources->memtable_bytes(), 0u);
    ASSERT_EQ(resources->block_cache_usage(), 0u);
  }
  const std::weak_ptr<ResourceManager> watched = resources;
  resources.reset();
  EXPECT_TRUE(watched.expired());
}

TEST_F(ResourceManagerTest, ItKeepsItsMemoryForAnIterator) {
  std::shared_ptr<ResourceManager> resources =
      *ResourceManager::Create(16 * kMiB);
  std::unique_ptr<DB> db = Open("db", With(resources));
  Fill(*db, 100'000);
  auto it = db->NewIterator({});
  it->SeekToFirst();
  db.reset();
  resources.reset();
  EXPECT_EQ(it->value(), std::string(1000, 'v'));
}

TEST_F(ResourceManagerTest, ABudgetHasBounds) {
  EXPECT_TRUE(
      absl::IsInvalidArgument(ResourceManager::Create(4 * kMiB - 1).status()));
  EXPECT_OK(ResourceManager::Create(4 * kMiB));
  EXPECT_TRUE(
      absl::IsInvalidArgument(ResourceManager::Create(SIZE_MAX).status()));
}

TEST_F(ResourceManagerTest,
       WhatAFlushFreesServesTheNextDatabaseAndThenGoesBack) {
  const auto resources = *ResourceManager::Create(128 * kMiB);
  std::vector<std::unique_ptr<DB>> all;
  for (int i = 0; i < 5; ++i) {
    all.push_back(Open(absl::StrCat(i), With(resources)));
    Fill(*all.back(), 5 * kMiB);
    EXPECT_LT(resources->kept_memtable_bytes(), kMiB);
    ASSERT_OK(all.back()->Flush());
    RunTasks();
    EXPECT_GT(resources->kept_memtable_bytes(), 5 * kMiB);
    EXPECT_LT(resources->kept_memtable_bytes(), 7 * kMiB);
  }
  for (int seconds = 0; seconds < 9; ++seconds) {
    clock_->Advance(absl::Seconds(1));
    RunTasks();
  }
  EXPECT_EQ(resources->kept_memtable_bytes(), 0u);
}

#ifdef LISSOM_CHECKS
TEST_F(ResourceManagerTest, ABackgroundThreadPreparesTheNextHugePage) {
  const auto resources = *ResourceManager::Create(128 * kMiB);
  Options options = With(resources);
  options.create_if_missing = true;
  options.file_system = files_;
  absl::Notification prepared;
  std::once_flag once;
  SyncPoints::Set("ChunkPool:Prepared", [&] {
    std::call_once(once, [&] {
      EXPECT_EQ(resources->kept_memtable_bytes(), 2 * kMiB);
      prepared.Notify();
    });
  });
  std::unique_ptr<DB> db = *DB::Open(options, "/db");
  for (int i = 0; resources->memtable_bytes() < 1800 << 10; ++i) {
    ASSERT_OK(db->Put({}, absl::StrCat("key", i), std::string(100, 'v')));
  }
  EXPECT_TRUE(prepared.WaitForNotificationWithTimeout(absl::Minutes(1)));
  db = nullptr;
  SyncPoints::ClearAll();
  EXPECT_EQ(resources->kept_memtable_bytes(), 0u);
}
#endif

TEST_F(ResourceManagerTest, WhatAFlushFreesServesTheCache) {
  if (!BlockMemory::Suits(4096)) GTEST_SKIP() << "blocks come from the heap";
  const auto resources = *ResourceManager::Create(512 * kMiB);
  const std::unique_ptr<DB> db = Open("db", With(resources));
  Fill(*db, 20 * kMiB);
  ASSERT_OK(db->Flush());
  RunTasks();
  EXPECT_GT(resources->kept_memtable_bytes(), 20 * kMiB);
  ReadAll(*db);
  EXPECT_LT(resources->kept_memtable_bytes(), 8 * kMiB);
  EXPECT_EQ(*db->Get("key9999"), std::string(1000, 'v'));
}

TEST_F(ResourceManagerTest, ABusyDatabaseGetsTheMemoryOfManySmallIdleOnes) {
  const auto resources = *ResourceManager::Create(16 * kMiB);
  std::vector<std::unique_ptr<DB>> idle;
  for (int i = 0; i < 28; ++i) {
    idle.push_back(Open(absl::StrCat(i), With(resources)));
    Fill(*idle.back(), 100'000);
  }
  const std::unique_ptr<DB> busy = Open("busy", With(resources));
  Fill(*busy, 10 * kMiB);
  EXPECT_LE(busy->GetMetrics().flushes, 14u);
}

TEST_F(ResourceManagerTest, MemoryAndFlushesGrowNoFasterThanTheDatabases) {
  for (const size_t count : {size_t{100}, size_t{1000}}) {
    const auto resources = *ResourceManager::Create(count * kMiB / 8);
    std::vector<std::unique_ptr<DB>> all;
    size_t peak = 0;
    while (all.size() < count) {
      all.push_back(
          Open(absl::StrCat(count, "-", all.size()), With(resources)));
      Fill(*all.back(), 70'000);
      peak = std::max(
          peak, resources->memtable_bytes() + resources->kept_memtable_bytes());
    }
    EXPECT_LE(peak, resources->memtable_limit() / 8 * 9);
    RunTasks();
    uint64_t flushes = 0;
    for (const auto& db : all) flushes += db->GetMetrics().flushes;
    EXPECT_LE(flushes, count);
  }
}

// No task runs in this test, as if a slow rate limiter held up every flush.
TEST_F(ResourceManagerTest, SlowFlushesStopOnlyDatabasesAboveTheirEqualShare) {
  const auto resources = *ResourceManager::Create(16 * kMiB);
  std::vector<std::unique_ptr<DB>> all(30);
  for (size_t i = 0; i < all.size(); ++i) {
    all[i] = Open(absl::StrCat(i), With(resources));
  }
  const std::unique_ptr<DB> small = Open("small", With(resources));
  const std::string value(1000, 'v');
  for (size_t i = 0; i < all.size(); ++i) {
    const ColumnFamily family = i % 3 == 0
                                    ? *all[i]->CreateColumnFamily({}, "other")
                                    : all[i]->DefaultColumnFamily();
    absl::Status status;
    for (int key = 0; status.ok(); ++key) {
      status =
          all[i]->Put({.no_slowdown = true}, family, absl::StrCat(key), value);
    }
    ASSERT_TRUE(absl::IsUnavailable(status)) << status;
  }
  EXPECT_LE(resources->memtable_bytes(), resources->memtable_limit() / 4 * 9);

  // Its flush has to queue behind those of the other databases.
  ASSERT_OK(small->Put({.no_slowdown = true}, "key", value));
  ASSERT_OK(small->Flush({.wait = false}));
  for (int key = 0; key < 50; ++key) {
    ASSERT_OK(small->Put({.no_slowdown = true}, absl::StrCat(key), value));
  }
  for (const auto& db : all) ASSERT_OK(db->Put({}, "key", value));
}

TEST_F(ResourceManagerTest, OneLargeBatchInEachDatabaseStaysWithinTheBudget) {
  const auto resources = *ResourceManager::Create(16 * kMiB);
  std::vector<std::unique_ptr<DB>> all(20);
  for (size_t i = 0; i < all.size(); ++i) {
    all[i] = Open(absl::StrCat(i), With(resources));
  }
  for (size_t i = 0; i < all.size(); ++i) {
    std::vector<ColumnFamily> families = {all[i]->DefaultColumnFamily()};
    while (i % 2 == 0 && families.size() < 4) {
      families.push_back(
          *all[i]->CreateColumnFamily({}, absl::StrCat(families.size())));
    }
    WriteBatch batch;
    for (size_t key = 0; key < 900; ++key) {
      batch.Put(families[key % families.size()], absl::StrCat(key),
                std::string(1000, 'v'));
    }
    ASSERT_OK(all[i]->Write({}, batch));
    uint64_t bytes = 0;
    for (const auto& db : all) bytes += db->GetMetrics().memtable_bytes;
    ASSERT_LE(bytes, 2 * resources->memtable_limit()) << i;
  }
}

TEST_F(ResourceManagerTest, ADatabaseThatIsAloneDoesNotKeepAHugeBatch) {
  const auto resources = *ResourceManager::Create(16 * kMiB);
  const std::unique_ptr<DB> db = Open("db", With(resources));
  WriteBatch batch;
  for (int key = 0; key < 10'000; ++key) {
    batch.Put(absl::StrCat(key), std::string(1000, 'v'));
  }
  ASSERT_OK(db->Write({}, batch));
  EXPECT_LE(db->GetMetrics().memtable_bytes, resources->memtable_limit());
  EXPECT_OK(db->Get("9999"));
}

TEST_F(ResourceManagerTest, TheCacheIsResizedWhileInUse) {
  const auto resources = *ResourceManager::Create(64 * kMiB);
  std::unique_ptr<DB> db = Open("db", With(resources));
  const Options earlier = *db->GetOptions();
  Fill(*db, 3 * kMiB);
  ReadAll(*db);
  ASSERT_OK(resources->SetBlockCacheCapacity(kMiB));
  EXPECT_LE(resources->block_cache_usage(), kMiB);
  EXPECT_EQ(db->GetMetrics().block_cache_capacity, kMiB);
  ASSERT_OK(resources->SetBlockCacheCapacity(1024 * kMiB));
  ReadAll(*db);
  EXPECT_GT(resources->block_cache_usage(), 3 * kMiB);
  EXPECT_OK(db->CreateColumnFamily({}, "later"));
  db.reset();
  EXPECT_OK(Open("db", earlier)->Get("key1"));
  EXPECT_TRUE(
      absl::IsInvalidArgument(resources->SetBlockCacheCapacity(SIZE_MAX)));
}

TEST_F(ResourceManagerTest, TheLimitForMemtablesIsChangedWhileInUse) {
  const auto resources = *ResourceManager::Create(256 * kMiB);
  EXPECT_EQ(resources->memtable_limit(), 64 * kMiB);
  const std::unique_ptr<DB> db = Open("db", With(resources));
  for (int i = 0; i < 4; ++i) {
    const ColumnFamily family = *db->CreateColumnFamily({}, absl::StrCat(i));
    ASSERT_OK(db->Put({}, family, "k", std::string(kMiB, 'v')));
  }
  ASSERT_OK(resources->SetMemtableLimit(kMiB));
  RunTasks();
  EXPECT_LE(resources->memtable_bytes(), kMiB) << "without a further write";
  Fill(*db, 5 * kMiB);
  EXPECT_LE(resources->memtable_bytes(), kMiB / 8 * 9);
  ASSERT_OK(resources->SetMemtableLimit(64 * kMiB));
  Fill(*db, 5 * kMiB);
  RunTasks();
  EXPECT_GT(resources->memtable_bytes(), 4 * kMiB);
  EXPECT_TRUE(absl::IsInvalidArgument(resources->SetMemtableLimit(0)));
}

}  // namespace
}  // namespace lissom::resource_manager_test
