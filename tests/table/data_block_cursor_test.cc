// A cursor over random blocks, beside a sorted list of their entries.
#include "table/data_block_cursor.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "tests/table/data_block_testing.h"
#include "tests/table/table_testing.h"
#include "util/random.h"

namespace lissom::data_block_cursor_test {
namespace {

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
