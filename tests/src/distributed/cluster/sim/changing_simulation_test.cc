// Whole simulations in which the map changes.
#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::changing_simulation_test {
namespace {

// Servers join, leave and are replaced while clients call.
struct Changing {
  std::string name;
  Database database = Database::kStrong;
  bool voters = false;
};
class ChangingSimulation : public testing::TestWithParam<Changing> {};
INSTANTIATE_TEST_SUITE_P(
    Each, ChangingSimulation,
    testing::Values(Changing{.name = "Strong"},
                    Changing{.name = "StrongWithVoters", .voters = true},
                    Changing{.name = "Eventual",
                             .database = Database::kEventual},
                    Changing{.name = "EventualWithVoters",
                             .database = Database::kEventual,
                             .voters = true}),
    [](const auto& info) { return info.param.name; });

TEST_P(ChangingSimulation, NothingIsLostWhileCopiesMove) {
  const uint64_t seed = TestSeed();
  uint64_t maps = 0;
  for (uint64_t i = 0; i < Scaled(60, /*least=*/20) && !HasFailure(); ++i) {
    const bool grows = GetParam().database == Database::kStrong && i % 4 == 3;
    maps += RunAndCheck({.seed = seed + i,
                         .servers = grows ? 1 : 3 + i % 3,
                         .changes = true,
                         .voters = GetParam().voters,
                         .database = GetParam().database})
                .maps;
  }
  EXPECT_GT(maps, 5 * Scaled(60, /*least=*/20));
}

TEST_P(ChangingSimulation, WithoutFaultsEveryCallIsAnswered) {
  const uint64_t seed = TestSeed();
  uint64_t failed = 0;
  for (uint64_t i = 0; i < Scaled(10, /*least=*/4) && !HasFailure(); ++i) {
    const SimulationResult result =
        RunAndCheck({.seed = seed + i,
                     .faults = false,
                     .changes = true,
                     .voters = GetParam().voters,
                     .database = GetParam().database});
    EXPECT_GT(result.answered, 1000u);
    failed += result.refused + result.unknown;
  }
  EXPECT_EQ(failed, 0u);
}

// Always the same seeds, so that some pause certainly begins.
TEST(Simulation, NothingIsLostWhileTheClusterPausesForBackups) {
  uint64_t pauses = 0;
  for (uint64_t seed = 1; seed <= 8 && !HasFailure(); ++seed) {
    pauses += RunAndCheck({.seed = seed,
                           .changes = true,
                           .voters = seed % 4 < 2,
                           .database = seed % 2 == 0 ? Database::kStrong
                                                     : Database::kEventual,
                           .sweeps = true,
                           .backups = true})
                  .backups;
  }
  EXPECT_GT(pauses, 0u);
}

// Always the same seeds: this asks whether the simulator does it at all. It
// fails a run in which the others do not refuse an old copy.
TEST(Simulation, OldDirectoriesAreRefused) {
  uint64_t refused = 0;
  for (uint64_t seed = 1; seed <= 30 && !HasFailure(); ++seed) {
    refused += RunAndCheck({.seed = seed, .changes = true, .voters = true})
                   .refused_directories;
  }
  EXPECT_GT(refused, 0u);
}

}  // namespace
}  // namespace lissom::cluster::changing_simulation_test
