#include "src/distributed/member/cluster_status.h"

#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "nlohmann/json.hpp"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::cluster_status_test {
namespace {

using nlohmann::json;

std::shared_ptr<const cluster::Map> Share(cluster::Map map) {
  return std::make_shared<const cluster::Map>(std::move(map));
}

TEST(ClusterStatus, DescribesEachServer) {
  cluster::Map map =
      cluster::WithPartitions(cluster::CreatedMap(5), "1 2>4 0>5");
  map.version = 9;
  map.servers[0].address = "127.0.0.1:17101";
  map.servers[1].address = "[::1]:7102";
  map.servers[1].state = cluster::Server::State::kLeaving;
  map.servers[2].state = cluster::Server::State::kGone;
  map.servers[3].weight = 25;
  map.servers[3].rack = "a \"rack\"";
  map.servers[3].data_center = "north";
  const json status = json::parse(ToJson({.map = Share(std::move(map)),
                                          .self = 1,
                                          .down = {2, 3},
                                          .not_connected = {2, 4}}));
  EXPECT_EQ(status["version"], 9);
  EXPECT_EQ(status["server"], 1);
  EXPECT_EQ(status["ready"], true);
  EXPECT_FALSE(status.contains("problem"));
  EXPECT_EQ(status["copies"], 3);
  EXPECT_EQ(status["partitions"], 64);
  EXPECT_GE(status["open_moves"], 128);
  EXPECT_EQ(status["servers"].size(), 5u);
  EXPECT_EQ(status["servers"][0], json::parse(R"({
      "number": 1, "address_for_clients": "127.0.0.1:7101",
      "address_for_servers": "127.0.0.1:17101",
      "data_center": "", "rack": "", "weight": 1.0, "state": "member",
      "down": false, "connected": true,
      "partitions": 64, "partitions_to_come": 0})"));
  EXPECT_EQ(status["servers"][1], json::parse(R"({
      "number": 2, "address_for_clients": "",
      "address_for_servers": "[::1]:7102",
      "data_center": "", "rack": "", "weight": 1.0, "state": "leaving",
      "down": true, "connected": false,
      "partitions": 64, "partitions_to_come": 0})"));
  EXPECT_EQ(status["servers"][2], json::parse(R"({
      "number": 3, "address_for_clients": "", "address_for_servers": "s3",
      "data_center": "", "rack": "", "weight": 1.0, "state": "gone"})"));
  EXPECT_EQ(status["servers"][3], json::parse(R"({
      "number": 4, "address_for_clients": "", "address_for_servers": "s4",
      "data_center": "north", "rack": "a \"rack\"", "weight": 0.25,
      "state": "member", "down": false, "connected": false,
      "partitions": 0, "partitions_to_come": 64})"));
}

TEST(ClusterStatus, DescribesAServerThatIsStillJoining) {
  EXPECT_EQ(json::parse(ToJson({.problem = "it joins"})), json::parse(R"({
      "version": 0, "server": 0, "ready": false, "problem": "it joins",
      "settled": false,
      "copies": 0, "partitions": 0, "open_moves": 0, "servers": []})"));
}

TEST(ClusterStatus, SaysWhetherAnotherServerMayFail) {
  EXPECT_EQ(json::parse(ToJson({}))["settled"], true);
  const json status = json::parse(ToJson({.to_do = "server 3 is down"}));
  EXPECT_EQ(status["ready"], true);
  EXPECT_EQ(status["settled"], false);
  EXPECT_EQ(status["to_do"], "server 3 is down");
}

TEST(ClusterStatus, KnowsItsOwnClients) {
  const json status = json::parse(ToJson({.map = Share(cluster::CreatedMap(1)),
                                          .self = 1,
                                          .own_clients = "127.0.0.1:5"}));
  EXPECT_EQ(status["servers"][0]["address_for_clients"], "127.0.0.1:5");
}

TEST(ClusterStatus, IsTextWhateverRacksAreCalled) {
  cluster::Map map = cluster::CreatedMap(1);
  map.servers[0].rack = "\xff";
  const json status = json::parse(ToJson({.map = Share(std::move(map))}));
  EXPECT_EQ(status["servers"][0]["rack"], "\uFFFD");
}

}  // namespace
}  // namespace lissom::cluster_status_test
