// A slow server is treated like a dead one, but still counts for a majority.
#include "tests/src/distributed/cluster/sim/sick_server.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/controller/relocation.h"
#include "tests/src/distributed/cluster/sim/lasting_fault.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::sick_server_test {
namespace {

using Kind = LastingFault::Kind;

class Rate : public testing::TestWithParam<Kind> {};
INSTANTIATE_TEST_SUITE_P(Sick, Rate,
                         testing::Values(Kind::kSlowDisk, Kind::kHangingDisk,
                                         Kind::kSlowLinks, Kind::kStarved),
                         [](const auto& info) { return ToString(info.param); });

TEST_P(Rate, IsBackWithinFiveSeconds) {
  const uint64_t seed = TestSeed();
  for (uint64_t i = 0; i < Scaled(3, /*least=*/1) && !HasFailure(); ++i) {
    const SimulationResult result = RunAndCheck(
        {.seed = seed + i,
         .servers = i % 3 == 0 ? 3u : 5u,
         .clients = 2,
         .length = absl::Seconds(13),
         .faults = false,
         .voters = true,
         .database = i % 3 == 2 ? Database::kEventual : Database::kStrong,
         .lasting = GetParam()});
    EXPECT_GT(result.checked_calls, 100u);
  }
}

class SickTest : public testing::Test {
 protected:
  void TearDown() override { EXPECT_EQ(cluster_.world().error, ""); }

  Time now() { return cluster_.world().now(); }
  void Wait(double seconds) {
    cluster_.RunUntil(now() + absl::Seconds(seconds));
  }
  // Sets the key ten times a second, whatever became of the last call.
  void AddClient(ServerNumber number) {
    cluster_.Submit(number, {.kind = Call::Kind::kSet, .key = "k", .value = ""},
                    [this, begin = now()](const absl::StatusOr<Reply>& reply) {
                      if (reply.ok()) written_ = std::max(written_, begin);
                    });
    cluster_.world().After(absl::Milliseconds(100),
                           [this, number] { AddClient(number); });
  }
  // Increments the key as soon as the last call has ended.
  void AddWaitingClient(ServerNumber number) {
    cluster_.Submit(number,
                    {.kind = Call::Kind::kIncrement, .key = "k", .value = ""},
                    [this, number](const absl::StatusOr<Reply>& reply) {
                      if (reply.ok()) answered_ = now();
                      cluster_.world().After(
                          {}, [this, number] { AddWaitingClient(number); });
                    });
  }
  Ballot NewestBallot() {
    Ballot newest;
    for (ServerNumber number = 1; number <= 3; ++number) {
      if (!cluster_.is_up(number)) continue;
      for (const auto& [key, bytes] : cluster_.server(number).Records()) {
        newest = std::max(newest, DecodeStrongRecord(*bytes)->stamp.ballot);
      }
    }
    return newest;
  }
  std::vector<ServerNumber> SlowAt(ServerNumber asked) {
    return cluster_.control_of(asked)
        ->controller()
        .health()
        .SlowServers()
        .all();
  }
  void Strike(ServerNumber number, Slowness cause, double seconds) {
    SickServer::Strike(cluster_, number, cause, now() + absl::Seconds(seconds));
  }

  SimulatedCluster cluster_{
      {.seed = TestSeed(), .timeout = absl::Seconds(10), .voters = true}};
  const std::vector<ServerNumber> owners_ =
      cluster_.map()
          .partitions[cluster_.map().PartitionOf(HashSlotOf("k"))]
          .owners();
  Time written_;   // When the last write that has succeeded began.
  Time answered_;  // When one has last succeeded.
};

TEST_F(SickTest, LeadersStayIfAllAreSlowAlike) {
  AddClient(owners_[1]);
  Wait(3);
  for (const ServerNumber number : owners_) {
    cluster_.server(number).slow_disk() = {absl::Milliseconds(200),
                                           absl::Hours(1)};
  }
  for (int i = 0; i < 200; ++i) {
    Wait(0.1);
    ASSERT_THAT(SlowAt(owners_[1]), testing::IsEmpty());
  }
  EXPECT_EQ(NewestBallot().server, owners_[0]);
  EXPECT_LT(now() - written_, absl::Seconds(2));
}

TEST_F(SickTest, APauseOfAllServersMakesNoneSlow) {
  Wait(3);
  for (const ServerNumber number : owners_) {
    cluster_.server(number).PauseUntil(now() + absl::Seconds(20));
  }
  Wait(20);
  for (int i = 0; i < 50; ++i) {
    Wait(0.1);
    ASSERT_THAT(SlowAt(1), testing::IsEmpty());
  }
}

TEST_F(SickTest, AServerThatRecoversGetsItsLeadBackOnlyAfterAWhile) {
  AddClient(owners_[0]);
  Wait(3);
  Strike(owners_[0], Slowness::kDisk, 10);
  Wait(8);
  const Ballot ballot = NewestBallot();
  EXPECT_EQ(ballot.server, owners_[1]);
  Wait(4);
  EXPECT_THAT(SlowAt(owners_[2]), testing::ElementsAre(owners_[0]));
  Wait(6);
  EXPECT_THAT(SlowAt(owners_[2]), testing::IsEmpty());
  // Its workers forward the calls again, and their numbers are lower.
  EXPECT_LT(now() - written_, absl::Milliseconds(200));
  EXPECT_EQ(NewestBallot(), ballot);
  Wait(30);
  EXPECT_EQ(NewestBallot().server, owners_[0]);
}

TEST_F(SickTest, ASlowServerStillMakesAMajority) {
  AddClient(owners_[2]);
  Wait(3);
  Strike(owners_[0], Slowness::kDisk, 100);
  Wait(8);
  cluster_.Kill(owners_[1], /*power_cut=*/true);
  const Time killed = now();
  Wait(25);
  EXPECT_GT(written_, killed + absl::Seconds(10));
  EXPECT_EQ(NewestBallot().server, owners_[2]);
}

TEST_F(SickTest, AStarvedServerDoesNotMakeItsOnlyPeerLookSlow) {
  Wait(3);
  cluster_.Kill(3, /*power_cut=*/false);
  for (int i = 0; i < 20; ++i) {
    cluster_.server(2).PauseUntil(now() + absl::Milliseconds(900));
    Wait(1);
    ASSERT_THAT(SlowAt(1), testing::Not(testing::Contains(1)));
  }
  EXPECT_THAT(SlowAt(1), testing::ElementsAre(2));
}

// The server that goes on finds answers that have waited for it. They say
// nothing about how long its successor takes.
TEST_F(SickTest, APauseDoesNotHideTheNextOne) {
  const Call set = {.kind = Call::Kind::kSet, .key = "k", .value = ""};
  Wait(3);
  for (int i = 0; i < 3; ++i) {
    ASSERT_OK(cluster_.CallAndWait(owners_[0], set));
    Wait(0.02);
  }
  SimulatedServer& leader = cluster_.server(owners_[0]);
  leader.PauseAfterCommit(absl::Seconds(3.5));
  cluster_.Submit(owners_[0], set, [](const absl::StatusOr<Reply>&) {});
  Wait(0.1);
  AddClient(owners_[2]);
  cluster_.RunUntil(leader.paused_until());
  ASSERT_EQ(NewestBallot().server, owners_[1]);
  const Time stopped = now();
  cluster_.server(owners_[1]).PauseUntil(stopped + absl::Seconds(3));
  Wait(1);
  EXPECT_GT(written_, stopped);
}

TEST_F(SickTest, WritesGoOnWhileEachSuccessorPausesAsItsLeaderContinues) {
  cluster_.network().latency = absl::Milliseconds(10);
  for (size_t i = 0; i < 42; ++i) AddWaitingClient(owners_[i % 3]);
  Wait(3);
  const auto run = [this](int tenths) {
    for (int i = 0; i < tenths && !HasFailure(); ++i) {
      Wait(0.1);
      EXPECT_LE(now() - answered_, absl::Milliseconds(900)) << now();
    }
  };
  for (int round = 0; round < 6; ++round) {
    for (const int tenths : {35, 10}) {
      cluster_.server(NewestBallot().server)
          .PauseUntil(now() + absl::Milliseconds(100 * tenths));
      run(tenths);
    }
    run(10);
  }
}

TEST_F(SickTest, LinksBetweenDataCentersAreSlowIfTheyHaveBecomeSo) {
  for (const ServerNumber number : owners_) {
    ASSERT_OK(
        cluster_.Change(FindRelocation(cluster_.map(), number,
                                       {.data_center = absl::StrCat(number)})
                            .value()));
    Wait(1);
  }
  AddClient(owners_[2]);
  Wait(3);
  const ServerNumber leader = NewestBallot().server;
  Strike(leader, Slowness::kLinks, 100);
  Wait(6);
  EXPECT_THAT(SlowAt(owners_[2]), testing::ElementsAre(leader));
  EXPECT_NE(NewestBallot().server, leader);
  // It has never known faster ones, so it is far away on purpose.
  cluster_.Kill(leader, /*power_cut=*/false);
  cluster_.Start(leader);
  Wait(10);
  EXPECT_THAT(SlowAt(owners_[2]), testing::IsEmpty());
}

TEST_F(SickTest, TwoSlowDisksOfThreeAreBothNamed) {
  AddClient(owners_[2]);
  Wait(3);
  for (const int i : {0, 1}) Strike(owners_[i], Slowness::kDisk, 100);
  Wait(8);
  EXPECT_THAT(SlowAt(owners_[2]),
              testing::UnorderedElementsAre(owners_[0], owners_[1]));
}

}  // namespace
}  // namespace lissom::cluster::sick_server_test
