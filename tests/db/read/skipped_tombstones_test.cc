// Iterators count the tombstones that they step over, and ask for a flush or a
// compaction when that has cost more than it would.
#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/read/db_iterator.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/read/view_world.h"
#include "tests/support/lone_memtable.h"

namespace lissom::skipped_tombstones_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SkippedTombstones : public testing::Test {
 protected:
  static constexpr int kKeys = 640;

  // Every key lies in level 4 and is deleted at 10, in level 0; "z" stays.
  void SetUp() override {
    std::vector<TestEntry> puts, tombstones;
    for (int i = 0; i < kKeys; ++i) {
      const std::string key = absl::StrCat("key", 1000 + i);
      puts.push_back(Put(key, 1, "old"));
      tombstones.push_back(Tombstone(key, 10));
    }
    puts.push_back(Put("z", 1, "Z"));
    world_.AddTables(4, puts);
    world_.AddTables(0, tombstones);
    world_.AddTables(0, {Put("z", 20, "young")});
    world_.AddMemtable({Put("zz", 30, "younger")});
    version_ = world_.NewVersion();
    core_->reads_are_slow = [this](uint64_t log) { told_.push_back(log); };
  }
  std::unique_ptr<Iterator> Over(Ref<const View> view, SequenceNumber sequence,
                                 const ReadOptions& options = {}) const {
    return NewDbIterator(
        core_,
        [view = std::move(view), sequence]() -> absl::StatusOr<ReadPoint> {
          return ReadPoint{view, sequence};
        },
        options);
  }
  uint64_t SkippedIn(int level, size_t index) const {
    return version_->level(level)[index]->skipped_tombstones();
  }

  ViewWorld world_;
  const std::shared_ptr<IteratorCore> core_ =
      std::make_shared<IteratorCore>(world_.order());
  std::shared_ptr<const Version> version_;
  std::vector<uint64_t> told_;  // Log numbers.
};

TEST_F(SkippedTombstones, AreCountedInTheTableThatHoldsThem) {
  const auto it = Over(world_.ViewOf(version_), 25);
  it->SeekToFirst();
  EXPECT_EQ(Shown(*it), "z=young");
  EXPECT_EQ(SkippedIn(0, 1), kKeys);
  it->SeekForPrev("y");
  EXPECT_EQ(Shown(*it), "end");
  EXPECT_EQ(SkippedIn(0, 1), 2 * kKeys);
  EXPECT_EQ(SkippedIn(0, 0), 0u);
  EXPECT_EQ(SkippedIn(4, 0), 0u);
  EXPECT_THAT(told_, IsEmpty());
}

// The iterator leaves such a memtable out, also when it gets entries later.
TEST_F(SkippedTombstones, AreCountedInTheRightTableBehindAnEmptyMemtable) {
  const Ref<Memtable> active = NewLoneMemtable(world_.order(), 1);
  const auto it = Over(
      MakeRef<const View>(std::vector<Ref<const Memtable>>{active}, version_),
      25);
  active->Add(26, EntryKind::kPut, "a", "too new");
  it->SeekToFirst();
  EXPECT_EQ(Shown(*it), "z=young");
  EXPECT_EQ(SkippedIn(0, 1), kKeys);
  EXPECT_EQ(SkippedIn(0, 0), 0u);
}

TEST_F(SkippedTombstones, AreNotCountedIfTheReadPointIsOlder) {
  const auto it = Over(world_.ViewOf(version_), 5);
  EXPECT_EQ(Forward(*it).size(), kKeys + 1u);
  EXPECT_EQ(Backward(*it).size(), kKeys + 1u);
  EXPECT_EQ(SkippedIn(0, 1), 0u);
}

TEST_F(SkippedTombstones, AreNotCountedUnderARangeDeleteThatIsIgnored) {
  const Ref<Memtable> active = NewLoneMemtable(world_.order(), 1);
  active->AddRangeDelete({{"a", "z"}, 21});
  const auto it = Over(
      MakeRef<const View>(std::vector<Ref<const Memtable>>{active}, version_),
      25, {.ignore_range_deletes = true});
  it->SeekToFirst();
  EXPECT_EQ(Shown(*it), "z=young");
  EXPECT_EQ(SkippedIn(0, 1), 0u);
}

// A damaged manifest says less of the last table than that has.
TEST_F(SkippedTombstones, BehindTheEndOfTheirLevelAreNotCounted) {
  std::vector<TestEntry> tombstones;
  tombstones.reserve(kKeys);
  for (int i = 0; i < kKeys; ++i) {
    tombstones.push_back(Tombstone(absl::StrCat("key", 1000 + i), 10));
  }
  const auto table = world_.tables().Make(tombstones, world_.options());
  TableMetadata meta = table->meta();
  meta.largest = meta.smallest;
  std::array<Version::Level, Version::kLevels> levels;
  levels[1].push_back(world_.tables().Open(meta));
  const auto damaged =
      std::make_shared<Version>(world_.order(), std::move(levels));
  // The second View is one of a column family that is not written to.
  for (const Ref<const View>& view :
       {world_.ViewOf(damaged),
        MakeRef<const View>(std::vector<Ref<const Memtable>>(), damaged)}) {
    const auto it = Over(view, 25);
    it->SeekToFirst();
    it->status().IgnoreError();
  }
  EXPECT_LT(damaged->level(1)[0]->skipped_tombstones(), kKeys + 0u);
  EXPECT_THAT(told_, IsEmpty());
}

TEST_F(SkippedTombstones, CallForACompactionWhenItCostsLessThanReads) {
  const auto it = Over(world_.ViewOf(version_), 25);
  const uint64_t worth = TimeOfMerging(kKeys, 0);
  for (uint64_t n = kKeys; n < worth; n += kKeys) it->SeekToFirst();
  EXPECT_THAT(told_, IsEmpty());
  it->SeekToFirst();
  EXPECT_THAT(told_, ElementsAre(0));
  // While the count doubles, they call again after each 12.5% at most.
  for (uint64_t n = 0; n < worth; n += kKeys) it->SeekToFirst();
  EXPECT_EQ(told_, std::vector<uint64_t>(9, 0));
}

TEST_F(SkippedTombstones, OfTheNewestMemtableCallForAFlush) {
  const auto view_of = [&](uint64_t log_number) {
    const Ref<Memtable> memtable = NewLoneMemtable(world_.order(), log_number);
    for (int i = 0; i < kKeys; ++i) {
      memtable->Add(40 + static_cast<SequenceNumber>(i), EntryKind::kDelete,
                    absl::StrCat("key", 1000 + i), "");
    }
    return MakeRef<const View>(
        std::vector<Ref<const Memtable>>{memtable,
                                         MemtableOf(world_.order(), {})},
        version_);
  };
  const auto step_over = [&](Iterator& it) {
    for (int n = 0; n < 200'000; n += kKeys) it.SeekToFirst();
  };
  const auto it = Over(view_of(7), kMaxSequence);
  step_over(*it);
  EXPECT_THAT(told_, ElementsAre(7));
  step_over(*Over(view_of(9), kMaxSequence));
  EXPECT_THAT(told_, ElementsAre(7, 9));
  // What an iterator keeps that was flushed long ago does not count.
  step_over(*it);
  EXPECT_THAT(told_, ElementsAre(7, 9));
  EXPECT_EQ(SkippedIn(0, 1), 0u);
}

}  // namespace
}  // namespace lissom::skipped_tombstones_test
