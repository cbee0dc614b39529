// The list under a memtable: cursors and finds against a std::map, cursors that
// stand in the list while it grows, and readers beside a writer. What a
// memtable makes of it is left to memtable_test.
#include <algorithm>
#include <atomic>
#include <barrier>
#include <map>
#include <memory>
#include <new>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "db/memtable/entry_list.h"
#include "gtest/gtest.h"
#include "tests/db/memtable/entry_list_checker.h"
#include "tests/db/memtable/key_shapes.h"
#include "tests/support/latch.h"
#include "tests/support/test_env.h"
#include "util/memory/arena.h"
#include "util/random.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom::entry_tree_test {
namespace {

std::vector<std::shared_ptr<const Comparator>> Orders() {
  return {BytewiseComparator(), ReverseBytewiseComparator(),
          std::make_shared<Headless>(), std::make_shared<ByLength>()};
}

// Every test runs with each index.
class EntryListTest : public testing::TestWithParam<MemtableRep> {};

INSTANTIATE_TEST_SUITE_P(Rep, EntryListTest,
                         testing::Values(MemtableRep::kTree,
                                         MemtableRep::kSkipList),
                         [](const auto& info) {
                           return info.param == MemtableRep::kTree ? "Tree"
                                                                   : "SkipList";
                         });

// A list, its arena, and the map that it must be.
class Grove {
 public:
  Grove(std::shared_ptr<const Comparator> comparator, MemtableRep rep)
      : order_(std::move(comparator)),
        list_(order_, arena_, rep),
        model_(Before{order_}) {}

  void Insert(const std::string& key, SequenceNumber sequence) {
    InsertWritten(Write(key, sequence));
  }
  // The two halves of it: an entry in the arena, and its place in the list.
  Arena::Ref Write(const std::string& key, SequenceNumber sequence) {
    return StoredEntry::Write(arena_,
                              {key, PackTrailer(sequence, EntryKind::kPut)},
                              absl::StrCat(sequence));
  }
  void InsertWritten(Arena::Ref ref) {
    list_.Insert(ref);
    const auto* entry =
        reinterpret_cast<const StoredEntry*>(arena_.Resolve(ref));
    model_.emplace(InternalKey(entry->key()), std::string(entry->value()));
  }

  size_t used_bytes() const { return arena_.used_bytes(); }

  // Takes the memory that the arena has yet to give: all chunks, untouched, and
  // of the one in use at most so many times 8 bytes. Returns how many it took.
  uint64_t Starve(uint64_t pieces) {
    try {
      while (true) arena_.Allocate(size_t{5} << 20);
    } catch (const std::bad_alloc&) {
    }
    uint64_t taken = 0;
    try {
      for (; taken < pieces; ++taken) arena_.Allocate(8);
    } catch (const std::bad_alloc&) {
    }
    return taken;
  }

  struct Before {
    KeyOrder order;
    bool operator()(const InternalKey& a, const InternalKey& b) const {
      return order.Compare(a.view(), b.view()) < 0;
    }
  };
  using Model = std::map<InternalKey, std::string, Before>;

  const KeyOrder& order() const { return order_; }
  const EntryList& list() const { return list_; }
  const Model& model() const { return model_; }

 private:
  const KeyOrder order_;
  Arena arena_;
  EntryList list_;
  Model model_;
};

void ExpectAt(const EntryList::Cursor& cursor, const Grove& grove,
              Grove::Model::const_iterator at) {
  ASSERT_EQ(cursor.entry() != nullptr, at != grove.model().end());
  if (cursor.entry() == nullptr) return;
  ASSERT_EQ(InternalKey(cursor.entry()->key()), at->first);
  ASSERT_EQ(cursor.entry()->value(), at->second);
}

void ExpectFinds(const Grove& grove, const InternalKey& target) {
  const Grove::Model& model = grove.model();
  const auto after = model.lower_bound(target);
  const auto before = [&](Grove::Model::const_iterator at) {
    return at == model.begin() ? model.end() : std::prev(at);
  };
  const StoredEntry* found = grove.list().FindVersion(target.view());
  const bool there =
      after != model.end() && after->first.user_key == target.user_key;
  ASSERT_EQ(found != nullptr, there) << DebugString(target.view());
  if (there) {
    ASSERT_EQ(InternalKey(found->key()), after->first);
  }
  EntryList::Cursor cursor(grove.list());
  cursor.Seek(target.view());
  ASSERT_NO_FATAL_FAILURE(ExpectAt(cursor, grove, after));
  if (cursor.entry() != nullptr) {
    EntryList::Cursor copy = cursor;
    cursor.Prev();
    ASSERT_NO_FATAL_FAILURE(ExpectAt(cursor, grove, before(after)));
    ASSERT_NO_FATAL_FAILURE(ExpectAt(copy, grove, after));
    copy.Next();
    ASSERT_NO_FATAL_FAILURE(ExpectAt(copy, grove, std::next(after)));
  }
  const auto not_after = before(model.upper_bound(target));
  cursor.SeekForPrev(target.view());
  ASSERT_NO_FATAL_FAILURE(ExpectAt(cursor, grove, not_after));
  if (cursor.entry() != nullptr) {
    cursor.Next();
    ASSERT_NO_FATAL_FAILURE(ExpectAt(cursor, grove, std::next(not_after)));
  }
}

void ExpectWalks(const Grove& grove) {
  ASSERT_TRUE(EntryListChecker(grove.list()).Check());
  const Grove::Model& model = grove.model();
  EntryList::Cursor cursor(grove.list());
  cursor.SeekToFirst();
  for (auto at = model.begin(); at != model.end(); ++at) {
    ASSERT_NO_FATAL_FAILURE(ExpectAt(cursor, grove, at));
    cursor.Next();
  }
  ASSERT_EQ(cursor.entry(), nullptr);
  cursor.SeekToLast();
  for (auto at = model.end(); at != model.begin();) {
    ASSERT_NO_FATAL_FAILURE(ExpectAt(cursor, grove, --at));
    cursor.Prev();
  }
  ASSERT_EQ(cursor.entry(), nullptr);
}

TEST_P(EntryListTest, WithoutEntriesIsNowhere) {
  for (const auto& order : Orders()) {
    const Grove grove(order, GetParam());
    EXPECT_TRUE(EntryListChecker(grove.list()).Check());
    EXPECT_EQ(grove.list().FindVersion({"", SeekTrailer(kMaxSequence)}),
              nullptr);
    EntryList::Cursor cursor(grove.list());
    EXPECT_EQ(cursor.entry(), nullptr);
    cursor.SeekToFirst();
    EXPECT_EQ(cursor.entry(), nullptr);
    cursor.SeekToLast();
    EXPECT_EQ(cursor.entry(), nullptr);
    cursor.Seek({"", SeekTrailer(kMaxSequence)});
    EXPECT_EQ(cursor.entry(), nullptr);
    cursor.SeekForPrev({"z", 0});
    EXPECT_EQ(cursor.entry(), nullptr);
  }
}

TEST_P(EntryListTest, TheEmptyKeyIsAKey) {
  for (const auto& order : Orders()) {
    Grove grove(order, GetParam());
    grove.Insert("", 1);
    grove.Insert(std::string(1, '\0'), 2);
    grove.Insert("", 3);
    ExpectWalks(grove);
    ExpectFinds(grove, InternalKey("", SeekTrailer(kMaxSequence)));
    ExpectFinds(grove, InternalKey("", SeekTrailer(2)));
    ExpectFinds(grove, InternalKey("", SeekTrailer(0)));
  }
}

// Sizes at which leaves and the level above them fill up and split.
TEST_P(EntryListTest, IsAMapAtEverySizeUpToSeveralSplits) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    Grove grove(BytewiseComparator(), GetParam());
    Random random(seed);
    SCOPED_TRACE(absl::StrCat(shape.name, ", LISSOM_SEED=", seed));
    for (uint64_t i = 1; i <= 200; ++i) {
      grove.Insert(shape.key(random, i), i);
      ASSERT_NO_FATAL_FAILURE(ExpectWalks(grove));
    }
  }
}

TEST_P(EntryListTest, IsAMapInEveryOrderAndShape) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    for (const auto& order : Orders()) {
      Grove grove(order, GetParam());
      Random random(seed);
      SCOPED_TRACE(absl::StrCat(shape.name, " by ", std::string(order->Name()),
                                ", LISSOM_SEED=", seed));
      const uint64_t entries = Scaled(4000, 500);
      for (uint64_t i = 1; i <= entries; ++i) {
        grove.Insert(shape.key(random, i), i);
        ASSERT_NO_FATAL_FAILURE(ExpectFinds(
            grove,
            InternalKey(shape.key(random, 1 + random.Uniform(i + 9)),
                        random.OneIn(2) ? SeekTrailer(random.Uniform(i + 2))
                                        : PackTrailer(1 + random.Uniform(i),
                                                      EntryKind::kPut))));
      }
      ASSERT_NO_FATAL_FAILURE(ExpectWalks(grove));
    }
  }
}

TEST_P(EntryListTest, KeepsItsInvariantsAsItGrowsLarge) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    for (const auto& order : Orders()) {
      Random random(seed);
      SCOPED_TRACE(absl::StrCat(shape.name, " by ", std::string(order->Name()),
                                ", LISSOM_SEED=", seed));
      Arena arena;
      EntryList list(KeyOrder(order), arena, GetParam());
      const uint64_t entries = Scaled(10000, 1000);
      for (uint64_t i = 1; i <= entries; ++i) {
        list.Insert(StoredEntry::Write(
            arena, {shape.key(random, i), PackTrailer(i, EntryKind::kPut)},
            ""));
        if (i % 1999 == 0) {
          ASSERT_TRUE(EntryListChecker(list).Check());
        }
      }
      ASSERT_TRUE(EntryListChecker(list).Check());
    }
  }
}

// Nodes on the edges leave out a prefix that only the keys so far have. Keys
// with less and less of it come on both sides, and each is searched for first.
TEST_P(EntryListTest, TakesKeysWithoutThePrefixOfAllEarlierOnes) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  const std::string prefix = "mmmmmmmmmmmm";
  for (const auto& order :
       {BytewiseComparator(), ReverseBytewiseComparator()}) {
    for (const uint64_t first : {100, 700, 1100, 3000}) {
      Grove grove(order, GetParam());
      Random random(seed + first);
      SequenceNumber sequence = 0;
      while (sequence < first) {
        grove.Insert(prefix + RandomBytes(random, 3, 256), ++sequence);
      }
      for (size_t kept = prefix.size(); kept-- > 0;) {
        const std::string begin =
            prefix.substr(0, kept) + (random.OneIn(2) ? "a" : "z");
        for (uint64_t n = random.Uniform(200); n > 0; --n) {
          const std::string key = random.OneIn(20)
                                      ? prefix.substr(0, kept)
                                      : begin + RandomBytes(random, 2, 256);
          const InternalKey target(key, SeekTrailer(kMaxSequence));
          ASSERT_NO_FATAL_FAILURE(ExpectFinds(grove, target));
          grove.Insert(key, ++sequence);
          ASSERT_NO_FATAL_FAILURE(ExpectFinds(grove, target));
        }
        ASSERT_NO_FATAL_FAILURE(ExpectWalks(grove));
      }
    }
  }
}

// The insert that splits nodes of two levels at once, with too little memory
// left for all, some, or none of the nodes that it needs.
TEST_P(EntryListTest, AnInsertWithoutMemoryLeavesItAsItWas) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  constexpr size_t kNodeBytes = 512;  // As the header draws it.
  Random random(seed);
  std::vector<std::string> keys;
  {
    Grove grove(BytewiseComparator(), GetParam());
    size_t grown = 0;
    while (keys.size() < 500 || grown < 3 * kNodeBytes) {
      keys.push_back(RandomBytes(random, 16, 256));
      const Arena::Ref entry = grove.Write(keys.back(), keys.size());
      const size_t before = grove.used_bytes();
      grove.InsertWritten(entry);
      grown = grove.used_bytes() - before;
    }
  }
  uint64_t room = 0;
  uint64_t thrown = 0;
  for (size_t left = 0; left < 6 * kNodeBytes; left += kNodeBytes / 2) {
    SCOPED_TRACE(left);
    Grove grove(BytewiseComparator(), GetParam());
    for (size_t i = 0; i + 1 < keys.size(); ++i) grove.Insert(keys[i], i + 1);
    const Arena::Ref entry = grove.Write(keys.back(), keys.size());
    if (left == 0) {
      room = grove.Starve(UINT64_MAX);
    } else {
      grove.Starve(room - std::min<uint64_t>(room, left / 8));
    }
    try {
      grove.InsertWritten(entry);
    } catch (const std::bad_alloc&) {
      ++thrown;
    }
    ASSERT_NO_FATAL_FAILURE(ExpectWalks(grove));
  }
  EXPECT_GE(thrown, 3u);
}

// A walk that goes on while entries come: it sees, in strict order, every entry
// there was when it began, whatever it sees of the others.
void WalkWhileGrowing(Grove& grove, const KeyShape& shape, Random& random,
                      uint64_t* sequence, bool forward) {
  const Grove::Model there = grove.model();
  EntryList::Cursor cursor(grove.list());
  if (forward) {
    cursor.SeekToFirst();
  } else {
    cursor.SeekToLast();
  }
  uint64_t seen = 0;
  InternalKey last;
  for (bool first = true; cursor.entry() != nullptr; first = false) {
    const InternalKey key(cursor.entry()->key());
    if (!first) {
      const int way = grove.order().Compare(last.view(), key.view());
      ASSERT_TRUE(forward ? way < 0 : way > 0) << DebugString(key.view());
    }
    ASSERT_EQ(grove.model().count(key), 1u);
    seen += there.count(key);
    last = key;
    if (random.OneIn(3)) {
      for (uint64_t n = random.Uniform(5); n > 0; --n) {
        ++*sequence;
        grove.Insert(shape.key(random, *sequence), *sequence);
      }
    }
    if (forward) {
      cursor.Next();
    } else {
      cursor.Prev();
    }
    // Shapes that run ahead of the walk would never let it end.
    if (grove.model().size() > 3 * there.size() + 2000) break;
  }
  if (cursor.entry() == nullptr) {
    ASSERT_EQ(seen, there.size());
  }
}

#ifdef LISSOM_CHECKS
TEST_P(EntryListTest, FindsNoVersionThatIsTooNewForTheReader) {
  for (SequenceNumber keys = 1; keys <= 70; ++keys) {
    Grove grove(BytewiseComparator(), GetParam());
    for (SequenceNumber i = 1; i <= keys; ++i) {
      grove.Insert(absl::StrCat("k", 1000 + i), i);
    }
    SyncPoints::Set("EntryList:BeforeUpper", [&] {
      SyncPoints::ClearAll();
      grove.Insert("z", keys + 1);
    });
    EXPECT_EQ(grove.list().FindVersion({"z", SeekTrailer(keys)}), nullptr)
        << keys;
    SyncPoints::ClearAll();
  }
}

// The writer stops in the middle of every split, and a reader looks for all
// entries.
TEST_P(EntryListTest, FindsEveryEntryInTheMiddleOfASplit) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    SCOPED_TRACE(absl::StrCat(shape.name, ", LISSOM_SEED=", seed));
    Grove grove(BytewiseComparator(), GetParam());
    Random random(seed);
    uint64_t splits = 0;
    SyncPoints::Set("EntryList:BetweenHalves", [&] {
      ++splits;
      for (const auto& [key, value] : grove.model()) {
        const StoredEntry* found = grove.list().FindVersion(key.view());
        ASSERT_NE(found, nullptr) << DebugString(key.view());
        ASSERT_EQ(found->value(), value);
      }
    });
    for (uint64_t i = 1; i <= 1000; ++i) {
      grove.Insert(shape.key(random, i), i);
      ASSERT_FALSE(HasFatalFailure());
    }
    SyncPoints::ClearAll();
    EXPECT_GE(splits, 20u);
  }
}

// A new leaf is linked before the index knows it. A seek that comes to it by
// that link must not show an earlier key, which a transaction would take for a
// conflict in its range.
TEST_P(EntryListTest, ASeekInTheMiddleOfASplitDoesNotEndBeforeItsTarget) {
  Grove grove(BytewiseComparator(), GetParam());
  uint64_t splits = 0;
  SyncPoints::Set("EntryList:BetweenHalves", [&] {
    ++splits;
    EntryList::Cursor cursor(grove.list());
    cursor.Seek({"after all", SeekTrailer(1)});
    EXPECT_EQ(cursor.entry(), nullptr) << DebugString(cursor.entry()->key());
  });
  for (uint64_t i = 1; i <= 1000 && !HasFailure(); ++i) {
    grove.Insert(Format("%08d", i), i);
  }
  SyncPoints::ClearAll();
  EXPECT_GE(splits, 20u);
}

// Only a sleep lets a holder run whose priority is lower.
TEST_P(EntryListTest, AWriterSleepsWhileTheHolderOfItsLeafIsSuspended) {
  const KeyOrder order(BytewiseComparator());
  Arena arena;
  EntryList list(order, arena, GetParam());
  const auto write = [&](std::string_view key) {
    return StoredEntry::Write(arena, {key, PackTrailer(1, EntryKind::kPut)},
                              "");
  };
  const Arena::Ref first = write("b");
  const Arena::Ref second = write("a");
  Mutex shared;
  Latch locked(1);
  std::atomic<bool> has_slept{false};
  SyncPoints::Set("LetOthersRun:Sleeps", [&] { has_slept = true; });
  SyncPoints::Set("EntryList:LeafLocked", [&] {
    if (has_slept) return;
    locked.count_down();
    while (!has_slept) std::this_thread::yield();
  });
  std::thread holder([&] { list.Insert(first, &shared); });
  locked.wait();
  list.Insert(second, &shared);
  holder.join();
  SyncPoints::ClearAll();
  EXPECT_TRUE(EntryListChecker(list).Check());
  for (const std::string_view key : {"a", "b"}) {
    EXPECT_NE(list.FindVersion({key, PackTrailer(1, EntryKind::kPut)}),
              nullptr);
  }
}

// A reader stops between the reads of a tower's leaf and its links, and the
// leaf is split meanwhile.
TEST_P(EntryListTest, FindsAnEntryWhoseLeafIsSplitDuringTheSearch) {
  if (GetParam() != MemtableRep::kSkipList) GTEST_SKIP() << "has no towers";
  for (int n = 0; n < 1000; n += 7) {
    Grove grove(BytewiseComparator(), GetParam());
    // In mixed order, so that the array on top lacks some of the leaves.
    for (uint64_t i = 0; i < 1000; ++i) {
      grove.Insert(Format("%08d", i * 919 % 1000 * 100), 1);
    }
    int passes = n % 5;  // A search passes the point several times.
    const std::string key = Format("%08d", n * uint64_t{100});
    SyncPoints::Set("EntryTowers:LeafRead", [&] {
      if (passes-- > 0) return;
      SyncPoints::ClearAll();
      for (int i = 1; i < 40; ++i) {
        grove.Insert(Format("%08d", std::max(0, n * 100 - 20) + i), 2);
      }
    });
    EXPECT_NE(grove.list().FindVersion({key, SeekTrailer(1)}), nullptr) << key;
    SyncPoints::ClearAll();
  }
}
#endif

TEST_P(EntryListTest, FindsEachOfManyEntries) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    SCOPED_TRACE(absl::StrCat(shape.name, ", LISSOM_SEED=", seed));
    Arena arena;
    EntryList list(KeyOrder(BytewiseComparator()), arena, GetParam());
    std::vector<const StoredEntry*> entries;
    Random random(seed);
    while (entries.size() < Scaled(20000, 5000)) {
      const uint64_t i = entries.size() + 1;
      const Arena::Ref ref = StoredEntry::Write(
          arena, {shape.key(random, i), PackTrailer(i, EntryKind::kPut)}, "");
      entries.push_back(
          reinterpret_cast<const StoredEntry*>(arena.Resolve(ref)));
      list.Insert(ref);
    }
    for (const StoredEntry* entry : entries) {
      ASSERT_EQ(list.FindVersion(entry->key()), entry)
          << DebugString(entry->key());
    }
    ASSERT_TRUE(EntryListChecker(list).Check());
  }
}

TEST_P(EntryListTest, AWalkMissesNothingThatWasThereWhenItBegan) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    for (const auto& order : Orders()) {
      SCOPED_TRACE(absl::StrCat(shape.name, " by ", std::string(order->Name()),
                                ", LISSOM_SEED=", seed));
      Grove grove(order, GetParam());
      Random random(seed);
      uint64_t sequence = 0;
      while (sequence < 400) {
        ++sequence;
        grove.Insert(shape.key(random, sequence), sequence);
      }
      ASSERT_NO_FATAL_FAILURE(
          WalkWhileGrowing(grove, shape, random, &sequence, true));
      ASSERT_NO_FATAL_FAILURE(
          WalkWhileGrowing(grove, shape, random, &sequence, false));
      ASSERT_NO_FATAL_FAILURE(ExpectWalks(grove));
    }
  }
}

// Reads what is visible until all of it is: finds of single entries, and walks
// that must meet every entry that was visible when they began.
void ReadBeside(const EntryList& list, const KeyOrder& order,
                const std::vector<std::string>& keys,
                const std::atomic<uint64_t>& visible, uint64_t seed) {
  Random random(seed);
  for (uint64_t now = 0; now < keys.size();) {
    now = visible.load(std::memory_order_acquire);
    if (now == 0) continue;
    for (int i = 0; i < 100; ++i) {
      // The i-th entry has the sequence i + 1.
      const uint64_t n = random.Uniform(now);
      const StoredEntry* found =
          list.FindVersion({keys[n], SeekTrailer(n + 1)});
      ASSERT_NE(found, nullptr) << keys[n];
      ASSERT_EQ(TrailerSequence(found->trailer), n + 1);
      ASSERT_EQ(found->value(), keys[n]);
    }
    if (!random.OneIn(10) && now < keys.size()) continue;
    const bool forward = random.OneIn(2);
    EntryList::Cursor cursor(list);
    if (forward) {
      cursor.SeekToFirst();
    } else {
      cursor.SeekToLast();
    }
    const StoredEntry* last = nullptr;
    uint64_t seen = 0;
    while (cursor.entry() != nullptr) {
      if (last != nullptr) {
        const int way = order.Compare(last->key(), cursor.entry()->key());
        ASSERT_TRUE(forward ? way < 0 : way > 0);
      }
      last = cursor.entry();
      if (TrailerSequence(last->trailer) <= now) ++seen;
      if (forward) {
        cursor.Next();
      } else {
        cursor.Prev();
      }
    }
    ASSERT_EQ(seen, now);
  }
}

// Several threads insert the keys in rounds, as the writers of a group do. The
// entries of a round become visible when all of them are there.
void InsertInRounds(EntryList& list, Arena& arena,
                    const std::vector<std::string>& keys,
                    std::atomic<uint64_t>& visible) {
  constexpr uint64_t kThreads = 3;
  constexpr uint64_t kRound = 60;
  Mutex mu;
  std::barrier round_end(kThreads, [&]() noexcept {
    visible.store(std::min<uint64_t>(visible.load() + kRound, keys.size()),
                  std::memory_order_release);
  });
  const auto insert = [&](uint64_t thread) {
    for (uint64_t begin = 0; begin < keys.size(); begin += kRound) {
      const uint64_t end = std::min<uint64_t>(begin + kRound, keys.size());
      for (uint64_t i = begin + thread; i < end; i += kThreads) {
        Arena::Ref entry;
        {
          MutexLock lock(mu);
          entry = StoredEntry::Write(
              arena, {keys[i], PackTrailer(i + 1, EntryKind::kPut)}, keys[i]);
        }
        list.Insert(entry, &mu);
      }
      round_end.arrive_and_wait();
    }
  };
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (uint64_t t = 0; t < kThreads; ++t) threads.emplace_back(insert, t);
  for (std::thread& thread : threads) thread.join();
}

// Inserts keys of each shape in each order by `insert`, which sets how many of
// them are visible, while another thread reads.
void InsertBesideAReader(
    MemtableRep rep,
    absl::FunctionRef<void(EntryList&, Arena&, const std::vector<std::string>&,
                           std::atomic<uint64_t>&)>
        insert) {
  const uint64_t seed = TestSeed();
  for (const KeyShape& shape : KeyShapes()) {
    for (const auto& comparator : Orders()) {
      SCOPED_TRACE(absl::StrCat(shape.name, " by ",
                                std::string(comparator->Name()),
                                ", LISSOM_SEED=", seed));
      Random random(seed);
      std::vector<std::string> keys;
      const uint64_t entries = Scaled(3000, 300);
      for (uint64_t i = 1; i <= entries; ++i) {
        keys.push_back(shape.key(random, i));
      }
      const KeyOrder order(comparator);
      Arena arena;
      EntryList list(order, arena, rep);
      std::atomic<uint64_t> visible{0};
      std::thread reader(
          [&] { ReadBeside(list, order, keys, visible, seed + 1); });
      insert(list, arena, keys, visible);
      reader.join();
      ASSERT_FALSE(testing::Test::HasFailure());
      ASSERT_TRUE(EntryListChecker(list).Check());
    }
  }
}

TEST_P(EntryListTest, SeveralWritersBesideAReaderLoseNothingInAnyShape) {
  InsertBesideAReader(GetParam(), InsertInRounds);
}

TEST_P(EntryListTest, ReadersBesideAWriterMissNothingInAnyShape) {
  InsertBesideAReader(GetParam(), [](EntryList& list, Arena& arena,
                                     const std::vector<std::string>& keys,
                                     std::atomic<uint64_t>& visible) {
    for (uint64_t i = 0; i < keys.size(); ++i) {
      list.Insert(StoredEntry::Write(
          arena, {keys[i], PackTrailer(i + 1, EntryKind::kPut)}, keys[i]));
      visible.store(i + 1, std::memory_order_release);
    }
  });
}

}  // namespace
}  // namespace lissom::entry_tree_test
