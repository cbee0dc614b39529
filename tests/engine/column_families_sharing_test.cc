// All column families of a database share the log and the memory for memtables.
// What does a power cut leave of each family, and what do idle and many
// families cost? column_families_test has what each call returns.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/column_families_world.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::column_families_sharing_test {
namespace {

using ::testing::ElementsAre;

// --- Crashes -----------------------------------------------------------------

// The tables of one family must not survive a power cut in which older changes
// of another family are lost.
TEST_F(ColumnFamiliesTest, AFlushOfOneFamilyKeepsNoHalfBatch) {
  const ColumnFamily users = Create("users");
  const ColumnFamily posts = Create("posts");
  const size_t begin = memory_->operation_count();
  for (const char* value : {"1", "2"}) {
    WriteBatch batch;
    batch.Put(users, "a", value);
    batch.Put(posts, "a", value);
    ASSERT_OK(db_->Write({}, batch));
    ASSERT_OK(db_->Flush({}, users));
  }
  const size_t flushed = memory_->operation_count();
  ASSERT_OK(db_->Put({}, "later", "1"));
  ForEachCrash(begin, [](DB& db) {
    EXPECT_EQ(GetByName(db, "users", "a"), GetByName(db, "posts", "a"));
  });
  ForEachCrash(flushed, [](DB& db) {
    EXPECT_EQ(GetByName(db, "users", "a"), "2") << "its flush was acknowledged";
  });
}

// No log can complete what a crash leaves of such a batch.
TEST_F(ColumnFamiliesTest, NorDoesItWithoutTheLog) {
  const ColumnFamily users = Create("users");
  const ColumnFamily posts = Create("posts");
  const size_t begin = memory_->operation_count();
  WriteBatch batch;
  batch.Put(users, "a", "1");
  batch.Put(posts, "a", "1");
  ASSERT_OK(db_->Write({.disable_wal = true}, batch));
  Put(posts, "b", "1");
  ASSERT_OK(db_->Flush({}, users));
  const size_t flushed = memory_->operation_count();
  ForEachCrash(begin, [](DB& db) {
    EXPECT_EQ(GetByName(db, "users", "a"), GetByName(db, "posts", "a"));
  });
  ForEachCrash(flushed,
               [](DB& db) { EXPECT_EQ(GetByName(db, "users", "a"), "1"); });
}

// If a family was created or dropped, everything before that is there, too.
TEST_F(ColumnFamiliesTest, CreatingAndDroppingArePartOfTheHistory) {
  const size_t begin = memory_->operation_count();
  ASSERT_OK(db_->Put({}, "before create", "1"));
  const ColumnFamily users = Create("users");
  ASSERT_OK(db_->Put({}, "before drop", "1"));
  ASSERT_OK(db_->DropColumnFamily(users));
  const size_t dropped = memory_->operation_count();
  ForEachCrash(begin, [](DB& db) {
    if (!db.GetColumnFamily("users").ok()) return;
    EXPECT_EQ(db.Get("before create").value_or("lost"), "1");
  });
  ForEachCrash(dropped, [](DB& db) {
    EXPECT_EQ(db.GetColumnFamily("users").status().code(),
              absl::StatusCode::kFailedPrecondition);
    EXPECT_EQ(db.Get("before drop").value_or("lost"), "1");
  });
}

TEST_F(ColumnFamiliesTest, AReplayLeavesOutWhatTablesHave) {
  const ColumnFamily users = Create("users");
  const ColumnFamily posts = Create("posts");
  Put(posts, "a", "1");  // It keeps the log.
  Put(users, "a", "1");
  ASSERT_OK(db_->Flush({}, users));
  const auto copy = memory_->CrashImageNow(CrashPolicy::Everything());
  const auto db = DB::Open(MakeOptions(copy), "/db");
  ASSERT_OK(db);
  for (const char* name : {"users", "posts"}) {
    const ColumnFamily family = *(*db)->GetColumnFamily(name);
    EXPECT_EQ((*db)->GetMetrics(family)->levels[0].tables, 1u) << name;
    EXPECT_EQ(Get(**db, family, "a"), "1") << name;
  }
  EXPECT_OK((*db)->Close());
}

// --- What they cost ----------------------------------------------------------

// Both memtables are sealed at the same sequence, but the first flush knows
// only one of them.
TEST_F(ColumnFamiliesTest, AFlushDoesNotGiveUpTheLogOfAnotherThatHasJustBegun) {
  const ColumnFamily one = Create("one");
  const ColumnFamily two = Create("two");
  Put(two, "b", "2");
  Put(one, "a", "1");
  const size_t begin = memory_->operation_count();
  files_->on_create = [&] { EXPECT_OK(db_->Flush({.wait = false}, two)); };
  ASSERT_OK(db_->Flush({}, one));
  EXPECT_EQ(files_->on_create, nullptr) << "the second one came too late";
  ForEachCrash(begin, [](DB& db) {
    if (GetByName(db, "one", "a") == "1") {
      EXPECT_EQ(GetByName(db, "two", "b"), "2");
    }
  });
}

TEST_F(ColumnFamiliesTest, AFamilyWithoutChangesNeedsAlmostNoMemory) {
  if (AllocatedBytes() == 0) GTEST_SKIP() << "the heap cannot be measured";
  // The other file system keeps every operation.
  const auto db =
      DB::Open(MakeOptions(std::make_shared<MemoryFileSystem>(
                   MemoryFileSystem::Options{.record_operations = false})),
               "/db");
  ASSERT_OK(db);
  constexpr size_t kFamilies = 200;
  std::vector<ColumnFamily> families;
  families.reserve(kFamilies);
  const size_t before = AllocatedBytes();
  for (size_t i = 0; i < kFamilies; ++i) {
    auto family = (*db)->CreateColumnFamily({}, "family" + std::to_string(i));
    ASSERT_OK(family);
    families.push_back(*std::move(family));
  }
  EXPECT_LT((AllocatedBytes() - before) / kFamilies, 4096u);
  EXPECT_EQ((*db)->GetMetrics().memtables, 1u);
}

TEST_F(ColumnFamiliesTest, AnIdleFamilyKeepsNoLogForever) {
  for (const int buffers : {3, 8}) {
    SCOPED_TRACE(buffers);
    Options options = MakeOptions(std::make_shared<MemoryFileSystem>());
    options.max_write_buffer_number = buffers;
    const auto db = DB::Open(options, "/db");
    ASSERT_OK(db);
    std::vector<ColumnFamily> idle;
    for (int i = 0; i < 10; ++i) {
      const auto family =
          (*db)->CreateColumnFamily({}, "idle" + std::to_string(i));
      ASSERT_OK(family);
      idle.push_back(*family);
      ASSERT_OK((*db)->Put({}, idle.back(), "a", "1"));
    }
    const size_t share = static_cast<size_t>(buffers) * (size_t{64} << 10);
    const std::string value(1000, 'v');
    uint64_t most = 0;
    for (int i = 0; i < 4000; ++i) {
      ASSERT_OK((*db)->Put({}, std::to_string(i), value));
      most = std::max(most, (*db)->GetMetrics().wal_file_bytes);
    }
    EXPECT_LT(most, 4 * share) << "the limit is twice the share";
    for (const ColumnFamily& family : idle) {
      EXPECT_EQ(Get(**db, family, "a"), "1");
      EXPECT_EQ((*db)->GetMetrics(family)->tables, 1u);
    }
    EXPECT_OK((*db)->Close());
  }
}

TEST_F(ColumnFamiliesTest, AllMemtablesShareTheirMemory) {
  std::vector<ColumnFamily> families;
  families.reserve(20);
  for (int i = 0; i < 20; ++i) {
    families.push_back(Create("family" + std::to_string(i)));
  }
  const size_t share = 3 * (size_t{64} << 10);
  const std::string value(500, 'v');
  uint64_t most = 0;
  for (int i = 0; i < 8000; ++i) {
    Put(families[static_cast<size_t>(i) % families.size()], std::to_string(i),
        value);
    most = std::max(most, db_->GetMetrics().memtable_bytes);
  }
  // Together they may grow by some KiB before they are looked at.
  EXPECT_LT(most, 2 * share);
  EXPECT_LT(db_->GetMetrics().flushes, 1500u) << "a table has several changes";
}

// A database with many families, whose file operations are counted.
struct CountedDb {
  CountedDb(Options options, size_t count) {
    options.file_system = files;
    db = OpenDb(options);
    for (size_t i = 0; i < count; ++i) {
      families.push_back(db->CreateColumnFamily({}, std::to_string(i))
                             .value_or(ColumnFamily()));
    }
  }
  uint64_t Logs(FileOp op) const {
    return files->count(op, IoContext::Kind::kWal);
  }

  const std::shared_ptr<FaultInjectionFileSystem> files =
      std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>(
              MemoryFileSystem::Options{.record_operations = false}));
  std::unique_ptr<DB> db;
  std::vector<ColumnFamily> families;
};

TEST_F(ColumnFamiliesTest, TheLogsThatAnIdleFamilyKeepsAreFewAndNotOpen) {
  CountedDb it(MakeOptions(nullptr), 1);
  ASSERT_OK(it.db->Put({}, it.families[0], "idle", "1"));
  for (int flushes = 1; flushes <= 200; ++flushes) {
    ASSERT_OK(it.db->Put({}, "busy", std::to_string(flushes)));
    ASSERT_OK(it.db->Flush({}, it.db->DefaultColumnFamily()));
    ASSERT_LE(it.db->GetMetrics().wal_files, 66u) << flushes;
    if (flushes != 6 && flushes != 60) continue;
    EXPECT_EQ(it.db->GetMetrics(it.families[0])->tables, 0u);
    EXPECT_EQ(it.Logs(FileOp::kCreate) - it.Logs(FileOp::kClose), 1u);
  }
  EXPECT_EQ(it.db->GetMetrics(it.families[0])->tables, 1u);
}

// Close notes the length of each log, also of those that were closed before.
TEST_F(ColumnFamiliesTest, LogsThatWereClosedEarlyAreReplayed) {
  const ColumnFamily idle = Create("idle");
  const ColumnFamily busy = Create("busy");
  for (const char* key : {"a", "b"}) {
    Put(idle, key, "1");
    ASSERT_OK(db_->Put({.sync = *key == 'a'}, busy, key, "1"));
    ASSERT_OK(db_->Flush({}, busy));
  }
  const size_t begin = memory_->operation_count();
  ASSERT_OK(db_->Close());
  ForEachCrash(begin, [](DB& db) {
    EXPECT_EQ(GetByName(db, "idle", "a") + GetByName(db, "idle", "b"), "11");
  });
}

TEST_F(ColumnFamiliesTest, FlushesThatAreNotWaitedForKeepFewLogs) {
  Options options = MakeOptions(nullptr);
  options.write_buffer_size = size_t{1} << 20;
  CountedDb it(options, 100);
  for (const ColumnFamily& family : it.families) {
    ASSERT_OK(it.db->Put({}, family, "a", "1"));
    ASSERT_OK(it.db->Flush({.wait = false}, family));
    ASSERT_LE(it.db->GetMetrics().wal_files, 67u) << family.name();
  }
}

TEST_F(ColumnFamiliesTest, TenTimesTheFamiliesNeedAboutAsManyLogsAndSyncs) {
  constexpr size_t kShare = size_t{3} << 20;
  constexpr size_t kPuts = 5000;
  std::vector<uint64_t> logs;
  for (const size_t count : {20u, 200u}) {
    SCOPED_TRACE(count);
    Options options = MakeOptions(nullptr);
    options.write_buffer_size = kShare / 3;
    CountedDb it(options, count);
    const uint64_t syncs = it.files->count(FileOp::kSyncDirectory);
    EXPECT_LE(syncs, count + 8);  // One for each family, and those of Open.
    const std::string value(1000, 'v');
    for (size_t i = 0; i < kPuts; ++i) {
      ASSERT_OK(
          it.db->Put({}, it.families[i % count], std::to_string(i), value));
      if (i % 100 == 0) {
        ASSERT_LE(it.db->GetMetrics().memtable_bytes, kShare * 9 / 8);
      }
    }
    ASSERT_OK(it.db->WaitForIdle());
    const Metrics metrics = it.db->GetMetrics();
    // On average a memtable can have this much of the share.
    const size_t part = kShare / 4 * 3 / count;
    EXPECT_LT(metrics.flushes, kPuts * value.size() / (part * 3 / 4));
    logs.push_back(it.Logs(FileOp::kCreate));
    // One for each log, seal and compaction.
    EXPECT_LE(it.files->count(FileOp::kSyncDirectory) - syncs,
              2 * logs.back() + metrics.compactions);
  }
  EXPECT_LE(logs[1], 2 * logs[0]);
}

TEST_F(ColumnFamiliesTest, ARecoveryMakesOneTableForEachSmallFamily) {
  const auto files = std::make_shared<MemoryFileSystem>();
  Options options = MakeOptions(files);
  options.max_write_buffer_number = 8;
  auto db = DB::Open(options, "/db");
  ASSERT_OK(db);
  std::vector<ColumnFamily> families;
  for (int i = 0; i < 20; ++i) {
    const auto family =
        (*db)->CreateColumnFamily({}, "family" + std::to_string(i));
    ASSERT_OK(family);
    families.push_back(*family);
  }
  for (int round = 0; round < 40; ++round) {
    for (const ColumnFamily& family : families) {
      ASSERT_OK((*db)->Put({}, family, std::to_string(round), "v"));
    }
  }
  EXPECT_EQ((*db)->GetMetrics().tables, 0u);
  ASSERT_OK((*db)->Close());
  db->reset();
  db = DB::Open(MakeOptions(files), "/db");
  ASSERT_OK(db);
  EXPECT_EQ((*db)->GetMetrics().tables, 20u);
  EXPECT_EQ(GetByName(**db, "family7", "39"), "v");
  EXPECT_OK((*db)->Close());
}

TEST_F(ColumnFamiliesTest, WritesSlowDownBeforeTheMemtablesOfAFamilyStopThem) {
  const ColumnFamily users = Create("users");
  const std::string value(500, 'v');
  for (const ColumnFamily& family : {db_->DefaultColumnFamily(), users}) {
    SCOPED_TRACE(family.name());
    absl::Status status;
    for (int i = 0; status.ok(); ++i) {
      // No write waits, so no flush runs.
      status =
          db_->Put({.no_slowdown = true}, family, std::to_string(i), value);
    }
    EXPECT_TRUE(absl::IsUnavailable(status)) << status;
    const Metrics metrics = *db_->GetMetrics(family);
    EXPECT_EQ(metrics.memtables, 3u);
    EXPECT_LT(metrics.active_memtable_bytes, (size_t{64} << 10) / 4 * 3);
    ASSERT_OK(db_->Flush());
  }
}

TEST_F(ColumnFamiliesTest, AllOfThemStayWithinTheMemoryBudget) {
  constexpr size_t kBudget = size_t{8} << 20;
  const auto clock = std::make_shared<ManualClock>();
  Options options;
  options.create_if_missing = true;
  options.file_system = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  options.clock = clock;
  options.executor = std::make_shared<SimulatedExecutor>(++seed_, clock);
  options.info_log = std::make_shared<NullLogger>();
  options.memory_budget = kBudget;
  const auto db = DB::Open(options, "/db");
  ASSERT_OK(db);
  std::vector<ColumnFamily> families;
  for (int i = 0; i < 10; ++i) {
    const auto family =
        (*db)->CreateColumnFamily({}, "family" + std::to_string(i));
    ASSERT_OK(family);
    families.push_back(*family);
  }
  const std::string value(2000, 'v');
  uint64_t most_cached = 0;
  for (size_t i = 0; i < 10'000; ++i) {
    const ColumnFamily& family = families[i % families.size()];
    ASSERT_OK((*db)->Put({}, family, std::to_string(i), value));
    // An older key, so that the cache is full, too.
    const size_t older = i / 2;
    EXPECT_EQ(
        Get(**db, families[older % families.size()], std::to_string(older)),
        value);
    const Metrics metrics = (*db)->GetMetrics();
    ASSERT_LE(metrics.memtable_bytes + metrics.block_cache_usage, kBudget) << i;
    most_cached = std::max(most_cached, metrics.block_cache_usage);
  }
  EXPECT_GT(most_cached, kBudget / 8);
  EXPECT_OK((*db)->Close());
}

#ifdef LISSOM_CHECKS
TEST_F(ColumnFamiliesTest, AFamilyMayBeDroppedWhileItIsFlushed) {
  const ColumnFamily users = Create("users");
  const ColumnFamily posts = Create("posts");
  Put(users, "a", "1");
  Put(posts, "a", "1");
  bool dropped = false;
  SyncPoints::Set("FlushManager:BeforeFlushInstall", [&] {
    if (std::exchange(dropped, true)) return;
    EXPECT_OK(db_->DropColumnFamily(users));
  });
  ASSERT_OK(db_->Flush());
  SyncPoints::ClearAll();
  EXPECT_TRUE(dropped);
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(Get(posts, "a"), "1");
  EXPECT_EQ(db_->GetMetrics().tables, 1u);
  Reopen();
  EXPECT_THAT(db_->ColumnFamilyNames(), ElementsAre("default", "posts"));
  EXPECT_EQ(GetByName(*db_, "posts", "a"), "1");
}
#endif

}  // namespace
}  // namespace lissom::column_families_sharing_test
