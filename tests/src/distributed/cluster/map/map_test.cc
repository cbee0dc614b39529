#include "src/distributed/cluster/map/map.h"

#include <algorithm>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::map_test {
namespace {

using ::testing::HasSubstr;

std::string Refusal(const FixedMapOptions& options) {
  const absl::StatusOr<Map> map = FixedMap(options);
  EXPECT_TRUE(absl::IsInvalidArgument(map.status())) << map.status();
  return std::string(map.status().message());
}

TEST(FixedMap, NumbersTheServersByTheirPlaceInTheList) {
  const absl::StatusOr<Map> map = FixedMap({.addresses = {"a", "b", "c"}});
  ASSERT_OK(map);
  EXPECT_EQ(map->version, 1u);
  ASSERT_EQ(map->servers.size(), 3u);
  EXPECT_EQ(map->servers[2].number, 3u);
  EXPECT_EQ(map->servers[2].address, "c");
  ASSERT_EQ(map->partitions.size(), 1024u);
  EXPECT_EQ(map->partitions[7].epoch(), 1u);
  EXPECT_TRUE(map->partitions[7].IsOwner(2));
  EXPECT_FALSE(map->partitions[7].IsOwner(4));
  EXPECT_FALSE(map->partitions[7].IsChanging());
  EXPECT_EQ(map->voters, (std::vector<ServerNumber>{1, 2, 3}));
  EXPECT_OK(CheckMap(*map));
}

TEST(FixedMap, OneServerHasOneCopy) {
  const absl::StatusOr<Map> map = FixedMap({.addresses = {"a"}});
  ASSERT_OK(map);
  EXPECT_EQ(map->copies, 3);
  EXPECT_EQ(map->partitions[7], PartitionMap::Of(1, {1}));
}

TEST(FixedMap, RefusesWhatCannotWork) {
  EXPECT_THAT(Refusal({}), HasSubstr("at least one server"));
  EXPECT_THAT(Refusal({.addresses = {"a", "b"}, .copies = 1}),
              HasSubstr("two servers"));
  EXPECT_THAT(Refusal({.addresses = {"a", "b", "a"}}), HasSubstr("a twice"));
  EXPECT_THAT(Refusal({.addresses = {"a", "b", ""}}), HasSubstr("empty"));
  EXPECT_THAT(Refusal({.addresses = {"a", "b", "c"}, .copies = 2}),
              HasSubstr("not 2"));
  EXPECT_THAT(Refusal({.addresses = {"a", "b", "c"}, .copies = 5}),
              HasSubstr("there are 3"));
  EXPECT_THAT(Refusal({.addresses = {"a"}, .copies = 1, .partitions = 100}),
              HasSubstr("not 100"));
}

TEST(Map, APartitionHasTheTopBitsOfHashSlot) {
  const absl::StatusOr<Map> map =
      FixedMap({.addresses = {"a"}, .copies = 1, .partitions = 64});
  ASSERT_OK(map);
  EXPECT_EQ(map->PartitionOf(0), 0u);
  EXPECT_EQ(map->PartitionOf(255), 0u);
  EXPECT_EQ(map->PartitionOf(256), 1u);
  EXPECT_EQ(map->PartitionOf(16383), 63u);
}

TEST(Map, AMajorityOfSlotsMustAnswer) {
  const PartitionMap partition = PartitionMap::Of(1, {4, 2, 9});
  ServerSet answered;
  answered.Insert(2);
  answered.Insert(2);
  answered.Insert(7);  // Not an owner.
  EXPECT_TRUE(Counts(partition, answered, 1));
  EXPECT_FALSE(Counts(partition, answered, 0));
  EXPECT_FALSE(MajorityCounts(partition, answered));
  answered.Insert(9);
  EXPECT_TRUE(MajorityCounts(partition, answered));
}

TEST(Map, AMovingSlotCountsWhenBothServersHaveAnswered) {
  const PartitionMap partition(1, {{.server = 4, .next = 5}, {.server = 2}});
  ServerSet answered;
  answered.Insert(4);
  EXPECT_FALSE(Counts(partition, answered, 0));
  answered.Insert(5);
  EXPECT_TRUE(Counts(partition, answered, 0));
  EXPECT_EQ(CountReplicas(partition, answered), 1u);
}

TEST(Map, ALostSlotAndALearnerDoNotCount) {
  const PartitionMap partition(1, {{.next = 5}, {.server = 2}}, {3});
  ServerSet answered;
  for (const ServerNumber server : {5, 3}) answered.Insert(server);
  EXPECT_EQ(CountReplicas(partition, answered), 0u);
  answered.Insert(2);
  EXPECT_FALSE(MajorityCounts(partition, answered));  // One of two.
}

TEST(Map, TheOwnersAreFirstThoseWithCopies) {
  const PartitionMap partition(
      1, {{.server = 4, .next = 5}, {.server = 2}, {.next = 6}}, {3});
  EXPECT_EQ(partition.owners(), (std::vector<ServerNumber>{4, 2, 5, 6, 3}));
  EXPECT_TRUE(partition.IsOwner(3));
  EXPECT_TRUE(partition.IsChanging());
}

TEST(PreferenceList, BeginsWithTheOwnersAndHasEveryServerOnce) {
  const Map map = *FixedMap(
      {.addresses = {"a", "b", "c", "d", "e", "f", "g"}, .partitions = 64});
  for (PartitionNumber partition = 0; partition < 64; ++partition) {
    std::vector<ServerNumber> list = PreferenceList(map, partition);
    const std::vector<ServerNumber>& owners =
        map.partitions[partition].owners();
    ASSERT_EQ(list.size(), 7u);
    EXPECT_TRUE(std::equal(owners.begin(), owners.end(), list.begin()));
    std::sort(list.begin(), list.end());
    EXPECT_EQ(list, (std::vector<ServerNumber>{1, 2, 3, 4, 5, 6, 7}));
  }
}

}  // namespace
}  // namespace lissom::cluster::map_test
