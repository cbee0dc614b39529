// Simulations of ten minutes.
#include <cstdint>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::long_simulation_test {
namespace {

// Sanitizers take twenty times as long.
absl::Duration TenMinutes() {
  return absl::Seconds(Scaled(600, /*least=*/100));
}

// Both databases, with and without changes of the map, for ten minutes each.
void RunForLong(uint64_t seed, uint64_t number) {
  const bool changes = number / 2 % 2 == 1;
  RunAndCheck(
      {.seed = seed,
       .servers = 3 + number % 3,
       .length = TenMinutes(),
       .changes = changes,
       .voters = changes,
       .database = number % 2 == 0 ? Database::kStrong : Database::kEventual});
}

TEST(LongSimulation, FixedSeeds) {
  for (uint64_t i = 0; i < Scaled(64, /*least=*/4) && !HasFailure(); ++i) {
    RunForLong(1 + i, i);
  }
}

TEST(LongSimulation, FreshSeeds) {
  const uint64_t seed = TestSeed();
  for (uint64_t i = 0; i < Scaled(16, /*least=*/4) && !HasFailure(); ++i) {
    RunForLong(seed + i, i);
  }
}

}  // namespace
}  // namespace lissom::cluster::long_simulation_test
