// Tables with frames, crossed with all that reads a table, and the repair of
// tables with either kind of dictionary.
#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "db/data_files/table_check.h"
#include "db/version/manifest.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "table/frames/frame_encoder.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/rows.h"
#include "util/threads/sync_point.h"

namespace lissom::frames_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

constexpr int kKeys = 9000;

class FramesTest : public testing::Test {
 protected:
  FramesTest() {
    options_.compression = {Compression::Auto()};
    options_.block_size = 4096;
    options_.write_buffer_size = 8 << 20;
    options_.block_cache_size = 256 << 10;  // Most Gets miss it.
  }

  void Put(int i, const std::string& value) {
    Must(db_->Put({}, Key(i), value));
    content_[{"default", Key(i)}] = value;
  }
  // Makes one table.
  void Fill() {
    db_ = Create(options_);
    for (int i = 0; i < kKeys; ++i) Put(i, RandomRow(random_));
    Must(db_->Flush());
  }
  bool HasFrames(const std::string& path) const {
    return std::ranges::any_of(
        Must(ReadManifest(*disk_, path)).tables, [](const auto& entry) {
          return static_cast<Codec>(entry.table.codec) == Codec::kFrames;
        });
  }
  void ExpectContent(DB& db, const ReadOptions& read = {}) {
    for (auto it = content_.begin(); it != content_.end(); ++it) {
      if (!random_.OneIn(4)) continue;
      PinnedValue value;
      ASSERT_EQ(db.Get(read, it->first.second, &value), absl::OkStatus());
      ASSERT_EQ(value.view(), it->second);
    }
    // Some of these keys are in one block.
    for (int i = 0; i + 80 < kKeys; i += 97) {
      const std::string keys[] = {Key(i + 80), Key(i), Key(i + 1), Key(i + 20)};
      const std::vector<std::string_view> views(keys, std::end(keys));
      PinnedValue values[std::size(keys)];
      absl::Status statuses[std::size(keys)];
      db.MultiGet(read, views, values, statuses);
      for (size_t k = 0; k < views.size(); ++k) {
        ASSERT_EQ(statuses[k], absl::OkStatus());
        ASSERT_EQ(values[k].view(), content_.at({"default", keys[k]}));
      }
    }
    EXPECT_TRUE(read.snapshot || ContentOf(db) == content_);
    Must(db.VerifyChecksums());
  }
  // Damages the table, repairs, and returns how many keys are left.
  template <typename Damage>
  size_t LeftAfter(Damage damage) {
    const std::shared_ptr<MemoryFileSystem> disk = disk_->Clone();
    const std::string path = FilesWith(*disk, ".sst").at(0);
    std::string bytes = Must(disk->GetBytes(path));
    damage(bytes);
    Must(disk->SetBytes(path, bytes));
    Options options = options_;
    options.file_system = disk;
    const RepairReport report = Must(DB::Repair(options, "/db"));
    EXPECT_TRUE(report.repaired);
    const Content left = ContentAt(options, "/db");
    EXPECT_TRUE(std::includes(content_.begin(), content_.end(), left.begin(),
                              left.end()));
    EXPECT_EQ(report.hurt.empty(), left.size() == content_.size());
    return left.size();
  }

  Random random_{TestSeed()};
  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  Options options_ = OptionsOn(disk_);
  std::unique_ptr<DB> db_;
  Content content_;
};

TEST_F(FramesTest, AreSmallerAndNamedOnlyWhenATableHasThem) {
  options_.compression = {Compression::Zstd(-1)};
  Fill();
  const double old_ratio = db_->GetMetrics().CompressionRatio();
  EXPECT_FALSE(HasFrames("/db"));
  Must(db_->SetOptions({{"compression", "auto"}}));
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  EXPECT_TRUE(HasFrames("/db"));
  EXPECT_GT(db_->GetMetrics().CompressionRatio(), 1.2 * old_ratio);
  ExpectContent(*db_);
  ExpectContent(*db_, {.verify_checksums = false});
}

// Some keys have versions in several frames.
TEST_F(FramesTest, ASeekDecodesAPartOfABlockAndGoesOnInBothDirections) {
  db_ = Create(options_);
  for (int i = 0; i < kKeys; ++i) Put(i, RandomRow(random_));
  const Content old = content_;
  std::vector<std::unique_ptr<const Snapshot>> snapshots(12);
  for (auto& snapshot : snapshots) {
    snapshot = db_->GetSnapshot();
    for (int i = 0; i < kKeys; i += 20) Put(i, RandomRow(random_));
  }
  Must(db_->Flush());
  ASSERT_TRUE(HasFrames("/db"));
  uint64_t rests = 0;
  SyncPoints::Set("BlockFetcher:FetchRest", [&] { ++rests; });
  const absl::Cleanup clear = [] { SyncPoints::ClearAll(); };
  for (const bool is_old : {false, true}) {
    const Content& rows = is_old ? old : content_;
    const auto it =
        db_->NewIterator({.snapshot = is_old ? snapshots[0].get() : nullptr,
                          .fill_cache = is_old});
    for (int round = 0, i = 100; round < 3000; ++round) {
      i = random_.OneIn(4)
              ? i ^ 7
              : 100 + static_cast<int>(random_.Uniform(kKeys - 200));
      const std::string key = Key(i) + (random_.OneIn(2) ? "" : "+");
      bool forward = random_.OneIn(2);
      forward ? it->Seek(key) : it->SeekForPrev(key);
      auto row = forward ? rows.lower_bound({"default", key})
                         : --rows.upper_bound({"default", key});
      for (uint64_t steps = 1 + random_.Uniform(30); steps > 0; --steps) {
        ASSERT_TRUE(it->Valid() && it->key() == row->first.second &&
                    it->value() == row->second)
            << key << it->status();
        forward ^= random_.OneIn(10);
        forward ? it->Next() : it->Prev();
        std::advance(row, forward ? 1 : -1);
      }
    }
  }
  EXPECT_GT(rests, 1000u);
}

#ifdef LISSOM_CHECKS  // The test makes the encoder err.
class ErrorLog final : public Logger {
 public:
  void Log(LogLevel level, std::string_view line) override {
    if (level == LogLevel::kError) lines.emplace_back(line);
  }
  std::vector<std::string> lines;
};

TEST_F(FramesTest, ThatDecodeWronglyAreCountedLoggedAndNotStored) {
  const auto log = std::make_shared<ErrorLog>();
  options_.info_log = log;
  Fill();
  EXPECT_EQ(db_->GetMetrics().frame_check_failures, 0u);
  EXPECT_TRUE(log->lines.empty());

  static int frames;
  frames = 0;
  FrameEncoder::tamper = [](std::span<char> frame) {
    // These are literals, so the frame still looks valid.
    if (++frames % 300 == 0) frame[10] ^= 1;
  };
  const absl::Cleanup restore = [] { FrameEncoder::tamper = nullptr; };
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  ExpectContent(*db_, {.fill_cache = false});
  EXPECT_TRUE(HasFrames("/db"));
  // The trial of the first blocks has fewer than 300 frames.
  const int failures = frames / 300;
  ASSERT_GT(failures, 1);
  EXPECT_EQ(db_->GetMetrics().frame_check_failures,
            static_cast<uint64_t>(failures));
  EXPECT_THAT(
      log->lines,
      testing::ElementsAre(testing::HasSubstr(absl::StrCat(
          FilesWith(*disk_, ".sst").back(), ": the frames of ", failures))));
  EXPECT_THAT(Must(db_->GetProperty("lissom.stats")),
              testing::HasSubstr(
                  absl::StrCat(", ", failures, " of the frame encoder")));
}

TEST_F(FramesTest, ThatDecodeWronglyAreLoggedByRecoveriesRepairsAndWriters) {
  const auto log = std::make_shared<ErrorLog>();
  options_.info_log = log;
  const auto expect_logged = [&] {
    EXPECT_THAT(std::exchange(log->lines, {}),
                testing::Contains(testing::HasSubstr(": the frames of ")));
  };
  static int frames;
  frames = 0;
  FrameEncoder::tamper = [](std::span<char> frame) {
    if (++frames % 300 == 0) frame[10] ^= 1;
  };
  const absl::Cleanup restore = [] { FrameEncoder::tamper = nullptr; };
  // Recovery makes a table of the log.
  db_ = Create(options_);
  for (int i = 0; i < kKeys; ++i) Put(i, RandomRow(random_));
  Must(db_->SyncWal());
  const std::shared_ptr<MemoryFileSystem> crashed = disk_->Clone();
  Options reopen = options_;
  reopen.file_system = crashed;
  reopen.write_buffer_size = 1 << 20;
  EXPECT_TRUE(ContentOf(*Must(DB::Open(reopen, "/db"))) == content_);
  expect_logged();

  Must(db_->Flush());
  Must(db_->Close());
  log->lines.clear();
  EXPECT_EQ(LeftAfter([](std::string& table) { table.pop_back(); }),
            content_.size());
  expect_logged();

  const auto file = Must(SstFileWriter::Create(options_, "/file"));
  for (const auto& [key, value] : content_) Must(file->Put(key.second, value));
  Must(file->Finish());
  expect_logged();
}
#endif  // LISSOM_CHECKS

TEST_F(FramesTest, AreNotForSmallTables) {
  options_.target_file_size_base = 500 << 10;
  Fill();
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  EXPECT_FALSE(HasFrames("/db"));
}

TEST_F(FramesTest, EnterAFullCacheIfTheyAreReadOften) {
  Fill();
  ExpectContent(*db_);
  const Metrics full = db_->GetMetrics();
  for (int i = 0; i < 4000; ++i) {
    Must(db_->Get(Key(static_cast<int>(random_.Uniform(kKeys)))));
  }
  const Metrics before = db_->GetMetrics();
  EXPECT_LT(before.block_cache_evictions - full.block_cache_evictions,
            (before.block_cache_misses - full.block_cache_misses) / 3);
  for (int i = 0; i < 4000; ++i) Must(db_->Get(Key(i % 4 * 2000)));
  EXPECT_LT(db_->GetMetrics().block_cache_misses - before.block_cache_misses,
            200u);
}

TEST_F(FramesTest, KeepVersionsOperandsRangeDeletesAndBlobs) {
  options_.min_blob_size = 1000;
  Fill();
  Put(700, std::string(5000, 'b'));
  const auto before = db_->GetSnapshot();
  const Content old_content = content_;
  std::vector<std::unique_ptr<const Snapshot>> kept;
  // The versions of this key fill several frames and blocks.
  for (int i = 0; i < 150; ++i) {
    const std::string row = RandomRow(random_);
    Must(db_->Merge({}, Key(97), row));
    content_[{"default", Key(97)}] += "," + row;
    kept.push_back(db_->GetSnapshot());
  }
  Must(db_->DeleteRange({}, Key(30), Key(60)));
  for (int i = 30; i < 60; ++i) content_.erase({"default", Key(i)});
  Must(db_->CompactRange({}, {}, {}));
  ExpectContent(*db_, {.fill_cache = false});
  EXPECT_TRUE(absl::IsNotFound(db_->Get(Key(40)).status()));
  content_ = old_content;
  ExpectContent(*db_, {.snapshot = before.get(), .fill_cache = false});
}

TEST_F(FramesTest, GoIntoFollowersCheckpointsAndBackups) {
  db_ = Create(options_);
  const auto follower = Must(DB::OpenReadOnly(options_, "/db"));
  db_.reset();
  Fill();
  Must(follower->CatchUp());
  ExpectContent(*follower);
  Must(db_->CreateCheckpoint({}, "/checkpoint"));
  const auto backups = Must(BackupEngine::Open({.file_system = disk_}, "/b"));
  const uint64_t id = Must(backups->CreateBackup(*db_)).id;
  Must(backups->VerifyBackup(id));
  Must(backups->RestoreBackup(id, "/restored", disk_));
  for (const char* path : {"/checkpoint", "/restored"}) {
    EXPECT_TRUE(HasFrames(path));
    EXPECT_TRUE(ContentAt(options_, path) == content_);
  }
}

TEST_F(FramesTest, AreIngestedWithNewSequences) {
  const auto file = Must(SstFileWriter::Create(options_, "/file"));
  options_.compression = {Compression::None()};
  Fill();
  for (auto& [key, value] : content_) {
    Must(file->Put(key.second, value = RandomRow(random_)));
  }
  Must(file->Finish());
  const std::string files[] = {"/file"};
  Must(db_->IngestExternalFiles({}, files));
  EXPECT_TRUE(HasFrames("/db"));
  ExpectContent(*db_);
  Must(db_->CompactRange({}, {}, {}));
  ExpectContent(*db_);
}

TEST_F(FramesTest, ARepairLosesNoMoreThanIsDamaged) {
  Fill();
  Must(db_->Close());
  constexpr size_t kAll = kKeys;
  // Each copy of the dictionary stands in for the other.
  EXPECT_EQ(LeftAfter([](std::string& table) { table[500] ^= 1; }), kAll);
  EXPECT_EQ(LeftAfter([](std::string& table) {
              table[table.rfind(table.substr(0, 100)) + 500] ^= 1;
            }),
            kAll);
  EXPECT_EQ(LeftAfter([](std::string& table) { table.pop_back(); }), kAll);
  EXPECT_GT(LeftAfter([](std::string& table) { table[table.size() / 2] ^= 1; }),
            kAll - 100);
  EXPECT_GT(
      LeftAfter([](std::string& table) { table.resize(table.size() / 2); }),
      kAll * 2 / 5);
}

TEST_F(FramesTest, ADictionaryOfZstdHasASpareToo) {
  options_.compression = {Compression::Zstd(3, 16 << 10)};
  Fill();
  Must(db_->Close());
  constexpr size_t kAll = kKeys;
  constexpr size_t kPage = 4096;
  const std::string whole =
      Must(disk_->GetBytes(FilesWith(*disk_, ".sst").at(0)));
  const size_t dictionary = whole.rfind("\x37\xa4\x30\xec");
  ASSERT_NE(dictionary, std::string::npos);
  const auto left_without = [&](size_t at, size_t size) {
    return LeftAfter(
        [&](std::string& table) { table.replace(at, size, size, '\0'); });
  };
  // The last partitions, the dictionary, and all that follows it.
  for (size_t at = dictionary - kPage; at + kPage < whole.size(); at += 3000) {
    EXPECT_EQ(left_without(at, kPage), kAll) << at;
  }
  EXPECT_EQ(left_without(whole.size() - kPage, kPage), kAll);
  EXPECT_EQ(left_without(dictionary, whole.size() - dictionary), kAll);
  // The first partition.
  const TableProperties properties =
      Must(ReadTableIdentity(*disk_, FilesWith(*disk_, ".sst").at(0)))
          .properties;
  EXPECT_EQ(left_without(properties.data_bytes, 100), kAll);
  // The spare shares its block with the first entries.
  EXPECT_GT(left_without(0, kPage), kAll - 100);
  EXPECT_GT(
      LeftAfter([](std::string& table) { table.resize(table.size() / 2); }),
      kAll * 2 / 5);
}

TEST_F(FramesTest, AreReadWithTheSpareDictionary) {
  db_ = Create(options_);
  Must(db_->Put({}, "deleted", "old"));
  Must(db_->Flush());
  Must(db_->DeleteRange({}, "d", "e"));
  for (int i = 0; i < kKeys; ++i) Put(i, RandomRow(random_));
  Must(db_->Flush());
  Must(db_->Close());
  const std::string path = FilesWith(*disk_, ".sst").at(1);
  const std::string table = Must(disk_->GetBytes(path));
  Must(disk_->FlipBit(path, 8 * (table.rfind(table.substr(0, 100)) + 500)));
  db_ = Create(options_);
  EXPECT_TRUE(ContentOf(*db_) == content_);
  EXPECT_TRUE(absl::IsDataLoss(db_->VerifyChecksums()));
  db_.reset();
  EXPECT_TRUE(Must(DB::Repair(options_, "/db")).hurt.empty());
  EXPECT_TRUE(ContentAt(options_, "/db") == content_);
}

TEST_F(FramesTest, KeepTheirCodecInARepairWithoutManifest) {
  Fill();
  Must(db_->Close());
  Must(disk_->RemoveFile(FilesWith(*disk_, "MANIFEST").at(0), {}));
  Must(DB::Repair(options_, "/db"));
  EXPECT_TRUE(HasFrames("/db"));
  EXPECT_TRUE(ContentAt(options_, "/db") == content_);
}

}  // namespace
}  // namespace lissom::frames_test
