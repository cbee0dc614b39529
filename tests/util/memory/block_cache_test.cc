#include "util/memory/block_cache.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <new>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/latch.h"
#include "tests/support/test_env.h"
#include "util/memory/chunk_pool.h"
#include "util/memory/mapping.h"
#include "util/random.h"
#include "util/threads/thread_scheduler.h"

namespace lissom::block_cache_test {
namespace {

// Like BlockCache::Find, but needs no EpochGuard, because it returns a Ref.
Ref<const CachedBlock> Lookup(BlockCache& cache, const BlockCache::Key& key) {
  const EpochGuard guard;
  return Ref<const CachedBlock>(cache.Find(key));
}

constexpr size_t kOverhead = BlockCache::kOverhead;

std::atomic<int> living{0};

// Charged `total` in a cache, the overhead included.
class TestBlock final : public CachedBlock {
 public:
  TestBlock(BlockCache::Key key, size_t total)
      : key_(key), charge_(total - kOverhead) {
    ++living;
  }
  ~TestBlock() override { --living; }
  size_t charge() const override { return charge_; }
  BlockCache::Key key() const { return key_; }

 private:
  BlockCache::Key key_;
  size_t charge_;
};

Ref<const CachedBlock> Block(BlockCache::Key key, size_t total) {
  return MakeRef<TestBlock>(key, total);
}
BlockCache::Key KeyOf(const Ref<const CachedBlock>& block) {
  return static_cast<const TestBlock*>(block.get())->key();
}

TEST(BlockCache, FindsWhatWasInserted) {
  BlockCache cache(1000);
  EXPECT_FALSE(Lookup(cache, {1, 0}));
  const Ref<const CachedBlock> block = Block({1, 0}, 100);
  EXPECT_EQ(cache.Insert({1, 0}, block).get(), block.get());
  EXPECT_EQ(Lookup(cache, {1, 0}).get(), block.get());
  EXPECT_FALSE(Lookup(cache, {0, 1}));
  EXPECT_FALSE(Lookup(cache, {1, 1}));
  EXPECT_EQ(cache.usage(), 100u);
}

TEST(BlockCache, KeepsTheFirstOfTwoBlocksOfOneKey) {
  BlockCache cache(1000);
  const Ref<const CachedBlock> first = Block({1, 0}, 100);
  cache.Insert({1, 0}, first);
  EXPECT_EQ(cache.Insert({1, 0}, Block({1, 0}, 300)).get(), first.get());
  EXPECT_EQ(cache.usage(), 100u);
}

TEST(BlockCache, HandsBackWhatDoesNotFit) {
  BlockCache cache(1000);
  cache.Insert({1, 0}, Block({1, 0}, 1000));
  EXPECT_TRUE(cache.Insert({1, 1}, Block({1, 1}, 1001)));
  EXPECT_FALSE(Lookup(cache, {1, 1}));
  EXPECT_TRUE(Lookup(cache, {1, 0}));  // And pushed nothing out.
}

TEST(BlockCache, InsertIfRoomEvictsNothing) {
  BlockCache cache(1000);
  EXPECT_TRUE(cache.InsertIfRoom({1, 0}, *Block({1, 0}, 600)));
  EXPECT_FALSE(cache.InsertIfRoom({1, 0}, *Block({1, 0}, 100))) << "is there";
  EXPECT_FALSE(cache.InsertIfRoom({1, 1}, *Block({1, 1}, 401)));
  EXPECT_TRUE(cache.InsertIfRoom({1, 1}, *Block({1, 1}, 400)));
  EXPECT_EQ(cache.usage(), 1000u);
  EXPECT_EQ(cache.evictions(), 0u);
}

TEST(BlockCache, LargeBlocksDisplaceKeptPagesUntilItIsFull) {
  constexpr size_t kKept = 64 * kHugePageBytes;
  const auto pool = std::make_shared<ChunkPool>(kKept);
  std::vector<char*> pages(kKept / kHugePageBytes);
  for (char*& page : pages) page = pool->Take(kHugePageBytes);
  for (char* const page : pages) pool->GiveBack(page, kHugePageBytes);
  BlockCache cache(kKept / 2);
  cache.memory().TakePagesFrom(pool);
  uint64_t i = 0;
  for (; i < 8; ++i) cache.Insert({1, i}, Block({1, i}, 300'000));
  EXPECT_EQ(pool->kept_bytes(), kKept - kHugePageBytes);
  for (; i < 2000; ++i) cache.Insert({1, i}, Block({1, i}, 300'000));
  EXPECT_GE(pool->kept_bytes(), kKept / 2);
}

TEST(BlockCache, APeekIsNoUse) {
  BlockCache cache(1000);
  cache.Insert({1, 0}, Block({1, 0}, 500));
  cache.Insert({1, 1}, Block({1, 1}, 500));
  const EpochGuard guard;
  EXPECT_NE(cache.Peek({1, 0}), nullptr);
  cache.Insert({1, 2}, Block({1, 2}, 500));
  EXPECT_EQ(cache.Peek({1, 0}), nullptr);
}

TEST(BlockCache, KeepsNothingWithoutCapacity) {
  BlockCache cache(0);
  EXPECT_TRUE(cache.Insert({1, 0}, Block({1, 0}, kOverhead)));
  EXPECT_FALSE(Lookup(cache, {1, 0}));
  cache.Erase({1, 0});
  EXPECT_EQ(cache.usage(), 0u);
  EXPECT_EQ(living, 0);
}

TEST(BlockCache, EvictsWhatNobodyAskedFor) {
  BlockCache cache(300);
  for (uint64_t i = 0; i < 3; ++i) cache.Insert({1, i}, Block({1, i}, 100));
  Lookup(cache, {1, 0});
  EXPECT_FALSE(cache.has_evicted());
  cache.Insert({1, 3}, Block({1, 3}, 200));
  EXPECT_TRUE(cache.has_evicted());
  EXPECT_TRUE(Lookup(cache, {1, 0}));
  EXPECT_FALSE(Lookup(cache, {1, 1}));
  EXPECT_FALSE(Lookup(cache, {1, 2}));
  EXPECT_TRUE(Lookup(cache, {1, 3}));
  EXPECT_EQ(cache.evictions(), 2u);
}

TEST(BlockCache, AScanDoesNotPushOutWhatIsUsedOften) {
  BlockCache cache(10'000);
  for (uint64_t i = 0; i < 50; ++i) {
    cache.Insert({1, i}, Block({1, i}, 100));
    Lookup(cache, {1, i});
  }
  for (uint64_t i = 0; i < 1000; ++i) cache.Insert({2, i}, Block({2, i}, 100));
  for (uint64_t i = 0; i < 50; ++i) EXPECT_TRUE(Lookup(cache, {1, i})) << i;
}

TEST(BlockCache, WhatWasUsedOftenGoesInTheEnd) {
  BlockCache cache(10'000);
  for (uint64_t i = 0; i < 500; ++i) {
    cache.Insert({1, i}, Block({1, i}, 100));
    Lookup(cache, {1, i});
  }
  EXPECT_FALSE(Lookup(cache, {1, 0}));
  EXPECT_TRUE(Lookup(cache, {1, 499}));
}

TEST(BlockCache, AFullCacheOfUsedBlocksLooksAtFewToMakeRoom) {
  constexpr uint64_t kBlocks = 1000;
  BlockCache cache(kBlocks * 100);
  for (uint64_t i = 0; i < kBlocks; ++i) {
    cache.Insert({1, i}, Block({1, i}, 100));
    for (int use = 0; use < 3; ++use) Lookup(cache, {1, i});
  }
  cache.Insert({2, 0}, Block({2, 0}, 100));
  EXPECT_EQ(cache.evictions(), 1u);
  // The oldest of all, had each been given its three rounds.
  EXPECT_TRUE(Lookup(cache, {1, 0}));
}

TEST(BlockCache, WhatComesBackSoonStays) {
  BlockCache cache(10'000);
  for (uint64_t i = 0; i < 105; ++i) cache.Insert({1, i}, Block({1, i}, 100));
  EXPECT_FALSE(Lookup(cache, {1, 0}));  // It went, and is remembered.
  cache.Insert({1, 0}, Block({1, 0}, 100));
  for (uint64_t i = 0; i < 85; ++i) cache.Insert({2, i}, Block({2, i}, 100));
  EXPECT_TRUE(Lookup(cache, {1, 0}));
  EXPECT_FALSE(Lookup(cache, {1, 50}));
}

// Reads `count` blocks of `file`, each `times` times in a row, as a table does.
// Returns how many it has inserted.
uint64_t ReadBlocks(BlockCache& cache, uint64_t file, uint64_t count, int times,
                    uint64_t* misses = nullptr) {
  uint64_t inserted = 0;
  for (uint64_t i = 0; i < count * times; ++i) {
    const BlockCache::Key key = {file, i / times};
    if (Lookup(cache, key)) continue;
    if (misses != nullptr) ++*misses;
    if (!cache.Admits(key)) continue;
    cache.Insert(key, Block(key, 100));
    ++inserted;
  }
  return inserted;
}

TEST(BlockCache, AdmitsAtTheSecondMissWhileNewBlocksAreNotHit) {
  BlockCache cache(10'000);
  EXPECT_EQ(ReadBlocks(cache, 1, 100, 1), 100u);  // There is room.
  EXPECT_LT(ReadBlocks(cache, 2, 10'000, 1), 500u);
  EXPECT_EQ(ReadBlocks(cache, 3, 10, 2), 10u);
  EXPECT_TRUE(Lookup(cache, {3, 9}));
}

// Some of the blocks overwrite each other's notes in every round.
TEST(BlockCache, AdmitsAllBlocksOfALoopInTheEnd) {
  BlockCache cache(100'000);
  ReadBlocks(cache, 1, 2000, 1);
  for (int round = 0; round < 300; ++round) ReadBlocks(cache, 2, 300, 1);
  uint64_t misses = 0;
  ReadBlocks(cache, 2, 300, 1, &misses);
  EXPECT_EQ(misses, 0u);
}

// Such as Gets in the order of the keys, which would read each block twice.
TEST(BlockCache, AdmitsAtTheFirstMissAgainWhenNewBlocksAreHit) {
  BlockCache cache(10'000);
  ReadBlocks(cache, 1, 1000, 1);
  ReadBlocks(cache, 2, 300, 3);
  uint64_t misses = 0;
  ReadBlocks(cache, 3, 1000, 3, &misses);
  EXPECT_EQ(misses, 1000u);
}

TEST(BlockCache, AdmitsAtTheFirstMissWhenItGetsRoom) {
  BlockCache cache(10'000);
  cache.Reserve(1000);
  ReadBlocks(cache, 1, 1000, 1);
  cache.Release(1000);
  EXPECT_EQ(ReadBlocks(cache, 2, 11, 1), 11u);  // The last one evicts.
  ASSERT_TRUE(cache.Erase({2, 10}));
  EXPECT_EQ(ReadBlocks(cache, 3, 2, 1), 2u);
}

TEST(BlockCache, AnIndexNeedNotProveItself) {
  BlockCache cache(10'000);
  cache.Insert({9, 0}, Block({9, 0}, 100), BlockCache::Rank::kIndex);
  for (uint64_t i = 0; i < 1000; ++i) cache.Insert({1, i}, Block({1, i}, 100));
  EXPECT_TRUE(Lookup(cache, {9, 0}));
}

TEST(BlockCache, GrowsItsTables) {
  BlockCache cache(64 << 20);
  for (uint64_t i = 0; i < 200'000; ++i) {
    cache.Insert({i % 7, i}, Block({i % 7, i}, 100));
  }
  for (uint64_t i = 0; i < 200'000; ++i) {
    const Ref<const CachedBlock> block = Lookup(cache, {i % 7, i});
    ASSERT_TRUE(block) << i;
    ASSERT_EQ(KeyOf(block), (BlockCache::Key{i % 7, i}));
  }
}

TEST(BlockCache, WhatAGuardFoundLivesUntilItEnds) {
  BlockCache cache(100);
  cache.Insert({1, 0}, Block({1, 0}, 100));
  {
    const EpochGuard guard;
    const CachedBlock* found = cache.Find({1, 0});
    ASSERT_NE(found, nullptr);
    cache.Erase({1, 0});
    cache.Reclaim();
    EXPECT_EQ(cache.Find({1, 0}), nullptr);
    EXPECT_EQ(living, 1);
    EXPECT_EQ(found->charge(), 100 - kOverhead);
  }
  cache.Reclaim();
  EXPECT_EQ(living, 0);
}

TEST(BlockCache, AReaderThatTakesLongDoesNotFillTheMemory) {
  constexpr size_t kBytes = 4096;
  constexpr int kBlocks = 2048;
  BlockCache cache(kBlocks * kBytes);
  const auto read_much = [&cache] {
    for (uint64_t i = 0; i < uint64_t{20} * kBlocks; ++i) {
      if (!Lookup(cache, {1, i})) cache.Insert({1, i}, Block({1, i}, kBytes));
    }
  };
  {
    const EpochGuard guard;  // It waits for a disk, say.
    std::thread(read_much).join();
    EXPECT_GT(living, kBlocks);
    EXPECT_LE(living, 2 * kBlocks);
  }
  cache.Insert({2, 0}, Block({2, 0}, kBytes));
  EXPECT_TRUE(Lookup(cache, {2, 0})) << "it goes on";
  cache.Reclaim();
  EXPECT_LE(living, kBlocks);
}

TEST(BlockCache, LargeBlocksThatWereThrownOutDoNotAddUp) {
  constexpr size_t kBytes = size_t{1} << 20;
  constexpr int kBlocks = 32;
  BlockCache cache(kBlocks * kBytes);
  int most = 0;
  for (uint64_t i = 0; i < uint64_t{10} * kBlocks; ++i) {
    cache.Insert({1, i}, Block({1, i}, kBytes));
    most = std::max(most, living.load());
  }
  EXPECT_LE(most, kBlocks + 4);
}

// It calls a function when it is destroyed.
class WatchedBlock final : public CachedBlock {
 public:
  explicit WatchedBlock(std::function<void()> at_end)
      : at_end_(std::move(at_end)) {}
  ~WatchedBlock() override { at_end_(); }
  size_t charge() const override { return size_t{2} << 20; }

 private:
  std::function<void()> at_end_;
};

// Otherwise each of many threads could be interrupted with its own blocks.
TEST(BlockCache, CountsBlocksThatAThreadIsStillFreeing) {
  BlockCache cache(size_t{8} << 20);
  bool was_added = true;
  cache.Insert({1, 0}, MakeRef<WatchedBlock>([&] {
                 was_added = cache.InsertIfRoom({2, 0}, *Block({2, 0}, 100));
               }));
  cache.Erase({1, 0});
  cache.Reclaim();
  EXPECT_FALSE(was_added);
  EXPECT_TRUE(cache.InsertIfRoom({3, 0}, *Block({3, 0}, 100)));
}

class SlabBlock final : public CachedBlock {
 public:
  static Ref<const CachedBlock> Create(BlockMemory& memory, size_t bytes) {
    return Ref<const CachedBlock>(::new (memory.AllocateOrThrow(bytes))
                                      SlabBlock(bytes));
  }
  static void operator delete(SlabBlock* block, std::destroying_delete_t) {
    block->~SlabBlock();
    BlockMemory::Free(block);
  }
  size_t charge() const override { return BlockMemory::TakenBy(bytes_); }

 private:
  explicit SlabBlock(size_t bytes) : bytes_(bytes) {}
  const size_t bytes_;
};

// In each phase the cache fills with blocks of another size. A few blocks of
// every phase stay hot, and at first nearly each slab has one of them.
TEST(BlockCache, HotBlocksOfEarlierSizesDoNotKeepTheirSlabs) {
  if (!BlockMemory::Suits(4096)) GTEST_SKIP() << "blocks come from the heap";
  constexpr size_t kCapacity = size_t{16} << 20;
  constexpr size_t kSizes[] = {2000, 3000, 4000, 6000, 60000};
  BlockCache cache(kCapacity);
  size_t most_mapped = 0;
  const auto read = [&](uint64_t phase, uint64_t block) {
    const BlockCache::Key key = {phase + 1, block};
    if (Lookup(cache, key)) return;
    cache.Insert(key, SlabBlock::Create(cache.memory(), kSizes[phase]));
    most_mapped = std::max(most_mapped, cache.memory().mapped_bytes());
  };
  const auto blocks_of = [&](uint64_t phase) {
    return kCapacity / kSizes[phase];
  };
  const auto read_hot_blocks = [&](uint64_t phases) {
    for (uint64_t phase = 0; phase < phases; ++phase) {
      for (uint64_t i = 0; i < blocks_of(phase); i += 40) read(phase, i);
    }
  };
  for (uint64_t phase = 0; phase < std::size(kSizes); ++phase) {
    const uint64_t blocks = blocks_of(phase);
    for (uint64_t i = 0; i < 3 * blocks; ++i) {
      read(phase, i % blocks);
      read(phase, i % blocks);
      if (i % (blocks / 32) == 0) read_hot_blocks(phase);
    }
  }
  EXPECT_LE(most_mapped, kCapacity * 3 / 2);
  EXPECT_GE(cache.usage(), kCapacity * 2 / 3) << "the cache must recover";
}

TEST(BlockCache, FreesErasedBlocksWhenOthersAreInserted) {
  BlockCache cache(8 << 20);
  for (uint64_t i = 0; i < 1000; ++i) {
    ASSERT_TRUE(cache.InsertIfRoom({1, i}, *Block({1, i}, 4096)));
    cache.Erase({1, i});
    ASSERT_LE(living, 300);
  }
}

#ifdef LISSOM_CHECKS
// Counts the locks that the thread takes while the object exists.
struct LockCounter final : ThreadScheduler {
  LockCounter() { current = this; }
  ~LockCounter() override { current = nullptr; }
  void Reach(const char*) override { ++locks; }
  void Block(const void*) override {}
  void Unblock(const void*) override {}

  uint64_t locks = 0;
};

// A full cache with 16 shards.
class BlockCacheMisses : public testing::Test {
 protected:
  static constexpr int kBlocks = 32 << 10;
  static constexpr uint64_t kMisses = 16 << 10;

  BlockCacheMisses() {
    for (int i = 0; i < 3; ++i) Miss();
  }

  // Inserts kMisses new blocks, and returns the number of locks that it took.
  uint64_t Miss() {
    const LockCounter counter;
    const uint64_t file = cache_.NewFileKey();
    for (uint64_t i = 0; i < kMisses; ++i) {
      cache_.Insert({file, i}, Block({file, i}, 4096));
      most_living_ = std::max(most_living_, living.load());
    }
    return counter.locks;
  }

  BlockCache cache_{size_t{kBlocks} * 4096};
  int most_living_ = 0;
};

TEST_F(BlockCacheMisses, CostLittleWithFewAndWithManyThreads) {
  for (const int count : {2, 64}) {
    SCOPED_TRACE(count);
    // A thread's epoch slot remains after the thread has ended.
    Latch have_slots(count);
    std::vector<std::thread> threads(static_cast<size_t>(count));
    for (std::thread& thread : threads) {
      thread = std::thread([&have_slots] {
        const EpochGuard guard;
        have_slots.arrive_and_wait();
      });
    }
    for (std::thread& thread : threads) thread.join();

    const uint64_t epoch = internal::current_epoch.value;
    const uint64_t shared_locks = Miss() - kMisses;  // Without the shards'.
    // Each batch raises the epoch once, and writes to each slot once.
    const uint64_t batches = internal::current_epoch.value - epoch;
    EXPECT_LE(batches, kMisses / 60);
    EXPECT_LE(batches * static_cast<uint64_t>(count), kMisses / 7);
    EXPECT_LE(shared_locks, 3 * batches);
    EXPECT_LE(most_living_, kBlocks + kBlocks / 60);
  }
}

TEST_F(BlockCacheMisses, DoNotScanAllThreadsWhileOneReaderIsSlow) {
  const EpochGuard guard;
  Miss();
  EXPECT_LE(most_living_, kBlocks + kBlocks / 8 + kBlocks / 50);
  // This is the lock of the RetireList. A scan would take a second one.
  EXPECT_LE(Miss(), kMisses);
}
#endif

// --- Slots ------------------------------------------------------------------

const CachedBlock* FindBySlot(BlockCache& cache, BlockCache::Key key,
                              const Ref<BlockSlots>& slots, uint32_t slot) {
  const EpochGuard guard;
  return cache.Find(key, slots, slot);
}

TEST(BlockSlots, LeadToABlockUntilItGoes) {
  BlockCache cache(1000);
  const Ref<BlockSlots> slots = BlockSlots::Create(3);
  EXPECT_EQ(FindBySlot(cache, {1, 0}, slots, 2), nullptr);
  const Ref<const CachedBlock> block = Block({1, 0}, 100);
  cache.Insert({1, 0}, block);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(FindBySlot(cache, {1, 0}, slots, 2), block.get());
  }
  EXPECT_EQ(FindBySlot(cache, {1, 1}, slots, 1), nullptr);
  cache.Erase({1, 0});
  EXPECT_EQ(FindBySlot(cache, {1, 0}, slots, 2), nullptr);
  const Ref<const CachedBlock> other = Block({1, 0}, 200);
  cache.Insert({1, 0}, other);
  EXPECT_EQ(FindBySlot(cache, {1, 0}, slots, 2), other.get());
  EXPECT_EQ(FindBySlot(cache, {1, 0}, slots, 2), other.get());
}

TEST(BlockSlots, CountAsUses) {
  BlockCache cache(300);
  const Ref<BlockSlots> slots = BlockSlots::Create(3);
  for (uint64_t i = 0; i < 3; ++i) cache.Insert({1, i}, Block({1, i}, 100));
  FindBySlot(cache, {1, 1}, slots, 1);
  cache.Insert({1, 3}, Block({1, 3}, 100));
  EXPECT_NE(FindBySlot(cache, {1, 1}, slots, 1), nullptr);
  EXPECT_EQ(FindBySlot(cache, {1, 0}, slots, 0), nullptr);
}

TEST(BlockSlots, MayGoBeforeTheBlocks) {
  BlockCache cache(1000);
  cache.Insert({1, 0}, Block({1, 0}, 100));
  FindBySlot(cache, {1, 0}, BlockSlots::Create(1), 0);
  // A table that is opened anew has new places.
  const Ref<BlockSlots> again = BlockSlots::Create(1);
  EXPECT_NE(FindBySlot(cache, {1, 0}, again, 0), nullptr);
  EXPECT_NE(FindBySlot(cache, {1, 0}, again, 0), nullptr);
  cache.Erase({1, 0});
  EXPECT_EQ(FindBySlot(cache, {1, 0}, again, 0), nullptr);
}

TEST(BlockSlots, OutliveTheCache) {
  const Ref<BlockSlots> slots = BlockSlots::Create(1);
  {
    BlockCache cache(1000);
    cache.Insert({1, 0}, Block({1, 0}, 100));
    FindBySlot(cache, {1, 0}, slots, 0);
  }
  EXPECT_EQ(living, 0);
  BlockCache cache(1000);
  EXPECT_EQ(FindBySlot(cache, {1, 0}, slots, 0), nullptr);
}

TEST(BlockSlots, ChangeNoAnswer) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE("LISSOM_SEED=" + std::to_string(seed));
  Random random(seed);
  BlockCache direct(20000);
  BlockCache search(20000);
  Ref<BlockSlots> slots[3];
  for (Ref<BlockSlots>& s : slots) s = BlockSlots::Create(100);
  for (int i = 0; i < 50000; ++i) {
    const auto slot = static_cast<uint32_t>(random.Uniform(100));
    const BlockCache::Key key{random.Uniform(3), slot};
    if (random.OneIn(50)) {
      direct.Erase(key);
      search.Erase(key);
    } else if (random.OneIn(300)) {
      slots[key.file] = BlockSlots::Create(100);
    } else if (random.OneIn(3)) {
      const size_t charge = kOverhead + random.Uniform(900);
      direct.Insert(key, Block(key, charge));
      search.Insert(key, Block(key, charge));
    }
    const EpochGuard guard;
    const CachedBlock* a = direct.Find(key, slots[key.file], slot);
    const CachedBlock* b = search.Find(key);
    ASSERT_EQ(a == nullptr, b == nullptr) << i;
    if (a == nullptr) continue;
    ASSERT_EQ(a->charge(), b->charge());
    ASSERT_EQ(static_cast<const TestBlock*>(a)->key(), key);
  }
}

TEST(BlockCache, ErasesBlocksOfBothQueues) {
  BlockCache cache(64 << 20);
  for (uint64_t i = 0; i < 200; ++i) {
    cache.Insert({i % 2, i}, Block({i % 2, i}, 1000));
    if (i % 3 == 0) Lookup(cache, {i % 2, i});
  }
  cache.Insert({1, 200}, Block({1, 200}, 1000), BlockCache::Rank::kIndex);
  for (uint64_t i = 0; i < 201; ++i) {
    const Ref<const CachedBlock> erased = cache.Erase({1, i});
    ASSERT_EQ(static_cast<bool>(erased), i % 2 == 1 || i == 200) << i;
    if (erased) {
      EXPECT_EQ(KeyOf(erased), (BlockCache::Key{1, i}));
    }
  }
  EXPECT_EQ(cache.usage(), 100u * 1000);
  EXPECT_EQ(cache.evictions(), 0u);
  cache.Reclaim();
  EXPECT_EQ(living, 100);
  for (uint64_t i = 0; i < 200; ++i) {
    EXPECT_EQ(static_cast<bool>(Lookup(cache, {i % 2, i})), i % 2 == 0);
  }
}

TEST(BlockCache, UsesItsWholeCapacity) {
  BlockCache cache(16 << 20);
  for (uint64_t i = 0; i < 20000; ++i) {
    cache.Insert({1, i * 4096}, Block({1, i * 4096}, 4096));
  }
  EXPECT_GT(cache.usage(), cache.capacity() * 99 / 100);
  EXPECT_LE(cache.usage(), cache.capacity());
}

TEST(BlockCache, ABlockOutlivesItsEviction) {
  Ref<const CachedBlock> pinned;
  {
    BlockCache cache(100);
    pinned = cache.Insert({1, 0}, Block({1, 0}, 100));
    cache.Insert({1, 1}, Block({1, 1}, 100));
    cache.Reclaim();
    EXPECT_FALSE(Lookup(cache, {1, 0}));
    EXPECT_EQ(living, 2);
  }
  EXPECT_EQ(living, 1);
  EXPECT_EQ(KeyOf(pinned), (BlockCache::Key{1, 0}));
}

TEST(BlockCache, ChargesExactlyWhatItHolds) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE("LISSOM_SEED=" + std::to_string(seed));
  Random random(seed);
  BlockCache cache(20000);
  std::map<std::pair<uint64_t, uint64_t>, size_t> charges;
  for (int i = 0; i < 20000; ++i) {
    const BlockCache::Key key{random.Uniform(5), random.Uniform(100)};
    if (random.OneIn(20)) {
      cache.Erase(key);
    } else if (random.OneIn(2)) {
      Lookup(cache, key);
    } else {
      const size_t charge =
          kOverhead + random.Uniform(random.OneIn(20) ? 30000 : 900);
      auto kept = cache.Insert(key, Block(key, charge));
      ASSERT_EQ(KeyOf(kept), key);
      charges[{key.file, key.offset}] = kept->charge() + kOverhead;
    }
    ASSERT_LE(cache.usage(), cache.capacity());
    if (i % 50 != 0) continue;
    size_t sum = 0;
    int found = 0;
    for (const auto& [k, charge] : charges) {
      if (!Lookup(cache, {k.first, k.second})) continue;
      sum += charge;
      ++found;
    }
    ASSERT_EQ(sum, cache.usage());
    cache.Reclaim();
    ASSERT_EQ(found, living);
  }
}

TEST(BlockCache, NumbersFilesFromOne) {
  BlockCache cache(0);
  EXPECT_EQ(cache.NewFileKey(), 1u);
  EXPECT_EQ(cache.NewFileKey(), 2u);
}

TEST(BlockCache, ServesManyThreads) {
  {
    BlockCache cache(2 << 20);
    const Ref<BlockSlots> slots[3] = {BlockSlots::Create(1000),
                                      BlockSlots::Create(1000),
                                      BlockSlots::Create(1000)};
    std::vector<std::thread> threads;
    threads.reserve(4);
    for (uint64_t t = 0; t < 4; ++t) {
      threads.emplace_back([&cache, &slots, t] {
        Random random(t);
        for (int i = 0; i < 50000; ++i) {
          const BlockCache::Key key{random.Uniform(3), random.Uniform(1000)};
          {
            const EpochGuard guard;
            const CachedBlock* found = cache.Find(
                key, slots[key.file], static_cast<uint32_t>(key.offset));
            if (found != nullptr) {
              ASSERT_EQ(static_cast<const TestBlock*>(found)->key(), key);
            }
          }
          Ref<const CachedBlock> block = Lookup(cache, key);
          if (!block) block = cache.Insert(key, Block(key, 4096));
          ASSERT_EQ(KeyOf(block), key);
          if (random.OneIn(50)) cache.Erase(key);
        }
      });
    }
    for (std::thread& thread : threads) thread.join();
    EXPECT_LE(cache.usage(), cache.capacity());
    cache.Reclaim();
    EXPECT_EQ(cache.usage(), static_cast<size_t>(living) * 4096);
  }
  EXPECT_EQ(living, 0);
}

void InsertMany(BlockCache& cache, uint64_t file,
                BlockCache::Rank rank = BlockCache::Rank::kData) {
  for (uint64_t i = 0; i < 100; ++i)
    cache.Insert({file, i}, Block({file, i}, 100), rank);
}
int CountCached(BlockCache& cache, uint64_t file) {
  int count = 0;
  for (uint64_t i = 0; i < 100; ++i) count += Lookup(cache, {file, i}) ? 1 : 0;
  return count;
}

TEST(BlockCache, FollowsANewCapacity) {
  const int before = living;
  BlockCache cache(5000);
  InsertMany(cache, 1);
  cache.SetCapacity(1000);
  EXPECT_EQ(cache.usage(), 1000u);
  EXPECT_EQ(living - before, 10);
  cache.SetCapacity(20'000);
  InsertMany(cache, 2);
  EXPECT_EQ(cache.usage(), 11'000u);
}

TEST(BlockCache, KeepsAsManyIndexesBesideItAsTablesAnnounce) {
  BlockCache cache(1000);
  cache.KeepIndexesBeside(SIZE_MAX);
  cache.Reserve(0, 10'000);
  InsertMany(cache, 1, BlockCache::Rank::kIndex);
  InsertMany(cache, 2);
  EXPECT_EQ(CountCached(cache, 1), 100);
  EXPECT_EQ(cache.usage(), 1000u);
  InsertMany(cache, 3, BlockCache::Rank::kIndex);
  EXPECT_EQ(CountCached(cache, 3), 100);
  EXPECT_LE(CountCached(cache, 1), 10);
  cache.ForgetIndexes(3, 10'000);
  EXPECT_EQ(CountCached(cache, 3), 0);
  InsertMany(cache, 4, BlockCache::Rank::kIndex);
  cache.Release(0, 10'000);
  EXPECT_LE(CountCached(cache, 4), 10);
}

TEST(BlockCache, BlocksThatAreKeptStayUntilTheyAreErased) {
  const int before = living;
  {
    BlockCache cache(20'000);
    InsertMany(cache, 1);
    cache.KeepPresentBlocks();
    cache.SetCapacity(1000);
    InsertMany(cache, 2);
    cache.Renew({1, 0}, 1);
    EXPECT_EQ(CountCached(cache, 1), 100);
    EXPECT_EQ(CountCached(cache, 2), 10);
    EXPECT_TRUE(cache.Erase({1, 0}));
    EXPECT_TRUE(cache.Erase({1, 99}));
    EXPECT_EQ(CountCached(cache, 1), 98);
    EXPECT_EQ(cache.usage(), 1000u);
  }
  EXPECT_EQ(living, before);
}

}  // namespace
}  // namespace lissom::block_cache_test
