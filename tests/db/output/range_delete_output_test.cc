// Range deletes in new tables: cut where these end, and never too many in one.
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/output/table_world.h"
#include "tests/support/expect_ok.h"

namespace lissom::range_delete_output_test {
namespace {

class RangeDeleteOutput : public ::testing::Test {
 protected:
  RangeDeleteOutput() { options_.compression = {Compression::None()}; }

  // Returns the number of tables whose range deletes cover the key.
  static int CountOver(const Version::Level& tables, std::string_view key) {
    int count = 0;
    for (const auto& table : tables) {
      const auto pin = table->Pin();
      EXPECT_OK(pin);
      const auto all = (*pin)->range_deletes().FetchAll({}).value();
      count += all->set.Newest(key, kMaxSequence) > 0 ? 1 : 0;
    }
    return count;
  }

  TableWorld world_;
  ColumnFamilyOptions options_;
};

TEST_F(RangeDeleteOutput, ATableCoversNoKeyOfItsNeighbours) {
  std::vector<TestEntry> changes = {RangeDeletion("b", "y", 50)};
  for (char c = 'a'; c <= 'z'; ++c) {
    changes.push_back(Put(std::string(1, c), 1, std::string(100, c)));
  }
  const Version::Level tables = world_.MakeLevel(changes, options_, 6, 500);
  ASSERT_GT(tables.size(), 3u);
  for (char c = 'a'; c <= 'z'; ++c) {
    // Also a key that may lie between two tables.
    for (const std::string& key : {std::string(1, c), std::string(2, c)}) {
      EXPECT_EQ(CountOver(tables, key), c >= 'b' && c < 'y' ? 1 : 0) << key;
    }
  }
  for (size_t i = 1; i < tables.size(); ++i) {
    const TableMetadata& before = tables[i - 1]->meta();
    EXPECT_TRUE(
        before.EndsBefore(world_.order(), tables[i]->meta().smallest.user_key))
        << i;
  }
}

TEST_F(RangeDeleteOutput, ManyRangeDeletesAreDividedAmongTables) {
  constexpr int kRanges = 3000;
  std::vector<TestEntry> changes;
  for (int i = 0; i < kRanges; ++i) {
    const std::string key = absl::StrCat(10'000 + i, std::string(1000, 'k'));
    changes.push_back(
        RangeDeletion(key, key + "z", static_cast<SequenceNumber>(i) + 1));
  }
  const Version::Level tables =
      world_.MakeLevel(changes, options_, 6, uint64_t{64} << 20);
  EXPECT_GT(tables.size(), 4u);
  uint64_t ranges = 0;
  for (const auto& table : tables) {
    const auto pin = table->Pin();
    ASSERT_OK(pin);
    EXPECT_LT((*pin)->range_deletes().FetchAll({}).value()->charge(),
              size_t{4} << 20);
    ranges += table->meta().range_deletes;
  }
  EXPECT_EQ(ranges, static_cast<uint64_t>(kRanges));
  EXPECT_EQ(world_.MakeLevel(changes, options_, 0, UINT64_MAX).size(), 1u);
}

}  // namespace
}  // namespace lissom::range_delete_output_test
