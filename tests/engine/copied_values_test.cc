// Compactions copy large values without decompressing them. For smaller ones,
// see packed_values_test.
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/repair.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/raising_small_jobs.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::copied_values_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

class CopiedValuesTest : public testing::TestWithParam<size_t> {
 protected:
  static constexpr int kKeys = 500;

  CopiedValuesTest() {
    options_.compression = ColumnFamilyOptions().compression;
    options_.write_buffer_size = 16 << 20;
    options_.target_file_size_base = 1 << 20;
    options_.level0_file_num_compaction_trigger = 2;
    options_.prefix_extractor = PrefixExtractor::FixedLength(5);
    // It repeats only within a value, so a dictionary would not help.
    while (text_.size() < 400'000) {
      const std::string piece = Noise(50);
      text_.append(piece).append(piece).append(piece);
    }
    SyncPoints::Set("TableOutput:CopiesValue", [this] { ++copies_; });
  }
  ~CopiedValuesTest() override {
    db_.reset();
    SyncPoints::ClearAll();
  }

  std::string Noise(size_t bytes) {
    std::string noise(bytes, ' ');
    for (char& byte : noise) byte = static_cast<char>(random_.Uniform(256));
    return noise;
  }
  void Put(int i, size_t bytes) {
    Must(db_->Put({}, Key(i),
                  model_[{"default", Key(i)}] =
                      text_.substr(random_.Uniform(99'999), bytes)));
  }
  void MakeTwoTables() {
    db_ = Create(options_);
    for (const int first : {0, 1}) {
      for (int i = first; i < kKeys; i += 2) Put(i, GetParam());
      Must(db_->Flush());
    }
  }
  absl::Status Compact() {
    Must(db_->SetOptions({{"disable_auto_compactions", "false"}}));
    return db_->WaitForIdle();
  }
  void ChangeOne() {
    const auto i = static_cast<int>(random_.Uniform(kKeys));
    if (random_.OneIn(30)) {
      Must(db_->DeleteRange({}, Key(i), Key(i + 3)));
      for (int k = i; k < i + 3; ++k) model_.erase({"default", Key(k)});
    } else if (random_.OneIn(12)) {
      Must(db_->Delete({}, Key(i)));
      model_.erase({"default", Key(i)});
    } else if (random_.OneIn(6)) {
      Must(db_->Merge({}, Key(i), "more"));
      const auto [entry, is_new] = model_.try_emplace({"default", Key(i)});
      entry->second += is_new ? "more" : ",more";
    } else {
      Put(i, random_.OneIn(9)
                 ? 0
                 : random_.Uniform(random_.OneIn(30) ? 300'000 : 20'000));
    }
  }
  // The cache stays empty, or compactions would need the values to fill it.
  Content GetAll(const Snapshot* snapshot) const {
    Content content;
    std::string value;
    for (int i = 0; i < kKeys; ++i) {
      if (db_->Get({.snapshot = snapshot, .fill_cache = false}, Key(i), &value)
              .ok())
        content[{"default", Key(i)}] = value;
    }
    return content;
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
  Options options_ = OptionsOn(disk_);
  std::unique_ptr<DB> db_;
  Random random_{TestSeed()};
  std::string text_;
  Content model_;
  int copies_ = 0;
};

// Values for a dictionary, and for zstd.
INSTANTIATE_TEST_SUITE_P(Bytes, CopiedValuesTest,
                         testing::Values(12'000, 17'000));

TEST_P(CopiedValuesTest, MostAreCopiedAndCanBeSalvaged) {
  options_.target_file_size_base = 8 << 20;
  MakeTwoTables();
  Must(Compact());
  EXPECT_GT(copies_, kKeys * 3 / 4);
  Must(db_->VerifyChecksums());
  db_.reset();
  const std::string table = FilesWith(*disk_, ".sst").at(0);
  Must(disk_->Truncate(table, Must(disk_->GetBytes(table)).size() - 300));
  Must(DB::Repair(options_, "/db"));
  EXPECT_TRUE(ContentAt(options_, "/db") == model_);
}

TEST_P(CopiedValuesTest, ValuesThatNeedADictionaryStaySmall) {
  db_ = Create(options_);
  const std::string shared = Noise(4000) + std::string(1000, ' ');
  for (int table = 0; table < 2; ++table) {
    PutKeys(*db_, 0, kKeys, shared);
    Must(db_->Flush());
    Must(Compact());
    EXPECT_LT(Must(db_->GetLiveTables()).at(0).bytes, kKeys * 1000u);
  }
  EXPECT_EQ(Must(db_->GetLiveTables()).size(), 1u);
}

TEST_P(CopiedValuesTest, DamageGetsNoNewChecksum) {
  options_.target_file_size_base = 8 << 20;  // No table begins at the damage.
  MakeTwoTables();
  const std::string table = FilesWith(*disk_, ".sst").at(0);
  Must(disk_->FlipBit(table, Must(disk_->GetBytes(table)).size() / 2 * 8));
  EXPECT_TRUE(absl::IsDataLoss(Compact()));
  EXPECT_GT(copies_, 0);
}

TEST_P(CopiedValuesTest, AnotherCompressionAndBlobFilesGetEveryValue) {
  for (const auto& [name, value] : {std::pair("compression", "auto, zstd:3"),
                                    std::pair("min_blob_size", "1K")}) {
    options_.file_system = std::make_shared<MemoryFileSystem>();
    MakeTwoTables();
    Must(db_->SetOptions({{name, value}}));
    Must(Compact());
    EXPECT_EQ(copies_, 0);
    EXPECT_TRUE(ContentOf(*db_) == model_);
  }
}

TEST_P(CopiedValuesTest, TheyMixWithAllOtherChangesAndWithSnapshots) {
  const RaisingSmallJobs raising;
  options_.max_subcompactions = 2;
  options_.max_bytes_for_level_base = 1 << 20;
  options_.max_bytes_for_level_multiplier = 2;
  MakeTwoTables();
  for (int round = 0; round < 6; ++round) {
    const Content before = model_;
    const auto snapshot = round % 2 == 0 ? nullptr : db_->GetSnapshot();
    for (int table = 0; table < 2; ++table) {
      for (int n = 0; n < 120; ++n) ChangeOne();
      Must(db_->Flush());
    }
    Must(Compact());
    ASSERT_TRUE(GetAll(nullptr) == model_) << round;
    ASSERT_TRUE(snapshot == nullptr || GetAll(snapshot.get()) == before);
  }
  EXPECT_GT(copies_, kKeys);
  db_.reset();
  EXPECT_TRUE(ContentAt(options_, "/db") == model_);
}

}  // namespace
}  // namespace lissom::copied_values_test
