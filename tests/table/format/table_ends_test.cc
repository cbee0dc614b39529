// The ends of tables with long keys: short, around all keys, and within their
// limits.
#include "table/format/table_ends.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/table/table_testing.h"
#include "util/random.h"

namespace lissom::table_ends_test {
namespace {

constexpr uint64_t kTrailer = PackTrailer(7, EntryKind::kPut);

// Keys that share none, some or much of what an end keeps, with many bytes that
// cannot be raised.
std::string LongKey(Random& random) {
  const size_t shared[] = {0, 10, kLongEndBytes - 1, kLongEndBytes, 5000};
  std::string key(shared[random.Uniform(5)], random.OneIn(2) ? '\xff' : 'k');
  const size_t rest = 1 + random.Uniform(3000);
  for (size_t i = 0; i < rest; ++i) {
    key += random.OneIn(3) ? '\xff' : static_cast<char>(random.Uniform(256));
  }
  return key;
}

TEST(TableEnds, EncloseTheKeysAndStayWithinTheirLimits) {
  Random random(5);
  for (const auto& comparator :
       {BytewiseComparator(), ReverseBytewiseComparator()}) {
    const KeyOrder order(comparator);
    int shortened = 0;
    for (int i = 0; i < 2000; ++i) {
      std::string before = LongKey(random);
      std::string key = LongKey(random);
      if (order.CompareUser(before, key) == 0) continue;
      if (order.CompareUser(before, key) > 0) before.swap(key);
      // A table that ends with `before`, and one that begins with `key`.
      const InternalKey largest =
          LargestEnd(order, {before, kTrailer}, EndLimit{.user_key = key});
      const InternalKey smallest = SmallestEnd(
          order, {key, kTrailer}, EndLimit{.user_key = largest.user_key});
      ASSERT_LE(order.CompareUser(before, largest.user_key), 0);
      ASSERT_LT(order.CompareUser(largest.user_key, smallest.user_key), 0);
      ASSERT_LE(order.CompareUser(smallest.user_key, key), 0);
      EXPECT_TRUE(
          AreEndsOf(order, smallest, LargestEnd(order, {key, kTrailer}, {}),
                    InternalKey(key, kTrailer), InternalKey(key, kTrailer)));
      // To an inclusive limit they may go.
      EXPECT_EQ(SmallestEnd(
                    order, {key, kTrailer},
                    EndLimit{.user_key = smallest.user_key, .inclusive = true}),
                smallest);
      EXPECT_EQ(
          LargestEnd(order, {before, kTrailer},
                     EndLimit{.user_key = largest.user_key, .inclusive = true}),
          largest);
      shortened += smallest.user_key.size() < key.size() ? 1 : 0;
      shortened += largest.user_key.size() < before.size() ? 1 : 0;
    }
    EXPECT_GT(shortened, 1000);
  }
}

TEST(TableEnds, AreTheKeysThemselvesIfThoseAreShort) {
  const KeyOrder order(BytewiseComparator());
  const std::string key(kLongEndBytes, 'k');
  EXPECT_EQ(SmallestEnd(order, {key, kTrailer}, {}).user_key, key);
  EXPECT_EQ(LargestEnd(order, {key, kTrailer}, {}).user_key, key);
  const InternalKey other(key.substr(1), kTrailer);
  EXPECT_FALSE(AreEndsOf(order, other, InternalKey(key, kTrailer),
                         InternalKey(key, kTrailer),
                         InternalKey(key, kTrailer)));
}

InternalKey SmallestWith(std::string_view first, std::string_view begin) {
  InternalKey smallest(std::string(first), kTrailer);
  ExtendSmallestEnd(KeyOrder(BytewiseComparator()), begin, std::nullopt,
                    &smallest);
  return smallest;
}

InternalKey LargestWith(std::string_view last, std::string_view end) {
  InternalKey largest(std::string(last), kTrailer);
  ExtendLargestEnd(KeyOrder(BytewiseComparator()), end, std::nullopt, &largest);
  return largest;
}

TEST(TableEnds, IncludeRangeDeletes) {
  EXPECT_EQ(SmallestWith("d", "c"), InternalKey("c", kRangeEnd));
  EXPECT_EQ(SmallestWith("d", "d"), InternalKey("d", kRangeEnd));
  EXPECT_EQ(SmallestWith("d", "e"), InternalKey("d", kTrailer));
  EXPECT_EQ(LargestWith("d", "c"), InternalKey("d", kTrailer));
  EXPECT_EQ(LargestWith("d", "d"), InternalKey("d", kTrailer));
  EXPECT_EQ(LargestWith("d", "e"), InternalKey("e", kRangeEnd));
}

TEST(TableEnds, OfRangeDeletesMayReachTheNextTable) {
  const KeyOrder order(BytewiseComparator());
  const std::string next(5000, 'k');
  const EndLimit limit = {.user_key = next};
  InternalKey largest("a", kTrailer);
  ExtendLargestEnd(order, next, limit, &largest);
  EXPECT_EQ(largest, InternalKey(next, kRangeEnd)) << "it is exclusive";
  // With space behind it, a long end is shortened.
  largest = InternalKey("a", kTrailer);
  ExtendLargestEnd(order, next, EndLimit{.user_key = "z"}, &largest);
  EXPECT_EQ(largest.user_key.size(), kLongEndBytes);
  EXPECT_GT(largest.user_key, next);
  EXPECT_EQ(largest.trailer, kRangeEnd);
}

TEST(TableEnds, AreCheckedWithTheRangeDeletes) {
  const KeyOrder order(BytewiseComparator());
  const InternalKey first("d", kTrailer);
  const InternalKey last("f", kTrailer);
  const InternalKey begin("c", kRangeEnd);
  const InternalKey end("g", kRangeEnd);
  const KeyRange extent = {"c", "g"};
  EXPECT_TRUE(AreEndsOf(order, begin, end, first, last, extent));
  EXPECT_FALSE(AreEndsOf(order, first, end, first, last, extent));
  EXPECT_FALSE(AreEndsOf(order, begin, last, first, last, extent));
  EXPECT_FALSE(AreEndsOf(order, begin, end, first, last));
  EXPECT_TRUE(AreEndsOf(order, first, last, first, last, KeyRange{"e", "f"}));
}

// Compares as bytes do, and is not known to the engine.
class OwnOrder final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.OwnOrder"; }
};

TEST(TableEnds, AreKeysOfTheUserInAnOrderOfTheUser) {
  const KeyOrder order(std::make_shared<OwnOrder>());
  const std::string key(100'000, 'k');
  EXPECT_EQ(SmallestEnd(order, {key, kTrailer}, {}).user_key, key);
  EXPECT_EQ(LargestEnd(order, {key, kTrailer}, {}).user_key, key);
}

TEST(TableEnds, ATableWithLongKeysIsHardlyLargerThanTheKeys) {
  std::vector<TestEntry> entries;
  size_t key_bytes = 0;
  for (int i = 0; i < 5; ++i) {
    entries.push_back(
        {InternalKey(std::string(500'000, static_cast<char>('a' + i)),
                     kTrailer),
         "value"});
    key_bytes += entries.back().key.user_key.size();
  }
  const TestTable table = BuildTable(BuilderOptions(), entries);
  EXPECT_LT(table.bytes->size(), key_bytes + 8 * kLongEndBytes);
  EXPECT_LE(table.summary.properties.smallest.user_key.size(), kLongEndBytes);
  EXPECT_LE(table.summary.properties.largest.user_key.size(), kLongEndBytes);
  const auto reader = MustOpen(table);
  EXPECT_OK(reader->Verify({}, [] { return absl::OkStatus(); }));
  EXPECT_EQ(reader->properties().smallest, table.summary.properties.smallest);
  EXPECT_EQ(reader->properties().largest, table.summary.properties.largest);
  const auto it = reader->NewIterator({});
  size_t i = 0;
  for (it->SeekToFirst(); it->Valid(); it->Next(), ++i) {
    EXPECT_TRUE(it->key() == entries.at(i).key.view()) << i;
  }
  EXPECT_EQ(i, entries.size());
}

}  // namespace
}  // namespace lissom::table_ends_test
