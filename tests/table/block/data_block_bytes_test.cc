#include "table/block/data_block_bytes.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "table/block/data_block_builder.h"
#include "util/hash.h"

namespace lissom::data_block_bytes_test {
namespace {

constexpr InternalKeyView kKeys[] = {
    {"key-b", PackTrailer(700, EntryKind::kPut)},
    {"key-dd", PackTrailer(9, EntryKind::kMerge)},
    {"key-dd", PackTrailer(8, EntryKind::kPut)},
    {"key-f", PackTrailer(5, EntryKind::kMerge)}};

std::string RawWith(std::string_view value) {
  DataBlockBuilder builder;
  for (const InternalKeyView& key : kKeys)
    builder.Add(key, KeyHash(key.user_key), value);
  std::string raw;
  builder.Finish(&raw);
  return raw;
}

class DataBlockBytesTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_FALSE(block_.Parse(raw_)); }

  std::string Rewritten(EntryRange range, const std::string& added) const {
    const size_t bytes =
        block_.BytesOf(range) + (range.end - range.begin) * added.size();
    std::string out(block_.SizeWith(range, bytes), '\0');
    block_.Rewrite(range, bytes, out.data(), [&](size_t i, char* to) {
      to = std::ranges::copy(block_.entry(i), to).out;
      return std::ranges::copy(added, to).out;
    });
    return out;
  }

  const std::string raw_ = RawWith("value");
  DataBlockBytes block_;
};

TEST_F(DataBlockBytesTest, RewritesAsTheBuilderWritesAlsoWithWideOffsets) {
  for (const size_t size : {0u, 3u, 20'000u}) {
    const std::string added(size, '+');
    EXPECT_TRUE(Rewritten(block_.all(), added) == RawWith("value" + added))
        << size;
  }
}

TEST_F(DataBlockBytesTest, APartKeepsItsKindsKeysAndValues) {
  const std::string raw = Rewritten({1, 4}, "");
  DataBlockBytes part;
  ASSERT_FALSE(part.Parse(raw));
  ASSERT_EQ(part.tags(), block_.tags().substr(1));
  for (size_t i = 0; i < part.count(); ++i) {
    EXPECT_EQ(part.kind(i), kKeys[i + 1].kind());
    EXPECT_EQ(part.PartsOf(i).suffix, kKeys[i + 1].user_key.substr(4));
    EXPECT_EQ(part.PartsOf(i).value, "value");
  }
}

TEST_F(DataBlockBytesTest, FindsAllVersionsOfAKeyOrItsNeighbour) {
  const auto listed = [](EntryRange range) {
    return std::string_view("0123").substr(range.begin,
                                           range.end - range.begin);
  };
  const KeyOrder order(BytewiseComparator());
  char scratch[64];
  EXPECT_EQ(listed(block_.EntriesAround(order, "a", scratch)), "0");
  EXPECT_EQ(listed(block_.EntriesAround(order, "key-c", scratch)), "12");
  EXPECT_EQ(listed(block_.EntriesAround(order, "key-dd", scratch)), "12");
  EXPECT_EQ(listed(block_.EntriesAround(order, "z", scratch)), "3");
  EXPECT_EQ(listed(EntriesWithTag(block_.tags(), KeyHash("key-dd"))), "12");
}

TEST_F(DataBlockBytesTest, RefusesAnyOtherSizeAndOffsetsOutOfOrder) {
  EXPECT_TRUE(block_.Parse(raw_ + "x"));
  for (size_t size = 0; size < raw_.size(); ++size)
    EXPECT_TRUE(block_.Parse(raw_.substr(0, size))) << size;
  std::string damaged = raw_;
  damaged[DataBlockLayout::kHeaderSize + std::size(kKeys) + 2] = 100;
  EXPECT_TRUE(block_.Parse(damaged));
}

TEST(ReadShortVarint, ReadsNumbersOfEachWidthUpToTheLastByte) {
  const std::vector<uint32_t> numbers = {0,      127,        128, 16'383,
                                         16'384, UINT32_MAX, 1};
  std::string bytes;
  for (const uint32_t number : numbers) AppendVarint64(&bytes, number);
  Decoder in(bytes);
  std::vector<uint32_t> read;
  for (uint32_t number = 0; ReadShortVarint(in, &number);)
    read.push_back(number);
  EXPECT_EQ(read, numbers);
}

}  // namespace
}  // namespace lissom::data_block_bytes_test
