// World is what all servers of a simulated cluster share: the time, the random
// numbers, and the events to come.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_WORLD_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_WORLD_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "src/distributed/cluster/calls/timers.h"
#include "tests/src/distributed/cluster/sim/event_queue.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "util/random.h"

namespace lissom::cluster {

// How many calls of clients took the paths that most calls do not take.
struct PathCounts {
  uint64_t before_sync = 0;  // AnswerBeforeSync has answered them.
  uint64_t ordered = 0;      // OrderedCalls has run them,
  uint64_t alone = 0;        // and these of them with Worker::RunAlone.

  void Add(const PathCounts& other) {
    before_sync += other.before_sync;
    ordered += other.ordered;
    alone += other.alone;
  }
};

struct World {
  explicit World(uint64_t seed)
      : random(seed),
        clock(std::make_shared<ManualClock>()),
        executor(std::make_shared<SimulatedExecutor>(random.Next(), clock)) {}

  Time now() const { return clock->Monotonic(); }
  void After(absl::Duration delay, std::function<void()> task) {
    events.At(now() + delay, std::move(task));
  }
  // A random time from `least` on, mostly near it.
  absl::Duration Delay(absl::Duration least, absl::Duration spread) {
    const auto draw = static_cast<int64_t>(random.Uniform(1000));
    return least + absl::Nanoseconds(absl::ToInt64Microseconds(spread) * draw *
                                     draw / 1000);
  }

  // Only the first one is kept.
  void Fail(const std::string& what) {
    if (error.empty()) error = what;
  }

  std::string error;  // What should never happen, did.
  Random random;
  const std::shared_ptr<ManualClock> clock;
  const std::shared_ptr<SimulatedExecutor> executor;
  EventQueue events;
  PathCounts paths;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_WORLD_H_
