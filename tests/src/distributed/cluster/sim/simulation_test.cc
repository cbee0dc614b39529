// All of the cluster layer together, in simulated time.
#include "tests/src/distributed/cluster/sim/simulation.h"

#include <cstdint>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::simulation_test {
namespace {

TEST(Simulation, WithoutFaultsEveryCallIsAnswered) {
  const uint64_t seed = TestSeed();
  // The numbers of workers differ from run to run.
  for (uint64_t i = 0; i < Scaled(10, /*least=*/4); ++i) {
    const SimulationResult result =
        Simulation({.seed = seed + i, .faults = false}).Run();
    ASSERT_EQ(result.error, "");
    EXPECT_GT(result.answered, 1000u);
    EXPECT_EQ(result.refused + result.unknown, 0u);
  }
}

TEST(Simulation, WhateverFailsAnswersHaveAnOrder) {
  const uint64_t seed = TestSeed();
  uint64_t answered = 0;
  uint64_t failed = 0;
  uint64_t before_sync = 0;
  for (uint64_t i = 0; i < Scaled(100, /*least=*/30) && !HasFailure(); ++i) {
    const SimulationResult result =
        RunAndCheck({.seed = seed + i, .servers = i % 4 == 3 ? 5u : 3u});
    answered += result.answered;
    failed += result.refused + result.unknown;
    before_sync += result.paths.before_sync;
  }
  EXPECT_GT(before_sync, 0u);
  // A store that answers nothing is never wrong. Usually four of five calls
  // are answered.
  EXPECT_GT(answered, failed);
}

// In some runs servers join, while calls still wait in their streams.
TEST(SingleServerSimulation, WhateverFailsAnswersHaveAnOrder) {
  const uint64_t seed = TestSeed();
  PathCounts paths;
  uint64_t kills = 0;
  uint64_t power_cuts = 0;
  for (uint64_t i = 0; i < Scaled(40, /*least=*/24) && !HasFailure(); ++i) {
    const SimulationResult result = RunAndCheck({.seed = seed + i,
                                                 .servers = 1,
                                                 .changes = i % 4 == 1,
                                                 .values = i % 3 == 0,
                                                 .alone = true});
    paths.Add(result.paths);
    kills += result.kills;
    power_cuts += result.power_cuts;
  }
  EXPECT_GT(paths.alone, 0u);
  EXPECT_GT(paths.ordered, paths.alone);
  EXPECT_GT(power_cuts, 0u);
  EXPECT_GT(kills, power_cuts);
}

TEST(SingleServerSimulation, IsDrawnAmongAllFeatures) {
  int count = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    if (DrawOptions(seed, absl::Seconds(1)).alone) ++count;
  }
  EXPECT_GT(count, 0);
  EXPECT_LT(count, 20);
}

TEST(EventualSimulation, WithoutFaultsEveryCallIsAnswered) {
  const uint64_t seed = TestSeed();
  uint64_t unknown = 0;
  for (uint64_t i = 0; i < Scaled(10, /*least=*/4) && !HasFailure(); ++i) {
    const SimulationResult result =
        RunAndCheck({.seed = seed + i,
                     .servers = i % 2 == 0 ? 3u : 5u,
                     .faults = false,
                     .database = Database::kEventual});
    EXPECT_GT(result.answered, 1000u);
    EXPECT_EQ(result.refused, 0u);
    unknown += result.unknown;
  }
  EXPECT_EQ(unknown, 0u);
}

TEST(EventualSimulation, WhateverFailsNoVersionIsLostOrComesBack) {
  const uint64_t seed = TestSeed();
  uint64_t answered = 0;
  uint64_t failed = 0;
  for (uint64_t i = 0; i < Scaled(100, /*least=*/30) && !HasFailure(); ++i) {
    const SimulationResult result =
        RunAndCheck({.seed = seed + i,
                     .servers = i % 2 == 0 ? 3u : 6u,
                     .database = Database::kEventual});
    answered += result.answered;
    failed += result.refused + result.unknown;
  }
  EXPECT_GT(answered, failed);
}

}  // namespace
}  // namespace lissom::cluster::simulation_test
