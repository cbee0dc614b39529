#include "src/distributed/cluster/map/voters.h"

#include <set>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::cluster::voters_test {
namespace {

using Voters = std::vector<ServerNumber>;

Voters Next(const Map& map, const std::set<ServerNumber>& down = {}) {
  return NextVoters(map,
                    [&](ServerNumber server) { return down.contains(server); });
}

TEST(Voters, StayAsLongAsTheyAreGood) {
  EXPECT_EQ(Next(CreatedMap(1)), Voters({1}));
  EXPECT_EQ(Next(CreatedMap(5)), Voters({1, 2, 3}));
  EXPECT_EQ(Next(CreatedMap(9)), Voters({1, 2, 3, 4, 5}));
}

TEST(Voters, OneThatIsDownIsExchanged) {
  EXPECT_EQ(Next(CreatedMap(5), {2}), Voters({1, 4, 3}));
  EXPECT_EQ(Next(CreatedMap(5), {2, 4}), Voters({1, 5, 3}));
  EXPECT_EQ(Next(CreatedMap(3), {2}), Voters({1, 2, 3}));  // No other is there.
}

TEST(Voters, TheirNumberFollowsThatOfTheServers) {
  Map map = CreatedMap(3);
  map.voters = {2};
  EXPECT_EQ(Next(map), Voters({2, 1, 3}));
  EXPECT_EQ(Next(map, {3}), Voters({2}));  // Both would be needed.
  map.voters = {1, 2, 3};
  map.servers[0].state = Server::State::kLeaving;
  EXPECT_EQ(Next(map), Voters({1, 2, 3}));  // It still has copies.
  for (PartitionMap& partition : map.partitions)
    partition = PartitionMap::Of(1, {2});
  EXPECT_EQ(Next(map), Voters({2}));
}

TEST(Voters, WhoIsGoneIsReplacedFirst) {
  Map map = CreatedMap(9);
  map.servers[1].state = Server::State::kLeaving;
  map.servers[3].state = Server::State::kGone;
  EXPECT_EQ(Next(map), Voters({1, 2, 3, 6, 5}));
}

TEST(Voters, AreInDifferentDataCentresAndRacks) {
  Map map = CreatedMap(6);
  for (const size_t i : {0, 1, 2}) map.servers[i].rack = "a";
  for (const size_t i : {3, 4}) map.servers[i].rack = "b";
  map.servers[5].data_center = "far";
  map.voters = Next(map);
  EXPECT_EQ(map.voters, Voters({1, 6, 3}));
  map.voters = Next(map);
  EXPECT_EQ(map.voters, Voters({1, 6, 4}));
  EXPECT_EQ(Next(map), map.voters);
}

TEST(Voters, AreAsManyAsTheCopies) {
  const Map map = CreatedMap(8, /*copies=*/7);
  EXPECT_EQ(Next(map), Voters({1, 2, 3, 4, 5, 6, 7}));
  EXPECT_EQ(StartAtLevel(CreatedMap(5, 5), kMinLevel).voters.size(), 5u);
  EXPECT_EQ(StartAtLevel(CreatedMap(1, 5), kMinLevel).voters.size(), 1u);
}

// With one voter, a loss that the data survive would end all changes.
TEST(Voters, ALeavingServerVotesWhileNoOtherCanTakeItsCopies) {
  Map map = WithPartitions(StartAtLevel(CreatedMap(4), kMinLevel), "1 2 3");
  map.voters = {1, 4, 3};
  map = *Apply(*Apply(map, Leaving(1)), Replacing(4));
  EXPECT_EQ(map.voters, Voters({1, 2, 3}));
  EXPECT_EQ(Next(map), map.voters);
  EXPECT_EQ(Next(*Apply(map, Joining(map))), Voters({5, 2, 3}));
}

TEST(Voters, SparesVoteOnlyIfThereAreTooFewOthers) {
  Map map = StartAtLevel(CreatedMap(3), kMinLevel);
  for (ServerNumber spare = 4; spare <= 7; ++spare) {
    map = *Apply(map, Joining(map));
    map.servers.back().weight = 0;
    map.servers.back().spare_weight = 100;
    map.servers.back().data_center = "far";
  }
  EXPECT_EQ(Next(map), Voters({1, 2, 3}));
  map.voters = Next(map, {2});
  EXPECT_EQ(map.voters, Voters({1, 4, 3}));
  EXPECT_EQ(Next(map), Voters({1, 2, 3}));
  map.servers[1].state = Server::State::kGone;
  EXPECT_EQ(Next(map), Voters({1, 4, 3}));
}

}  // namespace
}  // namespace lissom::cluster::voters_test
