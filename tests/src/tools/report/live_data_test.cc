// Does LiveData say how many keys there are, and what of the tables is still
// needed? In databases whose content is known.
#include "src/tools/report/live_data.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "src/tools/report/report.h"
#include "tests/support/expect_ok.h"
#include "util/random.h"

namespace lissom::tools::live_data_test {
namespace {

class LiveDataTest : public ::testing::Test {
 protected:
  LiveDataTest() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.compression = {Compression::None()};
    // Tables stay where the flushes put them.
    options_.level0_file_num_compaction_trigger = 1000;
    options_.level0_slowdown_writes_trigger = 1001;
    options_.level0_stop_writes_trigger = 1002;
    auto db = DB::Open(options_, "/db");
    EXPECT_OK(db);
    db_ = *std::move(db);
  }

  // Keys from `begin` to `end`, each `step` apart, with values of 100 bytes
  // that do not compress, to one table.
  void WriteTable(int begin, int end, int step = 1) {
    for (int i = begin; i < end; i += step) {
      std::string value(100, '\0');
      for (char& c : value) c = static_cast<char>(random_.Next());
      ASSERT_OK(db_->Put({}, Key(i), value));
    }
    ASSERT_OK(db_->Flush());
  }
  static std::string Key(int i) { return absl::StrFormat("key%08d", i); }

  LiveData Measure(const LiveDataLimits& limits = {}) {
    const auto manifest = ReadManifestBesideWriter(*files_, "/db");
    EXPECT_OK(manifest);
    const auto live =
        MeasureLiveData(*db_, db_->DefaultColumnFamily(), *options_.comparator,
                        {*files_, "/db", manifest->tables}, limits);
    EXPECT_OK(live);
    return live.value_or(LiveData{});
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  Options options_;
  Random random_{7};
  std::unique_ptr<DB> db_;
};

TEST_F(LiveDataTest, OfAnEmptyDatabaseIsNothing) {
  const LiveData live = Measure();
  EXPECT_EQ(KeysText(live), "0 keys");
  EXPECT_EQ(live.DeadShare(), 0);
}

// New keys between old ones are not garbage, though their tables overlap.
TEST_F(LiveDataTest, TablesThatOverlapMayAllBeNeeded) {
  WriteTable(0, 3000, 3);
  WriteTable(1, 3000, 3);
  WriteTable(2, 3000, 3);
  const LiveData live = Measure();
  EXPECT_EQ(KeysText(live), "3,000 keys");
  EXPECT_LT(live.DeadShare(), 0.01);
}

TEST_F(LiveDataTest, OverwrittenAndDeletedKeysAreNotCounted) {
  for (int i = 0; i < 4; ++i) WriteTable(0, 1000);
  LiveData live = Measure();
  EXPECT_EQ(live.keys, 1000u);
  EXPECT_NEAR(live.DeadShare(), 0.75, 0.01);
  for (int i = 0; i < 1000; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  ASSERT_OK(db_->Put({}, "one", "left"));
  live = Measure();  // The deletes are in the log only.
  EXPECT_EQ(KeysText(live), "1 key");
  EXPECT_NEAR(live.DeadShare(), 1, 0.01);
}

TEST_F(LiveDataTest, CountsCompressedBlobFilesByTheirSizes) {
  ASSERT_OK(
      db_->SetOptions({{"min_blob_size", "64"}, {"compression", "zstd:1"}}));
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 20; ++i) {
      std::string value(20'000, 'v');
      for (size_t at = 0; at < 2000; ++at) {
        value[at] = static_cast<char>(random_.Next());
      }
      ASSERT_OK(db_->Put({}, Key(i), value));
    }
    ASSERT_OK(db_->Flush());
  }
  const LiveData live = Measure();
  EXPECT_GT(live.file_bytes, 160'000u);
  EXPECT_LT(live.file_bytes, 320'000u);
  EXPECT_NEAR(live.DeadShare(), 0.75, 0.02);
}

TEST_F(LiveDataTest, OfManyTablesSamplesAreRead) {
  constexpr int kKeys = 40'000;
  for (int begin = 0; begin < kKeys; begin += 1000) {
    WriteTable(begin, begin + 1000);
  }
  for (int begin = 0; begin < kKeys; begin += 2000) {  // Half of them again.
    WriteTable(begin, begin + 2000, 2);
  }
  const LiveData live = Measure({.file_bytes = 500'000, .samples = 10});
  EXPECT_FALSE(live.exact);
  EXPECT_NEAR(static_cast<double>(live.keys), kKeys, kKeys * 0.1);
  EXPECT_NEAR(live.DeadShare(), 1 - 1 / 1.5, 0.05);
}

// ApproximateSizes does not count tables that a range delete hides. So what is
// there on one side of its end says nothing of the other side.
TEST_F(LiveDataTest, ARangeDeleteEmptiesOnlyItsKeys) {
  const LiveDataLimits limits = {.file_bytes = 500'000, .samples = 10};
  for (int begin = 0; begin < 40'000; begin += 1000) {
    WriteTable(begin, begin + 1000);
  }
  const auto snapshot = db_->GetSnapshot();  // So the tables stay.
  ASSERT_OK(db_->DeleteRange({}, Key(0), Key(32'000)));
  LiveData live = Measure(limits);
  EXPECT_FALSE(live.exact);
  EXPECT_NEAR(static_cast<double>(live.keys), 8000, 800);
  EXPECT_NEAR(live.DeadShare(), 0.8, 0.03);
  // The next one ends within a table.
  ASSERT_OK(db_->DeleteRange({}, Key(32'000), Key(33'500)));
  live = Measure(limits);
  EXPECT_NEAR(static_cast<double>(live.keys), 6500, 650);
}

TEST_F(LiveDataTest, OfAFewLargeValuesEachCounts) {
  for (int key = 0; key < 3; ++key) WriteTable(key, key + 1);
  const LiveData live = Measure({.file_bytes = 100});
  EXPECT_EQ(KeysText(live), "about 3 keys");
  EXPECT_NEAR(live.DeadShare(), 0, 0.01);
}

}  // namespace
}  // namespace lissom::tools::live_data_test
