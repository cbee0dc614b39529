// Sweeps in whole clusters: under random faults, and as an operator sees them.
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::sweep_simulation_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(SweepSimulation, NothingComesBackAndNoTombstoneStays) {
  const uint64_t seed = TestSeed();
  uint64_t swept = 0;
  for (uint64_t i = 0; i < Scaled(16, /*least=*/8) && !HasFailure(); ++i) {
    const bool eventual = i % 2 == 1;
    swept += RunAndCheck({.seed = seed + i,
                          .servers = 3 + i % 3,
                          .changes = i / 2 % 2 == 1,
                          .voters = i / 4 % 2 == 1,
                          .database = eventual ? Database::kEventual
                                               : Database::kStrong,
                          .sweeps = true})
                 .swept;
  }
  EXPECT_GT(swept, 0u);
}

// Always the same seeds. sweeper_test.cc has a scenario for each rule.
TEST(SweepSimulation, FindsAKeyThatIsBackFromTheDead) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    const SimulationResult result =
        Simulation({.seed = seed, .left_out = Rule::kT1, .sweeps = true}).Run();
    if (result.error.ends_with("is back from the dead")) return;
  }
  FAIL() << "no deleted key came back without rule T1";
}

class SweptCluster {
 public:
  explicit SweptCluster(size_t servers,
                        absl::Duration interval = absl::InfiniteDuration())
      : cluster({.seed = TestSeed(),
                 .servers = servers,
                 .voters = true,
                 .sweep_interval = interval}) {
    Run(absl::Seconds(2));
  }

  void Run(absl::Duration time) {
    cluster.RunUntil(cluster.world().now() + time);
    EXPECT_EQ(cluster.world().error, "");
  }
  void Write(Call::Kind kind, int first, int end) {
    for (int i = first; i < end; ++i) {
      const Call call = {
          .kind = kind, .key = absl::StrCat("{a}", i), .value = ""};
      ASSERT_OK(cluster.CallAndWait(1, call));
    }
    Run(absl::Milliseconds(100));
  }
  absl::Status Sweep(absl::Duration timeout = absl::Minutes(1)) {
    std::optional<absl::Status> result;
    cluster.control_of(1)->controller().Sweep(
        timeout, [&result](const absl::Status& status) { result = status; });
    while (!result.has_value() && cluster.world().error.empty()) {
      Run(absl::Milliseconds(100));
    }
    return result.value_or(absl::UnknownError("the simulation has failed"));
  }
  size_t CountRecords() {
    size_t records = 0;
    for (ServerNumber number = 1; number <= cluster.size(); ++number) {
      if (!cluster.is_up(number)) continue;
      records += cluster.server(number).Records().size();
    }
    return records;
  }

  SimulatedCluster cluster;
};

TEST(SweepScenario, ACommandAnswersWhenTheTombstonesAreGone) {
  for (const size_t servers : {1, 2, 4}) {
    SCOPED_TRACE(servers);
    SweptCluster swept(servers == 2 ? 1 : servers);
    if (servers == 2) {  // The second server stays a learner.
      ASSERT_OK(swept.cluster.Join());
      swept.Run(absl::Seconds(15));
    }
    swept.Write(Call::Kind::kSet, 0, 10);
    const size_t records = swept.CountRecords();
    swept.Write(Call::Kind::kDelete, 1, 10);
    EXPECT_EQ(swept.Sweep(), absl::OkStatus());
    EXPECT_EQ(swept.CountRecords(), records / 10);
    swept.Run(absl::Seconds(10));  // Anti-entropy brings none back.
    EXPECT_EQ(swept.CountRecords(), records / 10);
  }
}

TEST(SweepScenario, ACommandNamesTheServerThatPreventsIt) {
  SweptCluster swept(4);
  swept.Write(Call::Kind::kSet, 0, 1);
  swept.Write(Call::Kind::kDelete, 0, 1);
  swept.cluster.Kill(4, /*power_cut=*/true);
  EXPECT_THAT(swept.Sweep().ToString(),
              HasSubstr("server 4 prevents the sweep"));
  EXPECT_THAT(swept.Sweep().ToString(), HasSubstr("it is down"));
  EXPECT_THAT(swept.Sweep(absl::Milliseconds(1)).ToString(),
              HasSubstr("has not ended yet"));
  EXPECT_GE(swept.CountRecords(), 2u);
  swept.cluster.Start(4);
  swept.Run(absl::Seconds(10));
  EXPECT_EQ(swept.Sweep(), absl::OkStatus());
  EXPECT_EQ(swept.CountRecords(), 0u);
}

TEST(SweepScenario, AServerThatHasPreventedSweepsForADayIsNamed) {
  SweptCluster swept(3, absl::Hours(1));
  const auto blockers_after = [&swept](absl::Duration time) {
    swept.cluster.world().clock->Advance(time);  // Like a long pause.
    swept.Run(absl::Seconds(25));
    return swept.cluster.control_of(2)->controller().SweepBlockers();
  };
  swept.cluster.Kill(3, /*power_cut=*/false);
  EXPECT_THAT(blockers_after(absl::ZeroDuration()), IsEmpty());
  EXPECT_THAT(blockers_after(absl::Hours(23)), IsEmpty());
  EXPECT_THAT(blockers_after(absl::Hours(1)), ElementsAre(3u));
  swept.cluster.Start(3);
  EXPECT_THAT(blockers_after(absl::ZeroDuration()), IsEmpty());
}

TEST(SweepScenario, APartitionIsSweptWhenFivePercentAreTombstones) {
  SweptCluster swept(3, absl::Seconds(5));
  swept.Write(Call::Kind::kSet, 0, 100);
  swept.Run(absl::Seconds(12));  // The first sweep counts the records.
  const uint64_t version = swept.cluster.map().version;
  swept.Write(Call::Kind::kDelete, 0, 4);
  swept.Run(absl::Seconds(12));
  EXPECT_EQ(swept.cluster.map().version, version);
  swept.Write(Call::Kind::kDelete, 4, 5);
  swept.Run(absl::Seconds(12));
  EXPECT_EQ(swept.cluster.map().version, version + 1);
  EXPECT_EQ(swept.CountRecords(), 3 * 95u);
}

}  // namespace
}  // namespace lissom::cluster::sweep_simulation_test
