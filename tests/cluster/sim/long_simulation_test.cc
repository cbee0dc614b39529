// Simulations of ten minutes, and others that have found faults.
#include <cstdint>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/cluster/sim/run_and_check.h"
#include "tests/cluster/sim/simulation.h"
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

// Each of them has found a fault that few others find.
TEST(LongSimulation, SeedsThatHaveFoundFaults) {
  // An owner refused the last write of the earlier leader.
  RunAndCheck({.seed = 5298, .length = absl::Seconds(20)});
  // A SET was replaced, and its successor had not reached as many owners.
  RunAndCheck({.seed = 21100076,
               .servers = 5,
               .length = absl::Minutes(1),
               .database = Database::kEventual});
  // A fallback could not reach one of the owners.
  RunAndCheck({.seed = 21000393,
               .servers = 5,
               .length = TenMinutes(),
               .changes = true,
               .voters = true,
               .database = Database::kEventual});
}

}  // namespace
}  // namespace lissom::cluster::long_simulation_test
