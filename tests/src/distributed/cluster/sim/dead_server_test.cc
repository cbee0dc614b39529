// A server dies for good while spares come, servers join and leave, or a sweep
// or a backup runs. All of that ends by itself, or an alarm says what to do.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/member/alarms.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::dead_server_test {
namespace {

using ::testing::ElementsAre;
using Kind = MapChange::Kind;

class Scene {
 public:
  Scene(uint64_t seed, size_t servers, size_t spares, bool replaces = true)
      : cluster_({.seed = seed,
                  .servers = servers,
                  .voters = true,
                  .scaling = {
                      .up_after = absl::Seconds(1),
                      .replace_after = replaces ? absl::Seconds(10)
                                                : absl::InfiniteDuration()}}) {
    for (size_t i = 0; i < spares; ++i) {
      const ServerNumber spare = Join(/*weight=*/0);
      EXPECT_TRUE(Await([&] { return map().servers[spare - 1].IsSpare(); }));
    }
    RunFor(absl::Seconds(2));
  }

  SimulatedCluster& cluster() { return cluster_; }
  const Map& map() const { return cluster_.map(); }
  void RunFor(absl::Duration time) {
    cluster_.RunUntil(cluster_.world().now() + time);
    EXPECT_EQ(cluster_.world().error, "");
  }
  // Waits for a minute at most.
  bool Await(const std::function<bool()>& is_done) {
    constexpr absl::Duration kStep = absl::Milliseconds(20);
    for (int i = 0; i < 3000 && cluster_.world().error.empty(); ++i) {
      if (is_done()) return true;
      for (ServerNumber n = 1; is_busy_ && n <= cluster_.size(); ++n) {
        cluster_.server(n).AddBusyTime(kStep * 9 / 10);
      }
      RunFor(kStep);
    }
    return false;
  }

  ServerNumber Join(uint32_t weight = Server::kUsualWeight) {
    const ServerNumber number = cluster_.size() + 1;
    EXPECT_EQ(cluster_.Join(weight), absl::OkStatus());
    EXPECT_TRUE(Await([&] { return cluster_.size() == number; }));
    return number;
  }
  void Change(Kind kind, ServerNumber server) {
    const uint64_t version = map().version;
    EXPECT_EQ(cluster_.Change({.kind = kind, .server = server}),
              absl::OkStatus());
    EXPECT_TRUE(Await([&] { return map().version > version; }));
  }
  void Kill(ServerNumber server) { cluster_.Kill(server, /*power_cut=*/true); }
  void LoadUntilTakenIn(ServerNumber spare) {
    is_busy_ = true;
    EXPECT_TRUE(Await([&] { return map().servers[spare - 1].KeepsData(); }));
    is_busy_ = false;
  }

  // Whether each partition has three copies, and all servers are up.
  bool IsHealed() {
    return std::ranges::all_of(
               map().servers,
               [&](const Server& server) {
                 return server.state == Server::State::kGone ||
                        (server.state == Server::State::kMember &&
                         cluster_.is_up(server.number));
               }) &&
           map().backup.empty() &&
           std::ranges::none_of(map().partitions, &PartitionMap::IsChanging) &&
           IsSettled();
  }
  bool Heals() {
    return Await([this] { return IsHealed(); });
  }

  // That of the first server of the cluster that is up.
  Controller& controller() {
    ServerNumber n = cluster_.NextUp(0);
    while (map().Find(n) == nullptr) n = cluster_.NextUp(n);
    return cluster_.control_of(n)->controller();
  }
  std::vector<std::string> Alarms() { return AlarmsOf(controller()); }
  static std::vector<std::string> AlarmsOf(Controller& server) {
    std::vector<std::string> names;
    for (const Alarm& alarm :
         FindAlarms({.map = server.map(), .down = server.DownServers()})) {
      names.push_back(alarm.name);
    }
    return names;
  }

 private:
  // It costs too much for each step.
  bool IsSettled() {
    if (std::exchange(checked_version_, map().version) != map().version) {
      is_settled_ = CountOpenMoves(map()) == 0;
    }
    return is_settled_;
  }

  SimulatedCluster cluster_;
  bool is_busy_ = false;
  uint64_t checked_version_ = 0;
  bool is_settled_ = false;
};

TEST(DeadServer, IsReplacedByASpareThatTheLoadHasTakenIn) {
  Scene scene(TestSeed(), /*servers=*/3, /*spares=*/1);
  scene.Kill(3);
  scene.LoadUntilTakenIn(4);
  ASSERT_NE(scene.map().Find(3), nullptr);
  EXPECT_TRUE(scene.Heals());
  EXPECT_FALSE(scene.map().servers[3].IsSpare());
}

TEST(DeadServer, ThatWasReplacingAnotherIsReplacedItself) {
  Scene scene(TestSeed(), /*servers=*/3, /*spares=*/2);
  scene.Kill(3);
  ASSERT_TRUE(scene.Await([&] { return scene.map().Find(3) == nullptr; }));
  scene.Kill(4);
  EXPECT_TRUE(scene.Heals());
}

TEST(DeadServer, NeedsNoSuccessorIfItWasASpare) {
  Scene scene(TestSeed(), /*servers=*/3, /*spares=*/1);
  scene.LoadUntilTakenIn(4);
  scene.Kill(4);
  EXPECT_TRUE(scene.Heals());
}

TEST(DeadServer, NeedsNoSuccessorIfItWasLeaving) {
  Scene scene(TestSeed(), /*servers=*/4, /*spares=*/0);
  scene.Change(Kind::kLeave, 4);
  scene.Kill(4);
  EXPECT_TRUE(scene.Heals());
}

TEST(DeadServer, ThatTheOperatorReplacesLeavesItsCopiesToASpare) {
  Scene scene(TestSeed(), /*servers=*/3, /*spares=*/1, /*replaces=*/false);
  scene.Kill(3);
  scene.Change(Kind::kReplace, 3);
  EXPECT_TRUE(scene.Heals());
}

TEST(DeadServer, ThatWasToTakeOverFromALeavingOneRaisesAnAlarm) {
  Scene scene(TestSeed(), /*servers=*/3, /*spares=*/0, /*replaces=*/false);
  scene.Kill(scene.Join());
  scene.Change(Kind::kLeave, 3);
  scene.RunFor(absl::Seconds(20));
  scene.Change(Kind::kReplace, 4);
  scene.RunFor(absl::Seconds(5));
  EXPECT_THAT(scene.Alarms(), ElementsAre("too_few_servers"));
  scene.Join();
  EXPECT_TRUE(scene.Heals());
}

// No server that it knows is left to tell it that it was replaced.
TEST(DeadServer, ThatReturnsAfterAllOthersHaveLeftSaysWhatItWaitsFor) {
  Scene scene(TestSeed(), /*servers=*/3, /*spares=*/0, /*replaces=*/false);
  scene.Kill(3);
  scene.RunFor(absl::Seconds(10));
  scene.Change(Kind::kReplace, 3);
  for (int i = 0; i < 3; ++i) scene.Join();
  for (const ServerNumber number : {1, 2}) {
    ASSERT_TRUE(scene.Heals());
    scene.Change(Kind::kLeave, number);
    ASSERT_TRUE(scene.Await([&] { return !scene.cluster().is_up(number); }));
  }
  scene.cluster().Start(3);
  scene.RunFor(absl::Seconds(20));
  EXPECT_THAT(Scene::AlarmsOf(scene.cluster().control_of(3)->controller()),
              testing::IsSupersetOf({"server_down", "no_majority"}));
  const Call set = {.kind = Call::Kind::kSet, .key = "k", .value = "v"};
  EXPECT_TRUE(
      absl::IsUnavailable(scene.cluster().CallAndWait(3, set).status()));
  EXPECT_OK(scene.cluster().CallAndWait(4, set));
}

enum class Work : uint8_t { kTakeIn, kJoin, kLeave, kSweep, kBackup };

// `open` counts the requests that have no answer yet.
void Begin(Work work, Scene& scene, const std::shared_ptr<int>& open) {
  switch (work) {
    case Work::kTakeIn:
      if (scene.map().Find(5) != nullptr) scene.LoadUntilTakenIn(5);
      return;
    case Work::kJoin:
      scene.Join();
      return;
    case Work::kLeave:
      return scene.Change(Kind::kLeave, 4);
    case Work::kSweep:
      ++*open;
      return scene.controller().Sweep(absl::Hours(1),
                                      [open](const absl::Status&) { --*open; });
    case Work::kBackup:
      ++*open;
      return scene.controller().Backup(
          {.name = "during"}, [open](const BackupResult&) { --*open; });
  }
}

// Does what the alarms say.
void FollowAlarms(Scene& scene, ServerNumber victim) {
  ASSERT_THAT(scene.Alarms(), testing::Contains("server_down"));
  scene.Change(Kind::kReplace, victim);
  ASSERT_TRUE(scene.Await([&] { return scene.map().Find(victim) == nullptr; }));
  if (CountMissingServers(scene.map()) == 0) return;
  scene.RunFor(absl::Seconds(5));
  if (CountMissingServers(scene.map()) == 0) return;  // A spare has come.
  EXPECT_FALSE(scene.Alarms().empty());
  scene.Join();
}

void ExpectSweepAndBackup(Scene& scene) {
  scene.RunFor(absl::Seconds(3));
  std::vector<absl::Status> results;
  scene.controller().Sweep(absl::Minutes(1), [&](const absl::Status& status) {
    results.push_back(status);
  });
  ASSERT_TRUE(scene.Await([&] { return results.size() == 1; }));
  scene.controller().Backup({.name = "after"}, [&](const BackupResult& result) {
    results.push_back(result.status());
  });
  ASSERT_TRUE(scene.Await([&] { return results.size() == 2; }));
  EXPECT_THAT(results, testing::Each(absl::OkStatus()));
}

TEST(DeadServer, StopsNothingForGoodWithoutAnAlarm) {
  const uint64_t seed = TestSeed();
  for (uint64_t run = 0; run < Scaled(10, 5) && !HasFailure(); ++run) {
    Random random(seed + run);
    const size_t spares = random.Uniform(2);
    const bool replaces = !random.OneIn(4);
    Scene scene(seed + run, /*servers=*/4, spares, replaces);
    const auto open = std::make_shared<int>(0);
    Begin(static_cast<Work>(run % 5), scene, open);
    scene.RunFor(absl::Milliseconds(random.Uniform(500)));
    const ServerNumber victim = scene.cluster().DrawServer();
    SCOPED_TRACE(absl::StrCat("run ", run, ", server ", victim));
    // The requests of a server that dies get no answer.
    if (victim == 1) *open = 0;
    scene.Kill(victim);
    if (!replaces || spares == 0) {
      scene.RunFor(absl::Seconds(25));
      if (scene.map().Find(victim) != nullptr) FollowAlarms(scene, victim);
    }
    ASSERT_TRUE(scene.Heals());
    EXPECT_TRUE(scene.Await([&] { return *open <= 0; }));
    ExpectSweepAndBackup(scene);
    EXPECT_THAT(scene.Alarms(), ElementsAre());
  }
}

TEST(OperatorsSlip, ServersWithWrongAddressesDoNotVoteAndCanBeReplaced) {
  Scene scene(TestSeed(), /*servers=*/1, /*spares=*/0, /*replaces=*/false);
  // A request at an unreachable server comes to nothing.
  while (scene.cluster().size() < 3 && !HasFailure()) {
    ASSERT_OK(scene.cluster().JoinUnreachable());
    scene.RunFor(absl::Seconds(1));
  }
  scene.Kill(1);  // A restart must not give them a second chance.
  scene.cluster().Start(1);
  scene.RunFor(absl::Seconds(10));
  for (const ServerNumber server : {2, 3}) scene.Kill(server);
  for (const ServerNumber server : {2, 3}) scene.Change(Kind::kReplace, server);
  scene.Join();
  scene.Join();
  EXPECT_TRUE(scene.Heals());
  EXPECT_THAT(scene.map().voters, ElementsAre(1, 4, 5));
}

TEST(OperatorsSlip, AWeightCallsALeaveOff) {
  Scene scene(TestSeed(), /*servers=*/4, /*spares=*/0, /*replaces=*/false);
  scene.Kill(3);
  scene.Change(Kind::kLeave, 4);
  scene.RunFor(absl::Seconds(6));
  scene.Change(Kind::kReplace, 3);
  scene.RunFor(absl::Seconds(10));
  ASSERT_FALSE(scene.IsHealed());
  EXPECT_THAT(FindAlarms({.map = scene.controller().map()}).at(0).advice,
              testing::HasSubstr("LISSOM WEIGHT 4"));
  scene.Change(Kind::kSetWeight, 4);
  EXPECT_TRUE(scene.Heals());
}

TEST(OperatorsSlip, ThreeServersHaveThreeVoters) {
  const SimulatedCluster cluster({.servers = 4});
  Map map = Apply(cluster.map(), {.kind = Kind::kLeave, .server = 4}).value();
  map = Apply(map, {.kind = Kind::kReplace, .server = 3}).value();
  EXPECT_THAT(map.voters, ElementsAre(1, 2, 4));
  EXPECT_OK(Apply(map, {.kind = Kind::kSetWeight, .server = 4}));
}

}  // namespace
}  // namespace lissom::cluster::dead_server_test
