// What flushes and compactions make of merge operands, on real tables. Which
// versions belong together is tested in tests/db/history.
#include "db/output/operand_writer.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/output/table_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/strings.h"

namespace lissom::operand_writer_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Appends with a comma. Fails if something contains an x.
class FailsAtX final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    return !HasX(input.existing.value_or("")) && !AnyHasX(input.operands) &&
           append_->FullMerge(input, result);
  }
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    return !AnyHasX(operands) && append_->PartialMerge(key, operands, result);
  }
  std::string_view Name() const override { return "test.FailsAtX"; }

 private:
  static bool HasX(std::string_view bytes) {
    return bytes.find('x') != std::string_view::npos;
  }
  static bool AnyHasX(std::span<const std::string_view> operands) {
    return std::any_of(operands.begin(), operands.end(), HasX);
  }
  const std::shared_ptr<const MergeOperator> append_ = StringAppend(',');
};

// "k@9=value", "k@9+operand" or "k@9-".
std::string ToText(const TestEntry& entry) {
  const InternalKeyView key = entry.key.view();
  const char* const mark = key.kind() == EntryKind::kPut     ? "="
                           : key.kind() == EntryKind::kMerge ? "+"
                                                             : "-";
  return absl::StrCat(ToAbsl(key.user_key), "@", key.sequence(), mark,
                      entry.value);
}

class OperandWriterTest : public testing::Test {
 protected:
  // Merges the entries to tables, and returns what these contain.
  std::vector<TestEntry> Merge(const std::vector<TestEntry>& entries,
                               std::vector<SequenceNumber> snapshots,
                               bool may_lie_deeper = true) {
    VectorIterator input(world_.order(), entries);
    OutputDeps deps = world_.Deps();
    deps.on_merge_failure = [this](const absl::Status& failure) {
      failures_.push_back(failure);
    };
    OutputOptions options;
    options.merge_operator = merge_operator_.get();
    TableOutput output(deps, options);
    EntryFilter filter(KeyOrder(BytewiseComparator()), std::move(snapshots),
                       [=](std::string_view) { return may_lie_deeper; });
    const absl::StatusOr<OutputResult> result =
        MergeAll(deps.source, input, entries.size(), filter, output);
    EXPECT_OK(result);
    if (!result.ok()) return {};
    counts_ = result->counts;
    Version::Level tables;
    for (const TableMetadata& table : result->tables) {
      tables.push_back(world_.Open(table));
    }
    std::vector<TestEntry> written = world_.Read(tables);
    EXPECT_EQ(counts_.entries_in, written.size() + counts_.shadowed +
                                      counts_.obsolete_tombstones +
                                      counts_.folded);
    uint64_t operands = 0;
    for (const auto& table : tables) operands += table->meta().merge_operands;
    EXPECT_EQ(static_cast<ptrdiff_t>(operands),
              std::count_if(written.begin(), written.end(), [](const auto& e) {
                return e.key.view().kind() == EntryKind::kMerge;
              }));
    return written;
  }
  std::vector<std::string> Texts(const std::vector<TestEntry>& entries,
                                 std::vector<SequenceNumber> snapshots,
                                 bool may_lie_deeper = true) {
    std::vector<std::string> texts;
    for (const TestEntry& entry :
         Merge(entries, std::move(snapshots), may_lie_deeper)) {
      texts.push_back(ToText(entry));
    }
    return texts;
  }

  TableWorld world_;
  std::shared_ptr<const MergeOperator> merge_operator_ =
      std::make_shared<FailsAtX>();
  OutputCounts counts_;
  std::vector<absl::Status> failures_;
};

TEST_F(OperandWriterTest, FoldsOperandsOntoTheValueBeforeThem) {
  EXPECT_THAT(Texts({Put("k", 1, "old"), Put("k", 2, "a"), Operand("k", 3, "b"),
                     Operand("k", 4, "c"), Put("z", 5, "")},
                    {9}),
              ElementsAre("k@4=a,b,c", "z@5="));
  EXPECT_EQ(counts_.folded, 2u);
  EXPECT_EQ(counts_.shadowed, 1u);
}

TEST_F(OperandWriterTest, FoldsOperandsBehindATombstoneOntoNothing) {
  EXPECT_THAT(Texts({Put("k", 1, "old"), Tombstone("k", 2),
                     Operand("k", 3, "b"), Operand("k", 4, "c")},
                    {9}),
              ElementsAre("k@4=b,c"))
      << "the value hides what the tombstone has hidden";
}

TEST_F(OperandWriterTest, MakesOneOperandIfTheValueMayLieDeeper) {
  const std::vector<TestEntry> entries = {
      Operand("a", 1, "1"), Operand("k", 3, "b"), Operand("k", 4, "c")};
  EXPECT_THAT(Texts(entries, {9}), ElementsAre("a@1+1", "k@4+b,c"));
  EXPECT_EQ(counts_.folded, 1u);
  EXPECT_THAT(Texts(entries, {9}, /*may_lie_deeper=*/false),
              ElementsAre("a@1=1", "k@4=b,c"));
  EXPECT_EQ(counts_.folded, 1u);
}

TEST_F(OperandWriterTest, KeepsOperandsApartThatASnapshotSeparates) {
  const std::vector<TestEntry> entries = {
      Put("k", 1, "a"), Operand("k", 2, "b"), Operand("k", 3, "c"),
      Operand("k", 4, "d"), Operand("k", 5, "e")};
  EXPECT_THAT(Texts(entries, {3, 9}), ElementsAre("k@5+d,e", "k@3=a,b,c"));
  EXPECT_THAT(Texts(entries, {1, 2, 3, 4, 9}),
              ElementsAre("k@5+e", "k@4+d", "k@3+c", "k@2+b", "k@1=a"));
}

TEST_F(OperandWriterTest, AnOperatorThatFailsLosesNothing) {
  const std::vector<TestEntry> entries = {
      Put("j", 1, "1"),     Put("k", 2, "old"),   Put("k", 3, "a"),
      Operand("k", 4, "x"), Operand("k", 5, "c"), Put("l", 6, "2"),
      Operand("l", 7, "3")};
  EXPECT_THAT(Texts(entries, {9}),
              ElementsAre("j@1=1", "k@5+c", "k@4+x", "k@3=a", "l@7=2,3"));
  ASSERT_EQ(failures_.size(), 1u);
  EXPECT_TRUE(absl::IsInternal(failures_[0])) << failures_[0];
  EXPECT_THAT(std::string(failures_[0].message()), HasSubstr("'k'"));
}

// If it stayed in the last level, its table would be compacted again and again.
TEST_F(OperandWriterTest, ATombstoneStaysOnlyAsLongAsItHidesSomething) {
  const std::vector<TestEntry> entries = {
      Tombstone("k", 3), Operand("k", 4, "x"), Tombstone("l", 5),
      Operand("l", 6, "a")};
  EXPECT_THAT(Texts(entries, {9}), ElementsAre("k@4+x", "k@3-", "l@6=a"));
  EXPECT_THAT(Texts(entries, {9}, /*may_lie_deeper=*/false),
              ElementsAre("k@4+x", "l@6=a"));
  EXPECT_EQ(counts_.obsolete_tombstones, 2u);
  // Also if a snapshot is between it and the operand.
  EXPECT_THAT(Texts(entries, {5, 9}, /*may_lie_deeper=*/false),
              ElementsAre("k@4+x", "l@6=a"));
}

TEST_F(OperandWriterTest, WithoutAnOperatorItKeepsEveryOperand) {
  merge_operator_ = nullptr;
  EXPECT_THAT(
      Texts({Put("k", 1, "a"), Operand("k", 2, "b"), Operand("k", 3, "c")}, {9},
            /*may_lie_deeper=*/false),
      ElementsAre("k@3+c", "k@2+b", "k@1=a"));
  EXPECT_THAT(failures_, IsEmpty());
}

// The operands of "k" and "m" need several steps each. After "m" the input is
// at its end.
std::vector<TestEntry> LongChains(const std::string& oldest) {
  std::vector<TestEntry> entries = {Put("k", 1, "a"), Operand("k", 2, oldest),
                                    Put("l", 1, "L")};
  for (const char* key : {"k", "m"}) {
    for (SequenceNumber s = 3; s <= 7; ++s) {
      entries.push_back(Operand(key, s,
                                std::string(OperandWriter::kStepBytes / 3,
                                            static_cast<char>('a' + s))));
    }
  }
  return entries;
}

// Shows the length of long values, and not their bytes.
std::vector<std::string> Outline(std::vector<TestEntry> entries) {
  std::vector<std::string> texts;
  texts.reserve(entries.size());
  for (TestEntry& entry : entries) {
    const size_t thirds = entry.value.size() / (OperandWriter::kStepBytes / 3);
    if (thirds > 0) entry.value = absl::StrCat(thirds, "/3");
    texts.push_back(ToText(entry));
  }
  return texts;
}

TEST_F(OperandWriterTest, FoldsManyBytesInSteps) {
  const std::vector<TestEntry> entries = LongChains("b");
  std::vector<TestEntry> written = Merge(entries, {20});
  EXPECT_THAT(Outline(written),
              ElementsAre("k@7=5/3", "l@1=L", "m@7+2/3", "m@5+2/3", "m@3+1/3"));
  std::reverse(written.begin(), written.end());
  for (const char* key : {"k", "m"}) {
    EXPECT_TRUE(MergedAt(written, key, 20) == MergedAt(entries, key, 20));
  }
}

TEST_F(OperandWriterTest, AnOperatorThatFailsInAStepLosesNothing) {
  EXPECT_THAT(Outline(Merge(LongChains("x"), {20}, /*may_lie_deeper=*/false)),
              ElementsAre("k@7+1/3", "k@6+1/3", "k@5+1/3", "k@4+1/3", "k@3+1/3",
                          "k@2+x", "k@1=a", "l@1=L", "m@7=5/3"));
  EXPECT_EQ(failures_.size(), 1u);
}

TEST_F(OperandWriterTest, SmallResultsOfStepsBecomeOneOperand) {
  merge_operator_ = MergeOperator::Max();
  EXPECT_THAT(Outline(Merge(LongChains("b"), {20})),
              ElementsAre("k@7=1/3", "l@1=L", "m@7+1/3"));
}

// Every reader sees the same before and after: also if the operator fails for
// some of the keys, which then still fail.
TEST_F(OperandWriterTest, ChangesNoReadOfRandomHistories) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  for (uint64_t round = 0; round < Scaled(1000, 50); ++round) {
    std::vector<TestEntry> history;  // Oldest first.
    for (SequenceNumber s = 1; s <= 30; ++s) {
      const std::string key(1, static_cast<char>('a' + random.Uniform(5)));
      const std::string value =
          random.OneIn(10) ? "x" : std::string(1, static_cast<char>('A' + s));
      const uint64_t kind = random.Uniform(8);
      history.push_back(kind == 0   ? Tombstone(key, s)
                        : kind == 1 ? Put(key, s, value)
                                    : Operand(key, s, value));
    }
    std::vector<SequenceNumber> snapshots;
    while (random.OneIn(2)) snapshots.push_back(random.Uniform(31));
    snapshots.push_back(31);
    std::sort(snapshots.begin(), snapshots.end());
    snapshots.erase(std::unique(snapshots.begin(), snapshots.end()),
                    snapshots.end());
    std::vector<TestEntry> after =
        Merge(history, snapshots, /*may_lie_deeper=*/random.OneIn(2));
    std::sort(after.begin(), after.end(), [](const auto& a, const auto& b) {
      return a.key.trailer < b.key.trailer;
    });
    for (const SequenceNumber s : snapshots) {
      for (const char* key : {"a", "b", "c", "d", "e"}) {
        ASSERT_EQ(MergedAt(after, key, s), MergedAt(history, key, s))
            << "round " << round << ", key " << key << " at " << s;
      }
    }
  }
}

}  // namespace
}  // namespace lissom::operand_writer_test
