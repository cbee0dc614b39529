// What a compaction makes of a small tree, and which plans it refuses.
// compaction_job_random_test has random trees, parts and faults.
#include "db/compaction/compaction_job.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "db/compaction/fit_plan.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "tests/db/compaction/compaction_job_world.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/counting_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::compaction_job_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(CompactionJob, MergesTheVersionsOfAKey) {
  level(0) = {world_.Make({Put("a", 9, "new"), Tombstone("b", 8)}, options_),
              world_.Make({Put("a", 5, "mid"), Put("c", 4, "C")}, options_)};
  level(6) = {world_.Make({Put("a", 1, "old"), Put("b", 2, "B")}, options_, 6)};
  const auto result = Run(PlanOf(0, 6, level(0)), {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->counts.entries_in, 6u);
  EXPECT_EQ(result->counts.shadowed, 3u);
  EXPECT_EQ(result->counts.obsolete_tombstones, 1u);
  EXPECT_EQ(result->edit.removed.size(), 3u);
  Apply(result->edit);
  EXPECT_THAT(level(0), IsEmpty());
  EXPECT_THAT(world_.Read(level(6)),
              ElementsAre(Put("a", 9, "new"), Put("c", 4, "C")));
}

// An input begins where the last step has ended, and every entry is counted
// once.
TEST_F(CompactionJob, GoesInSteps) {
  level(0) = {world_.Make(
      {Put("a", 9, "new"), Tombstone("m", 8), Put("z", 7, "new")}, options_)};
  level(6) = {world_.Make({Put("a", 1, "old"), Put("c", 2, "C")}, options_, 6),
              world_.Make({Put("m", 3, "old"), Put("n", 4, "N")}, options_, 6)};
  CompactionPlan plan = PlanOf(0, 6, level(0));
  plan.budget = 1;
  const CompactionPlan first = FirstStep(plan);
  auto result = Run(first, {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->edit.removed.size(), 2u);
  Apply(result->edit);
  EXPECT_THAT(world_.Read(level(0)),
              ElementsAre(Tombstone("m", 8), Put("z", 7, "new")));
  TableMetadata rest = level(0)[0]->meta();
  EXPECT_EQ(rest.entries, 2u);
  DropStep(plan, *result->end, Shape());
  const CompactionPlan last = FirstStep(plan);
  ++rest.entries;
  level(0) = {world_.Open(rest)};
  EXPECT_EQ(Run(PlanOf(0, 6, level(0)), {10}).status().code(),
            absl::StatusCode::kInternal);
  result = Run(last, {10});
  ASSERT_OK(result);
  Apply(result->edit);
  EXPECT_THAT(level(0), IsEmpty());
  EXPECT_THAT(world_.Read(level(6)),
              ElementsAre(Put("a", 9, "new"), Put("c", 2, "C"),
                          Put("n", 4, "N"), Put("z", 7, "new")));
}

// The table was trimmed, and its range delete ends after its last entry.
TEST_F(CompactionJob, AStepMayLeaveOnlyARangeDelete) {
  const TablePtr whole =
      world_.Make({Put("a", 9, "new"), RangeDeletion("b", "z", 8)}, options_);
  level(0) = {whole};
  level(6) = {world_.Make({Put("c", 2, "C")}, options_, 6),
              world_.Make({Put("m", 3, "M")}, options_, 6)};
  CompactionPlan plan = PlanOf(0, 6, level(0));
  plan.budget = 1;
  const auto result = Run(FirstStep(plan), {10});
  ASSERT_OK(result);
  TableMetadata rest = result->edit.added.back().table;
  ASSERT_GT(rest.compacted_bytes, 1u);
  --rest.compacted_bytes;
  rest.trimmed_bytes = 1;
  EXPECT_THAT(world_.Read({world_.Open(rest)}),
              ElementsAre(RangeDeletion("m", "z", 8)));
}

// A long chain of operands is read twice. Its values are loaded late.
TEST_F(CompactionJob, AStepCountsNoOperandTwice) {
  options_.merge_operator = MergeOperator::Max();
  std::vector<TestEntry> old = {Put("c", 1, "C")};
  for (SequenceNumber s = 2; s <= 6; ++s) {
    old.push_back(
        Operand("b", s, std::string(size_t{1} << 20, s == 3 ? 'w' : 'v')));
  }
  level(0) = {world_.Make({Put("a", 9, "A"), Put("z", 8, "Z")}, options_)};
  level(6) = {world_.Make(old, options_, 6),
              world_.Make({Put("m", 7, "M")}, options_, 6)};
  CompactionPlan plan = PlanOf(0, 6, level(0));
  plan.budget = 1;
  const auto result = Run(FirstStep(plan), {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->edit.added.back().table.entries, 1u);
  const std::vector<TestEntry> expected = {
      Put("a", 9, "A"), Put("b", 6, old[2].value), Put("c", 1, "C")};
  EXPECT_TRUE(SortedOutput(*result) == expected);
}

// Merges load large values late; those of the output level are counted, too.
TEST_F(CompactionJob, AStepKeepsLargeValues) {
  const std::string above(300'000, 'n'), below(400'000, 'o');
  level(0) = {world_.Make({Put("a", 9, above), Put("z", 8, "new")}, options_)};
  level(6) = {world_.Make({Put("b", 1, below)}, options_, 6),
              world_.Make({Put("m", 2, below)}, options_, 6)};
  CompactionPlan plan = PlanOf(0, 6, level(0));
  plan.budget = 1;
  const CompactionPlan first = FirstStep(plan);
  ASSERT_TRUE(first.end.has_value());
  auto result = Run(first, {10});
  ASSERT_OK(result);
  Apply(result->edit);
  DropStep(plan, *result->end, Shape());
  result = Run(FirstStep(plan), {10});
  ASSERT_OK(result);
  Apply(result->edit);
  EXPECT_EQ(world_.Read(level(6)),
            (std::vector<TestEntry>{Put("a", 9, above), Put("b", 1, below),
                                    Put("m", 2, below), Put("z", 8, "new")}));
}

TEST_F(CompactionJob, AStepLosesNoEntryUnseen) {
  level(0) = {world_.Make({Put("a", 9, "new"), Put("z", 7, "new")}, options_)};
  level(6) = {world_.Make({Put("a", 1, "old")}, options_, 6),
              world_.Make({Put("m", 3, "old")}, options_, 6)};
  TableMetadata meta = level(6)[0]->meta();
  ++meta.entries;
  level(6)[0] = world_.Open(meta);
  CompactionPlan plan = PlanOf(0, 6, level(0));
  plan.budget = 1;
  EXPECT_EQ(Run(FirstStep(plan), {10}).status().code(),
            absl::StatusCode::kInternal);
}

TEST_F(CompactionJob, KeepsATombstoneAboveADeeperTable) {
  level(4) = {world_.Make({Tombstone("b", 8), Tombstone("x", 7)}, options_)};
  level(6) = {world_.Make({Put("a", 1, ""), Put("c", 2, "")}, options_)};
  const auto result = Run(PlanOf(4, 5, level(4)), {10});
  ASSERT_OK(result);
  Apply(result->edit);
  EXPECT_THAT(world_.Read(level(5)), ElementsAre(Tombstone("b", 8)));
}

struct RemovesAll final : CompactionFilter, CompactionFilterFactory {
  Decision Filter(std::string_view, std::string_view, std::string*) override {
    return Decision::kRemove;
  }
  std::unique_ptr<CompactionFilter> Create(const Context&) override {
    return std::make_unique<RemovesAll>();
  }
};

TEST_F(CompactionJob, FiltersNoEntryOfWhichAStepMayHaveLeftACopy) {
  options_.compaction_filter_factory = std::make_shared<RemovesAll>();
  level(6) = {world_.Make({Put("a", 8, "v"), Put("c", 2, "v")}, options_)};
  for (const int start : {0, 4}) {
    level(start) = {
        world_.Make({Put("a", 8, "v"), Put("b", 9, "v")}, options_)};
    const auto result = Run(PlanOf(start, 5, level(start)), {10});
    ASSERT_OK(result);
    EXPECT_THAT(SortedOutput(*result),
                ElementsAre(Put("a", 8, "v"), Tombstone("b", 9)));
    level(start).clear();
  }
}

TEST_F(CompactionJob, FiltersNoCopyWhoseSequenceAStepHasRaised) {
  options_.compaction_filter_factory = std::make_shared<RemovesAll>();
  level(5) = {world_.Make(
      {Put("a", 8, "v"), Put("b", 8, "v"), Put("c", 8, "v")}, options_)};
  for (const int above : {0, 4}) {
    level(above) = {
        world_.Make({Put("a", 3, "v"), Put("c", 9, "new")}, options_)};
    const auto result = Run(PlanOf(5, 6, level(5)), {10});
    ASSERT_OK(result);
    EXPECT_THAT(SortedOutput(*result), ElementsAre(Put("a", 8, "v")));
    level(above).clear();
  }
}

// For a CompactRange of "a" or "z" this would be the last compaction.
TEST_F(CompactionJob, FiltersOldEntriesBesideANewerTableBelow) {
  options_.compaction_filter_factory = std::make_shared<RemovesAll>();
  level(0) = {world_.Make({Put("b", 9, "v")}, options_)};
  level(5) = {world_.Make({Put("a", 1, "v"), Put("z", 2, "v")}, options_)};
  level(6) = {world_.Make({Put("m", 5, "v")}, options_)};
  const auto result = Run(PlanOf(0, 5, level(0)), {10});
  ASSERT_OK(result);
  EXPECT_THAT(SortedOutput(*result), IsEmpty());
}

TEST_F(CompactionJob, OfObsoleteTombstonesAloneMakesNoTable) {
  level(0) = {world_.Make({Tombstone("a", 8), Tombstone("b", 7)}, options_)};
  const auto result = Run(PlanOf(0, 6, level(0)), {10});
  ASSERT_OK(result);
  EXPECT_THAT(result->edit.added, IsEmpty());
  EXPECT_EQ(result->edit.removed.size(), 1u);
}

TEST_F(CompactionJob, KeepsARangeDeleteAboveADeeperTable) {
  level(4) = {world_.Make({Put("b", 5, "old"), RangeDeletion("a", "e", 8),
                           RangeDeletion("x", "z", 9)},
                          options_)};
  level(6) = {world_.Make({Put("c", 1, "C")}, options_, 6)};
  auto result = Run(PlanOf(4, 5, level(4)), {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->counts.shadowed, 1u);
  Apply(result->edit);
  // There is nothing below the other one. The tombstone stands for entries.
  EXPECT_THAT(world_.Read(level(5)),
              ElementsAre(Tombstone("a", 8), RangeDeletion("a", "e", 8)));
  result = Run(PlanOf(5, 6, level(5)), {10});
  ASSERT_OK(result);
  EXPECT_THAT(result->edit.added, IsEmpty());
  EXPECT_EQ(result->edit.removed.size(), 2u);
}

TEST_F(CompactionJob, KeepsARangeDeleteForSnapshots) {
  level(5) = {world_.Make({RangeDeletion("a", "e", 8)}, options_)};
  level(6) = {world_.Make({Put("b", 1, "B"), Put("x", 2, "X")}, options_, 6)};
  const auto result = Run(PlanOf(5, 6, level(5)), {5, 10});
  ASSERT_OK(result);
  Apply(result->edit);
  const std::vector<std::vector<TestEntry>> left = {world_.Read(level(6))};
  EXPECT_EQ(ReadAt(left, "b", 5), "B");
  EXPECT_EQ(ReadAt(left, "b", 10), std::nullopt);
  EXPECT_EQ(ReadAt(left, "x", 10), "X");
}

TEST_F(CompactionJob, OpensFewTablesAtOnceToReadTheirRangeDeletes) {
  const auto files =
      std::make_shared<CountingFileSystem>(world_.source().file_system);
  const auto source = std::make_shared<TableSource>(world_.source());
  source->file_system = files;
  source->open_tables =
      std::make_shared<OpenTables>(OpenTableLimits{.tables = 10});
  for (int i = 100; i < 200; ++i) {
    const std::string key = absl::StrCat(i);
    const auto table = world_.Make(
        {Put(key, 1, "v"), RangeDeletion(key + "a", key + "b", 2)}, options_);
    level(5).push_back(std::make_shared<TableFile>(source, table->meta()));
  }
  const auto result = Run(PlanOf(5, 6, level(5)), {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->counts.entries_out, 100u);
  EXPECT_LE(files->most_open(), 12);
}

// `n` small range deletes, with the sequences from `first` on.
std::vector<TestEntry> SmallRanges(uint64_t n, SequenceNumber first,
                                   const std::string& suffix = "") {
  std::vector<TestEntry> changes;
  changes.reserve(n);
  for (uint64_t i = 0; i < n; ++i) {
    const std::string key = absl::StrCat(100'000 + i, suffix);
    changes.push_back(RangeDeletion(key, key + "~", first + i));
  }
  return changes;
}

TEST_F(CompactionJob, NeedsNoMoreMemoryForMoreRangeDeletes) {
  const auto memory_for = [&](uint64_t n) {
    level(5) = {world_.Make(SmallRanges(n, 2), options_)};
    level(6) = {world_.Make({Put("100500", 1, "old")}, options_, 6)};
    const size_t before = AllocatedBytes();
    size_t most = before;
    cancelled_ = [&] {
      most = std::max(most, AllocatedBytes());
      return false;
    };
    const auto result = Run(PlanOf(5, 6, level(5)), {n + 2});
    EXPECT_THAT(result.value().edit.added, IsEmpty());
    cancelled_ = nullptr;
    // The window that is read ahead ends with the file, or at its own limit.
    return most - before -
           std::min<uint64_t>(most - before, level(5)[0]->meta().size);
  };
  const size_t of_few = memory_for(1000);
  EXPECT_LE(memory_for(10'000), of_few + 50'000);
}

TEST_F(CompactionJob, TablesGrowWithSnapshotsPlusRangeDeletes) {
  const auto bytes_for = [&](uint64_t wide, uint64_t small) {
    std::vector<TestEntry> changes;
    std::vector<SequenceNumber> snapshots = {0};
    for (SequenceNumber s = 1; s <= wide; ++s) {
      changes.push_back(RangeDeletion("0", "9", s));
      snapshots.push_back(s);
    }
    snapshots.push_back(wide + small);
    level(5) = {world_.Make(SmallRanges(small, wide + 1), options_)};
    level(6) = {world_.Make(changes, options_, 6)};
    return Run(PlanOf(5, 6, level(5)), snapshots).value().counts.bytes_written;
  };
  EXPECT_LT(bytes_for(100, 500), 40u * (100 + 500));
  EXPECT_LT(bytes_for(1000, 500), 40u * (1000 + 500));
  EXPECT_LT(bytes_for(100, 5000), 40u * (100 + 5000));
}

TEST_F(CompactionJob, CutsRangeDeletesEvenIfItShouldWriteOneTable) {
  const std::string suffix(1000, 'k');
  for (const int n : {0, 6}) {
    levels_ = {};
    level(n) = {world_.Make(SmallRanges(1200, 5, suffix), options_),
                world_.Make({Put("z", 1, "Z")}, options_)};
    CompactionPlan plan = PlanOf(n, n, level(n));
    if (n > 0) plan.reason = CompactionPlan::Reason::kSmallTables;
    const auto result = Run(plan, {2, 10'000});
    ASSERT_OK(result);
    Apply(result->edit);
    EXPECT_EQ(level(n).size(), 3u);
    uint64_t ranges = 0;
    for (const auto& table : level(n)) ranges += table->meta().range_deletes;
    EXPECT_EQ(ranges, 1200u);
  }
}

// The range deletes are dropped, so a key that they remove must not be kept.
TEST_F(CompactionJob, FailsIfABlockOfRangeDeletesCannotBeRead) {
  level(5) = {world_.Make(SmallRanges(1000, 2), options_)};
  level(6) = {world_.Make({Put("100900", 1, "old")}, options_, 6)};
  for (uint64_t operation = 0;; ++operation) {
    world_.failing().FailAt(operation, /*sticky=*/false);
    const auto result = Run(PlanOf(5, 6, level(5)), {2000});
    if (result.ok()) {
      ASSERT_THAT(result->edit.added, IsEmpty()) << operation;
    }
    if (world_.failing().failed()) continue;
    EXPECT_OK(result);
    EXPECT_GT(operation, 15u);
    break;
  }
}

TEST_F(CompactionJob, RemovesHiddenTablesWithoutTouchingAFile) {
  level(6) = {world_.Make({Put("b", 1, "B"), Put("c", 2, "C")}, options_, 6)};
  TableMetadata hides =
      world_.Make({RangeDeletion("a", "e", 8)}, options_)->meta();
  hides.covers = {{.begin = "a", .end = "e", .oldest = 8, .newest = 8}};
  level(0) = {world_.Open(hides)};
  CompactionPlan plan = PlanOf(6, 6, level(6));
  plan.kind = CompactionPlan::Kind::kRemove;
  world_.failing().FailAt(0, true);
  const auto result = Run(plan, {10});
  ASSERT_OK(result);
  EXPECT_FALSE(world_.failing().failed());
  EXPECT_THAT(result->edit.removed, ElementsAre(VersionEdit::RemovedTable{
                                        6, plan.inputs[0]->meta().number}));
  EXPECT_THAT(result->edit.added, IsEmpty());
  // Without the cover, the plan would lose keys.
  level(0).clear();
  plan.version = Shape();
  EXPECT_EQ(Run(plan, {10}).status().code(), absl::StatusCode::kInternal);
}

TEST_F(CompactionJob, MovesWithoutTouchingAFile) {
  level(5) = {world_.Make({Put("a", 8, "")}, options_)};
  CompactionPlan plan = PlanOf(5, 6, level(5));
  plan.kind = CompactionPlan::Kind::kMove;
  world_.failing().FailAt(0, true);
  const auto result = Run(plan, {10});
  ASSERT_OK(result);
  EXPECT_FALSE(world_.failing().failed());
  EXPECT_THAT(result->edit.removed,
              ElementsAre(VersionEdit::RemovedTable{5, 1}));
  EXPECT_THAT(result->edit.added,
              ElementsAre(VersionEdit::NewTable{6, plan.inputs[0]->meta()}));
}

TEST_F(CompactionJob, MovesSeveralTablesAtOnce) {
  level(5) = {world_.Make({Put("a", 8, "")}, options_),
              world_.Make({Put("b", 7, "")}, options_)};
  CompactionPlan plan = PlanOf(5, 6, level(5));
  plan.kind = CompactionPlan::Kind::kMove;
  const auto result = Run(plan, {10});
  ASSERT_OK(result);
  const auto tables = plan.inputs;
  Apply(result->edit);
  EXPECT_THAT(level(5), IsEmpty());
  ASSERT_EQ(level(6).size(), 2u);
  EXPECT_EQ(level(6)[0]->meta(), tables[0]->meta());
  EXPECT_EQ(level(6)[1]->meta(), tables[1]->meta());
}

TEST_F(CompactionJob, MergesLevel0IntoOneTableThatKeepsTombstones) {
  options_.target_file_size_base = 1;
  level(0) = {world_.Make({Put("a", 9, "new"), Tombstone("b", 8)}, options_),
              world_.Make({Put("a", 7, "old"), Put("c", 6, "C")}, options_),
              world_.Make({Put("b", 5, "B")}, options_)};
  const auto result = Run(PlanOf(0, 0, {level(0)[0], level(0)[1]}), {10});
  ASSERT_OK(result);
  ASSERT_EQ(result->edit.added.size(), 1u);
  EXPECT_EQ(result->edit.added[0].level, 0);
  EXPECT_EQ(result->edit.removed.size(), 2u);
  EXPECT_THAT(
      SortedOutput(*result),
      ElementsAre(Put("a", 9, "new"), Tombstone("b", 8), Put("c", 6, "C")));
}

TEST_F(CompactionJob, RewritesATableWithoutItsTombstones) {
  level(6) = {world_.Make({Tombstone("a", 9), Put("b", 8, "")}, options_, 6)};
  const auto result = Run(PlanOf(6, 6, level(6)), {10});
  ASSERT_OK(result);
  Apply(result->edit);
  ASSERT_EQ(level(6).size(), 1u);
  EXPECT_THAT(world_.Read(level(6)), ElementsAre(Put("b", 8, "")));
  EXPECT_EQ(level(6)[0]->meta().tombstones, 0u);
}

TEST_F(CompactionJob, TablesAreAsOldAsTheOldestEntryThatMayBeInThem) {
  const auto aged = [this](const std::vector<TestEntry>& entries,
                           uint64_t time) {
    TableMetadata meta = world_.Make(entries, options_)->meta();
    meta.creation_time = time;
    return world_.Open(meta);
  };
  level(5) = {aged({Put("a", 9, "")}, 700)};
  level(6) = {aged({Put("a", 1, "")}, 300)};
  auto result = Run(PlanOf(5, 6, level(5)), {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->edit.added[0].table.creation_time, 300u);
  level(6) = {aged({Put("a", 1, "")}, 0)};  // Unknown.
  result = Run(PlanOf(5, 6, level(5)), {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->edit.added[0].table.creation_time, 700u);
}

TEST_F(CompactionJob, StopsWhenItsPlanIsCalledOff) {
  level(6) = {world_.Make({Put("a", 9, "")}, options_, 6)};
  CompactionPlan plan = PlanOf(6, 6, level(6));
  plan.cancelled = std::make_shared<std::atomic<bool>>(true);
  EXPECT_EQ(Run(plan, {10}).status().code(), absl::StatusCode::kCancelled);
  EXPECT_EQ(world_.disk().Files().size(), 1u);
}

TEST_F(CompactionJob, EndsTablesWhereGrandparentsEnd) {
  std::vector<TestEntry> entries;
  entries.reserve(100);
  for (SequenceNumber i = 0; i < 100; ++i) {
    entries.push_back(Put(absl::StrFormat("%03d", i), i + 1,
                          std::string(100, static_cast<char>('a' + i % 26))));
  }
  options_.target_file_size_base = 12000;  // More than all of it.
  level(4) = {world_.Make(entries, options_)};
  level(6) = {world_.Make({Put("000", 1, ""), Put("069", 2, "")}, options_),
              world_.Make({Put("080", 3, ""), Put("099", 4, "")}, options_)};
  const auto result = Run(PlanOf(4, 5, level(4)), {1000});
  ASSERT_OK(result);
  ASSERT_EQ(result->edit.added.size(), 2u);
  EXPECT_EQ(result->edit.added[0].table.largest.user_key, "069");
  EXPECT_EQ(result->edit.added[1].table.smallest.user_key, "070");
}

TEST_F(CompactionJob, MakesOneTableOfSmallOnes) {
  std::vector<TestEntry> deeper;
  for (const char key : {'a', 'b', 'c', 'd'}) {
    level(5).push_back(world_.Make(
        {Put(std::string(1, key), 9, std::string(3000, key))}, options_, 5));
    deeper.push_back(Put(absl::StrCat(std::string(1, key), "x"), 1, "old"));
  }
  for (const TestEntry& entry : deeper) {
    level(6).push_back(world_.Make({entry}, options_, 6));
  }
  CompactionPlan plan = PlanOf(5, 5, level(5));
  ASSERT_FALSE(plan.grandparents.empty());
  plan.reason = CompactionPlan::Reason::kSmallTables;
  const auto result = Run(plan, {10});
  ASSERT_OK(result);
  EXPECT_EQ(result->edit.added.size(), 1u);
  EXPECT_EQ(result->counts.entries_out, 4u);
}

TEST_F(CompactionJob, RefusesAPlanThatWouldLoseOrReviveKeys) {
  level(0) = {world_.Make({Put("a", 9, "new"), Put("c", 8, "")}, options_),
              world_.Make({Put("a", 5, "old")}, options_)};
  level(6) = {world_.Make({Put("b", 1, "")}, options_)};
  CompactionPlan leaves_older = PlanOf(0, 6, {level(0)[0]});
  CompactionPlan forgets_output = PlanOf(0, 6, level(0));
  forgets_output.overlapping.clear();
  CompactionPlan moves_two = PlanOf(0, 5, level(0));
  moves_two.kind = CompactionPlan::Kind::kMove;
  level(3) = {world_.Make({Put("x", 2, "")}, options_)};
  CompactionPlan passes_by = PlanOf(0, 6, level(0));
  for (const CompactionPlan& plan :
       {leaves_older, forgets_output, moves_two, passes_by}) {
    EXPECT_EQ(Run(plan, {10}).status().code(), absl::StatusCode::kInternal)
        << DebugString(plan);
  }
}

TEST_F(CompactionJob, RefusesInputsThatHoldLessThanTheManifestSays) {
  level(5) = {world_.Make({Put("a", 8, ""), Put("b", 7, "")}, options_)};
  TableMetadata meta = level(5)[0]->meta();
  ++meta.entries;
  level(5)[0] = world_.Open(meta);
  EXPECT_EQ(Run(PlanOf(5, 6, level(5)), {10}).status().code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(world_.disk().Files().size(), 1u);
}

}  // namespace
}  // namespace lissom::compaction_job_test
