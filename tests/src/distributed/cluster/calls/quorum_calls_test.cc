#include "src/distributed/cluster/calls/quorum_calls.h"

#include "gtest/gtest.h"

namespace lissom::cluster::quorum_calls_test {
namespace {

StrongRecord Record(uint64_t count) {
  return {.stamp = {{.epoch = 1, .round = 1, .server = 1, .start = 1}, count},
          .value = std::to_string(count)};
}

TEST(QuorumAnswers, AgreeWhenAMajorityHasOneStamp) {
  const PartitionMap partition = PartitionMap::Of(1, {1, 2, 3, 4, 5});
  QuorumAnswers answers(partition);
  answers.Add(1, Record(7));
  answers.Add(2, Record(8));
  answers.Add(3, Record(7));
  EXPECT_TRUE(answers.HasMajority());
  EXPECT_EQ(answers.Agreed(), nullptr);
  EXPECT_EQ(answers.Highest(), Record(8));
  answers.Add(4, Record(7));
  ASSERT_NE(answers.Agreed(), nullptr);
  EXPECT_EQ(*answers.Agreed(), Record(7));
  EXPECT_FALSE(answers.HasAll());
}

TEST(QuorumAnswers, CountEachOwnerOnceAndNobodyElse) {
  const PartitionMap partition = PartitionMap::Of(1, {1, 2, 3});
  QuorumAnswers answers(partition);
  answers.Add(1, Record(7));
  answers.Add(1, Record(7));
  answers.Add(9, Record(7));
  EXPECT_FALSE(answers.HasMajority());
  EXPECT_EQ(answers.Agreed(), nullptr);
  EXPECT_TRUE(answers.HasAnswerOf(1));
  EXPECT_FALSE(answers.HasAnswerOf(9));
}

}  // namespace
}  // namespace lissom::cluster::quorum_calls_test
