#include "src/distributed/cluster/calls/growth.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::growth_test {
namespace {

StrongRecord Value(uint64_t count, size_t bytes) {
  return {.stamp = {{}, count}, .value = std::string(bytes, 'v')};
}

// The disk of this server is full.
class GrowthTest : public testing::Test {
 protected:
  GrowthTest() { turn_.full.Insert(1); }
  bool MayStore(const StrongRecord& after) {
    return MayStoreWithoutSpace(turn_, 0, Value(2, 10), after);
  }

  Turn turn_{
      {.self = 1,
       .map = std::make_shared<Map>(WithPartitions(CreatedMap(4), "1 2 3"))},
      1};
};

TEST_F(GrowthTest, AFullOwnerIsNeededIfTheOthersAreNoMajority) {
  turn_.full.Insert(4);
  EXPECT_EQ(FindFullOwner(turn_, 0), 1u);
  EXPECT_EQ(FindNeededFullOwner(turn_, 0), 0u);
  turn_.full.Insert(3);
  EXPECT_EQ(FindNeededFullOwner(turn_, 0), 3u);
}

TEST_F(GrowthTest, OnlyTheCompactionsOfAnOwnerAreWorthAWait) {
  turn_.compacting.Insert(4);
  EXPECT_FALSE(ExpectsSpace(turn_, 0));
  turn_.compacting.Insert(1);
  EXPECT_TRUE(ExpectsSpace(turn_, 0));
}

TEST_F(GrowthTest, StoresTombstonesSmallerValuesAndOldWrites) {
  EXPECT_TRUE(MayStore({.stamp = {{}, 3}}));
  EXPECT_TRUE(MayStore(Value(3, 9)));
  EXPECT_TRUE(MayStore(Value(1, 99)));
  EXPECT_FALSE(MayStore(Value(3, 11)));
}

TEST_F(GrowthTest, ANeededOwnerStoresAFewValuesAndAllNewStamps) {
  turn_.full.Insert(2);
  EXPECT_TRUE(MayStore(Value(3, 600'000)));
  EXPECT_TRUE(MayStore(Value(3, 600'000)));
  EXPECT_FALSE(MayStore(Value(3, 11)));
  EXPECT_TRUE(MayStore(Value(3, 10)));
}

TEST_F(GrowthTest, OnlyNewVersionsWithValuesNeedSpace) {
  VersionedRecord before;
  before.versions.push_back({.event = {.count = 1}, .value = "old"});
  VersionedRecord after = before;
  after.versions.push_back({.event = {.count = 2}});
  EXPECT_TRUE(MayStoreWithoutSpace(turn_, 0, before, after));
  after.versions.back().value = "";
  EXPECT_FALSE(MayStoreWithoutSpace(turn_, 0, before, after));
}

TEST_F(GrowthTest, ARefusedCallLeavesItsKeyUnchanged) {
  const StrongRecord record = Value(1, 3);
  KeyState key(ViewOf(record), {});
  Call set = {.kind = Call::Kind::kSet, .key = "k", .value = "long"};
  EXPECT_EQ(ApplyWithoutSpace(set, key, turn_, 2).status(), FullDiskRefusal(2));
  EXPECT_FALSE(key.changed());
  set.value = "s";
  EXPECT_OK(ApplyWithoutSpace(set, key, turn_, 2));
  EXPECT_EQ(key.bytes(), "s");
}

TEST_F(GrowthTest, AnErrorNamesAFullDiskThatMayHaveCausedIt) {
  EXPECT_EQ(
      WithFullDisk(absl::UnknownError("late"), turn_, 0),
      WithReason(Reason::kNamesFullDisk,
                 absl::UnknownError("late; the disk of server 1 is full")));
  for (const absl::Status& error :
       {FullDiskRefusal(2),
        WithReason(Reason::kNamesFullDisk, NotWritten("any words")),
        absl::InvalidArgumentError("wrong")}) {
    EXPECT_EQ(WithFullDisk(error, turn_, 0), error);
  }
}

}  // namespace
}  // namespace lissom::cluster::growth_test
