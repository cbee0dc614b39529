// Calls go on when a link breaks, a leader pauses, or a server stops. These are
// the tests of LeaderRoutes, Relay and Succession.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/lasting_fault.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::failover_test {
namespace {

using Kind = LastingFault::Kind;

class Progress : public testing::TestWithParam<Kind> {};
INSTANTIATE_TEST_SUITE_P(Lasting, Progress,
                         testing::Values(Kind::kLink, Kind::kPauses,
                                         Kind::kWorker, Kind::kDeath),
                         [](const auto& info) { return ToString(info.param); });

TEST_P(Progress, CallsSucceedAgainWithinASecond) {
  const uint64_t seed = TestSeed();
  const bool pauses = GetParam() == Kind::kPauses;
  for (uint64_t i = 0; i < Scaled(4, /*least=*/3) && !HasFailure(); ++i) {
    const SimulationResult result = RunAndCheck(
        {.seed = seed + i,
         .servers = i % 2 == 0 ? 3u : 5u,
         .clients = 2,
         .length = absl::Seconds(pauses ? 24 : 6),
         .faults = false,
         .database = i == 2 ? Database::kEventual : Database::kStrong,
         .lasting = GetParam()});
    EXPECT_GT(result.checked_calls, 100u);
  }
}

// Clients increment one key without a break.
class Scene {
 public:
  explicit Scene(const SimulatedCluster::Options& options) : cluster(options) {
    const Map& map = cluster.map();
    servers = PreferenceList(map, map.PartitionOf(HashSlotOf("k")));
    EXPECT_OK(cluster.CallAndWait(servers[0], Increment()));
    answered.resize(servers.size() + 1);
  }

  static Call Increment() {
    return {.kind = Call::Kind::kIncrement, .key = "k", .value = ""};
  }
  void Wait(absl::Duration time) {
    cluster.RunUntil(cluster.world().now() + time);
  }
  void CutBetween(ServerNumber a, ServerNumber b) {
    cluster.Cut(a, b, absl::Hours(1));
    cluster.Cut(b, a, absl::Hours(1));
    cluster.BreakLink(a, b);
    cluster.BreakLink(b, a);
    Wait(absl::Milliseconds(10));
  }
  void AddClient(ServerNumber number) {
    cluster.Submit(number, Increment(),
                   [this, number](const absl::StatusOr<Reply>& reply) {
                     ++(reply.ok() ? answered[number] : failed);
                     cluster.world().After(
                         absl::Microseconds(100),
                         [this, number] { AddClient(number); });
                   });
  }

  SimulatedCluster cluster;
  std::vector<ServerNumber> servers;  // The leader, other owners, the rest.
  std::vector<uint64_t> answered;     // By server.
  uint64_t failed = 0;
};

TEST(BrokenLink, CallsGoThroughTheThirdServerAtAGoodRate) {
  Scene scene({.seed = TestSeed()});
  const ServerNumber cut_off = scene.servers[1];
  scene.AddClient(cut_off);
  scene.Wait(absl::Seconds(1));
  const uint64_t healthy = scene.answered[cut_off];
  scene.CutBetween(scene.servers[0], cut_off);
  scene.Wait(absl::Seconds(1));
  EXPECT_GT(scene.answered[cut_off] - healthy, healthy / 2);
  EXPECT_LE(scene.failed, 1u);  // The call that was on the link.
}

TEST(BrokenLink, TheOnlyCopyIsReachedThroughAnotherServer) {
  Scene scene({.seed = TestSeed(), .copies = 1});
  scene.CutBetween(scene.servers[0], scene.servers[1]);
  const absl::StatusOr<Reply> reply =
      scene.cluster.CallAndWait(scene.servers[1], Scene::Increment());
  EXPECT_OK(reply);
}

// The leader has done the INCR, and its answer is lost with its link to the
// relay. Then the first link comes back (S7).
TEST(BrokenLink, ARelayedWriteHappensOnce) {
  for (const Rule left_out : {Rule::kNone, Rule::kS7}) {
    // Without the rule the second attempt may be lost, so that has one seed.
    Scene scene({.seed = left_out == Rule::kNone ? TestSeed() : 1,
                 .left_out = left_out});
    SimulatedCluster& cluster = scene.cluster;
    const ServerNumber leader = scene.servers[0];
    const ServerNumber origin = scene.servers[1];
    const ServerNumber relay = scene.servers[2];
    scene.CutBetween(leader, origin);
    ASSERT_OK(cluster.CallAndWait(origin, Scene::Increment()));
    const Store::Changes before = cluster.server(leader).Records();
    absl::Status status;
    cluster.Submit(
        origin, Scene::Increment(),
        [&](const absl::StatusOr<Reply>& reply) { status = reply.status(); });
    while (cluster.server(leader).Records() == before)
      scene.Wait(absl::Microseconds(20));
    scene.CutBetween(relay, leader);
    cluster.EndCuts();
    scene.Wait(absl::Seconds(3));
    EXPECT_EQ(absl::IsUnknown(status), left_out == Rule::kNone) << status;
    const absl::StatusOr<Reply> read =
        cluster.CallAndWait(relay, {.key = "k", .value = ""});
    ASSERT_OK(read);
    EXPECT_EQ(read->value, left_out == Rule::kNone ? "3" : "4");
  }
}

// The late answers after a pause are the last ones for a while, so they must
// not be taken for the round trip of the link.
TEST(Pauses, AreNoticedAsQuicklyWithFewCalls) {
  Scene scene({.seed = TestSeed()});
  World& world = scene.cluster.world();
  const ServerNumber paused = scene.servers[0];
  const Map& map = scene.cluster.map();
  int pauses = 0;
  for (int i = 0; pauses < 6; ++i) {
    Call call = Scene::Increment();
    call.key = "key" + std::to_string(i);
    if (map.partitions[map.PartitionOf(HashSlotOf(call.key))]
            .owners()
            .front() != paused)
      continue;
    ++pauses;
    ASSERT_OK(scene.cluster.CallAndWait(scene.servers[1], call));
    const Time end = world.now() + absl::Seconds(4);
    scene.cluster.server(paused).PauseUntil(end);
    bool has_written = false;
    for (int calls = 0; calls < 16 && !has_written; ++calls) {
      scene.cluster.Submit(scene.servers[1], call,
                           [&](const absl::StatusOr<Reply>& reply) {
                             has_written |= reply.ok();
                           });
      scene.Wait(absl::Milliseconds(50));
    }
    EXPECT_TRUE(has_written) << "in pause " << pauses;
    scene.cluster.RunUntil(end + absl::Milliseconds(1500));
  }
}

// A wrong message must not make a relay send to itself, or to no server.
TEST(BrokenLink, ARelayRefusesImpossibleLeaders) {
  Scene scene({.seed = TestSeed()});
  const ServerNumber relay = scene.servers[0];
  const Map& map = scene.cluster.map();
  for (const ServerNumber leader : {relay, ServerNumber{99}}) {
    scene.cluster.server(relay).Receive(
        {.from = scene.servers[1],
         .message = {.partition = map.PartitionOf(HashSlotOf("k")),
                     .epoch = 1,
                     .call = {.start = 1, .number = leader},
                     .body = ClientCall{.call = Scene::Increment(),
                                        .timeout = absl::Seconds(1),
                                        .relay_to = leader}}});
  }
  scene.Wait(absl::Seconds(1));
  EXPECT_EQ(scene.cluster.CallAndWait(relay, Scene::Increment())->number, 2);
}

TEST(SlowLinks, ADeadLeaderIsReplaced) {
  Scene scene({.seed = TestSeed(), .servers = 5, .copies = 5});
  scene.cluster.network().latency = absl::Milliseconds(150);
  scene.AddClient(scene.servers[2]);
  scene.Wait(absl::Seconds(5));
  scene.cluster.Kill(scene.servers[0], /*power_cut=*/true);
  scene.Wait(absl::Seconds(1));
  const uint64_t before = scene.answered[scene.servers[2]];
  scene.Wait(absl::Seconds(8));
  EXPECT_GT(scene.answered[scene.servers[2]], before);
}

// A server without a copy never gets an answer at once, unless it asks for one.
TEST(SlowLinks, AServerThatOnlyForwardsLeavesTheLeadAlone) {
  Scene scene({.seed = TestSeed(), .servers = 5, .timeout = absl::Seconds(10)});
  scene.cluster.network().latency = absl::Milliseconds(300);
  scene.AddClient(scene.servers[3]);
  scene.AddClient(scene.servers[4]);
  scene.Wait(absl::Seconds(30));
  EXPECT_EQ(scene.failed, 0u);
  // Each call takes two round trips.
  EXPECT_GE(scene.answered[scene.servers[3]], 22u);
  EXPECT_GE(scene.answered[scene.servers[4]], 22u);
}

TEST(Retirement, NoCallFailsWhenTheLeaderStops) {
  Scene scene({.seed = TestSeed(), .servers = 5});
  for (size_t i = 1; i < 5; ++i) scene.AddClient(scene.servers[i]);
  scene.Wait(absl::Milliseconds(100));
  SimulatedServer& leader = scene.cluster.server(scene.servers[0]);
  leader.Retire();
  for (int i = 0; i < 1000 && !leader.has_retired(); ++i)
    scene.Wait(absl::Microseconds(100));
  ASSERT_TRUE(leader.has_retired());
  // After a power cut no broken link tells the others to look for a leader.
  scene.cluster.Kill(scene.servers[0], /*power_cut=*/true);
  const uint64_t before = scene.answered[scene.servers[4]];
  scene.Wait(absl::Milliseconds(200));
  EXPECT_GT(scene.answered[scene.servers[4]], before);
  EXPECT_EQ(scene.failed, 0u);
}

// Slow links give the next leader every chance to come too early.
TEST(Succession, NoCallFailsWhileTheLeaderLeaves) {
  Scene scene({.seed = TestSeed(), .servers = 5, .late_maps = false});
  scene.cluster.network().latency = absl::Milliseconds(15);
  for (size_t i = 1; i < 5; ++i) scene.AddClient(scene.servers[i]);
  const ServerNumber leader = scene.servers[0];
  ASSERT_OK(scene.cluster.Change(
      {.kind = MapChange::Kind::kLeave, .server = leader}));
  for (int i = 0; i < 600 && scene.cluster.is_up(leader); ++i)
    scene.Wait(absl::Seconds(1));
  EXPECT_FALSE(scene.cluster.is_up(leader));
  scene.Wait(absl::Seconds(3));
  EXPECT_EQ(scene.failed, 0u);
  EXPECT_EQ(scene.cluster.world().error, "");
}

TEST(Succession, NoCallFailsWhileALeadReturnsToARestartedServer) {
  Scene scene({.seed = TestSeed(), .servers = 5});
  const auto leader = [&] {
    const Store::Changes records =
        scene.cluster.server(scene.servers[2]).Records();
    return DecodeStrongRecord(*records.begin()->second)->stamp.ballot.server;
  };
  scene.cluster.network().latency = absl::Milliseconds(15);
  scene.cluster.Kill(scene.servers[0], /*power_cut=*/false);
  scene.Wait(absl::Seconds(1));
  for (size_t i = 1; i < 5; ++i) scene.AddClient(scene.servers[i]);
  scene.Wait(absl::Seconds(1));
  scene.cluster.Start(scene.servers[0]);
  scene.Wait(absl::Seconds(10));
  EXPECT_EQ(leader(), scene.servers[1]);
  scene.Wait(absl::Seconds(25));
  EXPECT_EQ(leader(), scene.servers[0]);
  EXPECT_EQ(scene.failed, 0u);
}

}  // namespace
}  // namespace lissom::cluster::failover_test
