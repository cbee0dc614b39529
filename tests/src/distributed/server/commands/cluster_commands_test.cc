// The CLUSTER commands and --redirect, with a map of three servers.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/map.h"
#include "tests/src/distributed/server/fake_cluster.h"

namespace lissom::server::cluster_commands_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// This is server 1. It leads the first half of the hash slots, and server 2 the
// third quarter. Server 3 has no clients.
ServerFacts Facts(bool redirect) {
  auto map = std::make_shared<const cluster::Map>(*cluster::FixedMap(
      {.addresses = {"one:17101", "[::1]:17102", "three:9000"},
       .partitions = 64}));
  const auto leader_of =
      [](cluster::PartitionNumber partition) -> cluster::ServerNumber {
    return partition < 32 ? 1 : partition < 48 ? 2 : 3;
  };
  ServerFacts facts;
  facts.port = 7101;
  facts.redirect = redirect;
  facts.map = [map] { return map; };
  facts.leader_of = leader_of;
  facts.leaders = [leader_of] {
    std::vector<cluster::ServerNumber> leaders(64);
    for (uint32_t i = 0; i < 64; ++i) leaders[i] = leader_of(i);
    return leaders;
  };
  return facts;
}

TEST(ClusterCommands, ShowEachHashSlotAtOneServerThatHasClients) {
  TestConnection client(Facts(false));
  const std::string one = "00000001" + std::string(32, '0');
  const std::string two = "00000002" + std::string(32, '0');
  EXPECT_EQ(client.AskLine("CLUSTER NODES"),
            "$199\r\n" + one +
                " one:7101@17101 myself,master - 0 0 1 connected 0-8191 "
                "12288-16383\n" +
                two +
                " ::1:7102@17102 master - 0 0 2 connected 8192-12287\n\r\n");
  const std::string slots = client.AskLine("CLUSTER SLOTS");
  EXPECT_THAT(
      slots,
      StartsWith(
          "*3\r\n*3\r\n:0\r\n:8191\r\n*4\r\n$3\r\none\r\n:7101\r\n$40\r\n" +
          one));
  EXPECT_EQ(resp::FirstReplySize(slots), slots.size());
  const std::string shards = client.AskLine("CLUSTER SHARDS");
  EXPECT_THAT(shards, HasSubstr("*4\r\n:0\r\n:8191\r\n:12288\r\n:16383\r\n"));
  EXPECT_EQ(resp::FirstReplySize(shards), shards.size());
  EXPECT_THAT(client.AskLine("CLUSTER INFO"),
              HasSubstr("cluster_known_nodes:2\r\n"));
  EXPECT_EQ(client.AskLine("CLUSTER KEYSLOT {foo}x"), ":12182\r\n");
}

TEST(ClusterCommands, ARouterShowsItselfIfItCannotReachALeader) {
  ServerFacts facts = Facts(true);
  auto map = std::make_shared<cluster::Map>(*facts.map());
  map->servers.push_back({.number = 4, .address = "router:17101", .weight = 0});
  facts.map = [map] { return map; };
  facts.self = [] { return 4; };
  facts.leaders = [] { return std::vector<cluster::ServerNumber>(64, 1); };
  EXPECT_THAT(TestConnection(facts).AskLine("CLUSTER NODES"),
              HasSubstr("myself,master - 0 0 4 connected\n"));
  facts.leader_of = [](cluster::PartitionNumber p) { return p < 32 ? 1 : 0; };
  EXPECT_THAT(TestConnection(facts).AskLine("CLUSTER NODES"),
              HasSubstr("myself,master - 0 0 4 connected 8192-8447\n"));
}

TEST(ClusterCommands, NeedACluster) {
  EXPECT_THAT(TestConnection().AskLine("CLUSTER SLOTS"),
              StartsWith("-CLUSTERDOWN"));
}

TEST(Redirect, NamesTheLeaderOnlyWithTheFlag) {
  EXPECT_EQ(TestConnection(Facts(false)).AskLine("GET foo"), "$-1\r\n");
  TestConnection client(Facts(true));
  EXPECT_EQ(client.AskLine("GET foo"), "-MOVED 12182 ::1:7102\r\n");
  EXPECT_EQ(client.AskLine("GET bar"), "$-1\r\n");  // Hash slot 5061.
  EXPECT_EQ(client.AskLine("GET a"), "$-1\r\n");    // Hash slot 15495.
  EXPECT_THAT(client.AskLine("INFO cluster"), HasSubstr("cluster_enabled:1"));
}

TEST(CommandGetKeys, FindsKeysWhoseNumberIsAnArgument) {
  TestConnection client;
  EXPECT_EQ(client.AskLine("COMMAND GETKEYS ZUNIONSTORE a 1 b WEIGHTS 2"),
            "*2\r\n$1\r\na\r\n$1\r\nb\r\n");
  EXPECT_EQ(client.AskLine("COMMAND GETKEYS EVAL x 1 a b"),
            "*1\r\n$1\r\na\r\n");
  EXPECT_THAT(client.AskLine("COMMAND GETKEYS PING"),
              StartsWith("-ERR The command has no key"));
}

}  // namespace
}  // namespace lissom::server::cluster_commands_test
