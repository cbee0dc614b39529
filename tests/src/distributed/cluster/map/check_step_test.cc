#include "src/distributed/cluster/map/check_step.h"

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::check_step_test {
namespace {

// Whether `to` may follow `from` in each partition of a cluster with seven
// servers, while those in `gone` are removed.
bool MayFollow(const std::string& from, const std::string& to,
               const std::vector<ServerNumber>& gone = {}) {
  const Map old = WithPartitions(CreatedMap(7), from);
  EXPECT_OK(CheckMap(old)) << from;
  Map next = old;
  ++next.version;
  next.voters = {1, 2, 3};
  for (const ServerNumber server : gone) {
    next.servers[server - 1].state = Server::State::kGone;
  }
  return CheckStep(old, WithPartitions(next, to)).ok();
}

TEST(CheckStep, AReplicaMovesInTwoSteps) {
  EXPECT_TRUE(MayFollow("1 2 4", "1 2 4>5"));
  EXPECT_TRUE(MayFollow("1 2 4>5", "1 2 5"));
  EXPECT_TRUE(MayFollow("1 2 4>5", "1 2 4"));
  EXPECT_TRUE(MayFollow("1 2>6 4>5", "1>7 6 5"));
  EXPECT_FALSE(MayFollow("1 2 4", "1 2 5"));
  EXPECT_FALSE(MayFollow("1 2 4>5", "1 2 4>6"));
  EXPECT_FALSE(MayFollow("1 2 4>5", "1 2 5>6"));
  EXPECT_FALSE(MayFollow("1 2 4>5", "1 2 6"));
}

TEST(CheckStep, ACopyIsLostOnlyWithItsServer) {
  EXPECT_TRUE(MayFollow("1 2 4", "1 2 0", {4}));
  EXPECT_TRUE(MayFollow("1 2 4", "1 2 0>5", {4}));
  EXPECT_TRUE(MayFollow("1 2 4>5", "1 2 0>5", {4}));
  EXPECT_TRUE(MayFollow("1 2 0>5", "1 2 0", {5}));
  EXPECT_TRUE(MayFollow("1 2 0", "1 2 0>5"));
  EXPECT_TRUE(MayFollow("1 2 0>5", "1 2 5"));
  EXPECT_FALSE(MayFollow("1 2 4", "1 2 0"));
  EXPECT_FALSE(MayFollow("1 2 4", "1 2 5", {4}));
  EXPECT_FALSE(MayFollow("1 2 0", "1 2 5"));
}

TEST(CheckStep, AMajorityOfCopiesStays) {
  EXPECT_FALSE(MayFollow("1 4 5", "1 0 0", {4, 5}));
  EXPECT_FALSE(MayFollow("1 4 0", "1 0 0", {4}));
  EXPECT_FALSE(MayFollow("4", "0>1", {4}));
}

// Of two replicas both have acknowledged each write, but the first one alone
// those before. If it was cut off, it may not even know that there are two.
TEST(CheckStep, OfAnEvenNumberOfCopiesTheLastOneMayBeLost) {
  EXPECT_TRUE(MayFollow("1 4", "1 0", {4}));
  EXPECT_TRUE(MayFollow("1 4 +5", "1 0>5", {4}));
  EXPECT_FALSE(MayFollow("4 1", "0 1", {4}));
  EXPECT_FALSE(MayFollow("1 4", "4 1"));
  const auto has_majority = [](const std::string& text) {
    return HasMajority(ParsePartition(text, /*epoch=*/1));
  };
  EXPECT_TRUE(has_majority("1 0 3 0"));
  EXPECT_FALSE(has_majority("1 0 0 4"));
}

TEST(CheckStep, TheNumberOfCopiesGrowsByOne) {
  EXPECT_TRUE(MayFollow("1", "1 +2 +3"));
  EXPECT_TRUE(MayFollow("1 +2 +3", "1 3 +2"));
  EXPECT_TRUE(MayFollow("1 3 +2", "1 3 2"));
  EXPECT_TRUE(MayFollow("1 +2 +3", "1 +4"));
  EXPECT_TRUE(MayFollow("1 +2 +3", "1>2 +3"));
  EXPECT_FALSE(MayFollow("1 +2 +3", "1 2 3"));
  EXPECT_FALSE(MayFollow("1 +2", "1 3"));
  EXPECT_FALSE(MayFollow("1 +2", "1 2>3"));
  EXPECT_FALSE(MayFollow("1>3 +2", "3 2"));
  EXPECT_FALSE(MayFollow("1>3 +2", "1>3 2"));
  EXPECT_FALSE(MayFollow("1 2 3", "1 2"));
  EXPECT_FALSE(MayFollow("1 2 3", "1 2 3 4"));
}

TEST(CheckStep, OwnersMayGetAnotherOrder) {
  EXPECT_TRUE(MayFollow("1 2 4", "4 1 2"));
  EXPECT_TRUE(MayFollow("1 2 4", "1 2 4"));
  EXPECT_FALSE(MayFollow("1 2 4", "4>5 1 2"));
}

TEST(CheckStep, AChangedPartitionHasANewEpoch) {
  const Map old = CreatedMap(4);
  Map next = old;
  ++next.version;
  EXPECT_OK(CheckStep(old, next));
  next.partitions[5] = ParsePartition("1 2 3>4", next.version);
  next.partitions[6] = next.partitions[5];
  next.partitions[6] = old.partitions[6];
  Map from = old;
  from.partitions[5] = ParsePartition("1 2 3", 1);
  EXPECT_OK(CheckStep(from, next));
  next.partitions[5] = ParsePartition("1 2 3>4", old.version);
  EXPECT_EQ(CheckStep(from, next).code(), absl::StatusCode::kInvalidArgument);
}

TEST(CheckStep, TheRestOfTheMapChangesInFewWays) {
  const Map old = CreatedMap(7);
  const auto is_allowed = [&](const std::function<void(Map&)>& change) {
    Map next = old;
    ++next.version;
    change(next);
    return CheckStep(old, next).ok();
  };
  EXPECT_TRUE(is_allowed([](Map&) {}));
  EXPECT_TRUE(is_allowed([](Map& map) { map.servers[0].weight = 7; }));
  EXPECT_TRUE(is_allowed([](Map& map) {
    map.servers.push_back({.number = 8, .address = "s8", .directory = 8});
  }));
  EXPECT_TRUE(is_allowed([](Map& map) { map.voters = {1, 2, 3, 4, 7}; }));
  EXPECT_TRUE(is_allowed([](Map& map) { map.voters = {1, 5, 2}; }));
  EXPECT_FALSE(is_allowed([](Map& map) { map.voters = {1, 2, 3, 6, 7}; }));
  EXPECT_FALSE(is_allowed([](Map& map) { map.voters = {1}; }));
  EXPECT_FALSE(is_allowed([](Map& map) { ++map.version; }));
  EXPECT_FALSE(is_allowed([](Map& map) { ++map.cluster; }));
  EXPECT_FALSE(is_allowed([](Map& map) { map.copies = 5; }));
  EXPECT_TRUE(is_allowed([](Map& map) { map.servers[0].address = "new"; }));
  EXPECT_FALSE(is_allowed([](Map& map) { map.servers[0].directory = 9; }));
  EXPECT_TRUE(is_allowed([](Map& map) { map.servers[0].rack = "new"; }));
  EXPECT_FALSE(is_allowed([](Map& map) { map.voters = {1, 2, 3, 4, 9}; }));
}

TEST(CheckStep, AServerNeitherVanishesNorComesBack) {
  Map old = WithPartitions(CreatedMap(7), "1 2 3");
  old.servers[6].state = Server::State::kGone;
  Map next = old;
  ++next.version;
  EXPECT_OK(CheckStep(old, next));
  next.servers[6].state = Server::State::kMember;
  EXPECT_EQ(CheckStep(old, next).code(), absl::StatusCode::kInvalidArgument);
  next.servers.pop_back();
  EXPECT_EQ(CheckStep(old, next).code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace lissom::cluster::check_step_test
