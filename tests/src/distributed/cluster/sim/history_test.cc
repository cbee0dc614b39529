#include "tests/src/distributed/cluster/sim/history.h"

#include "gtest/gtest.h"

namespace lissom::cluster::history_test {
namespace {

using Kind = RecordedCall::Kind;

bool Check(const std::vector<RecordedCall>& calls) {
  History history;
  for (const RecordedCall& call : calls) history.Add(call);
  return history.IsLinearizable();
}

TEST(History, ALaterReadMustSeeAFinishedWrite) {
  const RecordedCall set = {
      .kind = Kind::kSet, .argument = 7, .begin = 1, .end = 2, .answer = 1};
  EXPECT_TRUE(Check({set, {.begin = 3, .end = 4, .answer = 7}}));
  EXPECT_FALSE(Check({set, {.begin = 3, .end = 4}}));
}

TEST(History, ReadsDuringAWriteMaySeeItOrNotButNotGoBack) {
  const RecordedCall set = {
      .kind = Kind::kSet, .argument = 7, .begin = 1, .end = 9, .answer = 1};
  const RecordedCall old_value = {.begin = 2, .end = 3};
  const RecordedCall new_value = {.begin = 4, .end = 5, .answer = 7};
  EXPECT_TRUE(Check({set, old_value, new_value}));
  EXPECT_FALSE(Check({set, new_value, {.begin = 6, .end = 7}}));
}

TEST(History, AnUnknownWriteMayHappenLateOrNeverButOnce) {
  const RecordedCall add = {.kind = Kind::kIncrement, .begin = 1};
  const RecordedCall none = {.begin = 2, .end = 3};
  const RecordedCall one = {.begin = 4, .end = 5, .answer = 1};
  const RecordedCall two = {.begin = 6, .end = 7, .answer = 2};
  EXPECT_TRUE(Check({add, none}));
  EXPECT_TRUE(Check({add, none, one}));
  EXPECT_FALSE(Check({add, none, one, two}));
}

TEST(History, ConditionsAndCountsMustBeRight) {
  const RecordedCall set = {.kind = Kind::kSetIfAbsent,
                            .argument = 7,
                            .begin = 1,
                            .end = 2,
                            .answer = 1};
  EXPECT_TRUE(Check({set,
                     {.kind = Kind::kSetIfAbsent,
                      .argument = 8,
                      .begin = 3,
                      .end = 4,
                      .answer = 0}}));
  EXPECT_FALSE(Check({set,
                      {.kind = Kind::kSetIfPresent,
                       .argument = 8,
                       .begin = 3,
                       .end = 4,
                       .answer = 0}}));
  RecordedCall if_equal = {.kind = Kind::kSetIfEqual,
                           .argument = 8,
                           .expected = 7,
                           .begin = 3,
                           .end = 4,
                           .answer = 1};
  EXPECT_TRUE(Check({set, if_equal, {.begin = 5, .end = 6, .answer = 8}}));
  if_equal.answer = 0;
  EXPECT_FALSE(Check({set, if_equal}));
  if_equal.expected = 8;
  EXPECT_TRUE(Check({set, if_equal, {.begin = 5, .end = 6, .answer = 7}}));
  EXPECT_TRUE(
      Check({set, {.kind = Kind::kDelete, .begin = 3, .end = 4, .answer = 1}}));
  EXPECT_FALSE(
      Check({set, {.kind = Kind::kDelete, .begin = 3, .end = 4, .answer = 0}}));
}

}  // namespace
}  // namespace lissom::cluster::history_test
