// A cursor over random blocks, beside a sorted list of their entries.
#include "table/block/data_block_cursor.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "tests/table/block/data_block_testing.h"
#include "tests/table/table_testing.h"
#include "util/random.h"

namespace lissom::data_block_cursor_test {
namespace {

// Keys of one length and one kind are checked in another way than others.
TEST(DataBlock, FindsEachWrongOffsetAndSequenceAmongEqualEntries) {
  constexpr size_t kCount = 37;
  constexpr size_t kEntryBytes = 5;
  DataBlockBuilder builder;
  for (size_t i = 0; i < kCount; ++i) {
    const std::string key = std::to_string(10 + i);
    builder.Add({key, PackTrailer(1 + i, EntryKind::kPut)}, 0, "val");
  }
  std::string whole;
  builder.Finish(&whole);
  // Parses the block with the lowest `width` bytes of `value` at `at`.
  const auto flaw_with = [&](size_t at, size_t width, uint64_t value) {
    const Ref<DataBlock> block = DataBlock::Allocate(whole.size());
    std::copy(whole.begin(), whole.end(), block->mutable_data());
    for (size_t i = 0; i < width; ++i) {
      block->mutable_data()[at + i] = static_cast<char>(value >> 8 * i);
    }
    const Flaw flaw = block->Parse(whole.size());
    return std::string(flaw ? flaw.what : "");
  };
  for (size_t i = 1; i < kCount; ++i) {
    const size_t at = DataBlockLayout::kHeaderSize + kCount + 2 * i;
    EXPECT_EQ(flaw_with(at, 2, i * kEntryBytes + 3), "");
    EXPECT_EQ(flaw_with(at, 2, i * kEntryBytes + 4),
              "key longer than its entry");
    EXPECT_EQ(flaw_with(at, 2, 0x8000), "bad entry offset");
  }
  const auto with_base = [&](SequenceNumber sequence, EntryKind kind) {
    return flaw_with(8, 8, PackTrailer(sequence, kind));
  };
  EXPECT_EQ(with_base(kMaxSequence - kCount + 1, EntryKind::kPut), "");
  EXPECT_EQ(with_base(kMaxSequence - kCount + 2, EntryKind::kPut),
            "bad sequence number");
  EXPECT_EQ(with_base(1, EntryKind{0x77}), "entry of an unknown kind");
}

TEST(DataBlockCursor, SeeksLikeASortedList) {
  Random random(TestSeed());
  for (const std::shared_ptr<const Comparator>& comparator :
       {BytewiseComparator(), ReverseBytewiseComparator(),
        std::shared_ptr<const Comparator>(std::make_shared<ByLength>())}) {
    const KeyOrder order(comparator);
    for (int round = 0; round < 200; ++round) {
      const std::string prefix(random.Uniform(3) * 10, 'p');
      const std::vector<InternalKey> keys = RandomKeys(random, order, prefix);
      const Ref<DataBlock> block = BlockOf(keys);
      if (round % 4 == 0) block->ForgoHeads();
      DataBlockCursor cursor(order);
      cursor.Attach(block.get());
      for (int seek = 0; seek < 50; ++seek) {
        // Mostly what reads look for, and sometimes any trailer.
        const SequenceNumber sequence = random.Uniform(100);
        const InternalKey target(
            random.OneIn(2) ? keys[random.Uniform(keys.size())].user_key
                            : RandomKey(random, random.OneIn(9) ? "" : prefix),
            random.OneIn(4)   ? kBeforeAllVersions
            : random.OneIn(4) ? PackTrailer(sequence, EntryKind::kPut)
                              : SeekTrailer(sequence));
        const auto expected = std::partition_point(
            keys.begin(), keys.end(), [&](const InternalKey& key) {
              return order.Compare(key.view(), target.view()) < 0;
            });
        cursor.Seek(target.view());
        ASSERT_EQ(cursor.Valid(), expected != keys.end());
        if (!cursor.Valid()) continue;
        ASSERT_EQ(InternalKey(cursor.key()), *expected);
        ASSERT_EQ(cursor.value(), "value of " + expected->user_key);
      }
    }
  }
}

}  // namespace
}  // namespace lissom::data_block_cursor_test
