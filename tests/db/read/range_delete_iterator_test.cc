// Which entries are marked as removed, and which ones are left out. Random
// histories are tested in db_iterator_walk_test.
#include "db/read/range_delete_iterator.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/version/level_iterator.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "table/merging_iterator.h"
#include "tests/db/read/view_world.h"
#include "tests/support/expect_ok.h"

namespace lissom::range_delete_iterator_test {
namespace {

using ::testing::ElementsAre;

// An iterator over the present state of a world, for a reader at `sequence`.
class Scan {
 public:
  explicit Scan(const ViewWorld& world, SequenceNumber sequence = kMaxSequence)
      : view_(world.NewView()), again_(world.NewView()) {
    const KeyOrder& order = world.order();
    std::vector<std::unique_ptr<InternalIterator>> sources;
    for (const ViewSource& source : SourcesOf(*view_, {})) {
      sources.push_back(source.memtable != nullptr
                            ? source.memtable->NewIterator()
                            : NewLevelIterator(order, source.tables, {}));
    }
    it_ = NewRangeDeleteIterator(
        NewMergingIterator(order, std::move(sources)),
        ViewRangeDeletes(order, SourcesOf(*again_, {}), sequence, {}));
  }

  InternalIterator& it() { return *it_; }

  // "a@1", or "a@1 removed", of the current entry and those after it.
  Entries Rest(bool forward) {
    Entries shown;
    for (; it_->Valid(); forward ? it_->Next() : it_->Prev()) {
      const InternalKeyView key = it_->key();
      shown.push_back(absl::StrCat(
          std::string(key.user_key), "@", key.sequence(),
          key.kind() == EntryKind::kRangeDelete ? " removed" : ""));
    }
    return shown;
  }
  Entries All(bool forward) {
    forward ? it_->SeekToFirst() : it_->SeekToLast();
    return Rest(forward);
  }

 private:
  const Ref<const View> view_;
  // The same state. Its tables are opened again, so that this can fail alone.
  const Ref<const View> again_;
  std::unique_ptr<InternalIterator> it_;
};

// Without those that are removed.
Entries Kept(Entries shown) {
  std::erase_if(shown, [](const std::string& entry) {
    return entry.find("removed") != std::string::npos;
  });
  return shown;
}

TEST(RangeDeleteIterator, MarksWhatIsRemovedForItsReader) {
  ViewWorld world;
  world.AddTables(1, {Put("a", 1, ""), Put("b", 2, ""), Put("d", 3, "")});
  world.AddMemtable({Put("d", 9, ""), RangeDeletion("b", "e", 10),
                     Put("c", 11, ""), Put("e", 5, "")});
  Scan all(world);
  EXPECT_THAT(all.All(/*forward=*/true),
              ElementsAre("a@1", "b@2 removed", "c@11", "d@9 removed",
                          "d@3 removed", "e@5"));
  EXPECT_THAT(all.All(/*forward=*/false),
              ElementsAre("e@5", "d@3 removed", "d@9 removed", "c@11",
                          "b@2 removed", "a@1"));
  all.it().Seek({"d", SeekTrailer(8)});
  EXPECT_THAT(all.Rest(/*forward=*/true), ElementsAre("d@3 removed", "e@5"));
  all.it().SeekForPrev({"b", kBeforeAllVersions});
  EXPECT_THAT(all.Rest(/*forward=*/false), ElementsAre("a@1"));
  EXPECT_THAT(Scan(world, 9).All(/*forward=*/true),
              ElementsAre("a@1", "b@2", "c@11", "d@9", "d@3", "e@5"));
}

// --- Many neighbours --------------------------------------------------------

constexpr SequenceNumber kMany = 1000;

// "a", many keys from "k" on, and "z".
std::vector<TestEntry> ManyPuts() {
  std::vector<TestEntry> puts = {Put("a", 1, ""), Put("z", 1, "")};
  for (SequenceNumber s = 2; s <= kMany; ++s) {
    puts.push_back(Put(absl::StrCat("k", 1000 + s), s, ""));
  }
  return puts;
}
// Removes the keys from "k" on.
TestEntry RemovesMany() { return RangeDeletion("k", "l", kMany + 1); }

// Checks views with ManyPuts and then `changes`, which are in the same source
// or in others.
void ForEachPlace(const std::vector<TestEntry>& changes,
                  void (*check)(const ViewWorld& world)) {
  ViewWorld apart, above, memtable, table;
  apart.AddTables(4, ManyPuts());
  for (const TestEntry& change : changes) apart.AddMemtable({change});
  above.AddTables(4, ManyPuts());
  above.AddMemtable(changes);
  std::vector<TestEntry> all = ManyPuts();
  all.insert(all.end(), changes.begin(), changes.end());
  memtable.AddMemtable(all);
  table.AddTables(1, all);
  const std::pair<const char*, const ViewWorld*> places[] = {
      {"a memtable for each change", &apart},
      {"a memtable for the changes", &above},
      {"one memtable", &memtable},
      {"one table", &table}};
  for (const auto& [place, world] : places) {
    SCOPED_TRACE(place);
    check(*world);
  }
}

TEST(RangeDeleteIterator, LeavesOutMostOfManyNeighbours) {
  ForEachPlace({RemovesMany()}, [](const ViewWorld& world) {
    for (const bool forward : {true, false}) {
      const Entries shown = Scan(world).All(forward);
      EXPECT_LT(shown.size(), 20u);
      EXPECT_EQ(Kept(shown),
                forward ? Entries({"a@1", "z@1"}) : Entries({"z@1", "a@1"}));
    }
  });
}

TEST(RangeDeleteIterator, LeavesOutNoNewerEntryAmongThem) {
  ForEachPlace({RemovesMany(), Put("k1500", kMany + 2, "")},
               [](const ViewWorld& world) {
                 EXPECT_THAT(Kept(Scan(world).All(/*forward=*/true)),
                             ElementsAre("a@1", "k1500@1002", "z@1"));
                 EXPECT_THAT(Kept(Scan(world).All(/*forward=*/false)),
                             ElementsAre("z@1", "k1500@1002", "a@1"));
               });
}

TEST(RangeDeleteIterator, MayTurnAnywhereAmongThem) {
  ForEachPlace({RemovesMany()}, [](const ViewWorld& world) {
    Scan scan(world);
    InternalIterator& it = scan.it();
    for (const bool forward : {true, false}) {
      const size_t places = scan.All(forward).size();
      EXPECT_GT(places, 5u);
      for (size_t moves = 1; moves < places; ++moves) {
        forward ? it.SeekToFirst() : it.SeekToLast();
        for (size_t i = 0; i < moves; ++i) forward ? it.Next() : it.Prev();
        forward ? it.Prev() : it.Next();
        EXPECT_THAT(Kept(scan.Rest(!forward)),
                    ElementsAre(forward ? "a@1" : "z@1"))
            << "after " << moves << " moves";
      }
    }
  });
}

// --- Errors -----------------------------------------------------------------

TEST(RangeDeleteIterator, EndsWithAnErrorWhateverCannotBeRead) {
  ViewWorld world;
  world.AddTables(
      1, {Put("a", 1, ""), Put("c", 2, ""), RangeDeletion("b", "d", 10)});
  FailingFileSystem& files = world.tables().failing();
  bool failed = true;
  for (uint64_t n = 0; failed; ++n) {
    Scan scan(world);
    files.FailAt(n, /*sticky=*/true);
    scan.All(/*forward=*/true);
    failed = files.failed();
    EXPECT_EQ(scan.it().status().code(),
              failed ? absl::StatusCode::kInternal : absl::StatusCode::kOk)
        << n;
    files.FailAt(UINT64_MAX, false);
    EXPECT_THAT(scan.All(/*forward=*/true), ElementsAre("a@1", "c@2 removed"))
        << "the next seek tries again";
    EXPECT_OK(scan.it().status());
  }
}

}  // namespace
}  // namespace lissom::range_delete_iterator_test
