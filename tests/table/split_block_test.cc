#include "table/split_block.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "table/block/lone_entry.h"
#include "tests/support/expect_ok.h"
#include "tests/support/rows.h"
#include "util/memory/compression.h"

namespace lissom::split_block_test {
namespace {

constexpr InternalKeyView kKey = {"key", PackTrailer(7, EntryKind::kPut)};

std::string BlockOf(const InternalKeyView& key, size_t value_bytes) {
  std::string raw;
  AppendLoneEntry(key, KeyHash(key.user_key), value_bytes, &raw);
  raw += key.user_key;
  const size_t size = raw.size() + value_bytes;
  for (Random random(1); raw.size() < size;) raw += RandomRow(random);
  return raw.substr(0, size);
}

TEST(SplitBlock, IsAFrameOfZstdAlsoWithAnotherSequence) {
  for (const size_t bytes : {4096u, 65'535u, 65'536u, 66'000u, 250'000u}) {
    std::string stored;
    ASSERT_TRUE(SplitBlock::Compress(-1, BlockOf(kKey, bytes), &stored));
    EXPECT_LT(stored.size(), bytes / 2);
    SplitBlock block = SplitBlock::Parse(stored).value_or(SplitBlock());
    ASSERT_EQ(block.key, kKey);
    block.key.trailer = PackTrailer(99, EntryKind::kPut);
    std::string copy;
    std::string raw(block.Encode(&copy), '\0');
    ASSERT_OK(Decompress(copy, raw.size(), raw.data()));
    EXPECT_TRUE(raw == BlockOf(block.key, bytes));
  }
}

TEST(SplitBlock, IsOnlyForALargePlainValueWithAShortKey) {
  const std::string long_key(2000, 'k');
  std::string stored;
  for (const std::string& raw :
       {BlockOf(kKey, 4095), BlockOf({long_key, kKey.trailer}, 5000),
        BlockOf({"key", PackTrailer(7, EntryKind::kMerge)}, 5000),
        BlockOf({"key", PackTrailer(7, EntryKind::kPutWithExpiry)}, 5000)}) {
    EXPECT_FALSE(SplitBlock::Compress(-1, raw, &stored));
  }
  ASSERT_TRUE(Compress(-1, BlockOf(kKey, 5000), &stored));
  EXPECT_FALSE(SplitBlock::Parse(stored).has_value());
}

TEST(SplitBlock, ParsesOnlyWhatItWouldEncode) {
  std::string stored;
  ASSERT_TRUE(SplitBlock::Compress(-1, BlockOf(kKey, 5000), &stored));
  for (size_t size = 1; size < 60; ++size) {
    for (size_t bit = 0; bit < 8 * size; ++bit) {
      std::vector<char> bytes(stored.data(), stored.data() + size);
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ 1 << bit % 8);
      const std::string_view changed(bytes.data(), size);
      const std::optional<SplitBlock> block = SplitBlock::Parse(changed);
      if (!block.has_value()) continue;
      std::string again;
      block->Encode(&again);
      ASSERT_EQ(again, changed);
    }
  }
}

}  // namespace
}  // namespace lissom::split_block_test
