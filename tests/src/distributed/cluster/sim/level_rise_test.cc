// The rise of the feature level, and the number of voters.
#include <cstdint>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::level_rise_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

void Pass(SimulatedCluster& cluster, double seconds) {
  cluster.RunUntil(cluster.world().now() + absl::Seconds(seconds));
  EXPECT_EQ(cluster.world().error, "");
}

class LevelRiseTest : public testing::Test {
 protected:
  void Restart(ServerNumber number, bool keep_level = false) {
    cluster_.KeepLevel(number, keep_level);
    cluster_.Kill(number, /*power_cut=*/false);
    cluster_.Start(number);
  }
  FeatureLevel AcceptedBy(ServerNumber number) {
    return ReadPlace(cluster_.server(number).db())->accepted;
  }
  std::vector<ServerNumber> HeldBackBy(ServerNumber asked) {
    return cluster_.control_of(asked)->controller().LevelHeldBackBy();
  }

  SimulatedCluster cluster_{{.seed = 1, .voters = true, .level = kMinLevel}};
};

TEST_F(LevelRiseTest, NoDirectoryChangesUntilAllServersOfferTheLevel) {
  Restart(1);
  Restart(2);
  Pass(cluster_, 10);
  EXPECT_EQ(cluster_.map().version, 1u);
  for (const ServerNumber number : {1, 2, 3}) {
    EXPECT_EQ(AcceptedBy(number), kMinLevel);
    EXPECT_THAT(HeldBackBy(number), ElementsAre(3));
  }

  Restart(3);
  Pass(cluster_, 1);
  EXPECT_EQ(cluster_.map().level, kMaxLevel);
  EXPECT_EQ(cluster_.map().version, 2u);
  EXPECT_EQ(cluster_.map().partitions[7].epoch(), 2u);
  EXPECT_THAT(HeldBackBy(1), IsEmpty());
}

TEST_F(LevelRiseTest, AServerThatHasStoppedMayBeGoingBack) {
  Restart(1);
  Restart(2);
  Pass(cluster_, 3);
  cluster_.Kill(2, /*power_cut=*/false);
  Restart(3);
  Pass(cluster_, 20);
  EXPECT_EQ(AcceptedBy(1), kMinLevel);
  EXPECT_THAT(HeldBackBy(1), ElementsAre(2));
}

TEST_F(LevelRiseTest, AnOfferIsNotEnough) {
  cluster_.Cut(2, 3, absl::InfiniteDuration());
  for (const ServerNumber number : {1, 2, 3}) Restart(number);
  Pass(cluster_, 20);
  EXPECT_EQ(AcceptedBy(1), kMaxLevel);
  EXPECT_EQ(cluster_.map().level, kMinLevel);

  // Server 3 goes back, and the cluster works as before.
  Restart(3, /*keep_level=*/true);
  cluster_.EndCuts();
  Pass(cluster_, 10);
  EXPECT_EQ(AcceptedBy(3), kMinLevel);
  EXPECT_EQ(cluster_.map().level, kMinLevel);
  Call set;
  set.kind = Call::Kind::kSet;
  EXPECT_OK(cluster_.CallAndWait(3, set));
}

// The mark of the directory must never sink, because the voters rely on it.
TEST(LevelRise, AnAcceptanceSurvivesAMapThatArrivesBeforeTheFirstStep) {
  SimulatedCluster cluster({.seed = 1, .voters = true, .level = kMinLevel});
  Pass(cluster, 1);
  ASSERT_OK(StorePlace(cluster.server(1).db(),
                       {.directory = 1, .accepted = kMaxLevel}));
  cluster.Kill(1, /*power_cut=*/false);
  Pass(cluster, 10);
  ASSERT_OK(cluster.Change(
      {.kind = MapChange::Kind::kSetWeight, .server = 2, .weight = 200}));
  Pass(cluster, 3);
  ASSERT_GT(cluster.map().version, 1u);

  cluster.Start(1);
  const Hello hello = cluster.control_of(2)->controller().OwnHello();
  // Only the map in it matters.
  cluster.control_of(1)->controller().Handshake(hello).IgnoreError();
  Pass(cluster, 1);
  EXPECT_EQ(ReadPlace(cluster.server(1).db())->accepted, kMaxLevel);
}

TEST_F(LevelRiseTest, AServerThatJoinsHoldsTheLevelBack) {
  ASSERT_OK(cluster_.Join());
  Pass(cluster_, 3);
  for (const ServerNumber number : {1, 2, 3}) Restart(number);
  Pass(cluster_, 10);
  EXPECT_THAT(HeldBackBy(2), ElementsAre(4));
  Restart(4);
  Pass(cluster_, 5);
  EXPECT_EQ(cluster_.map().level, kMaxLevel);
}

// The parameter is a level below kMinLevel. All servers keep the level.
class LowLevelTest : public testing::TestWithParam<FeatureLevel> {
 protected:
  SimulatedCluster cluster_{{.seed = 1, .voters = true, .level = GetParam()}};
};

TEST_P(LowLevelTest, AMajorityOfTheVotersRaisesItBeforeAnyOtherChange) {
  cluster_.Kill(2, /*power_cut=*/false);
  cluster_.Kill(3, /*power_cut=*/false);
  Pass(cluster_, 30);
  EXPECT_EQ(cluster_.map().version, 1u);
  EXPECT_EQ(ReadPlace(cluster_.server(1).db())->accepted, kMinLevel);

  ASSERT_OK(cluster_.Change({.kind = MapChange::Kind::kBeginBackup,
                             .backup = "daily",
                             .backup_id = 1}));
  cluster_.Start(3);
  Pass(cluster_, 10);
  EXPECT_EQ(cluster_.map().level, kMinLevel);
  ASSERT_OK(cluster_.CallAndWait(
      1, {.kind = Call::Kind::kSet, .key = "k", .value = "v"}));

  cluster_.Start(2);
  Pass(cluster_, 10);
  EXPECT_EQ(cluster_.server(2).map().level, kMinLevel);
  EXPECT_EQ(cluster_.CallAndWait(2, {.key = "k", .value = ""}).value().value,
            "v");
}

INSTANTIATE_TEST_SUITE_P(, LowLevelTest,
                         testing::Range(kFirstLevel, kMinLevel));

TEST(LevelRise, NothingIsLostWhileTheLevelRisesUnderFaults) {
  const uint64_t seed = TestSeed();
  for (uint64_t i = 0;
       i < Scaled(12, /*least=*/5) && !testing::Test::HasFailure(); ++i) {
    SimulationOptions options = {
        .seed = seed + i,
        .servers = 3 + i % 3,
        .changes = i % 2 == 1,
        .voters = true,
        .database = i % 4 < 2 ? Database::kStrong : Database::kEventual,
        .level = static_cast<FeatureLevel>(kFirstLevel + i % kMinLevel)};
    options.upgrades = true;
    RunAndCheck(options);
  }
}

TEST(Voters, FiveCopiesSurviveTheLossOfTheFirstTwoServers) {
  SimulatedCluster cluster(
      {.seed = 1, .servers = 5, .copies = 5, .voters = true});
  cluster.Kill(1, /*power_cut=*/true);
  cluster.Kill(2, /*power_cut=*/true);
  for (const ServerNumber lost : {1, 2}) {
    Pass(cluster, 10);
    ASSERT_OK(
        cluster.Change({.kind = MapChange::Kind::kReplace, .server = lost}));
  }
  Pass(cluster, 10);
  EXPECT_THAT(cluster.map().voters, testing::UnorderedElementsAre(3, 4, 5));
  EXPECT_EQ(cluster.map().Find(2), nullptr);
}

}  // namespace
}  // namespace lissom::cluster::level_rise_test
