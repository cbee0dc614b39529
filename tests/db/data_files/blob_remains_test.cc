#include "db/data_files/blob_remains.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::blob_remains_test {
namespace {

TEST(BlobRemains, FewRangesIncludeEveryKeyThatWasAdded) {
  Random random(TestSeed());
  for (int round = 0; round < 200; ++round) {
    const KeyOrder order(round % 2 == 0 ? BytewiseComparator()
                                        : ReverseBytewiseComparator());
    BlobRemains remains;
    std::vector<BlobRemains> added;
    for (int i = 0; i < 30; ++i) {
      const uint64_t number = 10'000 + random.Uniform(5000);
      std::string first = std::to_string(number);
      std::string last =
          std::to_string(number + random.Uniform(random.OneIn(4) ? 1000 : 2));
      if (order.CompareUser(first, last) > 0) std::swap(first, last);
      remains.Add(order, first, last);
      added.push_back({.ranges = {{first, last}}});
      ASSERT_LE(remains.ranges.size(), 8u);
      for (const BlobRemains& each : added) {
        ASSERT_TRUE(remains.Includes(order, each));
        ASSERT_TRUE(remains.Overlaps(order, each));
        ASSERT_TRUE(std::ranges::any_of(remains.ranges, [&](const auto& range) {
          return order.CompareUser(range.first, each.ranges[0].first) <= 0 &&
                 order.CompareUser(each.ranges[0].second, range.second) <= 0;
        }));
      }
    }
  }
}

TEST(BlobRemains, KeysWithACommonPrefixShareARange) {
  const KeyOrder order(BytewiseComparator());
  BlobRemains remains;
  for (int i = 100; i < 400; ++i) {
    for (const char* prefix : {"count/", "row/", "version/"}) {
      const std::string key = prefix + std::to_string(i);
      remains.Add(order, key, key);
    }
  }
  EXPECT_FALSE(remains.Overlaps(order, "picture/", "picture0"));
  EXPECT_FALSE(remains.Overlaps(order, "w", std::nullopt));
  EXPECT_TRUE(remains.Overlaps(order, std::nullopt, "count/100"));
}

TEST(BlobRemains, ALongKeyIsNotKept) {
  const KeyOrder order(BytewiseComparator());
  BlobRemains remains;
  remains.Add(order, "a", "b");
  remains.Add(order, "c", std::string(257, 'c'));
  EXPECT_TRUE(remains.ranges.empty());
  EXPECT_TRUE(remains.Overlaps(order, "x", "y"));
}

}  // namespace
}  // namespace lissom::blob_remains_test
