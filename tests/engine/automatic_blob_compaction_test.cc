// What compactions do with automatic blob files: during a load, in garbage
// collection, after scans, and in CompactRange.
#include <algorithm>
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

TEST_F(AutomaticBlobTest, ALoadWritesEachValueOnceHoweverManyFilesItHas) {
  for (const int files : {8, 80}) {
    EXPECT_LT(WriteAmplificationOfLoad(files), 1.1) << files;
    EXPECT_EQ(AutomaticFiles(), static_cast<uint64_t>(files));
  }
}

TEST_F(AutomaticBlobTest, ALoadWithMoreThan1024FilesMovesFewValues) {
  if (Scaled(100) <= 100) GTEST_SKIP() << "it needs 700 MB of memory";
  EXPECT_LT(WriteAmplificationOfLoad(1100), 2.0);
  EXPECT_TRUE(ContentOf(*db_) == model_);
}

TEST_F(AutomaticBlobTest, GarbageIsCollectedAbove15Percent) {
  CompactEagerly();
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

TEST_F(AutomaticBlobTest, MuchGarbageSlowsWritesDownUntilItIsCollected) {
  constexpr int kFiles = 16;
  options_.write_buffer_size = kMiB;
  CompactEagerly();
  Create();
  for (int file = 0; file < kFiles; ++file) {
    Put(file * kKeys);
    Settle();
  }
  for (int i = 0; i < kFiles * kKeys; ++i) {
    if (i % 4 != 0) Delete(i);
  }
  uint64_t lowest_rate = UINT64_MAX;
  SyncPoints::Set("CompactionManager:BeforePick", [&] {
    const uint64_t rate = db_->GetMetrics().delayed_write_rate;
    if (rate != 0) lowest_rate = std::min(lowest_rate, rate);
  });
  Settle();
  SyncPoints::ClearAll();
  EXPECT_EQ(lowest_rate, 64 * kMiB);
  EXPECT_EQ(db_->GetMetrics().delayed_write_rate, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, Level0GoesDownOntoTablesThatHaveTheirValues) {
  options_.disable_auto_compactions = false;
  options_.adaptive_compaction = false;
  Create();
  Put(0, 4 * kKeys);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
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

TEST_F(AutomaticBlobTest, ValuesReturnWhenTheFamilyGetsATtl) {
  CompactEagerly();
  Create();
  Put(0);
  EXPECT_EQ(Flush(), kAdopted);
  ASSERT_OK(db_->SetOptions({{"ttl", "24h"}}));
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(AutomaticFiles(), 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, ATtlErasesDeletedValuesWithoutSpaceForAllValues) {
  options_.disable_auto_compactions = false;
  clock_->Advance(absl::Hours(1));  // A table from the time 0 has no age.
  for (const bool is_limit : {false, true}) {
    options_.max_space_bytes = 0;
    const uint64_t bytes = LoadInterleaved(24);
    if (is_limit) {
      options_.max_space_bytes = bytes + bytes / 2;
      Reopen();
    } else {
      disk_->set_capacity(disk_->used() + bytes / 2);
    }
    const uint64_t before = faults_->bytes_appended(IoContext::Kind::kTable);
    const std::string deleted = model_[Key(7)].substr(0, 32);
    ASSERT_OK(db_->SetOptions({{"ttl", "1s"}}));
    Settle();
    EXPECT_EQ(AutomaticFiles(), 24u);  // None has anything to erase.
    for (int i = 7; i < 27; ++i) Delete(i);
    Settle();
    clock_->Advance(absl::Seconds(5));
    while (executor_->RunOne()) {
    }
    EXPECT_EQ(AutomaticFiles(), 4u) << is_limit;
    for (const std::string& path : memory_->Files()) {
      EXPECT_EQ(memory_->GetBytes(path)->find(deleted), std::string::npos)
          << path << " " << is_limit;
    }
    EXPECT_LT(faults_->bytes_appended(IoContext::Kind::kTable) - before,
              4 * bytes);
    ExpectIntact();
  }
}

TEST_F(AutomaticBlobTest, ScansBringValuesBackOnlyIfTheyFitUnderTheLimit) {
  options_.disable_auto_compactions = false;
  for (const uint64_t percent : {220u, 300u}) {
    options_.max_space_bytes = 0;
    options_.max_space_bytes = LoadInterleaved(8, 1250) * percent / 100;
    Reopen();
    for (int scans = 0; scans < 100 && AutomaticFiles() > 0; ++scans) {
      EXPECT_TRUE(ContentOf(*db_, {.fill_cache = false}) == model_);
      EXPECT_OK(db_->WaitForIdle());
    }
    EXPECT_EQ(AutomaticFiles(), percent == 220 ? 8u : 0u) << percent;
  }
}

TEST_F(AutomaticBlobTest, RepeatedScansBringValuesBackIntoTablesOnce) {
  const auto load = [this](int first) {
    for (int i = first; i < first + 1000; ++i)
      Put(i, 1, 1000 + random_.Uniform(400));
    Settle();
  };
  const auto scan = [this] {
    EXPECT_TRUE(ContentOf(*db_, {.fill_cache = false}) == model_);
    EXPECT_OK(db_->WaitForIdle());
  };
  options_.disable_auto_compactions = false;
  Create();
  load(0);
  // These Gets read as many values as 20 scans, and about 5 scans are enough.
  for (int i = 0; i < 20'000; ++i) {
    std::string value;
    ASSERT_OK(db_->Get({.fill_cache = false}, Key(i % 1000), &value));
  }
  scan();
  ASSERT_EQ(AutomaticFiles(), 1u);
  for (int scans = 1; scans < 60 && AutomaticFiles() > 0; ++scans) scan();
  ASSERT_EQ(AutomaticFiles(), 0u);
  const uint64_t written = db_->GetMetrics().compaction_written_bytes;
  EXPECT_LT(written, 1'500'000u);
  for (int scans = 0; scans < 5; ++scans) scan();
  EXPECT_EQ(db_->GetMetrics().compaction_written_bytes, written);
  load(1000);
  EXPECT_EQ(AutomaticFiles(), 0u);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_written, 0u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, ACompactRangeWithBoundsMovesNoValueAfterALoad) {
  Create();
  Put(0);
  ASSERT_EQ(Flush(), kAdopted);
  Put(kKeys, kKeys, kValueBytes, {.disable_wal = true});
  ASSERT_EQ(Flush(), kCopied);
  const Names files = BlobFilesOf(*db_);
  ASSERT_OK(db_->CompactRange({}, Key(50), Key(150)));
  EXPECT_EQ(BlobFilesOf(*db_), files);
  EXPECT_EQ(db_->GetMetrics().blob_bytes_read, 0u);
  Put(2 * kKeys);
  EXPECT_NE(Flush(), kInTable);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, ErasureWithBoundsStopsSeparationUntilOneWithout) {
  Create();
  for (int file = 0; file < 2; ++file) {
    Put(file * kKeys);
    ASSERT_EQ(Flush(), kAdopted);
  }
  Put(7, 1);
  ASSERT_OK(db_->CompactRange({}, Key(7), Key(7)));
  EXPECT_EQ(AutomaticFiles(), 1u);  // The second file has nothing to erase.
  Put(2 * kKeys);
  EXPECT_EQ(Flush(), kInTable);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(AutomaticFiles(), 0u);
  Put(3 * kKeys);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

}  // namespace
}  // namespace lissom::automatic_blob::compaction_test
