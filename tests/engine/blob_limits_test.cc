// The limits on the garbage, the depth and the age of remains in blob files
// also hold in unusual conditions.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "db/bindings.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::automatic_blob::limits_test {
namespace {

constexpr absl::Duration kDay = absl::Hours(24);

class BlobLimitsTest : public AutomaticBlobTest {
 protected:
  // A table from the time 0 has no age.
  BlobLimitsTest() { clock_->Advance(100 * kDay); }

  void Pass(absl::Duration time) {
    clock_->Advance(time);
    RunJobs();
    ASSERT_OK(db_->WaitForIdle());
  }
};

// The batches are written while the collection waits for its thread.
TEST_F(BlobLimitsTest, ALargeBatchPaysForAllItsBytesWhileGarbageIsCollected) {
  constexpr int kFiles = 16;
  constexpr size_t kBytes = 768 << 10;
  options_.write_buffer_size = kMiB;
  CompactEagerly();
  LoadInterleaved(kFiles);
  for (int i = 0; i < kFiles * kKeys; ++i) {
    if (i / kFiles % 4 != 0) Delete(i);
  }
  bool has_written = false;
  SyncPoints::Set("CompactionManager:BeforePick", [&] {
    if (has_written || db_->GetMetrics().delayed_write_rate == 0) return;
    has_written = true;
    clock_->Advance(absl::Seconds(1));
    ASSERT_LT(db_->GetMetrics().delayed_write_rate, kBytes);
    EXPECT_EQ(
        db_->Put({.no_slowdown = true}, "a", std::string(kBytes, 'a')).code(),
        absl::StatusCode::kUnavailable);
    absl::Duration start = clock_->Monotonic();
    Put(0, 1, kBytes / 4, {.timeout = absl::Milliseconds(100)});
    EXPECT_EQ(clock_->Monotonic() - start, absl::Milliseconds(50));
    start = clock_->Monotonic();
    Put(0, 1, kBytes);
    EXPECT_GT(clock_->Monotonic() - start, absl::Seconds(1));
    EXPECT_LT(clock_->Monotonic() - start, absl::Seconds(2));
  });
  Settle();
  SyncPoints::ClearAll();
  EXPECT_TRUE(has_written);
  ExpectIntact();
}

TEST_F(BlobLimitsTest, TheDepthHasALimitOnADiskThatIsMostlyFull) {
  constexpr int kFiles = 160;
  options_.write_buffer_size = 256 << 10;
  options_.min_blob_size = 1000;
  Create();
  for (int file = 0; file < kFiles; ++file) {
    for (int i = 0; i < 16; ++i) Put(i * kFiles + file, 1);
    Settle();
  }
  disk_->set_capacity(disk_->used() + db_->GetMetrics().blob_file_bytes / 2);
  CompactEagerly();
  Reopen();
  for (int flush = 0; flush < 4; ++flush) {
    for (int i = 0; i < 16; ++i) Put(i * kFiles + flush, 1, 10);
    Settle();
  }
  EXPECT_LE(Depth(), 128u);
  EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
  ExpectIntact();
}

TEST_F(BlobLimitsTest, LargeFilesAreMergedOnlyIfTheirListsTakeTooMuchMemory) {
  constexpr int kFiles = 250;
  constexpr int kValues = 1000;  // Of each file.
  constexpr uint64_t kAllowedBytes = 2 * kMiB;
  options_.min_blob_size = 16;
  options_.target_file_size_base = 32 << 10;
  options_.block_cache_size = 64 * kAllowedBytes;
  Create();
  for (int file = 0; file < kFiles; ++file) {
    for (int i = 0; i < kValues; ++i) Put(i * kFiles + file, 1, 50);
    Settle();
  }
  CompactEagerly();
  for (const bool has_large_cache : {true, false}) {
    if (!has_large_cache) options_.block_cache_size = 4 * kAllowedBytes;
    Reopen();
    // This rewrites all tables twice.
    for (int flush = 0; flush < 2; ++flush) {
      for (int i = 0; i < kValues; ++i) Put(i * kFiles, 1, 10);
      Settle();
    }
    const Metrics metrics = db_->GetMetrics();
    EXPECT_EQ(metrics.blob_bytes_written == 0, has_large_cache);
    EXPECT_EQ(metrics.table_metadata_bytes > 2 * kAllowedBytes, has_large_cache)
        << metrics.table_metadata_bytes;
  }
  EXPECT_TRUE(ContentOf(*db_) == model_);
}

TEST_F(BlobLimitsTest, ATableRefersToNoMoreLargeFilesThanCanBeOpen) {
  options_.target_file_size_base = kMiB;
  options_.disable_auto_compactions = false;
  for (const int max_open_files : {200, 70}) {
    options_.max_open_files = max_open_files;
    LoadInterleaved(100, 1000);
    EXPECT_EQ(Depth() > 80, max_open_files == 200) << Depth();
    ExpectIntact();
  }
}

TEST_F(BlobLimitsTest, ARepairKeepsThePendingErasures) {
  for (const bool keeps_manifest : {true, false}) {
    SCOPED_TRACE(keeps_manifest);
    CompactEagerly();
    LoadInterleaved(4);
    const std::string value = model_.at(Key(7));
    Delete(7);
    Settle();
    Pass(20 * kDay);
    db_.reset();
    ASSERT_OK(memory_->SetBytes("/db/CURRENT", "corrupt"));
    for (const std::string& path : memory_->Files()) {
      if (!keeps_manifest && path.contains("MANIFEST"))
        ASSERT_OK(memory_->RemoveFile(path, {}));
    }
    ASSERT_OK(DB::Repair(options_, "/db"));
    Reopen();
    ASSERT_TRUE(IsOnDisk(value));
    Pass((keeps_manifest ? 11 : 31) * kDay);
    // The directory `lost` has no blob file, because the repair has used all.
    EXPECT_FALSE(IsOnDisk(value));
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
}

TEST_F(BlobLimitsTest, TheValuesOfRemovedTablesAreErased) {
  UseSmallTables();
  CompactEagerly();
  LoadInterleaved(20);
  const std::string value = model_.at(Key(0));
  for (const LiveTable& table : db_->GetLiveTables().value()) {
    if (table.smallest_key != Key(0)) continue;
    ASSERT_OK(bindings::RemoveTables(*db_, db_->DefaultColumnFamily(),
                                     {std::stoull(table.file_name)}));
  }
  Settle();
  ASSERT_FALSE(ContentOf(*db_).contains(Key(0)));
  ASSERT_TRUE(IsOnDisk(value));
  Pass(31 * kDay);
  EXPECT_FALSE(IsOnDisk(value));
}

class RemovesKey7 final : public CompactionFilterFactory {
  struct Remover final : CompactionFilter {
    Decision Filter(std::string_view key, std::string_view /*value*/,
                    std::string* /*new_value*/) override {
      return key == Key(7) ? Decision::kRemove : Decision::kKeep;
    }
  };

 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& /*context*/) override {
    return std::make_unique<Remover>();
  }
};

TEST_F(BlobLimitsTest, ARangeDeleteErasesAValueWhoseKeyIsInNoTable) {
  options_.min_blob_size = 1000;
  options_.compaction_filter_factory = std::make_shared<RemovesKey7>();
  CompactEagerly();
  LoadInterleaved(4);
  options_.compaction_filter_factory = nullptr;
  Reopen();
  const std::string value = model_.at(Key(7));
  ASSERT_FALSE(ContentOf(*db_).contains(Key(7)));
  ASSERT_OK(db_->DeleteRange({}, Key(8) + "a", Key(8) + "b"));
  Settle();
  Pass(31 * kDay);
  ASSERT_TRUE(IsOnDisk(value));
  ASSERT_OK(db_->DeleteRange({}, Key(6) + "a", Key(8)));
  Settle();
  Pass(31 * kDay);
  EXPECT_FALSE(IsOnDisk(value));
}

// After a repair the remains are unknown, as in the files of release 0.8.0.
TEST_F(BlobLimitsTest, UnknownRemainsAreAsOldAsTheTablesOfTheirFile) {
  options_.ttl = 10 * kDay;
  CompactEagerly();
  LoadInterleaved(4);
  const std::string value = model_.at(Key(7));
  Put(7, 1, 10);
  Settle();
  Pass(4 * kDay);
  // The repair has nothing to do but to drop this table.
  options_.disable_auto_compactions = true;
  Reopen();
  ASSERT_OK(db_->Put({}, "z", "z"));
  Settle();
  for (const LiveTable& table : db_->GetLiveTables().value()) {
    if (table.smallest_key == "z")
      ASSERT_OK(memory_->SetBytes("/db/" + table.file_name, "corrupt"));
  }
  db_.reset();
  ASSERT_TRUE(DB::Repair(options_, "/db").value().repaired);
  CompactEagerly();
  Reopen();
  Pass(5 * kDay);
  EXPECT_TRUE(IsOnDisk(value));
  Pass(2 * kDay);
  EXPECT_FALSE(IsOnDisk(value));
  EXPECT_TRUE(ContentOf(*db_) == model_);
}

// The parameter is the number of hours by which the erasure is overdue.
class OverdueErasureTest : public BlobLimitsTest,
                           public testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(Hours, OverdueErasureTest, testing::Values(1, 48));

TEST_P(OverdueErasureTest, WaitsForUrgentGarbageForAtMostADay) {
  CompactEagerly();
  UseSmallTables();
  Create();
  for (int file = 0; file < 4; ++file) {
    Put(file * kKeys);
    Settle();
  }
  const std::string erased = model_.at(Key(7));
  const std::string garbage = model_.at(Key(kKeys + 1));
  Delete(7);
  Settle();
  // The erasure becomes due when the overwrites have left their garbage.
  bool is_due = false;
  bool was_collected_first = false;
  SyncPoints::Set("CompactionManager:BeforePick", [&] {
    if (db_->GetMetrics().dead_blob_bytes > 2 * kValueBytes * kKeys &&
        !std::exchange(is_due, true)) {
      clock_->Advance(30 * kDay + absl::Hours(GetParam()));
    }
    was_collected_first |= is_due && IsOnDisk(erased) && !IsOnDisk(garbage);
  });
  for (int i = kKeys; i < 4 * kKeys; ++i) {
    if (i % 10 != 0) Put(i, 1, 10);
  }
  Settle();
  SyncPoints::ClearAll();
  EXPECT_TRUE(is_due);
  EXPECT_EQ(was_collected_first, GetParam() < 24);
  EXPECT_FALSE(IsOnDisk(erased));
  ExpectIntact();
}

TEST_F(BlobLimitsTest, CompactRangeAppliesAnExplicitSizeToAutomaticFiles) {
  for (const bool is_raised : {true, false}) {
    LoadInterleaved(4);
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    ASSERT_GT(AutomaticFiles(), 0u);
    ASSERT_OK(
        db_->SetOptions({{"min_blob_size", is_raised ? "65536" : "2000"}}));
    ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, std::nullopt,
                                std::nullopt));
    EXPECT_EQ(AutomaticFiles(), 0u);
    EXPECT_EQ(db_->GetMetrics().blob_files == 0, is_raised);
    ExpectIntact();
  }
}

}  // namespace
}  // namespace lissom::automatic_blob::limits_test
