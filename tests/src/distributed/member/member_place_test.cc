#include "src/distributed/member/member_place.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::member_place_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

const std::vector<std::string> kThree = {"127.0.0.1:7", "127.0.0.2:7",
                                         "127.0.0.3:7"};

MemberOptions OptionsOf(std::string address,
                        std::vector<std::string> servers = {}) {
  MemberOptions options;
  options.address = std::move(address);
  options.servers = std::move(servers);
  return options;
}

// A cluster that exists.
cluster::Map ClusterOf(const std::vector<std::string>& addresses) {
  std::vector<uint64_t> directories;
  directories.reserve(addresses.size());
  for (size_t i = 0; i < addresses.size(); ++i) directories.push_back(10 + i);
  return cluster::CreateCluster(
      *cluster::FixedMap({.addresses = addresses, .partitions = 64}),
      directories);
}

// --- New clusters ------------------------------------------------------------

TEST(FindPlace, ANewServerWithoutAListIsAloneInItsCluster) {
  MemberOptions options = OptionsOf("127.0.0.1:7");
  options.weight = 200;
  options.rack = "r1";
  const auto place = FindPlace(options, nullptr);
  ASSERT_OK(place);
  ASSERT_EQ(place->map->servers.size(), 1u);
  EXPECT_EQ(place->map->servers[0].weight, 200u);
  EXPECT_EQ(place->map->servers[0].rack, "r1");
  EXPECT_EQ(place->map->copies, 3);  // When there are so many servers.
  EXPECT_EQ(place->map->partitions.size(), 1024u);
}

TEST(FindPlace, AListOfServersGivesAMap) {
  const auto place = FindPlace(OptionsOf(kThree[2], kThree), nullptr);
  ASSERT_OK(place);
  EXPECT_EQ(place->map->servers[2].address, kThree[2]);
  EXPECT_FALSE(place->join.has_value());
}

TEST(FindPlace, WhatIsNotGivenIsAsAtTheFirstStart) {
  const cluster::Map stored =
      *cluster::FixedMap({.addresses = kThree, .copies = 1, .partitions = 64});
  for (const bool with_list : {false, true}) {
    const auto place = FindPlace(
        OptionsOf(kThree[1], with_list ? kThree : std::vector<std::string>()),
        &stored);
    ASSERT_OK(place);
    EXPECT_EQ(*place->map, stored);
  }
  // For a list of another length it may be impossible.
  const auto place = FindPlace(OptionsOf(kThree[1], {kThree[1]}), &stored);
  ASSERT_OK(place);
  EXPECT_EQ(place->map->copies, 3);
}

TEST(FindPlace, AServerMayJoinACluster) {
  MemberOptions options = OptionsOf(kThree[2]);
  options.join = kThree[0];
  options.data_center = "west";
  const auto place = FindPlace(options, nullptr);
  ASSERT_OK(place);
  EXPECT_FALSE(place->map.has_value());
  ASSERT_TRUE(place->join.has_value());
  EXPECT_THAT(place->join->through, ElementsAre(kThree[0]));
  EXPECT_EQ(place->join->server.data_center, "west");
}

TEST(FindPlace, ANewServerThatJoinsHasNoNumberOfCopiesOrPartitions) {
  MemberOptions options = OptionsOf(kThree[0]);
  options.join = kThree[1];
  options.partitions = 64;
  const absl::Status refusal = FindPlace(options, nullptr).status();
  EXPECT_TRUE(absl::IsInvalidArgument(refusal)) << refusal;
  EXPECT_THAT(std::string(refusal.message()), HasSubstr("leave them out"));
  // The same options at every start: this one has created the cluster.
  const cluster::Map map = ClusterOf(kThree);
  EXPECT_OK(FindPlace(options, &map));
}

TEST(FindPlace, TheFirstServerNeedsAWeight) {
  MemberOptions options = OptionsOf(kThree[0]);
  options.weight = 0;
  const absl::Status refusal = FindPlace(options, nullptr).status();
  EXPECT_TRUE(absl::IsInvalidArgument(refusal)) << refusal;
  EXPECT_THAT(std::string(refusal.message()), HasSubstr("cannot be 0"));
  options.join = kThree[1];
  EXPECT_OK(FindPlace(options, nullptr));
}

// --- Clusters that exist -----------------------------------------------------

// Nobody has to change the options of a server when others come or go.
TEST(FindPlace, TheListMayBeTheFirstOrThePresentOne) {
  cluster::Map map = ClusterOf(kThree);
  map.servers.push_back(
      {.number = 4, .address = "127.0.0.4:7", .directory = 14});
  map.servers[1].state = cluster::Server::State::kGone;
  const std::vector<std::string> present = {kThree[0], kThree[2],
                                            "127.0.0.4:7"};
  for (const std::vector<std::string>& list :
       {std::vector<std::string>(), kThree, present}) {
    const auto place = FindPlace(OptionsOf(kThree[0], list), &map);
    ASSERT_OK(place);
    EXPECT_FALSE(place->map.has_value());
  }
  MemberOptions joined = OptionsOf("127.0.0.4:7");
  joined.join = kThree[0];
  EXPECT_FALSE(FindPlace(joined, &map)->join.has_value());
}

TEST(FindPlace, OptionsMustNotContradictTheCluster) {
  const cluster::Map map = ClusterOf(kThree);
  struct Row {
    std::string words;  // Of the message.
    std::function<void(MemberOptions&)> change;
  };
  const std::vector<Row> rows = {
      {"127.0.0.1:7,127.0.0.2:7,127.0.0.3:7, and the list now is 127.0.0.1:7",
       [](auto& o) { o.servers.resize(1); }},
      {"Replace --servers with --join", [](auto& o) { o.servers.resize(1); }},
      {"and the list now is",
       [](auto& o) { o.servers.push_back("127.0.0.4:7"); }},
      {"with 3 copies of 64 partitions, not with 1 of 64",
       [](auto& o) { o.copies = 1; }},
      {"with 3 copies of 64 partitions, not with 3 of 128",
       [](auto& o) { o.partitions = 128; }},
  };
  for (const Row& row : rows) {
    MemberOptions options = OptionsOf(kThree[0], kThree);
    row.change(options);
    const absl::Status status = FindPlace(options, &map).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(row.words));
  }
}

TEST(FindPlace, AllAddressesMayBeNew) {
  const cluster::Map map = ClusterOf(kThree);
  MemberOptions options = OptionsOf("a:7", {"a:7", "b:7", "c:7"});
  EXPECT_OK(FindPlace(options, &map));
  for (const size_t size : {4, 1}) {
    options.servers.resize(size);
    EXPECT_TRUE(absl::IsFailedPrecondition(FindPlace(options, &map).status()));
  }
}

TEST(FindPlace, AServerOfOneMayHaveANewAddress) {
  const cluster::Map map = ClusterOf({"127.0.0.1:7"});
  EXPECT_OK(FindPlace(OptionsOf("127.0.0.5:8", {"127.0.0.5:8"}), &map));
}

TEST(ReadMap, TellsANewDatabaseFromOneOfSomethingElse) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::make_shared<MemoryFileSystem>();
  options.info_log = std::make_shared<NullLogger>();
  const std::unique_ptr<DB> db = DB::Open(options, "/db").value();
  auto map = ReadMap(*db);
  ASSERT_OK(map);
  EXPECT_EQ(*map, nullptr);

  ASSERT_OK(db->Put({}, "otter", "eats urchins"));
  map = ReadMap(*db);
  EXPECT_TRUE(absl::IsFailedPrecondition(map.status())) << map.status();

  const auto stored = std::make_shared<const cluster::Map>(ClusterOf(kThree));
  ASSERT_OK(cluster::StorePlace(*db, {.directory = 10, .map = stored}));
  map = ReadMap(*db);
  ASSERT_OK(map);
  EXPECT_EQ(**map, *stored);
}

}  // namespace
}  // namespace lissom::member_place_test
