#include "src/distributed/cluster/map/change.h"

#include <string>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::change_test {
namespace {

using ::testing::HasSubstr;

// Why it cannot be done now.
std::string Refusal(const Map& map, const MapChange& change) {
  const absl::Status status = Apply(map, change).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  return std::string(status.message());
}

TEST(Change, AServerJoins) {
  const Map map = CreatedMap(3);
  MapChange change = Joining(map);
  change.joining.rack = "r";
  const Map next = *Apply(map, change);
  EXPECT_EQ(next.version, 2u);
  EXPECT_EQ(next.servers[3].number, 4u);
  EXPECT_EQ(next.servers[3].rack, "r");
  EXPECT_EQ(next.partitions, map.partitions);
  EXPECT_EQ(*Apply(next, change), next);  // It has joined.
}

TEST(Change, ANewServerNeedsItsOwnAddressAndDirectory) {
  Map map = CreatedMap(4);
  MapChange change = Joining(map);
  change.joining.address = "s2";
  EXPECT_THAT(Refusal(map, change), HasSubstr("LISSOM REPLACE 2 first"));
  map = *Apply(map, Replacing(2));
  EXPECT_OK(Apply(map, change));
  change.joining.directory = 2;
  EXPECT_THAT(Refusal(map, change), HasSubstr("that of server 2"));
  change.joining = {.address = "", .directory = 9};
  EXPECT_TRUE(absl::IsInvalidArgument(Apply(map, change).status()));
  change.joining = {.address = "s9", .directory = 9, .weight = 100'001};
  EXPECT_THAT(std::string(Apply(map, change).status().message()),
              HasSubstr("at most 1000"));
}

TEST(Change, ThereAreNeverMoreThanTheMaximumOfServers) {
  Map map = CreatedMap(kMaxServers - 1);
  map = *Apply(map, Joining(map));
  EXPECT_THAT(Refusal(map, Joining(map)), HasSubstr("cannot have more"));
}

TEST(Change, AServerThatLeavesIsFirstMarked) {
  const Map map = CreatedMap(4);
  const Map next = *Apply(map, Leaving(2));
  EXPECT_EQ(next.servers[1].state, Server::State::kLeaving);
  EXPECT_EQ(next.partitions, map.partitions);
  EXPECT_EQ(*Apply(next, Leaving(2)), next);
}

TEST(Change, TheCopiesNeedEnoughServers) {
  const Map three = CreatedMap(3);
  EXPECT_THAT(Refusal(three, Leaving(2)), HasSubstr("only 2 servers"));
  EXPECT_THAT(Refusal(three, Weighing(2, 0)), HasSubstr("only 2 servers"));
  EXPECT_OK(Apply(three, Weighing(2, 1)));
  EXPECT_THAT(Refusal(CreatedMap(1), Leaving(1)), HasSubstr("no other server"));
  // The third copy is about to follow.
  EXPECT_THAT(Refusal(WithPartitions(three, "1 2 +3"), Leaving(3)),
              HasSubstr("3 copies"));
  EXPECT_OK(Apply(WithPartitions(three, "1 +2 +3"), Leaving(1)));
  // A server without data is not needed.
  Map map = *Apply(three, Joining(three));
  map = *Apply(map, Weighing(4, 0));
  EXPECT_OK(Apply(map, Leaving(4)));
}

TEST(Change, ALostServerIsGoneAtOnce) {
  const Map map = CreatedMap(5);
  const auto after = [&](const std::string& text) {
    const Map next = *Apply(WithPartitions(map, text), Replacing(3));
    EXPECT_EQ(next.Find(3), nullptr);
    EXPECT_EQ(next.voters, (std::vector<ServerNumber>{1, 2, 4}));
    EXPECT_EQ(*Apply(next, Replacing(3)), next);
    return ToText(next.partitions[0]);
  };
  EXPECT_EQ(after("1 2 3"), "1 2 0");
  EXPECT_EQ(after("1 2 3>4"), "1 2 0>4");
  EXPECT_EQ(after("1 2 4>3"), "1 2 4");
  EXPECT_EQ(after("1 2 0>3"), "1 2 0");
  EXPECT_EQ(after("1 +2 +3"), "1 +2");
  EXPECT_EQ(after("1 3 +4"), "1 0 +4");
  EXPECT_EQ(after("1 2 4"), "1 2 4");
}

TEST(Change, TheOnlyVoterCannotBeReplaced) {
  Map map = CreatedMap(1);
  map = *Apply(map, Joining(map));
  ASSERT_OK(Apply(map, Replacing(2)));  // It has no data.
  map.voters = {2};
  EXPECT_THAT(Refusal(map, Replacing(2)), HasSubstr("the only voter"));
}

TEST(Change, AMajorityOfTheCopiesMustBeLeft) {
  const Map map = CreatedMap(5);
  EXPECT_THAT(Refusal(WithPartitions(map, "3"), Replacing(3)),
              HasSubstr("the only copy"));
  EXPECT_THAT(Refusal(WithPartitions(map, "1 3 0>4"), Replacing(3)),
              HasSubstr("have no majority"));
  // Server 1 may lack what server 3 has acknowledged alone.
  EXPECT_THAT(Refusal(WithPartitions(map, "3 1 +4"), Replacing(3)),
              HasSubstr("the only copy"));
}

TEST(Change, ReplacingRepairsThePartitionsThatKeepAMajority) {
  Map map = WithPartitions(CreatedMap(5), "1 2 3");
  map.partitions[7] = WithPartitions(map, "1 3 0>4").partitions[7];
  const Map next = Apply(map, Replacing(3)).value();
  EXPECT_EQ(ToText(next.partitions[0]), "1 2 0");
  EXPECT_EQ(next.partitions[7], map.partitions[7]);
  EXPECT_EQ(next.servers[2].state, Server::State::kLeaving);
  // The server that has asked applies the change again to find its result.
  EXPECT_EQ(Apply(next, Replacing(3)).value(), next);
  MapChange whole = Replacing(3);
  whole.only_whole = true;
  for (const Map& each : {map, next}) {
    EXPECT_THAT(Refusal(each, whole), HasSubstr("lissomd --restore"));
  }
  EXPECT_THAT(Refusal(WithPartitions(map, "1 3 0>4"), Replacing(3)),
              HasSubstr("have no majority"));
}

TEST(Change, AServerGetsAnotherWeight) {
  Map map = CreatedMap(4);
  EXPECT_EQ(Apply(map, Weighing(4, 250))->servers[3].weight, 250u);
  EXPECT_EQ(*Apply(map, Weighing(4, Server::kUsualWeight)), map);
  EXPECT_TRUE(absl::IsInvalidArgument(
      Apply(map, Weighing(4, Server::kMaxWeight + 1)).status()));
  map = *Apply(map, Leaving(4));
  EXPECT_EQ(Apply(map, Weighing(4, 250))->servers[3].state,
            Server::State::kMember);
  map = WithPartitions(map, "1 2 3");
  EXPECT_THAT(Refusal(map, Weighing(4, 250)), HasSubstr("is leaving"));
}

TEST(Change, AnUnknownServerCannotBeChanged) {
  for (const ServerNumber server : {0, 4}) {
    EXPECT_TRUE(
        absl::IsNotFound(Apply(CreatedMap(3), Leaving(server)).status()));
  }
}

TEST(Change, ServersThatAreGoneDoNotCount) {
  Map map = CreatedMap(3);
  const auto add_gone_up_to = [&map](ServerNumber last) {
    for (auto n = static_cast<ServerNumber>(map.servers.size() + 1); n <= last;
         ++n) {
      map.servers.push_back({.number = n,
                             .address = "gone",
                             .directory = n,
                             .state = Server::State::kGone});
    }
  };
  add_gone_up_to(kMaxServerNumber - 1);
  map = Apply(map, Joining(map)).value();
  EXPECT_EQ(DecodeMap(EncodeMap(map)).value(), map);
  EXPECT_THAT(Refusal(map, Joining(map)), HasSubstr("the map is full"));
}

TEST(Change, ARiseAndAJoinExcludeEachOther) {
  const Map map = CreatedMap(3);
  const MapChange rise = {.kind = MapChange::Kind::kRaiseLevel, .server = 3};
  MapChange old_joins = Joining(map);
  old_joins.level = kMinLevel;
  EXPECT_THAT(Refusal(Apply(map, old_joins).value(), rise),
              HasSubstr("server 4 has not accepted"));
  Map risen = Apply(map, rise).value();
  EXPECT_THAT(Refusal(risen, old_joins), HasSubstr("a later version"));
  risen.partitions[5] = map.partitions[5];
  EXPECT_EQ(CheckStep(map, risen).code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace lissom::cluster::change_test
