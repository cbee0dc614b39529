// SkewedClock is the clock of one simulated machine: the world's, with an error
// in its wall clock.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SKEWED_CLOCK_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SKEWED_CLOCK_H_

#include <memory>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"

namespace lissom::cluster {

class SkewedClock final : public Clock {
 public:
  explicit SkewedClock(std::shared_ptr<Clock> world)
      : world_(std::move(world)) {}

  absl::Time Now() override { return world_->Now() + skew + jump; }
  absl::Duration Monotonic() override { return world_->Monotonic() - slept; }

  absl::Duration skew;   // Small. Each start of the server draws another.
  absl::Duration jump;   // A fault. It outlasts restarts.
  absl::Duration slept;  // The monotonic clock has not counted this time.

 private:
  const std::shared_ptr<Clock> world_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SKEWED_CLOCK_H_
