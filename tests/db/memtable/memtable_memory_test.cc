// What memtables of several databases hold together, and which one goes.
#include "db/memtable/memtable_memory.h"

#include <sys/wait.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <vector>

#include "db/memtable/memtable.h"
#include "gtest/gtest.h"

namespace lissom::memtable_memory_test {
namespace {

constexpr size_t kMiB = size_t{1} << 20;

class Database final : public MemtableMemory::Member {
 public:
  void FlushSoon() override { ++asked; }
  int asked = 0;
};

class Block final : public CachedBlock {
 public:
  size_t charge() const override { return kMiB / 4; }
};

class MemtableMemoryTest : public testing::Test {
 protected:
  // With more blocks than there is room for. Returns what they take.
  size_t FillCache() {
    for (uint64_t i = 0; i < 2000; ++i) {
      cache_->Insert({1, cache_->NewFileKey()}, MakeRef<const Block>());
    }
    return cache_->usage();
  }

  std::shared_ptr<BlockCache> cache_ = std::make_shared<BlockCache>(64 * kMiB);
  std::shared_ptr<MemtableMemory> memory_ = std::make_shared<MemtableMemory>(
      MemtableMemory::Sizes{.share = 8 * kMiB, .limit = 16 * kMiB}, cache_);
  Database a_, b_, c_;
};

TEST_F(MemtableMemoryTest, OneDatabaseAloneIsHeldToItsOwnOptions) {
  memory_->Join(a_);
  EXPECT_FALSE(memory_->Grown(a_, 100 * kMiB));
  memory_->Count(0, 100 * kMiB);
  EXPECT_FALSE(memory_->IsCrowded());
  memory_->Join(b_);
  EXPECT_TRUE(memory_->IsCrowded());
  memory_->Leave(b_);
  EXPECT_FALSE(memory_->IsCrowded());
  EXPECT_EQ(a_.asked, 0);
}

TEST_F(MemtableMemoryTest, TheLargestGoesWhenTheyHoldThreeQuartersOfTheLimit) {
  for (Database* database : {&a_, &b_, &c_}) memory_->Join(*database);
  EXPECT_FALSE(memory_->Grown(a_, 5 * kMiB));
  EXPECT_FALSE(memory_->Grown(b_, 4 * kMiB));
  EXPECT_FALSE(memory_->Grown(c_, 3 * kMiB));
  EXPECT_EQ(a_.asked, 0);
  EXPECT_FALSE(memory_->Grown(c_, 3 * kMiB + 1)) << "it is another's turn";
  EXPECT_EQ(a_.asked, 1);
  EXPECT_FALSE(memory_->Grown(c_, 4 * kMiB)) << "that of a is on its way";
  EXPECT_EQ(a_.asked + b_.asked, 1);
  EXPECT_TRUE(memory_->Grown(c_, 9 * kMiB)) << "its writer seals it itself";
  EXPECT_EQ(c_.asked, 0);
  memory_->Leave(b_);
  EXPECT_FALSE(memory_->Grown(c_, 9 * kMiB));
}

// A thread of the parent may have held a lock of the cache during the fork. In
// the child nobody releases it.
TEST_F(MemtableMemoryTest, AForkedChildLeavesTheCacheAlone) {
  const size_t full = FillCache();
  const pid_t pid = ::fork();
  if (pid == 0) {
    memory_->Count(0, 40 * kMiB);
    ::_exit(cache_->usage() == full ? 0 : 1);
  }
  int status = -1;
  EXPECT_EQ(::waitpid(pid, &status, 0), pid);
  EXPECT_EQ(status, 0);
}

TEST_F(MemtableMemoryTest, OneThatCouldNotFlushIsAskedAgain) {
  memory_->Join(a_);
  memory_->Join(b_);
  memory_->Grown(a_, 10 * kMiB);
  memory_->Grown(b_, 4 * kMiB);
  EXPECT_EQ(a_.asked, 1);
  memory_->Grown(b_, 5 * kMiB);
  EXPECT_EQ(a_.asked, 1) << "it is on its way";
  memory_->StillHolds(a_, 10 * kMiB);
  memory_->Grown(b_, 6 * kMiB);
  EXPECT_EQ(a_.asked, 2);
}

TEST_F(MemtableMemoryTest, AMemtableCountsUntilItGoes) {
  Ref<Memtable> memtable =
      Memtable::Create(KeyOrder(BytewiseComparator()), 1, memory_);
  memtable->Add(1, EntryKind::kPut, "a", std::string(3 * kMiB, 'v'));
  EXPECT_EQ(memory_->bytes(), 0u);
  EXPECT_GE(memtable->CountMemory(), 3 * kMiB);
  EXPECT_EQ(memory_->bytes(), memtable->memory_bytes());
  memtable->Add(2, EntryKind::kPut, "b", std::string(kMiB, 'v'));
  memtable->CountMemory();
  EXPECT_EQ(memory_->bytes(), memtable->memory_bytes());
  Ref<Memtable> next = memtable->Successor(2);
  next->CountMemory();
  EXPECT_GT(memory_->bytes(), memtable->memory_bytes());
  memtable.reset();
  EXPECT_EQ(memory_->bytes(), next->memory_bytes());
  next.reset();
  EXPECT_EQ(memory_->bytes(), 0u);
}

TEST_F(MemtableMemoryTest, TheCacheGivesWayToMoreThanTheShare) {
  const size_t full = FillCache();
  EXPECT_GT(full, 50 * kMiB);
  memory_->Count(0, 8 * kMiB);
  EXPECT_EQ(cache_->usage(), full) << "their share";
  memory_->Count(8 * kMiB, 40 * kMiB);
  EXPECT_LE(cache_->usage(), 32 * kMiB);
  memory_->Count(40 * kMiB, 0);
  EXPECT_EQ(FillCache(), full);
}

TEST_F(MemtableMemoryTest, TheEqualShareFollowsTheMembersAndTheLimit) {
  memory_->Join(a_);
  EXPECT_EQ(memory_->equal_share(), 16 * kMiB);
  memory_->Join(b_);
  EXPECT_EQ(memory_->equal_share(), 8 * kMiB);
  memory_->Leave(b_);
  memory_->SetSizes({.limit = kMiB, .limits_one = true});
  EXPECT_EQ(memory_->equal_share(), kMiB);
  std::vector<Database> all(1000);
  for (Database& database : all) memory_->Join(database);
  EXPECT_GT(memory_->equal_share(), size_t{16} << 10)
      << "more than an empty memtable";
}

TEST_F(MemtableMemoryTest, KeptMemoryCountsWithinTheLimitAndForTheCache) {
  memory_->Join(a_);
  EXPECT_TRUE(memory_->BeginWatch(a_));
  EXPECT_FALSE(memory_->BeginWatch(b_));
  Ref<Memtable> memtable =
      Memtable::Create(KeyOrder(BytewiseComparator()), 1, memory_);
  for (uint64_t i = 1; memtable->CountMemory() < 24 * kMiB; ++i) {
    memtable->Add(i, EntryKind::kPut, "k", std::string(10'000, 'v'));
  }
  memtable.reset();
  EXPECT_GT(memory_->chunks()->kept_bytes(), 14 * kMiB);
  EXPECT_LE(memory_->chunks()->kept_bytes(), 16 * kMiB);
  EXPECT_GE(cache_->lent(), 6 * kMiB);
  memory_->Count(0, 10 * kMiB);
  EXPECT_LE(memory_->chunks()->kept_bytes(), 6 * kMiB);
  memory_->Leave(a_);
  EXPECT_EQ(memory_->chunks()->kept_bytes(), 0u);
  memory_.reset();
  EXPECT_EQ(cache_->lent(), 0u);
}

}  // namespace
}  // namespace lissom::memtable_memory_test
