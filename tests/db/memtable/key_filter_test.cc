// The filter of a memtable's keys, alone and in a memtable.
#include "db/memtable/key_filter.h"

#include <memory>
#include <new>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/memtable/memtable.h"
#include "db/memtable/memtable_memory.h"
#include "gtest/gtest.h"
#include "util/hash.h"
#include "util/threads/sync_point.h"

namespace lissom::key_filter_test {
namespace {

constexpr size_t kFullBytes = size_t{1} << 20;
constexpr size_t kFilterBytes = kFullBytes / 128;

std::string KeyOf(uint64_t n) { return absl::StrCat("key", n); }

Ref<Memtable> NewMemtable(size_t full_bytes) {
  return Memtable::Create(
      KeyOrder(BytewiseComparator()), 1,
      std::make_shared<MemtableMemory>(MemtableMemory::Sizes{}, nullptr),
      MemtableRep::kTree, full_bytes);
}

// Key n gets the sequence n.
void AddKeys(Memtable& memtable, uint64_t count) {
  for (uint64_t n = 1; n <= count; ++n) {
    memtable.Add(n, EntryKind::kPut, KeyOf(n), "value");
  }
}

uint64_t CountFound(const Memtable& memtable, uint64_t count) {
  uint64_t found = 0;
  for (uint64_t n = 1; n <= count; ++n) {
    Memtable::Entry entry;
    found += memtable.Get(LookupKey(KeyOf(n), kMaxSequence), &entry);
  }
  return found;
}

TEST(KeyFilter, RulesOutMostAbsentKeys) {
  Arena arena;
  const EntryList list(KeyOrder(BytewiseComparator()), arena,
                       MemtableRep::kTree);
  KeyFilter filter(kFullBytes);
  EXPECT_TRUE(filter.MayContain(KeyHash("absent"))) << "it has not begun";
  EXPECT_FALSE(filter.IsDue(2 * kFilterBytes - 1));
  ASSERT_TRUE(filter.IsDue(2 * kFilterBytes));
  filter.Begin(list, arena);
  EXPECT_FALSE(filter.IsDue(kFullBytes));
  constexpr uint64_t kKeys = kFilterBytes * 8 / 12;
  for (uint64_t n = 0; n < kKeys; ++n) {
    filter.Add(KeyHash(KeyOf(n)), /*shared=*/n % 2 == 0);
  }
  uint64_t passed = 0;
  for (uint64_t n = 0; n < kKeys; ++n) {
    ASSERT_TRUE(filter.MayContain(KeyHash(KeyOf(n)))) << n;
    passed += filter.MayContain(KeyHash(KeyOf(kKeys + n)));
  }
  EXPECT_LT(passed, kKeys / 50);
}

TEST(KeyFilter, AMemtableCountsItOnceItHasGrownAndSoDoesItsSuccessor) {
  const Ref<Memtable> plain = NewMemtable(0);
  const Ref<Memtable> filtered = NewMemtable(kFullBytes);
  const Ref<Memtable> successor = filtered->Successor(2);
  const Ref<Memtable> small = NewMemtable(1024 * kFullBytes);
  for (const auto& memtable : {plain, filtered, successor, small}) {
    AddKeys(*memtable, 2000);
    EXPECT_EQ(CountFound(*memtable, 4000), 2000u);
  }
  EXPECT_EQ(small->memory_bytes(), plain->memory_bytes());
  EXPECT_EQ(successor->memory_bytes(), filtered->memory_bytes());
  // The padding in the arena differs a little.
  EXPECT_NEAR(
      static_cast<double>(filtered->memory_bytes() - plain->memory_bytes()),
      kFilterBytes, 1024);
}

TEST(KeyFilter, DoesNotHideARangeDelete) {
  const Ref<Memtable> memtable = NewMemtable(kFullBytes);
  AddKeys(*memtable, 2000);
  memtable->AddRangeDelete({{"x", "z"}, 2001});
  Memtable::Entry entry;
  ASSERT_TRUE(memtable->Get(LookupKey("y", kMaxSequence), &entry));
  EXPECT_EQ(entry.sequence, 2001u);
}

// The filter is small, so the threads often change the same word.
TEST(KeyFilter, HasTheKeysOfSeveralInserters) {
  constexpr uint64_t kThreads = 4;
  constexpr uint64_t kGroup = 500;
  const Ref<Memtable> memtable = NewMemtable(kFullBytes);
  for (uint64_t done = 0; done < 10 * kGroup; done += kGroup) {
    std::vector<std::thread> threads;
    threads.reserve(kThreads);
    for (uint64_t t = 0; t < kThreads; ++t) {
      threads.emplace_back([&, t] {
        Memtable::Inserter inserter(*memtable, 0);
        for (uint64_t n = done + 1 + t; n <= done + kGroup; n += kThreads) {
          inserter.Add(n, EntryKind::kPut, KeyOf(n), "value");
        }
      });
    }
    for (std::thread& thread : threads) thread.join();
    memtable->NoteInserted(kGroup, done + kGroup);
    ASSERT_EQ(CountFound(*memtable, done + kGroup), done + kGroup);
  }
}

#ifdef LISSOM_CHECKS

TEST(KeyFilter, ReadersFindAllKeysWhileItBegins) {
  const Ref<Memtable> memtable = NewMemtable(kFullBytes);
  uint64_t looks = 0;
  SyncPoints::Set("KeyFilter:AddOldKey", [&] {
    ++looks;
    EXPECT_EQ(CountFound(*memtable, memtable->entries()), memtable->entries());
  });
  AddKeys(*memtable, 2000);
  SyncPoints::ClearAll();
  EXPECT_GT(looks, 10u);
}

TEST(KeyFilter, WithoutMemoryForItWritesGoOn) {
  const Ref<Memtable> memtable = NewMemtable(kFullBytes);
  int attempts = 0;
  SyncPoints::Set("KeyFilter:Allocate", [&] {
    ++attempts;
    throw std::bad_alloc();
  });
  AddKeys(*memtable, 2000);
  SyncPoints::ClearAll();
  EXPECT_EQ(attempts, 1);
  EXPECT_EQ(CountFound(*memtable, 2000), 2000u);
}

#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::key_filter_test
