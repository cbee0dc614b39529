// Random data blocks, for tests of what walks through them.
#ifndef LISSOM_TESTS_TABLE_BLOCK_DATA_BLOCK_TESTING_H_
#define LISSOM_TESTS_TABLE_BLOCK_DATA_BLOCK_TESTING_H_

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "table/block/data_block.h"
#include "table/block/data_block_builder.h"
#include "tests/support/by_length.h"
#include "util/hash.h"
#include "util/random.h"

namespace lissom {

// Each value names its key.
inline Ref<DataBlock> BlockOf(const std::vector<InternalKey>& keys) {
  DataBlockBuilder builder;
  for (const InternalKey& key : keys) {
    builder.Add(key.view(), KeyHash(key.user_key), "value of " + key.user_key);
  }
  std::string bytes;
  builder.Finish(&bytes);
  Ref<DataBlock> block = DataBlock::Allocate(bytes.size());
  std::copy(bytes.begin(), bytes.end(), block->mutable_data());
  EXPECT_FALSE(block->Parse(bytes.size()));
  return block;
}

inline std::string RandomKey(Random& random, const std::string& prefix) {
  std::string key = prefix;
  for (uint64_t n = random.Uniform(7); n > 0; --n) {
    key.push_back("ab\0\xff"[random.Uniform(4)]);
  }
  return key;
}

inline std::vector<InternalKey> RandomKeys(Random& random,
                                           const KeyOrder& order,
                                           const std::string& prefix) {
  std::vector<InternalKey> keys;
  for (SequenceNumber s = 1 + random.Uniform(90); s > 0; --s) {
    const EntryKind kind =
        random.OneIn(3) ? EntryKind::kDelete : EntryKind::kPut;
    keys.emplace_back(RandomKey(random, prefix), PackTrailer(s, kind));
  }
  std::sort(keys.begin(), keys.end(), [&](const auto& a, const auto& b) {
    return order.Compare(a.view(), b.view()) < 0;
  });
  return keys;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_TABLE_BLOCK_DATA_BLOCK_TESTING_H_
