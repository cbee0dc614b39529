#include "db/memtable/memtable.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "db/memtable/memtable_memory.h"
#include "gtest/gtest.h"
#include "tests/db/memtable/key_shapes.h"
#include "tests/support/lone_memtable.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::memtable_test {
namespace {

struct Before {
  const KeyOrder* order;
  bool operator()(const InternalKey& a, const InternalKey& b) const {
    return order->Compare(a.view(), b.view()) < 0;
  }
};
using Model = std::map<InternalKey, std::string, Before>;

void ExpectAt(const InternalIterator& it, const Model& model,
              Model::const_iterator at) {
  ASSERT_EQ(it.Valid(), at != model.end());
  if (!it.Valid()) return;
  ASSERT_EQ(InternalKey(it.key()), at->first) << DebugString(it.key());
  ASSERT_EQ(it.value(), at->second);
}

void ExpectSameBothWays(const Memtable& memtable, const Model& model) {
  auto it = memtable.NewIterator();
  it->SeekToFirst();
  for (auto at = model.begin(); at != model.end(); ++at) {
    ASSERT_NO_FATAL_FAILURE(ExpectAt(*it, model, at));
    it->Next();
  }
  ASSERT_FALSE(it->Valid());
  it->SeekToLast();
  for (auto at = model.rbegin(); at != model.rend(); ++at) {
    ASSERT_NO_FATAL_FAILURE(ExpectAt(*it, model, std::prev(at.base())));
    it->Prev();
  }
  ASSERT_FALSE(it->Valid());
}

void ExpectSameFinds(const Memtable& memtable, const Model& model,
                     const std::string& key, SequenceNumber sequence) {
  const LookupKey lookup(key, sequence);
  const auto at = model.lower_bound(InternalKey(lookup.seek_key()));
  Memtable::Entry entry;
  const bool found = memtable.Get(lookup, &entry);
  ASSERT_EQ(found, at != model.end() && at->first.user_key == key);
  if (found) {
    ASSERT_EQ(entry.sequence, at->first.view().sequence());
    ASSERT_EQ(entry.kind, at->first.view().kind());
    ASSERT_EQ(entry.value, at->second);
  }
  auto it = memtable.NewIterator();
  it->Seek(lookup.seek_key());
  ASSERT_NO_FATAL_FAILURE(ExpectAt(*it, model, at));
  if (it->Valid()) {
    it->Prev();
    ASSERT_NO_FATAL_FAILURE(ExpectAt(
        *it, model, at == model.begin() ? model.end() : std::prev(at)));
    it->SeekForPrev(at->first.view());  // An entry's own key finds it.
    ASSERT_NO_FATAL_FAILURE(ExpectAt(*it, model, at));
  }
  it->SeekForPrev(lookup.seek_key());
  ASSERT_NO_FATAL_FAILURE(
      ExpectAt(*it, model, at == model.begin() ? model.end() : std::prev(at)));
  if (it->Valid()) {
    it->Next();
    ASSERT_NO_FATAL_FAILURE(ExpectAt(*it, model, at));
  }
}

void RunAgainstModel(std::shared_ptr<const Comparator> comparator,
                     const KeyShape& shape, uint64_t seed, uint64_t entries) {
  SCOPED_TRACE(std::string(shape.name) +
               ", LISSOM_SEED=" + std::to_string(seed));
  Random random(seed);
  const KeyOrder order(std::move(comparator));
  Model model(Before{&order});
  Ref<Memtable> memtable = NewLoneMemtable(order, 7);
  EXPECT_TRUE(memtable->empty());
  ExpectSameBothWays(*memtable, model);
  for (uint64_t i = 1; i <= entries; ++i) {
    const std::string key = shape.key(random, i);
    const EntryKind kind =
        random.OneIn(5) ? EntryKind::kDelete : EntryKind::kPut;
    const std::string value = std::to_string(i);
    memtable->Add(i, kind, key, value);
    model.emplace(InternalKey(key, PackTrailer(i, kind)), value);
    if (random.OneIn(4)) {
      ASSERT_NO_FATAL_FAILURE(
          ExpectSameFinds(*memtable, model, shape.key(random, i),
                          random.OneIn(2) ? i : random.Uniform(i + 2)));
    }
    if ((i & (i - 1)) == 0 || i == 33 || i == entries) {
      ASSERT_NO_FATAL_FAILURE(ExpectSameBothWays(*memtable, model));
    }
  }
  EXPECT_EQ(memtable->entries(), entries);
  EXPECT_EQ(memtable->largest_sequence(), entries);
}

TEST(Memtable, CountsTheDeletesOfInsertersToo) {
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  Memtable::Inserter inserter(*memtable, 0);
  inserter.Add(8, EntryKind::kDelete, "a", "");
  inserter.Add(7, EntryKind::kPut, "a", "");
  memtable->NoteInserted(2, 8);
  memtable->Add(9, EntryKind::kMerge, "a", "");
  memtable->Add(10, EntryKind::kDelete, "a", "");
  EXPECT_EQ(memtable->deletes(), 2u);
  EXPECT_EQ(memtable->smallest_sequence(), 7u);
}

TEST(Memtable, IsAMapInBytewiseOrder) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    RunAgainstModel(BytewiseComparator(), shape, seed, 8000);
  }
}
TEST(Memtable, IsAMapInReverseOrder) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    RunAgainstModel(ReverseBytewiseComparator(), shape, seed, 8000);
  }
}
TEST(Memtable, IsAMapInAnOrderWithoutHeads) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    RunAgainstModel(std::make_shared<Headless>(), shape, seed, 4000);
  }
}
TEST(Memtable, IsAMapInAnOrderWithHeadsOfItsOwn) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    RunAgainstModel(std::make_shared<ByLength>(), shape, seed, 4000);
  }
}

TEST(Memtable, SeveralInsertersAddAMillionVersionsOfOneKey) {
  constexpr uint64_t kThreads = 4;
  constexpr uint64_t kVersions = 1000000;
  Ref<Memtable> memtable = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (uint64_t t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      // Batches of different sizes; some entries are larger than was expected.
      for (uint64_t i = t + 1; i <= kVersions;) {
        Memtable::Inserter inserter(*memtable,
                                    (i % 100) * Memtable::BytesFor("k", "10"));
        for (uint64_t n = 0; n <= i % 100 && i <= kVersions; ++n) {
          inserter.Add(i, EntryKind::kPut, "k", std::to_string(i));
          i += kThreads;
        }
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_TRUE(memtable->empty()) << "the entries are not counted yet";
  memtable->NoteInserted(kVersions, kVersions);
  EXPECT_EQ(memtable->entries(), kVersions);
  EXPECT_EQ(memtable->largest_sequence(), kVersions);
  auto it = memtable->NewIterator();
  it->SeekToFirst();
  for (uint64_t i = kVersions; i > 0; --i) {
    ASSERT_TRUE(it->Valid());
    ASSERT_EQ(it->key().sequence(), i);
    ASSERT_EQ(it->value(), std::to_string(i));
    it->Next();
  }
  EXPECT_FALSE(it->Valid());
}

TEST(Memtable, FindsEachOfAMillionVersionsOfOneKey) {
  constexpr uint64_t kVersions = 1000000;
  Ref<Memtable> memtable = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  for (uint64_t i = 1; i <= kVersions; ++i) {
    memtable->Add(2 * i, EntryKind::kPut, "k", std::to_string(i));
  }
  Memtable::Entry entry;
  for (uint64_t i = 1; i <= kVersions; i += 7) {
    ASSERT_TRUE(memtable->Get(LookupKey("k", 2 * i + 1), &entry));
    ASSERT_EQ(entry.sequence, 2 * i);
  }
  EXPECT_FALSE(memtable->Get(LookupKey("k", 1), &entry));
  EXPECT_FALSE(memtable->Get(LookupKey("", kMaxSequence), &entry));
}

TEST(Memtable, TakesKeysOfAMebibyteAndLargeValues) {
  Ref<Memtable> memtable = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  const std::string large(size_t{40} << 20, 'v');
  memtable->Add(1, EntryKind::kPut, "large first", large);
  for (int i = 0; i < 100; ++i) {
    const std::string key = std::string(1 << 20, 'k') + std::to_string(i);
    memtable->Add(2, EntryKind::kPut, key, "small");
    Memtable::Entry entry;
    ASSERT_TRUE(memtable->Get(LookupKey(key, 2), &entry));
    ASSERT_EQ(entry.value, "small");
  }
  Memtable::Entry entry;
  ASSERT_TRUE(memtable->Get(LookupKey("large first", 9), &entry));
  EXPECT_TRUE(entry.value == large);
  EXPECT_GT(memtable->memory_bytes(), large.size() + (size_t{100} << 20));
}

// The header of an entry has the size of a short value, but not of a long one.
TEST(Memtable, KeepsValuesOfEachSize) {
  constexpr uint64_t kSizes = 600;
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  Random random(TestSeed());
  const std::string bytes = RandomBytes(random, 2 * kSizes, 256);
  const auto key = [&](size_t n) {
    return std::string_view(bytes).substr(0, n);
  };
  // In a batch the value follows the key, as it does here without a gap.
  const auto value = [&](size_t n, size_t gap) {
    return std::string_view(bytes).substr(n + gap, n);
  };
  for (const size_t gap : {0, 1}) {
    for (size_t n = 0; n < kSizes; ++n) {
      memtable->Add(1 + gap, EntryKind::kPut, key(n), value(n, gap));
    }
    for (size_t n = 0; n < kSizes; ++n) {
      Memtable::Entry entry;
      ASSERT_TRUE(memtable->Get(LookupKey(key(n), 1 + gap), &entry)) << n;
      ASSERT_EQ(entry.value, value(n, gap)) << n;
    }
  }
}

TEST(Memtable, ARangeDeleteIsATombstoneOfOlderEntries) {
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  memtable->Add(10, EntryKind::kPut, "b", "old");
  memtable->AddRangeDelete({.keys = {"a", "c"}, .sequence = 20});
  memtable->Add(30, EntryKind::kPut, "b", "new");
  Memtable::Entry entry;
  ASSERT_TRUE(memtable->Get(LookupKey("b", 19), &entry));
  EXPECT_EQ(entry.value, "old");
  ASSERT_TRUE(memtable->Get(LookupKey("b", 20), &entry));
  EXPECT_EQ(entry.kind, EntryKind::kDelete);
  EXPECT_EQ(entry.sequence, 20u);
  ASSERT_TRUE(memtable->Get(LookupKey("b", 30), &entry));
  EXPECT_EQ(entry.value, "new");
  // A key without an entry may have one in an older source.
  ASSERT_TRUE(memtable->Get(LookupKey("a", 20), &entry));
  EXPECT_EQ(entry.kind, EntryKind::kDelete);
  EXPECT_FALSE(memtable->Get(LookupKey("a", 19), &entry));
  EXPECT_FALSE(memtable->Get(LookupKey("c", 30), &entry));
}

std::shared_ptr<MemtableMemory> NewMemory() {
  return std::make_shared<MemtableMemory>(MemtableMemory::Sizes(), nullptr);
}

void ExpectMultiGetIsGet(const Memtable& memtable,
                         const std::vector<std::string>& names,
                         SequenceNumber sequence) {
  std::vector<LookupKey> keys;
  std::vector<const LookupKey*> pointers;
  keys.reserve(names.size());
  pointers.reserve(names.size());
  for (const std::string& name : names) {
    pointers.push_back(&keys.emplace_back(name, sequence));
  }
  std::array<Memtable::Entry, Memtable::kMaxKeys> entries;
  const uint64_t found = memtable.MultiGet(pointers, entries.data());
  ASSERT_EQ(found >> keys.size(), 0u);
  for (size_t i = 0; i < keys.size(); ++i) {
    Memtable::Entry entry;
    ASSERT_EQ((found >> i & 1) != 0, memtable.Get(keys[i], &entry)) << i;
    ASSERT_EQ(entries[i].kind, entry.kind);
    ASSERT_EQ(entries[i].sequence, entry.sequence);
    ASSERT_EQ(entries[i].value, entry.value);
  }
}

TEST(Memtable, MultiGetFindsWhatGetFinds) {
  constexpr uint64_t kEntries = 3000;
  constexpr size_t kFullBytes = size_t{1} << 20;  // So it gets a filter.
  Random random(TestSeed());
  for (const MemtableRep rep : {MemtableRep::kTree, MemtableRep::kSkipList}) {
    for (const KeyShape& shape : KeyShapes()) {
      SCOPED_TRACE(shape.name);
      const Ref<Memtable> memtable = Memtable::Create(
          KeyOrder(BytewiseComparator()), 1, NewMemory(), rep, kFullBytes);
      std::vector<std::string> added;
      for (uint64_t i = 1; i <= kEntries; ++i) {
        const std::string& key = added.emplace_back(shape.key(random, i));
        if (i % 50 == 1) {
          std::vector<std::string> names(
              random.Uniform(Memtable::kMaxKeys + 1));
          for (std::string& name : names) {
            name = added[random.Uniform(i)] + (random.OneIn(3) ? "?" : "");
          }
          ASSERT_NO_FATAL_FAILURE(
              ExpectMultiGetIsGet(*memtable, names, i - random.Uniform(i) / 4));
        }
        if (i > kEntries / 2 && random.OneIn(20)) {
          memtable->AddRangeDelete({.keys = {key, key + "z"}, .sequence = i});
        } else {
          memtable->Add(i,
                        random.OneIn(5) ? EntryKind::kDelete : EntryKind::kPut,
                        key, std::to_string(i));
        }
      }
    }
  }
}

TEST(Memtable, MultiGetFindsARangeDeleteThoughTheFilterLacksTheKey) {
  const Ref<Memtable> memtable =
      Memtable::Create(KeyOrder(BytewiseComparator()), 1, NewMemory(),
                       MemtableRep::kTree, /*full_bytes=*/size_t{1} << 20);
  for (uint64_t i = 1; i <= 1000; ++i) {
    memtable->Add(i, EntryKind::kPut, std::to_string(i), std::string(100, 'v'));
  }
  memtable->AddRangeDelete({.keys = {"a", "c"}, .sequence = 1001});
  ExpectMultiGetIsGet(*memtable, {"a", "b", "c"}, 1001);
}

TEST(Memtable, ARangeDeleteIsNoEntry) {
  const Ref<Memtable> memtable =
      NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  memtable->AddRangeDelete({.keys = {"b", "a"}, .sequence = 4});
  memtable->AddRangeDelete({.keys = {"a", "a"}, .sequence = 5});
  EXPECT_TRUE(memtable->empty()) << "these ranges have no keys";
  const size_t bytes = memtable->memory_bytes();
  memtable->AddRangeDelete({.keys = {"a", "c"}, .sequence = 6});
  EXPECT_FALSE(memtable->empty()) << "a flush must write it";
  EXPECT_EQ(memtable->entries(), 0u);
  EXPECT_EQ(memtable->largest_sequence(), 6u);
  EXPECT_GT(memtable->memory_bytes(), bytes);
  const auto it = memtable->NewIterator();
  it->SeekToFirst();
  EXPECT_FALSE(it->Valid());
}

TEST(Memtable, ReportsWhatItHolds) {
  Ref<Memtable> memtable = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  EXPECT_LT(memtable->memory_bytes(), 16u << 10);
  Random random(1);
  uint64_t held = 0;
  for (uint64_t i = 1; i <= 100000; ++i) {
    memtable->Add(i, EntryKind::kPut, RandomBytes(random, 16, 256),
                  std::string(100, 'v'));
    held += 116;
  }
  EXPECT_GT(memtable->memory_bytes(), held);
  EXPECT_LT(memtable->memory_bytes(), held * 2);
}

// The versions of the first key of a leaf go to the end of the full leaf before
// it.
TEST(Memtable, AHotKeyAfterAnAscendingRunNeedsNoLeafForEachVersion) {
  for (int hot = 130; hot < 136; ++hot) {
    const Ref<Memtable> memtable =
        NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
    SequenceNumber sequence = 0;
    for (int i = 100; i < 200; ++i)
      memtable->Add(++sequence, EntryKind::kPut, std::to_string(i), "");
    constexpr size_t kVersions = 20'000;
    for (size_t i = 0; i < kVersions; ++i)
      memtable->Add(++sequence, EntryKind::kPut, std::to_string(hot), "");
    EXPECT_LT(memtable->memory_bytes() / kVersions, 100u) << hot;
  }
}

TEST(Memtable, AnIteratorKeepsItAlive) {
  Ref<Memtable> memtable = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  memtable->Add(1, EntryKind::kPut, "a", "1");
  auto it = memtable->NewIterator();
  memtable.reset();
  it->SeekToFirst();
  ASSERT_TRUE(it->Valid());
  EXPECT_EQ(it->value(), "1");
}

// Adds one entry and tells where its value lies.
const char* PlaceOfFirst(Memtable& memtable) {
  EXPECT_TRUE(memtable.empty());
  memtable.Add(1, EntryKind::kPut, "a", "1");
  Memtable::Entry entry;
  EXPECT_TRUE(memtable.Get(LookupKey("a", 1), &entry));
  return entry.value.data();
}

TEST(Memtable, ASuccessorTakesUpTheMemoryOfOneThatHasGone) {
  Ref<Memtable> first = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1,
                                        /*keep_bytes=*/1 << 20);
  const char* place = PlaceOfFirst(*first);
  Ref<Memtable> second = first->Successor(2);
  EXPECT_EQ(second->log_number(), 2u);
  EXPECT_NE(PlaceOfFirst(*second), place);
  // Who reads it keeps it from going.
  auto reader = first->NewIterator();
  first.reset();
  Ref<Memtable> third = second->Successor(3);
  EXPECT_NE(PlaceOfFirst(*third), place);
  reader->SeekToFirst();
  ASSERT_TRUE(reader->Valid());
  EXPECT_EQ(reader->value(), "1");
  reader.reset();
  // Given back to the system, it would go to who asks next.
  Ref<Memtable> stranger = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1);
  EXPECT_NE(PlaceOfFirst(*stranger), place);
  EXPECT_EQ(PlaceOfFirst(*third->Successor(4)), place);
}

TEST(Memtable, ASmallOneLeavesTheKeptMemoryToALargeOne) {
  const auto memory = std::make_shared<MemtableMemory>(
      MemtableMemory::Sizes{.kept = size_t{4} << 20}, nullptr);
  const KeyOrder order(BytewiseComparator());
  Ref<Memtable> large = Memtable::Create(order, 1, memory);
  for (uint64_t i = 1; i <= 40; ++i) {
    large->Add(i, EntryKind::kPut, std::to_string(i),
               std::string(size_t{64} << 10, 'v'));
  }
  large.reset();

  Ref<Memtable> small = Memtable::Create(order, 2, memory);
  small->Add(1, EntryKind::kPut, "a", "1");
  EXPECT_GE(memory->chunks()->kept_bytes(), size_t{1} << 20)
      << "it does not use it";
  small.reset();
  EXPECT_GE(memory->chunks()->kept_bytes(), size_t{1} << 20)
      << "nor does its own memory replace it";
}

// The i-th key, in an order in which neighbours come at any time, several
// versions of some.
std::string ScrambledKey(uint64_t i) {
  const uint64_t n = i * 0x9e3779b97f4a7c15u >> 40;
  return Format("user%08d", n % 20000);
}

void ReadWhileWriting(const Memtable& memtable, const KeyOrder& order,
                      const std::atomic<uint64_t>& visible, uint64_t entries,
                      uint64_t seed) {
  Random random(seed);
  for (uint64_t now = 0; now < entries;) {
    now = visible.load(std::memory_order_acquire);
    if (now == 0) continue;
    for (int i = 0; i < 500; ++i) {
      now = visible.load(std::memory_order_acquire);
      const uint64_t n = 1 + random.Uniform(now);
      const std::string key = ScrambledKey(n);
      Memtable::Entry entry;
      ASSERT_TRUE(memtable.Get(LookupKey(key, n), &entry)) << key << "@" << n;
      ASSERT_EQ(entry.sequence, n);
      ASSERT_EQ(entry.value, key);
    }
    if (!random.OneIn(20) && now < entries) continue;
    const bool forward = random.OneIn(2);
    auto it = memtable.NewIterator();
    uint64_t seen = 0;
    InternalKey last;
    for (forward ? it->SeekToFirst() : it->SeekToLast(); it->Valid();
         forward ? it->Next() : it->Prev()) {
      if (!last.user_key.empty()) {
        const int way = order.Compare(last.view(), it->key());
        ASSERT_TRUE(forward ? way < 0 : way > 0) << DebugString(it->key());
      }
      last = InternalKey(it->key());
      if (it->key().sequence() <= now) ++seen;
    }
    ASSERT_EQ(seen, now);  // Each entry that was visible when it began.
  }
}

TEST(Memtable, ReadersSeeAllThatWasAddedBeforeWhileOneWrites) {
  constexpr uint64_t kEntries = 60000;
  const uint64_t seed = TestSeed();
  SCOPED_TRACE("LISSOM_SEED=" + std::to_string(seed));
  const KeyOrder order(BytewiseComparator());
  Ref<Memtable> memtable = NewLoneMemtable(order, 1);
  std::atomic<uint64_t> visible{0};
  std::vector<std::thread> readers;
  readers.reserve(3);
  for (uint64_t i = 0; i < 3; ++i) {
    readers.emplace_back([&, i] {
      ReadWhileWriting(*memtable, order, visible, kEntries, seed + i);
    });
  }
  for (uint64_t i = 1; i <= kEntries; ++i) {
    const std::string key = ScrambledKey(i);
    memtable->Add(i, EntryKind::kPut, key, key);
    visible.store(i, std::memory_order_release);
  }
  for (std::thread& reader : readers) reader.join();
}

}  // namespace
}  // namespace lissom::memtable_test
