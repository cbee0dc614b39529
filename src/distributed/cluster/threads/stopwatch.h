// Stopwatch shows other threads how long one thread has waited for the disk.
// Threads: one thread starts and stops it, and any may read it.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_STOPWATCH_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_STOPWATCH_H_

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "absl/time/time.h"
#include "lissom/clock.h"

namespace lissom::cluster {

class Stopwatch {
 public:
  explicit Stopwatch(Clock& clock) : clock_(clock) {}

  // The first `allowance` does not count: a healthy disk may need it, too.
  void Start(absl::Duration allowance = absl::ZeroDuration()) {
    begin_ns_.store(absl::ToInt64Nanoseconds(clock_.Monotonic() + allowance),
                    std::memory_order_relaxed);
  }
  void Stop() { begin_ns_.store(INT64_MAX, std::memory_order_relaxed); }

  // Zero if it is stopped.
  absl::Duration Elapsed() const {
    const absl::Duration now = clock_.Monotonic();
    const int64_t begin_ns = begin_ns_.load(std::memory_order_relaxed);
    return std::max(now - absl::Nanoseconds(begin_ns), absl::ZeroDuration());
  }

 private:
  Clock& clock_;
  std::atomic<int64_t> begin_ns_{INT64_MAX};
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_STOPWATCH_H_
