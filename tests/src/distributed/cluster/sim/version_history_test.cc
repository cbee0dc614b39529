#include "tests/src/distributed/cluster/sim/version_history.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::cluster::version_history_test {
namespace {

using ::testing::HasSubstr;

constexpr size_t kOwners = 3;

// Two owners have it.
VersionPut Put(int64_t number, uint64_t begin, std::set<int64_t> seen = {}) {
  return {.number = number,
          .seen = std::move(seen),
          .begin = begin,
          .end = begin + 1,
          .copies = 2};
}
VersionPut Plain(int64_t number, uint64_t begin) {
  VersionPut put = Put(number, begin);
  put.is_plain = true;
  return put;
}
VersionRead Read(uint64_t begin, std::set<int64_t> values, size_t copies = 2) {
  return {.begin = begin,
          .end = begin + 1,
          .copies = copies,
          .values = std::move(values),
          .context = std::to_string(begin)};
}

template <typename... Calls>
std::string ErrorOf(Calls... calls) {
  VersionHistory history(kOwners);
  (history.Add(std::move(calls)), ...);
  return history.FindError();
}

TEST(VersionHistory, AnAcknowledgedPutIsThereUntilAWriterHasSeenIt) {
  EXPECT_EQ(ErrorOf(Put(1, 10), Read(20, {1})), "");
  EXPECT_THAT(ErrorOf(Put(1, 10), Read(20, {})), HasSubstr("1 was lost"));
  // One copy may lack it.
  EXPECT_EQ(ErrorOf(Put(1, 10), Read(20, {}, 1)), "");
  EXPECT_THAT(ErrorOf(Put(1, 10), Put(2, 20), Read(30, {2})),
              HasSubstr("1 was lost"));
  EXPECT_EQ(ErrorOf(Put(1, 10), Put(2, 20, {1}), Read(30, {2})), "");
  EXPECT_EQ(ErrorOf(Put(1, 10), Plain(2, 20), Read(30, {2})), "");
}

TEST(VersionHistory, OnlyMajoritiesOverlapWhenTheOwnersGrow) {
  const VersionHistory history(kOwners);
  EXPECT_EQ(history.CountOf(1, kOwners), 1u);
  EXPECT_EQ(history.CountOf(2, 5), 0u);
  EXPECT_EQ(history.CountOf(3, 5), 2u);
  EXPECT_EQ(VersionHistory(1).CountOf(5, 5), 1u);
}

TEST(VersionHistory, WhatWasReplacedDoesNotComeBack) {
  EXPECT_THAT(ErrorOf(Put(1, 10), Put(2, 20, {1}), Read(30, {1, 2})),
              HasSubstr("1 came back"));
  EXPECT_THAT(ErrorOf(Plain(1, 10), Plain(2, 20), Read(30, {1, 2})),
              HasSubstr("1 came back"));
  // Who has read it everywhere meanwhile may not have seen its second write.
  VersionPut twice = Plain(1, 10);
  twice.end = 20;
  VersionPut next = Plain(2, 30);
  next.copies = 1;
  EXPECT_EQ(ErrorOf(twice, Read(12, {1}, 3), next, Read(40, {1, 2}, 3)), "");
  // Both were written at once.
  VersionPut slow = Plain(2, 5);
  slow.end = 25;
  EXPECT_EQ(ErrorOf(Plain(1, 10), slow, Read(30, {1, 2})), "");
}

// It may write its value again while somebody reads and replaces it.
TEST(VersionHistory, APlainPutIsSeenWhollyAfterItsEnd) {
  VersionPut next = Put(2, 20, {1});
  next.seen_copies = 2;
  next.seen_at = 10;
  EXPECT_EQ(ErrorOf(Plain(1, 10), next, Read(30, {1, 2})), "");
  next.seen_at = 15;
  EXPECT_THAT(ErrorOf(Plain(1, 10), next, Read(30, {1, 2})),
              HasSubstr("1 came back"));
  next.seen_copies = 1;  // That owner may have missed the second write.
  EXPECT_EQ(ErrorOf(Plain(1, 10), next, Read(30, {1, 2})), "");
}

TEST(VersionHistory, TheSecondReadNeverShowsLess) {
  VersionPut unknown = Put(1, 10);
  unknown.end = VersionPut::kNoEnd;
  EXPECT_EQ(ErrorOf(unknown, Read(20, {}), Read(30, {1})), "");
  EXPECT_THAT(ErrorOf(unknown, Read(20, {1}), Read(30, {})),
              HasSubstr("1 was lost"));
}

TEST(VersionHistory, FallbacksCountAtTheEnd) {
  VersionPut foreign = Put(1, 10);
  foreign.copies = 0;
  EXPECT_EQ(ErrorOf(foreign, Read(20, {}, kOwners)), "");
  EXPECT_THAT(ErrorOf(foreign, Read(20, {}, kOwners + 1)),
              HasSubstr("1 was lost"));
}

TEST(VersionHistory, AContextStandsForTheSameVersions) {
  VersionRead other = Read(30, {2});
  other.context = "20";
  EXPECT_THAT(ErrorOf(Put(1, 10), Put(2, 12), Read(20, {1, 2}), other),
              HasSubstr("context"));
  EXPECT_THAT(ErrorOf(Read(20, {7})), HasSubstr("7 was not written"));
}

}  // namespace
}  // namespace lissom::cluster::version_history_test
