#include "src/distributed/cluster/controller/node_place.h"

#include <memory>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/plan.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::node_place_test {
namespace {

using ::testing::HasSubstr;

constexpr uint64_t kRandom = 4711;

Map ListOf(std::vector<std::string> addresses) {
  return *FixedMap({.addresses = std::move(addresses), .partitions = 64});
}

// What server 1 of a cluster has stored.
StoredPlace PlaceIn(const Map& map) {
  return {.directory = map.servers[0].directory,
          .map = std::make_shared<const Map>(map)};
}

NodeOptions OptionsOf(std::string address, std::optional<Map> list = {}) {
  return {.address = std::move(address), .map = std::move(list), .log = {}};
}

NodeOptions JoinAt(std::string address) {
  NodeOptions options = OptionsOf(std::move(address));
  options.join.emplace();
  return options;
}

absl::StatusOr<StoredPlace> Choose(const StoredPlace& stored,
                                   const NodeOptions& options) {
  return ChoosePlace(stored, options, kRandom);
}

std::string Refusal(const StoredPlace& stored, const NodeOptions& options) {
  const absl::Status status = Choose(stored, options).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  return std::string(status.message());
}

TEST(NodePlace, AServerOfOneIsAClusterAtOnce) {
  const auto place = Choose({}, OptionsOf("a", ListOf({"a"})));
  ASSERT_OK(place);
  EXPECT_EQ(place->directory, kRandom);
  EXPECT_EQ(place->map->servers[0].directory, kRandom);
  EXPECT_NE(place->map->cluster, 0u);
  EXPECT_OK(CheckMap(*place->map));
}

TEST(NodePlace, AListOfServersIsNoClusterYet) {
  const Map list = ListOf({"a", "b", "c"});
  const auto place = Choose({}, OptionsOf("b", list));
  ASSERT_OK(place);
  EXPECT_EQ(*place->map, list);
  EXPECT_THAT(Refusal({}, OptionsOf("d", list)),
              HasSubstr("are a,b,c, and d is not one of them"));
  EXPECT_TRUE(absl::IsInvalidArgument(Choose({}, OptionsOf("a")).status()));
}

// The others may have created a cluster with the directory's number.
TEST(NodePlace, UntilTheClusterExistsTheListMayBeCorrected) {
  const StoredPlace stored =
      *Choose({}, OptionsOf("a", ListOf({"a", "b", "c"})));
  const Map right = ListOf({"b", "a", "c"});
  const auto place = ChoosePlace(stored, OptionsOf("a", right), /*random=*/1);
  ASSERT_OK(place);
  EXPECT_EQ(*place->map, right);
  EXPECT_EQ(place->directory, kRandom);
  EXPECT_EQ(Choose(stored, OptionsOf("a"))->map, stored.map);
  EXPECT_THAT(Refusal(stored, JoinAt("a")), HasSubstr("name a new directory"));
}

TEST(NodePlace, TheMapOfAClusterCounts) {
  const Map map = CreateCluster(ListOf({"a", "b", "c"}), {11, 12, 13});
  const StoredPlace stored = PlaceIn(map);
  for (const NodeOptions& options :
       {OptionsOf("a"), OptionsOf("a", ListOf({"a"})), JoinAt("a")}) {
    const auto place = Choose(stored, options);
    ASSERT_OK(place);
    EXPECT_EQ(place->map, stored.map);
  }
}

// It is the only voter, and nobody else has to find it.
TEST(NodePlace, AServerOfOneMayMove) {
  Map map = CreateCluster(ListOf({"a"}), {11});
  auto place = Choose(PlaceIn(map), OptionsOf("b"));
  ASSERT_OK(place);
  EXPECT_EQ(place->map->servers[0].address, "b");
  EXPECT_EQ(place->map->version, map.version + 1);

  map.servers.push_back({.number = 2, .address = "c", .directory = 12});
  EXPECT_EQ(Choose(PlaceIn(map), OptionsOf("b"))->map->version, map.version);
  map.servers[1].state = Server::State::kGone;
  EXPECT_EQ(Choose(PlaceIn(map), OptionsOf("b"))->map->version,
            map.version + 1);
}

TEST(NodePlace, AnyServerMayMove) {
  const StoredPlace stored =
      PlaceIn(CreateCluster(ListOf({"a", "b", "c"}), {11, 12, 13}));
  const auto place = Choose(stored, OptionsOf("b"));
  ASSERT_OK(place);
  EXPECT_EQ(place->map, stored.map);  // Only the voters change it.
}

TEST(NodePlace, TheFirstMapFollowsTheFoundersShares) {
  Map list = ListOf({"a", "b", "c", "d", "e"});
  EXPECT_EQ(PlaceOnFounders(list).value(), list);
  list.servers[0].weight = 0;
  list.servers[1].data_center = "far";
  const Map map = PlaceOnFounders(list).value();
  EXPECT_EQ(CountOpenMoves(map), 0u);
  for (const PartitionMap& partition : map.partitions) {
    EXPECT_FALSE(partition.IsOwner(1));
    EXPECT_TRUE(partition.IsOwner(2));
  }
}

TEST(NodePlace, AServerThatWasJoiningGoesOn) {
  const auto place = Choose({}, JoinAt("a"));
  ASSERT_OK(place);
  EXPECT_EQ(place->directory, kRandom);
  EXPECT_EQ(place->map, nullptr);
  const auto again = ChoosePlace(*place, JoinAt("a"), /*random=*/1);
  ASSERT_OK(again);
  EXPECT_EQ(again->directory, kRandom);
  // It may be a server of that cluster, and must not begin another one.
  EXPECT_THAT(Refusal(*place, OptionsOf("a", ListOf({"a"}))),
              HasSubstr("was joining a cluster"));
}

TEST(NodePlace, AServerThatIsGoneStaysOff) {
  Map map = CreateCluster(ListOf({"a", "b", "c"}), {11, 12, 13});
  map.servers[0].state = Server::State::kGone;
  EXPECT_TRUE(absl::IsDataLoss(Choose(PlaceIn(map), OptionsOf("a")).status()));
  StoredPlace failed = PlaceIn(map);
  failed.failure = absl::CancelledError("has left");
  EXPECT_EQ(Choose(failed, OptionsOf("a")).status(), failed.failure);
}

}  // namespace
}  // namespace lissom::cluster::node_place_test
