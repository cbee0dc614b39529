// Whole simulations with spares, alone and together with everything else.
#include <cstdint>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/src/distributed/cluster/sim/simulation_options.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::spares_simulation_test {
namespace {

// Each run with spares ends with a high load and a low one, whatever its seed.
TEST(SparesSimulation, SparesComeAndGoAmongAllOtherFeatures) {
  uint64_t runs_with_spares = 0;
  for (uint64_t seed = TestSeed();
       runs_with_spares < Scaled(3, /*least=*/2) && !HasFailure(); ++seed) {
    const SimulationOptions options = DrawOptions(seed, absl::Seconds(30));
    const SimulationResult result = RunAndCheck(options);
    if (!options.spares) continue;
    ++runs_with_spares;
    EXPECT_GT(result.spares.taken_in, 0u) << CallOf(options);
    EXPECT_GT(result.spares.released, 0u) << CallOf(options);
  }
}

// Always the same seeds: this asks whether the simulator does it at all.
TEST(SparesSimulation, ASpareReplacesAServerThatStaysDown) {
  for (uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    const SimulationResult result = RunAndCheck({.seed = seed,
                                                 .length = absl::Seconds(60),
                                                 .voters = true,
                                                 .spares = true});
    if (result.spares.replaced > 0) return;
  }
  FAIL() << "no server was replaced";
}

}  // namespace
}  // namespace lissom::cluster::spares_simulation_test
