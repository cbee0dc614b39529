// The simulator notices if a rule of the protocol is left out.
#include <cstddef>
#include <cstdint>

#include "gtest/gtest.h"
#include "src/distributed/cluster/calls/worker_options.h"
#include "tests/src/distributed/cluster/sim/simulation.h"

namespace lissom::cluster::planted_bug_test {
namespace {

// Some mistakes do harm only under certain conditions.
struct Bug {
  Rule rule;
  bool changes = false;
  size_t servers = 3;
  size_t clients = 4;
};
class PlantedBug : public testing::TestWithParam<Bug> {};

// Always the same seeds: this asks whether the simulator can find it at all.
TEST_P(PlantedBug, IsFound) {
  const Bug& bug = GetParam();
  for (uint64_t i = 0; i < 3000; ++i) {
    const SimulationResult result =
        Simulation({.seed = 1 + i,
                    .servers = bug.servers,
                    .clients = bug.clients,
                    .changes = bug.changes,
                    .database = bug.rule == Rule::kV1 ? Database::kEventual
                                                      : Database::kStrong,
                    .left_out = bug.rule})
            .Run();
    if (result.wrong_history) return;
  }
  FAIL() << "the simulator found no wrong answer without the rule";
}

INSTANTIATE_TEST_SUITE_P(
    LeftOut, PlantedBug,
    testing::Values(
        Bug{.rule = Rule::kS1, .changes = true, .servers = 1, .clients = 7},
        Bug{.rule = Rule::kS3, .changes = true, .clients = 7},
        Bug{.rule = Rule::kS4, .changes = true},
        Bug{.rule = Rule::kS5, .changes = true, .clients = 7},
        Bug{.rule = Rule::kS6}, Bug{.rule = Rule::kS7, .clients = 7},
        Bug{.rule = Rule::kB1}, Bug{.rule = Rule::kB2},
        Bug{.rule = Rule::kB3, .clients = 7},
        Bug{.rule = Rule::kB4, .clients = 2},
        Bug{.rule = Rule::kB6, .clients = 7}, Bug{.rule = Rule::kV1}),
    [](const auto& info) { return ToString(info.param.rule); });

TEST(AnswersBeforeTheCommit, AreFoundOnASingleServer) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    const SimulationOptions options = {
        .seed = seed, .servers = 1, .alone = true, .answers_early = true};
    if (Simulation(options).Run().wrong_history) return;
  }
  FAIL() << "the simulator found no wrong answer";
}

}  // namespace
}  // namespace lissom::cluster::planted_bug_test
