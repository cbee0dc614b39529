// The public iterator over Views that a test makes: what it shows at a
// sequence, forwards, backwards and turning anywhere, and when it releases its
// View. Errors are tested in db_iterator_errors_test, random walks in
// db_iterator_walk_test, and Views of a whole database in
// tests/engine/model_test.cc.
#include "db/read/db_iterator.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/read/db_iterator_world.h"
#include "tests/db/read/view_world.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::db_iterator_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

ReadOptions Bounds(std::optional<std::string> lower,
                   std::optional<std::string> upper) {
  ReadOptions options;
  options.iterate_lower_bound = std::move(lower);
  options.iterate_upper_bound = std::move(upper);
  return options;
}

TEST_F(DbIteratorTest, ShowsNothingOfNothing) {
  EXPECT_THAT(All(), IsEmpty());
  world_.AddMemtable({});
  EXPECT_THAT(All(), IsEmpty());
  auto it = NewIterator();
  EXPECT_EQ(Shown(*it), "end");
  it->Seek("");
  EXPECT_EQ(Shown(*it), "end");
  it->SeekForPrev("z");
  EXPECT_EQ(Shown(*it), "end");
}

TEST_F(DbIteratorTest, MergesMemtablesAndTables) {
  AddOneOfEach();
  EXPECT_EQ(All(20), one_of_each_);
}

TEST_F(DbIteratorTest, IsNowhereBeforeItsFirstSeek) {
  AddOneOfEach();
  EXPECT_EQ(Shown(*NewIterator()), "end");
}

TEST_F(DbIteratorTest, TurnsAroundOnEveryEntry) {
  AddOneOfEach();
  auto it = NewIterator(20);
  constexpr uint32_t kMoves = 7;
  const int size = static_cast<int>(one_of_each_.size());
  for (int start = 0; start < size; ++start) {
    // Every sequence of moves: bit i says which way move i goes.
    for (uint32_t ways = 0; ways < (2u << kMoves); ++ways) {
      const std::string key =
          one_of_each_[static_cast<size_t>(start)].substr(0, 1);
      // The last bit says how to get there.
      (ways >> kMoves) != 0 ? it->Seek(key) : it->SeekForPrev(key);
      int at = start;
      for (uint32_t move = 0; move < kMoves; ++move) {
        const bool forward = (ways >> move & 1) != 0;
        forward ? it->Next() : it->Prev();
        at += forward ? 1 : -1;
        if (at < 0 || at == size) {
          ASSERT_EQ(Shown(*it), "end") << key << " " << ways << " " << move;
          break;
        }
        ASSERT_EQ(Shown(*it), one_of_each_[static_cast<size_t>(at)])
            << key << " " << ways << " " << move;
      }
    }
  }
}

TEST_F(DbIteratorTest, SeeksToTheNeighbourOfAKeyThatIsNotThere) {
  world_.AddTables(1, {Put("b", 1, "1"), Put("d", 2, "2")});
  world_.AddMemtable({Put("f", 3, "3")});
  struct Case {
    const char* target;
    const char* next;
    const char* previous;
  };
  for (const Case& c : {Case{"", "b=1", "end"}, Case{"a", "b=1", "end"},
                        Case{"b", "b=1", "b=1"}, Case{"bb", "d=2", "b=1"},
                        Case{"c", "d=2", "b=1"}, Case{"d", "d=2", "d=2"},
                        Case{"e", "f=3", "d=2"}, Case{"f", "f=3", "f=3"},
                        Case{"g", "end", "f=3"}}) {
    SCOPED_TRACE(c.target);
    auto it = NewIterator();
    it->Seek(c.target);
    EXPECT_EQ(Shown(*it), c.next);
    it->SeekForPrev(c.target);
    EXPECT_EQ(Shown(*it), c.previous);
  }
}

TEST_F(DbIteratorTest, SeeksToItsOwnKeyAndValue) {
  world_.AddTables(1, {Put("k/aaaa1", 1, "k/aaaa3"), Put("k/aaaa2", 2, "2"),
                       Put("k/aaaa3", 3, "k/aaaa1"), Put("k/b", 4, "4")});
  ReadOptions options;
  options.fill_cache = false;  // A block goes when the iterator leaves it.
  auto it = NewIterator(kMaxSequence, options);
  for (const bool backward : {false, true}) {
    SCOPED_TRACE(backward);
    backward ? it->SeekForPrev("k/aaaa3") : it->Seek("k/aaaa3");
    it->Seek(it->key());
    EXPECT_EQ(Shown(*it), "k/aaaa3=k/aaaa1");
    it->SeekForPrev(it->key());
    EXPECT_EQ(Shown(*it), "k/aaaa3=k/aaaa1");
    it->Seek(it->value());
    EXPECT_EQ(Shown(*it), "k/aaaa1=k/aaaa3");
    it->SeekForPrev(it->value());
    EXPECT_EQ(Shown(*it), "k/aaaa3=k/aaaa1");
  }
}

TEST_F(DbIteratorTest, SeeksPastADeletedKey) {
  world_.AddTables(1, {Put("a", 1, "1"), Put("b", 2, "2"), Put("c", 3, "3")});
  world_.AddMemtable({Tombstone("b", 4)});
  auto it = NewIterator();
  it->Seek("b");
  EXPECT_EQ(Shown(*it), "c=3");
  it->SeekForPrev("b");
  EXPECT_EQ(Shown(*it), "a=1");
}

TEST_F(DbIteratorTest, ATombstoneHidesWhatIsOlderAndNotWhatIsNewer) {
  world_.AddTables(2, {Put("a", 1, "1"), Put("b", 1, "1"), Put("c", 1, "1")});
  world_.AddTables(0, {Tombstone("a", 2), Tombstone("b", 2), Tombstone("c", 2),
                       Tombstone("never there", 2)});
  world_.AddMemtable({Put("b", 3, "3")});
  EXPECT_THAT(All(1), ElementsAre("a=1", "b=1", "c=1"));
  EXPECT_THAT(All(2), IsEmpty());
  EXPECT_THAT(All(3), ElementsAre("b=3"));
}

TEST_F(DbIteratorTest, ShowsNothingYoungerThanItsSequence) {
  world_.AddMemtable({Put("a", 5, "5"), Put("b", 3, "3"), Put("c", 9, "9")});
  EXPECT_THAT(All(2), IsEmpty());
  EXPECT_THAT(All(3), ElementsAre("b=3"));
  EXPECT_THAT(All(5), ElementsAre("a=5", "b=3"));
  EXPECT_THAT(All(9), ElementsAre("a=5", "b=3", "c=9"));
}

TEST_F(DbIteratorTest, AnEmptyKeyIsAKey) {
  world_.AddTables(1, {Put("", 1, "1"), Put("a", 2, "2")});
  EXPECT_THAT(All(), ElementsAre("=1", "a=2"));
  auto it = NewIterator();
  it->SeekForPrev("");
  EXPECT_EQ(Shown(*it), "=1");
}

TEST_F(DbIteratorTest, KeepsWithinItsBounds) {
  world_.AddTables(2, PutsOf("a", 1, 12));
  world_.AddTables(1, {Put("b", 13, "1"), Put("c", 14, "2")});
  world_.AddMemtable({Put("d", 15, "3"), Put("e", 16, "4")});
  const std::optional<std::string> none;
  EXPECT_THAT(All(20, Bounds("b", none)),
              ElementsAre("b=1", "c=2", "d=3", "e=4"));
  EXPECT_THAT(All(20, Bounds("bb", "d")), ElementsAre("c=2"));
  EXPECT_THAT(All(20, Bounds(none, "c")), ElementsAre("a=12", "b=1"));
  EXPECT_THAT(All(20, Bounds("", "b")), ElementsAre("a=12"));
  EXPECT_THAT(All(20, Bounds("e", "z")), ElementsAre("e=4"));
  EXPECT_THAT(All(20, Bounds("e", none)), ElementsAre("e=4"));
  EXPECT_THAT(All(20, Bounds("0", "1")), IsEmpty());
  EXPECT_THAT(All(20, Bounds("x", "z")), IsEmpty());
}

TEST_F(DbIteratorTest, EqualCrossedAndEmptyBoundsLeaveNothing) {
  AddOneOfEach();
  for (const ReadOptions& options :
       {Bounds("c", "c"), Bounds("d", "b"), Bounds("", ""),
        Bounds(std::nullopt, ""), Bounds("c", "")}) {
    EXPECT_THAT(All(20, options), IsEmpty());
    auto it = NewIterator(20, options);
    for (const char* target : {"", "a", "b", "c", "d", "z"}) {
      it->Seek(target);
      EXPECT_EQ(Shown(*it), "end");
      it->SeekForPrev(target);
      EXPECT_EQ(Shown(*it), "end");
    }
  }
}

TEST_F(DbIteratorTest, TablesOutsideTheBoundsAreNotOpened) {
  world_.AddTables(0, {Put("a", 11, "1"), Put("b", 12, "2")});
  world_.AddTables(0, {Put("p", 13, "3"), Put("q", 14, "4")});
  for (const char* keys : {"ac", "gi", "rt"}) {
    world_.AddTables(2, {Put(std::string(1, keys[0]), 1, "x"),
                         Put(std::string(1, keys[1]), 2, "y")});
  }
  // All but the one in the middle are gone, so opening one fails.
  for (const int level : {0, 2}) {
    for (const auto& table : world_.level(level)) {
      if (table->meta().smallest.user_key == "g") continue;
      const std::string path = TableFileName("/db", table->meta().number);
      ASSERT_OK(world_.tables().disk().RemoveFile(path, {}));
    }
  }
  EXPECT_THAT(All(20, Bounds("d", "p")), ElementsAre("g=x", "i=y"));
  EXPECT_THAT(All(20, Bounds("i", "j")), ElementsAre("i=y"));
  EXPECT_THAT(All(20, Bounds("d", "g")), IsEmpty());
  for (const ReadOptions& options :
       {Bounds("d", "pp"), Bounds("b", "d"), Bounds("h", "s")}) {
    const auto it = NewIterator(20, options);
    for (it->SeekToFirst(); it->Valid();) it->Next();
    EXPECT_TRUE(absl::IsDataLoss(it->status())) << it->status();
  }
}

TEST_F(DbIteratorTest, ASeekOutsideTheBoundsGoesToTheNearerEnd) {
  AddOneOfEach();
  auto it = NewIterator(20, Bounds("c", "f"));
  it->Seek("a");
  EXPECT_EQ(Shown(*it), "c=C");
  it->Seek("f");
  EXPECT_EQ(Shown(*it), "end");
  it->SeekForPrev("b");
  EXPECT_EQ(Shown(*it), "end");
  it->SeekForPrev("f");
  EXPECT_EQ(Shown(*it), "e=E");
  it->SeekForPrev("z");
  EXPECT_EQ(Shown(*it), "e=E");
}

// Around the number of versions that are stepped over before a seek: `count`
// versions of b, of which each is the newest visible one in turn.
TEST_F(DbIteratorTest, PassesAnyNumberOfVersionsOfAKey) {
  for (SequenceNumber count = 1; count <= 24; ++count) {
    for (const bool in_table : {false, true}) {
      ViewWorld world;
      std::vector<TestEntry> entries = PutsOf("b", 2, count + 1);
      entries.push_back(Put("a", 1, "1"));
      entries.push_back(Put("c", 1, "1"));
      if (in_table) {
        world.AddTables(3, entries);
      } else {
        world.AddMemtable(entries);
      }
      for (SequenceNumber visible = 0; visible <= count + 2; ++visible) {
        SCOPED_TRACE(absl::StrCat(count, " versions, read at ", visible));
        Entries expected;
        if (visible >= 1) expected = {"a=1", "c=1"};
        if (visible >= 2) {
          expected.insert(expected.begin() + 1,
                          absl::StrCat("b=", std::min(visible, count + 1)));
        }
        auto it = NewDbIterator(core_,
                                [&]() -> absl::StatusOr<ReadPoint> {
                                  return ReadPoint{world.NewView(), visible};
                                },
                                {});
        ASSERT_EQ(Forward(*it), expected);
        ASSERT_EQ(Backward(*it), expected);
        if (visible < 2) continue;
        // Off the key, in the direction it was not reached in.
        it->Seek("b");
        ASSERT_EQ(Shown(*it), expected[1]);
        it->Prev();
        ASSERT_EQ(Shown(*it), "a=1");
        it->SeekForPrev("b");
        ASSERT_EQ(Shown(*it), expected[1]);
        it->Next();
        ASSERT_EQ(Shown(*it), "c=1");
      }
    }
  }
}

TEST_F(DbIteratorTest, PassesAnyNumberOfVersionsOfADeletedKey) {
  for (SequenceNumber count = 1; count <= 24; ++count) {
    ViewWorld world;
    std::vector<TestEntry> entries = PutsOf("b", 2, count + 1);
    entries.push_back(Put("a", 1, "1"));
    entries.push_back(Put("c", 1, "1"));
    world.AddTables(1, entries);
    world.AddMemtable({Tombstone("b", count + 2)});
    auto it = NewDbIterator(core_,
                            [&]() -> absl::StatusOr<ReadPoint> {
                              return ReadPoint{world.NewView(), count + 2};
                            },
                            {});
    ASSERT_THAT(Forward(*it), ElementsAre("a=1", "c=1")) << count;
    ASSERT_THAT(Backward(*it), ElementsAre("a=1", "c=1")) << count;
  }
}

// 2000 versions fill hundreds of blocks; a search that seeks reads a few.
TEST_F(DbIteratorTest, LeavesAKeyWithManyVersionsBySeeking) {
  std::vector<TestEntry> entries = {Put("a", 1, "1"), Put("c", 1, "1")};
  for (SequenceNumber s = 2; s <= 2001; ++s) {
    entries.push_back(Put("b", s, std::string(1000, 'v')));
  }
  world_.AddTables(1, entries);
  ReadOptions options;
  options.fill_cache = false;
  for (const SequenceNumber visible : {1, 1000, 2001}) {
    auto it = NewIterator(visible, options);
    world_.tables().failing().FailAt(40, /*sticky=*/true);
    const size_t shown = visible == 1 ? 2 : 3;
    EXPECT_EQ(Forward(*it).size(), shown);
    EXPECT_OK(it->status()) << visible;
    EXPECT_EQ(Backward(*it).size(), shown);
    EXPECT_OK(it->status()) << visible;
  }
}

// The 10,000 keys from k10000 on, at sequence 1.
std::vector<TestEntry> ManyPuts() {
  std::vector<TestEntry> entries;
  entries.reserve(10'000);
  for (int i = 0; i < 10'000; ++i) {
    entries.push_back(Put(absl::StrCat("k", 10'000 + i), 1, "old"));
  }
  return entries;
}

TEST_F(DbIteratorTest, PassesAnyNumberOfKeysUnderARangeDelete) {
  world_.AddTables(6, ManyPuts(), /*target_bytes=*/20'000);
  world_.AddTables(0, {Put("a", 2, "A"), Put("k15000", 2, "old")});
  ReadOptions options;
  options.max_skipped_entries = 100;
  const auto expect_few_skips = [&](const Entries& expected) {
    EXPECT_EQ(All(kMaxSequence, options), expected);
    EXPECT_EQ(All(2).size(), 10'001u) << "older readers see all keys";
  };
  // In a table, in a memtable, and beside a newer entry.
  world_.AddTables(0, {RangeDeletion("k", "k19998", 5), Put("k2", 6, "new")});
  expect_few_skips({"a=A", "k19998=old", "k19999=old", "k2=new"});
  world_.AddMemtable({RangeDeletion("k", "k19999", 7)});
  expect_few_skips({"a=A", "k19999=old", "k2=new"});
  world_.AddMemtable({RangeDeletion("k", "l", 8), Put("k12345", 9, "new")});
  expect_few_skips({"a=A", "k12345=new"});
}

// A range delete for each of these keys except the last one, at sequences up to
// 10,008. Then one of other keys, at 30,000.
std::vector<TestEntry> ManyRangeDeletes() {
  std::vector<TestEntry> ranges;
  ranges.reserve(10'000);
  for (int i = 0; i < 9'999; ++i) {
    ranges.push_back(RangeDeletion(absl::StrCat("k", 10'000 + i),
                                   absl::StrCat("k", 10'001 + i),
                                   10 + static_cast<SequenceNumber>(i)));
  }
  ranges.push_back(RangeDeletion("x", "y", 30'000));
  return ranges;
}

TEST_F(DbIteratorTest, PassesNeighbouringRangeDeletesTogether) {
  world_.AddTables(6, ManyPuts());
  world_.AddTables(1, ManyRangeDeletes());
  ReadOptions options;
  options.max_skipped_entries = 100;
  for (const SequenceNumber sequence : {SequenceNumber{20'000}, kMaxSequence}) {
    EXPECT_THAT(All(sequence, options), ElementsAre("k19999=old"));
  }
}

// If an older snapshot needs deleted keys, they may be in the same table as
// their range deletes. Then the iterator cannot skip them, and must not search
// for the end of their range again and again.
TEST_F(DbIteratorTest, VisitsFewRangeDeletesForEachDeletedKey) {
  std::vector<TestEntry> changes = ManyPuts();
  for (TestEntry& range : ManyRangeDeletes()) {
    changes.push_back(std::move(range));
  }
  world_.AddTables(1, changes);
  uint64_t visits = 0;
#ifdef LISSOM_CHECKS
  SyncPoints::Set("RangeDeletes:VisitPiece", [&] { ++visits; });
#endif
  EXPECT_THAT(All(20'000), ElementsAre("k19999=old"));
#ifdef LISSOM_CHECKS
  SyncPoints::ClearAll();
#endif
  EXPECT_LT(visits, 10'000u);
}

TEST_F(DbIteratorTest, RefreshMovesOnToThePresent) {
  world_.AddMemtable({Put("a", 1, "1")});
  auto it = NewIterator();
  world_.AddMemtable({Put("a", 2, "2"), Put("b", 3, "3")});
  EXPECT_THAT(Forward(*it), ElementsAre("a=1"));
  it->SeekToFirst();
  ASSERT_OK(it->Refresh());
  EXPECT_FALSE(it->Valid());
  EXPECT_THAT(Forward(*it), ElementsAre("a=2", "b=3"));
}

TEST_F(DbIteratorTest, KeepsItsViewUntilItIsGone) {
  auto world = std::make_unique<ViewWorld>();
  world->AddTables(1, {Put("a", 1, "1")});
  world->AddMemtable({Put("b", 2, "2")});
  std::weak_ptr<const Version> version;
  int released = 0;
  core_->released = [&](bool ends) {
    EXPECT_TRUE(ends);
    ++released;
    EXPECT_TRUE(version.expired()) << "released before it had let go";
  };
  auto it =
      NewDbIterator(core_,
                    [&]() -> absl::StatusOr<ReadPoint> {
                      auto fresh = world->NewVersion();
                      version = fresh;
                      return ReadPoint{world->ViewOf(std::move(fresh)), 9};
                    },
                    {});
  world.reset();
  EXPECT_FALSE(version.expired());
  EXPECT_THAT(Forward(*it), ElementsAre("a=1", "b=2"));
  EXPECT_EQ(released, 0);
  it.reset();
  EXPECT_EQ(released, 1);
}

TEST_F(DbIteratorTest, TellsWhenARefreshHasLetGoOfTheOldView) {
  std::vector<std::weak_ptr<const Version>> versions;
  std::vector<bool> old_is_gone;
  core_->released = [&](bool ends) {
    if (!ends) old_is_gone.push_back(versions.front().expired());
  };
  const auto it =
      NewDbIterator(core_,
                    [&]() -> absl::StatusOr<ReadPoint> {
                      auto fresh = world_.NewVersion();
                      versions.emplace_back(fresh);
                      return ReadPoint{world_.ViewOf(std::move(fresh)), 9};
                    },
                    {});
  EXPECT_OK(it->Refresh());
  EXPECT_THAT(old_is_gone, ElementsAre(true));
}

TEST_F(DbIteratorTest, TellsNobodyThatItIsGoneOnceTheDatabaseIsClosed) {
  int released = 0;
  core_->released = [&](bool) { ++released; };
  auto it = NewIterator();
  core_->mark.Close();
  it.reset();
  EXPECT_EQ(released, 0);
}

TEST_F(DbIteratorTest, SurvivesAThrowFromWhoeverRemovesFiles) {
  core_->released = [](bool) { throw std::runtime_error("no memory"); };
  NewIterator();  // And drops it.
}

}  // namespace
}  // namespace lissom::db_iterator_test
