// What the tests of whole simulations share.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_RUN_AND_CHECK_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_RUN_AND_CHECK_H_

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/simulation.h"

namespace lissom::cluster {

// Fails if something was not right.
inline SimulationResult RunAndCheck(const SimulationOptions& options) {
  SimulationResult result = Simulation(options).Run();
  EXPECT_EQ(result.error, "") << "To see it again:\n  " << CallOf(options);
  return result;
}

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_RUN_AND_CHECK_H_
