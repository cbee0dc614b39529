#include "db/history/operand_run.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "db/history/operand_chain.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/merge_operator.h"
#include "tests/table/vector_iterator.h"

namespace lissom::operand_run_test {
namespace {

using ::testing::HasSubstr;

TEST(OperandRun, FoldsTheOldestOperandFirst) {
  const auto append = MergeOperator::StringAppend(',');
  OperandRun run(append.get());
  EXPECT_TRUE(run.empty());
  run.Add(9, "newest");
  run.Add(8, "middle");
  run.Add(5, "oldest");
  EXPECT_EQ(run.bytes(), 18 + 3 * sizeof(OperandRun::Operand))
      << "many small operands need memory, too";
  EXPECT_EQ(run.operands().front().sequence, 9u);
  EXPECT_EQ(run.FoldOnto("key", "base").value(), "base,oldest,middle,newest");
  EXPECT_EQ(run.FoldOnto("key", "").value(), ",oldest,middle,newest");
  EXPECT_EQ(run.FoldOnto("key", std::nullopt).value(), "oldest,middle,newest");
  EXPECT_EQ(run.FoldIntoOne("key").value(), "oldest,middle,newest");
}

TEST(OperandRun, BeginsAnewAfterClear) {
  const auto append = MergeOperator::StringAppend(',');
  OperandRun run(append.get());
  run.Add(9, "old");
  run.Clear();
  EXPECT_TRUE(run.empty());
  EXPECT_EQ(run.bytes(), 0u);
  run.Add(8, "new");
  EXPECT_EQ(run.FoldOnto("key", std::nullopt).value(), "new");
}

TEST(OperandRun, WithoutAnOperatorItSaysWhichKeyCannotBeMerged) {
  OperandRun run(nullptr);
  run.Add(9, "1");
  run.Add(8, "2");
  const absl::Status status = run.FoldOnto("the key", "base").status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("'the key'"));
  EXPECT_EQ(run.FoldIntoOne("the key").value(), std::nullopt);
}

class CountingAppend final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    *result = input.existing.value_or("");
    for (const std::string_view operand : input.operands) *result += operand;
    copied += result->size();
    return true;
  }
  std::string_view Name() const override { return "test.CountingAppend"; }

  mutable size_t copied = 0;
};

TEST(OperandChain, AValueThatGrowsIsCopiedOnlyAFewTimes) {
  for (const SequenceNumber n : {100u, 1000u}) {
    std::vector<TestEntry> entries;
    std::string expected = "base";
    for (SequenceNumber s = 1; s <= n; ++s) {
      entries.push_back(
          Operand("k", s, std::string(100, 'v') + std::to_string(s)));
      expected += entries.back().value;
    }
    const KeyOrder order(BytewiseComparator());
    VectorIterator it(order, entries);
    const CountingAppend append;
    OperandChain chain(&append, /*step_bytes=*/500);
    for (it.SeekToFirst(); it.Valid(); it.Next()) {
      chain.Add(it.key().sequence(), it.value());
    }
    const auto go_on = [] { return absl::OkStatus(); };
    const OperandChain::Source source = {it, order, "k", go_on};
    absl::StatusOr<std::string> value;
    ASSERT_EQ(chain.FoldOnto(source, "base", &value), absl::OkStatus());
    EXPECT_EQ(value.value(), expected);
    EXPECT_LT(append.copied, 4 * expected.size());

    it.FailAt(n / 2, absl::UnavailableError("EIO"));
    EXPECT_EQ(chain.FoldOnto(source, "base", &value),
              absl::UnavailableError("EIO"));
  }
}

}  // namespace
}  // namespace lissom::operand_run_test
