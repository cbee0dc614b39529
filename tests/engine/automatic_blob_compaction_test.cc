// What compactions do with automatic blob files: they merge them, and collect
// their garbage.
#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::automatic_blob::compaction_test {
namespace {

TEST_F(AutomaticBlobTest, ALoadOf32FlushesWritesEachValueOnce) {
  EXPECT_LT(WriteAmplificationOfLoad(32), 1.1);
  EXPECT_EQ(AutomaticFiles(), 32u);
}

// With this size of tables, the file of each flush is a large one.
TEST_F(AutomaticBlobTest, ALoadOfLargeFilesMergesNoValue) {
  options_.target_file_size_base = kMiB;
  EXPECT_LT(WriteAmplificationOfLoad(80), 1.1);
  EXPECT_EQ(AutomaticFiles(), 80u);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, 0u);
}

TEST_F(AutomaticBlobTest, OnlyTheBeginningOfALargeLoadIsAdopted) {
  options_.target_file_size_base = 64 << 10;
  for (const size_t value_bytes : {kValueBytes, 10 * kValueBytes}) {
    Create();
    int adopted = 0;
    for (int file = 0; file < 40; ++file) {
      const auto keys = static_cast<int>(kKeys * kValueBytes / value_bytes);
      Put(file * keys, keys, value_bytes);
      if (Flush() == kAdopted) ++adopted;
    }
    // Very large values are cheap to read in any order.
    EXPECT_EQ(adopted, value_bytes == kValueBytes ? 32 : 40);
    ExpectIntact();
  }
}

TEST_F(AutomaticBlobTest, ALoadWithMoreThan1024FilesMovesFewValues) {
  if (Scaled(100) <= 100) GTEST_SKIP() << "it needs 700 MB of memory";
  options_.target_file_size_base = kMiB;
  options_.max_bytes_for_level_base = 4 * kMiB;
  EXPECT_LT(WriteAmplificationOfLoad(1100), 2.0);
  EXPECT_TRUE(ContentOf(*db_) == model_);
}

TEST_F(AutomaticBlobTest, SmallFilesAreMergedInFewRounds) {
  for (const bool has_many_tables : {false, true}) {
    if (has_many_tables) {
      options_.target_file_size_base = 2 * kMiB;
      options_.max_bytes_for_level_base = 8 * kMiB;
    }
    const int files = static_cast<int>(Scaled(120, 120));
    // Beyond 32 merged files, a second round merges these.
    EXPECT_LT(WriteAmplificationOfLoad(files), files <= 120 ? 2.0 : 3.5);
    EXPECT_GT(db_->GetMetrics().blob_bytes_written, 0u);
    EXPECT_LE(Depth(), 64u);
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
}

TEST_F(AutomaticBlobTest, SmallFilesOfRisingKeysAreMergedWithTheirTables) {
  options_.disable_auto_compactions = false;
  Create();
  for (int file = 0; file < 40; ++file) {
    Put(file * 70, 70);
    Settle();
  }
  EXPECT_LE(AutomaticFiles(), 12u);
  ExpectIntact();
}

// The tables of release 0.8.0 have up to 1,024 files.
TEST_F(AutomaticBlobTest, DeepTablesAreMergedOnlyIfTheDiskHasAmpleSpace) {
  const uint64_t bytes = LoadInterleaved(40);
  disk_->set_capacity(disk_->used() + bytes / 2);
  CompactEagerly();
  Reopen();
  for (const bool is_ample : {false, true}) {
    if (is_ample) disk_->set_capacity(kLargeDisk);
    for (int flush = 0; flush < 2; ++flush) {
      Put(flush, 1, 10);
      Settle();
    }
    EXPECT_EQ(Depth(), is_ample ? 1u : 40u);
    EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
  }
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, WithAMinBlobSizeOf0CompactionsPutValuesIntoTables) {
  CompactEagerly();
  LoadInterleaved(3);
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "0"}}));
  Settle();
  EXPECT_EQ(AutomaticFiles(), 3u);
  Put(5, 1, 10);
  Settle();
  EXPECT_EQ(AutomaticFiles(), 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, GarbageIsCollectedAbove15Percent) {
  CompactEagerly();
  UseSmallTables();
  Create();
  for (int file = 0; file < 4; ++file) {
    Put(file * kKeys);
    Settle();
  }
  const auto delete_percent = [this](int from, int to) {
    for (int i = 0; i < 4 * kKeys; ++i) {
      const int rank = i * 37 % 100;
      if (rank >= from && rank < to) Delete(i);
    }
    Settle();
    return db_->GetMetrics();
  };
  const Metrics below = delete_percent(0, 12);
  EXPECT_GT(below.dead_blob_bytes, below.blob_file_bytes / 10);
  EXPECT_EQ(below.blob_bytes_written, 0u);
  const Metrics above = delete_percent(12, 18);
  EXPECT_GT(above.blob_bytes_written, 0u);
  EXPECT_LE(above.dead_blob_bytes,
            (above.blob_file_bytes + above.table_bytes) * 15 / 100);
  EXPECT_EQ(above.automatic_blob_files, above.blob_files);
  EXPECT_LT(above.table_bytes, above.blob_file_bytes / 20);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, ALargeDeleteSlowsWritesDownButRejectsNoSmallOne) {
  constexpr int kFiles = 16;
  options_.write_buffer_size = kMiB;
  CompactEagerly();
  LoadInterleaved(kFiles);
  for (int i = 0; i < kFiles * kKeys; ++i) {
    if (i / kFiles % 4 != 0) Delete(i);
  }
  int slow_jobs = 0;
  SyncPoints::Set("CompactionManager:BeforePick", [&] {
    clock_->Advance(absl::Milliseconds(10));
    const uint64_t rate = db_->GetMetrics().delayed_write_rate;
    if (rate == 0) return;
    ++slow_jobs;
    EXPECT_GT(rate, kMiB / 2);
    Put(0, 1, 100, {.no_slowdown = true});
  });
  Settle();
  SyncPoints::ClearAll();
  EXPECT_GT(slow_jobs, 0);
  EXPECT_EQ(db_->GetMetrics().delayed_write_rate, 0u);
  ExpectIntact();
}

// The large values are 1% of the keys, and the small ones lie between them.
TEST_F(AutomaticBlobTest, AFewDeletesThatHideMostOfTheBytesAreCompacted) {
  constexpr int kAll = 100 * kKeys;
  options_.disable_auto_compactions = false;
  for (const bool deletes_large : {true, false}) {
    Create();
    Put(0, kAll, 20);
    Settle();
    for (int i = 0; i < kAll; i += 100) Put(i, 1, 30'000);
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    const Metrics before = db_->GetMetrics();
    ASSERT_GT(before.blob_file_bytes, 5 * before.table_bytes);
    for (int i = deletes_large ? 0 : 1; i < kAll; i += 100) Delete(i);
    Settle();
    const Metrics after = db_->GetMetrics();
    EXPECT_EQ(after.blob_files == 0, deletes_large);
    EXPECT_EQ(after.compactions > before.compactions, deletes_large);
  }
}

TEST_F(AutomaticBlobTest, GarbageBelowTheLimitStaysInAnIdleDatabase) {
  CompactEagerly();
  LoadInterleaved(16, 12'000);
  Put(16 * kKeys, 12 * kKeys, 12'000);  // Only a large database becomes idle.
  for (int i = 0; i < 16 * 3; ++i) Delete(i);
  Settle();
  const uint64_t before = db_->GetMetrics().blob_bytes_written;
  for (int look = 0; look < 30; ++look) {
    clock_->Advance(absl::Seconds(5));
    RunJobs();
  }
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, before);
}

TEST_F(AutomaticBlobTest, DroppingARangeOfMergedValuesFreesItsFiles) {
  UseSmallTables();
  const uint64_t bytes = LoadInterleaved(20);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(Depth(), 1u);
  const uint64_t before = Written();
  ASSERT_OK(db_->DeleteRange({}, Key(0), Key(5 * kKeys)));
  Settle();
  EXPECT_LT(db_->GetMetrics().blob_file_bytes, bytes * 82 / 100);
  EXPECT_LT(Written() - before, kTableBytes);
}

TEST_F(AutomaticBlobTest, Level0GoesDownOntoTablesThatHaveTheirValues) {
  options_.disable_auto_compactions = false;
  options_.adaptive_compaction = false;
  Create();
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "0"}}));
  Put(0, 4 * kKeys);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_OK(db_->SetOptions({{"min_blob_size", "auto"}}));
  const uint64_t bytes = db_->GetMetrics().table_bytes;
  for (int file = 0; file < 4; ++file) {
    for (int i = file; i < 4 * kKeys; i += 4) Put(i, 1);
    Settle();
  }
  EXPECT_EQ(AutomaticFiles(), 4u);
  EXPECT_LT(db_->GetMetrics().table_bytes, bytes / 10);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AnIdleDatabaseFreesOneFileThatIsMostlyDead) {
  CompactEagerly();
  UseSmallTables();
  Create();
  for (int file = 0; file < 16; ++file) {
    Put(file * kKeys, kKeys, 3 * kValueBytes);
    Settle();
  }
  for (int i = 10; i < kKeys; ++i) Delete(i);
  Settle();
  const uint64_t dead = db_->GetMetrics().dead_blob_bytes;
  EXPECT_GT(dead, 3 * kValueBytes * 90);
  for (int look = 0; look < 30; ++look) {
    clock_->Advance(absl::Seconds(5));
    while (executor_->RunOne()) {
    }
  }
  EXPECT_LT(db_->GetMetrics().dead_blob_bytes, dead / 4);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, WithLittleSpaceCompactRangeWritesEachValueOnce) {
  const uint64_t bytes = LoadInterleaved(24);
  disk_->set_capacity(disk_->used() + bytes / 4);
  const uint64_t before = faults_->bytes_appended(IoContext::Kind::kTable);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_LT(faults_->bytes_appended(IoContext::Kind::kTable) - before,
            bytes + bytes / 4);
  EXPECT_EQ(db_->GetMetrics().dead_blob_bytes, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, DeletesFreeSpaceOnADiskThatAnotherProgramHasFilled) {
  constexpr int kFiles = 4;
  constexpr int kValues = 8 * kKeys;  // Of each file.
  CompactEagerly();
  Create();
  for (int file = 0; file < kFiles; ++file) {
    for (int i = 0; i < kValues; ++i) Put(i * kFiles + file, 1);
    Settle();
  }
  const uint64_t bytes = db_->GetMetrics().blob_file_bytes;
  disk_->set_capacity(disk_->used());
  for (int i = 0; i < kFiles * kValues / 5; ++i) Delete(i);
  Settle();
  EXPECT_LT(db_->GetMetrics().blob_file_bytes, bytes / 10 * 9);
  EXPECT_TRUE(ContentOf(*db_) == model_);
}

}  // namespace
}  // namespace lissom::automatic_blob::compaction_test
