// Entries that are inserted in groups, and so with GroupSearch, give the same
// memtables as entries that are inserted one by one.
#include "db/batch/entry_groups.h"

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "db/memtable/memtable_memory.h"
#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "tests/support/lone_memtable.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/search.h"

namespace lissom::entry_groups_test {
namespace {

// It has no heads, so all searches compare keys.
class ShortestFirst final : public Comparator {
 public:
  std::string_view Name() const override { return "shortest first"; }
  int Compare(std::string_view a, std::string_view b) const override {
    if (a.size() != b.size()) return a.size() < b.size() ? -1 : 1;
    return a.compare(b);
  }
};

// Mostly the order of the bytes, so that guesses are made, and some are wrong.
class SevenFirst final : public Comparator {
 public:
  std::string_view Name() const override { return "seven first"; }
  int Compare(std::string_view a, std::string_view b) const override {
    ++calls;
    const size_t at = SharedPrefix(a, b);
    if (at < 2 || at == a.size() || at == b.size()) return a.compare(b);
    return a[at] == '7' ? -1 : b[at] == '7' ? 1 : a.compare(b);
  }
  mutable uint64_t calls = 0;
};

void ExpectSame(const Memtable& expected, const Memtable& actual) {
  EXPECT_EQ(actual.entries(), expected.entries());
  EXPECT_EQ(actual.largest_sequence(), expected.largest_sequence());
  const auto want = expected.NewIterator();
  const auto got = actual.NewIterator();
  got->SeekToFirst();
  for (want->SeekToFirst(); want->Valid(); want->Next(), got->Next()) {
    ASSERT_TRUE(got->Valid());
    ASSERT_EQ(got->key().trailer, want->key().trailer);
    Memtable::Entry found;
    ASSERT_TRUE(actual.Get(
        LookupKey(want->key().user_key, want->key().sequence()), &found));
    ASSERT_EQ(found.sequence, want->key().sequence());
    ASSERT_EQ(found.value, want->value());
  }
  EXPECT_FALSE(got->Valid());
}

void Compare(const KeyOrder& order, MemtableRep rep, size_t families,
             Random& random,
             const std::function<std::string(uint64_t)>& key_of) {
  const auto memory =
      std::make_shared<MemtableMemory>(MemtableMemory::Sizes{}, nullptr);
  std::vector<Ref<Memtable>> expected(families);
  std::vector<Ref<Memtable>> actual(families);
  for (size_t i = 0; i < families; ++i) {
    expected[i] = NewLoneMemtable(order, 1, 0, MemtableRep::kSkipList);
    actual[i] = Memtable::Create(order, 1, memory, rep, 1 << 20);
  }
  for (SequenceNumber sequence = 1; sequence < 8000;) {
    EntryGroups groups;
    std::deque<std::string> keys;
    for (uint64_t left = random.Uniform(100); left > 0; --left, ++sequence) {
      const size_t family = random.Uniform(families);
      const std::string& key = keys.emplace_back(key_of(sequence));
      expected[family]->Add(sequence, EntryKind::kPut, key, key);
      groups.For(actual[family].get())
          ->Add(sequence, EntryKind::kPut, key, key);
    }
    groups.AddAll();
  }
  for (size_t i = 0; i < families; ++i) ExpectSame(*expected[i], *actual[i]);
}

TEST(EntryGroups, GiveTheSameMemtablesAsSingleInserts) {
  Random random(TestSeed());
  const auto below = [&](uint64_t n) {
    return std::to_string(random.Uniform(n));
  };
  const std::function<std::string(uint64_t)> kinds[] = {
      [&](uint64_t) { return below(1'000'000); },
      [&](uint64_t) { return below(30); },
      [&](uint64_t i) { return std::to_string(100'000 + i); },
      [&](uint64_t i) {
        return below(50) + "/a/long/common/part/" + std::to_string(i);
      },
      // Late keys lack the prefix of the early ones.
      [&](uint64_t i) {
        return std::string(20 - random.Uniform(1 + i / 500), '5') + below(1000);
      },
      [&](uint64_t) {
        return std::string(random.Uniform(20),
                           random.Uniform(2) == 0 ? '\0' : '\xff');
      }};
  for (const KeyOrder& order :
       {KeyOrder(BytewiseComparator()), KeyOrder(ReverseBytewiseComparator()),
        KeyOrder(std::make_shared<ShortestFirst>()),
        KeyOrder(std::make_shared<SevenFirst>())}) {
    for (const auto& kind : kinds)
      Compare(order, MemtableRep::kTree, 1, random, kind);
    Compare(order, MemtableRep::kTree, 6, random, kinds[0]);
    Compare(order, MemtableRep::kSkipList, 2, random, kinds[0]);
  }
}

TEST(EntryGroups, NeedFewComparisonsIfAnOrderFollowsTheBytes) {
  constexpr uint64_t kEntries = 50'000;  // A binary search would need 14 each.
  Random random(TestSeed());
  const auto comparator = std::make_shared<SevenFirst>();
  const Ref<Memtable> memtable = NewLoneMemtable(KeyOrder(comparator), 1);
  std::vector<std::string> keys(kEntries, std::string(12, ' '));
  EntryGroups groups;
  SequenceNumber sequence = 0;
  for (std::string& key : keys) {
    for (char& byte : key) byte = static_cast<char>('a' + random.Uniform(26));
    groups.For(memtable.get())->Add(++sequence, EntryKind::kPut, key, "");
  }
  groups.AddAll();
  EXPECT_LT(comparator->calls, 8 * kEntries);
}

}  // namespace
}  // namespace lissom::entry_groups_test
