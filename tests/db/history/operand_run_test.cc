#include "db/history/operand_run.h"

#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/merge_operator.h"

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

}  // namespace
}  // namespace lissom::operand_run_test
