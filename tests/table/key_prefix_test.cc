// The filters of a table never rule out a prefix that it has, wherever its
// partitions end.
#include "table/key_prefix.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "table/table_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/table/table_testing.h"

namespace lissom::key_prefix_test {
namespace {

std::string RandomKey(Random& random, size_t size) {
  std::string key;
  while (key.size() < size) key.push_back("\0\1ab\xfe\xff"[random.Uniform(6)]);
  return key;
}

TEST(KeyPrefix, TheSuccessorLeavesOutTrailingBytesFf) {
  EXPECT_EQ(PrefixSuccessor("a\x7f"), "a\x80");
  EXPECT_EQ(PrefixSuccessor("a\xff\xff"), "b");
  EXPECT_EQ(PrefixSuccessor("\xff\xff"), std::nullopt);
}

TEST(KeyPrefix, FiltersRuleOutOnlyAbsentPrefixes) {
  Random random(TestSeed());
  for (int round = 0; round < 4; ++round) {
    TableBuilderOptions options = BuilderOptions(
        round % 2 == 0 ? BytewiseComparator() : ReverseBytewiseComparator());
    options.block_size = 64;
    options.filter_policy = FilterPolicy::Bloom(64);
    options.prefix_extractor = PrefixExtractor::FixedLength(5);
    // The builder holds blocks back until it has a dictionary.
    if (round >= 2) options.compression = Compression::Zstd(1, 4096);
    std::set<std::string> keys;
    while (keys.size() < 2500) {
      keys.insert(RandomKey(random, 4 + random.Uniform(5)));
    }
    std::vector<TestEntry> entries;
    entries.reserve(keys.size());
    for (const std::string& key : keys) entries.push_back(Put(key, 7, "value"));
    if (round % 2 == 1) std::reverse(entries.begin(), entries.end());
    const auto table = MustOpen(BuildTable(options, entries));
    ASSERT_GT(table->index().top->count(), 3u);
    ASSERT_OK(table->Verify({}, [] { return absl::OkStatus(); }));

    for (const std::string& key : keys) {
      for (size_t size = 1; size <= key.size(); ++size) {
        ASSERT_TRUE(MayHavePrefix(*table, key.substr(0, size), {}))
            << DebugString({key, 0}) << " up to " << size;
      }
    }
    int in_vain = 0;
    for (int i = 0; i < 500; ++i) {
      const std::string prefix = RandomKey(random, 5);
      const auto next = keys.lower_bound(prefix);
      const bool has = next != keys.end() && next->starts_with(prefix);
      in_vain += !has && MayHavePrefix(*table, prefix, {}) ? 1 : 0;
    }
    EXPECT_LT(in_vain, 10);
    // These filters say nothing of shorter prefixes.
    EXPECT_TRUE(MayHavePrefix(*table, "zzzz", {}));
  }
}

// A separator may have a prefix that only keys of the next partition have. Here
// each key has a prefix of its own, and each separator is the next key's
// prefix.
TEST(KeyPrefix, ThePrefixMayBeginAfterTheSeparatorOfAPartition) {
  TableBuilderOptions options = BuilderOptions();
  options.block_size = 64;
  options.filter_policy = FilterPolicy::Bloom(64);
  options.prefix_extractor = PrefixExtractor::FixedLength(2);
  std::vector<TestEntry> entries;
  for (char first = 'a'; first <= 'z'; ++first) {
    for (char second = '0'; second <= 'z'; ++second) {
      entries.push_back(
          Put(std::string{first, second} + "-key", 7, std::string(64, 'v')));
    }
  }
  const auto table = MustOpen(BuildTable(options, entries));
  ASSERT_GT(table->index().top->count(), 3u);
  for (const TestEntry& entry : entries) {
    ASSERT_TRUE(MayHavePrefix(*table, entry.key.user_key.substr(0, 2), {}))
        << entry.key.user_key;
  }
}

}  // namespace
}  // namespace lissom::key_prefix_test
