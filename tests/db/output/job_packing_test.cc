// Which dictionaries a job gets, and how much memory families keep for them.
#include "db/output/job_packing.h"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "table/frames/frame_encoder.h"

namespace lissom::job_packing_test {
namespace {

class JobPackingTest : public ::testing::Test {
 protected:
  TableSource NewDatabase() const {
    return {.file_system = nullptr,
            .directory = "/db",
            .order = KeyOrder(BytewiseComparator()),
            .cache = cache_,
            .open_tables = std::make_shared<OpenTables>(
                OpenTableLimits{.follows_cache = true}, cache_)};
  }
  static OutputDeps DepsOf(const TableSource& source) {
    return {
        .source = source, .new_file_number = nullptr, .new_file_id = nullptr};
  }
  Packing OfFlush(const TableSource& source) const {
    return PackingOfFlush(DepsOf(source), options_, nullptr).value();
  }
  Packing OfCompaction(CompactionAim aim) const {
    return PackingOfCompaction(DepsOf(source_), options_, 1, aim).value();
  }
  // Adds new dictionaries, as a job does.
  void Train(const Packing& packing, size_t count = 1) {
    const std::string_view samples[] = {"otters eat urchins",
                                        "stoats eat mice"};
    FrameDictionary trained =
        TrainFrameDictionary(samples, std::string(kMaxHistoryBytes, 'h'));
    for (size_t i = 0; i < count; ++i) {
      trained.history[0] = static_cast<char>(++trained_);
      const SharedDictionary dictionary =
          packing.pool->Share(trained.Encode(), packing.cache);
      ASSERT_NE(dictionary, nullptr);
      packing.known->Use({.dictionary = dictionary});
    }
  }

  const std::shared_ptr<BlockCache> cache_ =
      std::make_shared<BlockCache>(8 << 20);
  const TableSource source_ = NewDatabase();
  ColumnFamilyOptions options_;
  int trained_ = 0;
};

TEST_F(JobPackingTest, FollowsTheCompressionOfTheLevel) {
  options_.compression = {Compression::Frames(), Compression::Auto()};
  EXPECT_FALSE(PackingOfFlush(DepsOf(source_), options_, nullptr).has_value());
  EXPECT_NE(OfCompaction(CompactionAim::kSpeed).known, nullptr);
}

TEST_F(JobPackingTest, FlushesShareAListAndCompactionsCopyIt) {
  Train(OfFlush(source_));
  const Packing compaction = OfCompaction(CompactionAim::kSpeed);
  Train(compaction);
  EXPECT_EQ(compaction.known->List().size(), 2u);
  EXPECT_EQ(OfFlush(source_).known->List().size(), 1u);
}

TEST_F(JobPackingTest, FollowsTheAimOfACompaction) {
  Train(OfFlush(source_));
  EXPECT_FALSE(OfCompaction(CompactionAim::kSpeed).saves_space);
  EXPECT_TRUE(OfCompaction(CompactionAim::kNoGrowth).saves_space);
  EXPECT_EQ(OfCompaction(CompactionAim::kSmallTables).known, nullptr);
  EXPECT_EQ(OfFlush(source_).known->List().size(), 1u);
  EXPECT_EQ(OfCompaction(CompactionAim::kNoRemains).known, nullptr);
  EXPECT_TRUE(OfCompaction(CompactionAim::kNoRemains).saves_space);
  EXPECT_TRUE(OfFlush(source_).known->List().empty());
}

TEST_F(JobPackingTest, HasNoDictionariesDuringARetirement) {
  const FamilyDictionaries::Retirement retirement(DictionariesOf(source_));
  EXPECT_EQ(OfFlush(source_).known, nullptr);
  EXPECT_EQ(OfCompaction(CompactionAim::kNoGrowth).known, nullptr);
}

TEST_F(JobPackingTest, HasNoDictionariesWithTtlAndNoFilter) {
  options_.ttl = absl::Hours(1);
  EXPECT_EQ(OfFlush(source_).known, nullptr);
}

TEST_F(JobPackingTest, AHundredFamiliesKeepAQuarterOfTheCacheAtMost) {
  std::vector<std::shared_ptr<const TableSource>> families;
  for (uint32_t id = 1; id <= 100; ++id) {
    families.push_back(
        SourceForFamily(source_, id, std::to_string(id), source_.order));
    Train(OfFlush(*families.back()), kMaxValueDictionaries);
  }
  EXPECT_GT(cache_->reserved(), cache_->capacity() / 8);
  EXPECT_LE(cache_->reserved(), cache_->capacity() / 4);
  EXPECT_EQ(source_.open_tables->bytes(), cache_->reserved());
  families.clear();
  EXPECT_EQ(source_.open_tables->bytes(), 0u);
}

TEST_F(JobPackingTest, AHundredDatabasesKeepAQuarterOfTheCacheAtMost) {
  std::vector<TableSource> databases;
  while (databases.size() < 100) {
    databases.push_back(NewDatabase());
    Train(OfFlush(databases.back()), kMaxValueDictionaries);
  }
  EXPECT_GT(cache_->reserved(), 0u);
  EXPECT_LE(cache_->reserved(), cache_->capacity() / 4);
}

}  // namespace
}  // namespace lissom::job_packing_test
