// An index block answers what was put into it, in every order, and its search
// finds what a walk over the separators would.
#include "table/block/index_block.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::index_block_test {
namespace {

// Bytewise, but the engine does not know it.
class Custom final : public Comparator {
 public:
  explicit Custom(bool heads) : heads_(heads) {}
  int Compare(std::string_view a, std::string_view b) const override {
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.Custom"; }
  bool EqualKeysHaveEqualBytes() const override { return true; }
  bool HasHeads() const override { return heads_; }
  uint64_t Head(std::string_view suffix) const override {
    return BytewiseComparator()->Head(suffix);
  }

 private:
  const bool heads_;
};

struct Entry {
  InternalKey separator;
  BlockHandle handle;
};

// Keys with a common prefix, now and then without one, and of all lengths.
std::string KeyAfter(Random& random, std::string_view prefix) {
  std::string key(prefix);
  const uint64_t size = random.OneIn(20) ? 300 : random.Uniform(14);
  for (uint64_t i = 0; i < size; ++i) {
    key.push_back(static_cast<char>(random.OneIn(3) ? random.Uniform(256)
                                                    : random.Uniform(3)));
  }
  return key;
}

// Like the middle of a URL: many keys have the same head. Some of the parts are
// so long that the second heads are equal, too.
std::string RandomPart(Random& random) {
  std::string part(1, static_cast<char>(random.Uniform(4)));
  part.append(7 + random.Uniform(3) * 6, '/');
  return part;
}

std::vector<Entry> RandomEntries(Random& random, const KeyOrder& order,
                                 bool trailers) {
  const bool has_parts = random.OneIn(3);
  const std::string prefix(random.Uniform(20), 'p');
  std::vector<InternalKey> keys;
  const uint64_t count = 1 + random.Uniform(random.OneIn(4) ? 500 : 10);
  keys.reserve(count);
  for (uint64_t i = 0; i < count; ++i) {
    keys.emplace_back(
        KeyAfter(random, has_parts ? prefix + RandomPart(random) : prefix),
        trailers && random.OneIn(2) ? random.Uniform(99) : 0);
  }
  const auto compare = [&](const InternalKey& a, const InternalKey& b) {
    return order.Compare(a.view(), b.view());
  };
  std::sort(keys.begin(), keys.end(),
            [&](const auto& a, const auto& b) { return compare(a, b) < 0; });
  keys.erase(std::unique(keys.begin(), keys.end(),
                         [&](const auto& a, const auto& b) { return a == b; }),
             keys.end());
  std::vector<Entry> entries;
  uint64_t offset = random.Uniform(1 << 20);
  for (InternalKey& key : keys) {
    const auto stored = static_cast<uint32_t>(1 + random.Uniform(1 << 17));
    entries.push_back({std::move(key),
                       {.offset = offset,
                        .stored_size = stored,
                        .raw_size = random.OneIn(2) ? stored : stored + 200}});
    offset += stored + kBlockTrailerSize;
  }
  return entries;
}

void CheckRoundTrip(Random& random, const KeyOrder& order, bool trailers) {
  const std::vector<Entry> entries = RandomEntries(random, order, trailers);
  IndexBlockBuilder builder;
  for (const Entry& e : entries) builder.Add(e.separator.view(), e.handle);
  std::string filter;
  const uint64_t hashes[] = {KeyHash("a"), KeyHash("b")};
  if (random.OneIn(2)) AppendBloomFilter(hashes, 10, 6, &filter);
  std::string bytes;
  builder.Finish(filter, &bytes);
  const auto memory = MakeRef<BlockMemory>();
  const Ref<IndexBlock> block =
      IndexBlock::Create(random.OneIn(2) ? memory.get() : nullptr);
  const Flaw flaw =
      block->Parse(bytes, order, FilterId::kBlockedBloom, uint64_t{1} << 40);
  ASSERT_FALSE(flaw) << flaw.what;
  ASSERT_EQ(block->count(), entries.size());
  for (uint32_t i = 0; i < block->count(); ++i) {
    ASSERT_EQ(block->separator(i), entries[i].separator.view());
    ASSERT_EQ(block->handle(i), entries[i].handle);
  }
  EXPECT_TRUE(block->filter().MayContain(hashes[0]));
  EXPECT_EQ(block->filter().empty(), filter.empty());
  for (int n = 0; n < 50; ++n) {
    InternalKey target = entries[random.Uniform(entries.size())].separator;
    if (!target.user_key.empty() && random.OneIn(2)) target.user_key.pop_back();
    if (random.OneIn(4)) {
      target.user_key.resize(random.Uniform(target.user_key.size() + 1));
      target.user_key = KeyAfter(random, target.user_key);
    }
    if (random.OneIn(4)) target.user_key = KeyAfter(random, "p");
    if (random.OneIn(2)) target.trailer = random.Uniform(99);
    const auto expected = std::partition_point(
        entries.begin(), entries.end(), [&](const Entry& e) {
          return order.Compare(e.separator.view(), target.view()) < 0;
        });
    const uint32_t found = block->Find(target.view(), order);
    ASSERT_EQ(found, static_cast<uint32_t>(expected - entries.begin()));
    if (found == block->count()) continue;
    const float share =
        block->ShareBefore(block->BeginFind(target.view(), order), found)
            .value_or(0);
    ASSERT_GE(share, 0);
    ASSERT_LE(share, 1);
  }
}

TEST(IndexBlock, AnswersWhatWasPutIntoIt) {
  Random random(TestSeed());
  const std::shared_ptr<const Comparator> orders[] = {
      BytewiseComparator(), ReverseBytewiseComparator(),
      std::make_shared<Custom>(true), std::make_shared<Custom>(false)};
  for (uint64_t round = 0; round < Scaled(2'000); ++round) {
    for (const auto& order : orders) {
      ASSERT_NO_FATAL_FAILURE(
          CheckRoundTrip(random, KeyOrder(order), random.OneIn(3)));
    }
  }
}

// One thread loads a partition and another evicts it. If malloc had a part of
// it, the arena of each thread would keep room for a whole cache of such parts.
TEST(IndexBlock, TakesNothingFromTheHeapIfItHasABlockMemory) {
  if (!BlockMemory::Suits(4096)) GTEST_SKIP() << "blocks come from the heap";
  IndexBlockBuilder builder;
  for (uint32_t i = 0; i < 100; ++i) {
    // Runs of ten separators have the same head, and so get second heads.
    const std::string key =
        std::to_string(i / 10) + "/same/head/" + std::to_string(i % 10);
    builder.Add({key, 0}, {.offset = i * (100 + kBlockTrailerSize),
                           .stored_size = 100,
                           .raw_size = 100});
  }
  std::string bytes;
  builder.Finish("", &bytes);
  const KeyOrder order(BytewiseComparator());
  const auto memory = MakeRef<BlockMemory>();
  std::vector<Ref<IndexBlock>> blocks(1000);
  const size_t before = AllocatedBytes();
  for (Ref<IndexBlock>& block : blocks) {
    block = IndexBlock::Create(memory.get());
    ASSERT_FALSE(block->Parse(bytes, order, FilterId::kNone, 1 << 20));
    ASSERT_TRUE(block->slots());
  }
  EXPECT_LT(AllocatedBytes(), before + 16 * blocks.size());
  EXPECT_GE(memory->mapped_bytes(),
            blocks.size() * blocks[0]->charge() * 9 / 10);
}

TEST(IndexBlock, EstimatesWhereInItsBlockAKeyIs) {
  const auto key_of = [](uint32_t n) {
    return std::string{'k', static_cast<char>(n >> 8), static_cast<char>(n)};
  };
  constexpr uint32_t kKeysInBlock = 40;
  constexpr uint32_t kBlocks =
      300;  // So groups have more than the minimum size.
  IndexBlockBuilder builder;
  for (uint32_t i = 0; i < kBlocks; ++i) {
    builder.Add({key_of((i + 1) * kKeysInBlock), 0},
                {.offset = i * (100 + kBlockTrailerSize),
                 .stored_size = 100,
                 .raw_size = 200 + i % 2 * 100});
  }
  std::string bytes;
  builder.Finish("", &bytes);
  const KeyOrder order(BytewiseComparator());
  const Ref<IndexBlock> block = IndexBlock::Create();
  ASSERT_FALSE(block->Parse(bytes, order, FilterId::kNone, 1 << 20));
  EXPECT_EQ(block->mean_block_bytes(), 250u);
  for (uint32_t n = 1; n <= kBlocks * kKeysInBlock; ++n) {
    const std::string key = key_of(n);
    const InternalKeyView target = {key, kBeforeAllVersions};
    const IndexBlock::Search search = block->BeginFind(target, order);
    const uint32_t i = block->EndFind(search, target, order);
    // The first block has no separator before it.
    const double share =
        i == 0 ? -1 : 1.0 * (n - i * kKeysInBlock) / kKeysInBlock;
    ASSERT_NEAR(block->ShareBefore(search, i).value_or(-1), share, 0.001) << n;
  }
}

}  // namespace
}  // namespace lissom::index_block_test
