#include "src/distributed/cluster/restore/restore_plan.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::restore_plan_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Use = RestorePlan::Use;

RestoreSource Directory(const Map& map, ServerNumber server) {
  return {.path = absl::StrCat("d", server),
          .map = std::make_shared<const Map>(map),
          .server = server,
          .directory = server};
}

RestoreSource Part(const Map& map, ServerNumber server, uint64_t id = 7) {
  RestoreSource source = Directory(map, server);
  source.label = PartLabel{.name = "monday", .id = id, .parts = {1, 2, 3}};
  return source;
}

// All partitions are like `text`.
Map MapOf(const std::string& text) {
  Map map = CreatedMap(5, 5);
  map.partitions.assign(map.partitions.size(), ParsePartition(text, 1));
  return map;
}

std::string Says(std::vector<RestoreSource> sources) {
  const absl::StatusOr<RestorePlan> plan =
      RestorePlan::Make(std::move(sources));
  return plan.ok() ? absl::StrJoin(plan->risks(), " ")
                   : plan.status().ToString();
}

TEST(RestorePlan, OnlyAllServersTogetherAreWithoutRisk) {
  const Map map = CreatedMap(3);
  EXPECT_EQ(Says({Part(map, 3), Part(map, 1), Part(map, 2)}), "");
  EXPECT_EQ(Says({Directory(map, 1), Directory(map, 2), Directory(map, 3)}),
            "");
  EXPECT_THAT(Says({Part(map, 1), Part(map, 3)}),
              AllOf(HasSubstr("The part of server 2 is missing"),
                    HasSubstr("Only writes to the eventual database")));
  EXPECT_THAT(Says({Directory(map, 2)}),
              AllOf(HasSubstr("The data of the servers 1, 3 are missing"),
                    HasSubstr("too few copies of all partitions")));
  EXPECT_THAT(Says({Directory(CreatedMap(4), 2)}),
              HasSubstr("no complete copy of 16 of 64 partitions"));
}

TEST(RestorePlan, AnIntactLabelNamesTheParts) {
  Map map = CreatedMap(3);
  const auto damaged = [&map](ServerNumber server) {
    RestoreSource part = Directory(map, server);
    part.label = PartLabel{.name = "monday", .id = 7};
    return part;
  };
  map.servers.push_back({.number = 4, .address = "s4", .never_had_data = true});
  EXPECT_EQ(Says({damaged(1), damaged(2), damaged(3)}), "");
  EXPECT_THAT(Says({damaged(1), damaged(2)}), HasSubstr("server 3 is missing"));
  map.servers[2].state = Server::State::kGone;
  EXPECT_THAT(Says({damaged(1), Part(map, 2)}),
              HasSubstr("server 3 is missing"));
  EXPECT_THAT(Says({damaged(1), damaged(2)}), HasSubstr("No part has"));
}

TEST(RestorePlan, RefusesSourcesThatDoNotBelongTogether) {
  const Map map = CreatedMap(3);
  Map other = map;
  ++other.cluster;
  EXPECT_THAT(Says({}), HasSubstr("name the directories"));
  EXPECT_THAT(Says({Directory(map, 1), Directory(other, 2)}),
              HasSubstr("different clusters"));
  EXPECT_THAT(Says({Part(map, 1), Part(map, 2, 8)}),
              HasSubstr("different backups: monday and another monday"));
  EXPECT_THAT(Says({Part(map, 1), Directory(map, 2)}), HasSubstr("only one"));
  EXPECT_THAT(Says({Part(map, 1), Part(map, 2), Part(map, 1)}),
              HasSubstr("both belong to server 1"));
}

TEST(RestorePlan, CountsReplicasAsWritesDo) {
  const auto is_enough = [](const std::string& partition,
                            const std::vector<ServerNumber>& servers) {
    std::vector<RestoreSource> sources;
    sources.reserve(servers.size());
    for (const ServerNumber server : servers) {
      sources.push_back(Directory(MapOf(partition), server));
    }
    return Says(sources).find("has a majority") != std::string::npos;
  };
  EXPECT_TRUE(is_enough("1 2 3", {1, 2}));
  EXPECT_FALSE(is_enough("1 2>4 3", {1, 2}));
  EXPECT_FALSE(is_enough("1 2>4 3", {1, 4}));
  EXPECT_TRUE(is_enough("1 2>4 3", {1, 2, 4}));
  EXPECT_FALSE(is_enough("1 0>4 3", {1, 4}));
  EXPECT_TRUE(is_enough("1 +2", {1}));
  EXPECT_FALSE(is_enough("1 +2", {2}));
  EXPECT_FALSE(is_enough("1 2 3 +4 +5", {1, 2}));
}

TEST(RestorePlan, IgnoresACopyFromTheTimeWhenItsServerWasAlone) {
  Map map = CreatedMap(3);
  Map alone = map;
  alone.servers.resize(1);
  alone.partitions.assign(alone.partitions.size(), PartitionMap::Of(1, {1}));
  map.version += 5;
  EXPECT_THAT(Says({Directory(alone, 1), Directory(map, 2), Directory(map, 3)}),
              HasSubstr("d1 is ignored for all partitions: it is from a time"));
  EXPECT_EQ(Says({Directory(alone, 1)}), "");
}

TEST(RestorePlan, IgnoresCopiesFromBeforeASweep) {
  const Map old = CreatedMap(3);
  Map map = old;
  map.version = 9;
  map.swept.resize(map.partitions.size());
  map.swept[5] = 8;
  const std::vector<RestoreSource> sources = {
      Directory(old, 1), Directory(map, 2), Directory(map, 3)};
  EXPECT_THAT(Says(sources),
              HasSubstr("d1 is ignored for 1 of 64 partitions (5)"));
  EXPECT_TRUE(RestorePlan::Make(sources)->UseOf(0, 5) == Use::kNothing);
  EXPECT_TRUE(RestorePlan::Make(sources)->UseOf(0, 6) == Use::kAllRecords);
  EXPECT_TRUE(RestorePlan::Make(sources)->UseOf(1, 5) == Use::kAllRecords);
}

TEST(RestorePlan, UsesACopyFromBeforeASweepIfThereIsNoOther) {
  const Map old = MapOf("3 4 5");
  Map map = old;
  map.version = 9;
  map.swept.resize(map.partitions.size());
  map.swept[5] = 8;
  const std::vector<RestoreSource> sources = {Directory(map, 1),
                                              Directory(old, 3)};
  EXPECT_THAT(Says(sources),
              HasSubstr("partitions (5) are older than their last sweep"));
  EXPECT_TRUE(RestorePlan::Make(sources)->UseOf(1, 5) == Use::kAllRecords);
}

TEST(RestorePlan, UsesAReplacedServerOnlyAsTheLastResort) {
  const Map old = CreatedMap(3);
  const Map map = *Apply(old, {.kind = MapChange::Kind::kReplace, .server = 1});
  const std::vector<RestoreSource> both = {Directory(old, 1),
                                           Directory(map, 2)};
  EXPECT_THAT(Says(both), HasSubstr("d1 is ignored: server 1 has left"));
  EXPECT_TRUE(RestorePlan::Make(both)->UseOf(0, 0) == Use::kNothing);
  RestoreSource failed = Directory(map, 1);
  failed.has_failed = true;
  EXPECT_THAT(Says({failed}), HasSubstr("d1 is stale"));
  EXPECT_TRUE(RestorePlan::Make({failed})->UseOf(0, 0) == Use::kAllRecords);
}

TEST(RestorePlan, TakesOnlyForeignRecordsFromAFormerOwner) {
  const Map map = MapOf("3 4 5");
  EXPECT_TRUE(RestorePlan::Make({Directory(map, 1)})->UseOf(0, 0) ==
              Use::kEventualRecords);
  EXPECT_TRUE(RestorePlan::Make({Part(map, 1)})->UseOf(0, 0) ==
              Use::kAllRecords);
}

TEST(RestorePlan, NoticesAnOldCopyByItsHeartbeats) {
  const Map map = CreatedMap(3);
  std::vector<RestoreSource> sources;
  for (ServerNumber n = 1; n <= 3; ++n) {
    sources.push_back(Directory(map, n));
    HeartbeatTable table(n, map, absl::ZeroDuration());
    const Heartbeats later = {.newest = {0, 50, 0}, .heard = {0, 0, 0}};
    if (n == 3) {
      ASSERT_OK(table.Take(2, later, absl::ZeroDuration()));
    }
    sources.back().heartbeats = table;
  }
  EXPECT_THAT(Says(sources), testing::StartsWith("d2 is an old copy"));
}

}  // namespace
}  // namespace lissom::cluster::restore_plan_test
