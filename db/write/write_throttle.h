// WriteThrottle slows writes down when flushes and compactions do not keep up.
// It begins with short delays, so that writes seldom have to stop completely.
//
// For each cause, the database sets a pressure p. It is 0 at the point where
// writes begin to be slowed down, and 1 at the point where they stop. The
// highest pressure decides how much time each byte must take:
//
//   nanoseconds per KiB = 15,259 * p / (1 - p)
//
//   p      0.1     0.25    0.5    0.75    0.9     0.99
//   MiB/s  576     192     64     21      7.1     0.65
//
// So writes slow down until they are as fast as flushes and compactions, and
// then stay at that rate. All time counts, so slower writes never wait.
//
// The leader of the write queue waits for the bytes of the groups before its
// own. Writes may get kMaxLead ahead of the rate, and then one of them waits
// for all that time. Many short waits would delay many more writes, and cost
// processor time. While a write with a timeout is in the queue, the leader
// waits only for what exceeds kMaxLead. So that write does not fail for the
// delays of many others.
//
// Threads: any thread may call Set, active and cause. Only the leader calls
// Charge, AdvanceTo and Due.
#ifndef LISSOM_DB_WRITE_WRITE_THROTTLE_H_
#define LISSOM_DB_WRITE_WRITE_THROTTLE_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/metrics.h"
#include "util/threads/mutex.h"

namespace lissom {

class WriteThrottle {
 public:
  static constexpr absl::Duration kMaxLead = absl::Milliseconds(8);

  // Sets the pressure of `cause`. 0 or less: no delay. 1 or more: the max
  // delay.
  void Set(StallCause cause, double pressure);
  // Returns the pressure of a value that slows writes down from `slow` on and
  // should not pass `stop`.
  static double Pressure(double value, double slow, double stop) {
    return stop > slow ? (value - slow) / (stop - slow) : 0;
  }

  // Are writes slowed down at all? One relaxed load.
  bool active() const { return price_.load(std::memory_order_relaxed) != 0; }
  // Returns the cause with the highest pressure. Requires: active() was true.
  StallCause cause() const {
    return static_cast<StallCause>(price_.load(std::memory_order_relaxed) >>
                                   kCauseShift);
  }
  uint64_t nanos_per_kib() const {
    return price_.load(std::memory_order_relaxed) &
           ((uint64_t{1} << kCauseShift) - 1);
  }

  // Adds the time that `bytes` must take to the lead.
  void Charge(size_t bytes);
  // Subtracts the time since the last call. `now` is from a monotonic clock.
  void AdvanceTo(absl::Duration now);
  // Returns how long to wait now, or zero.
  absl::Duration Due() const;

 private:
  static constexpr int kCauseShift = 56;

  Mutex mu_;
  std::array<double, kStallCauses> pressure_ ABSL_GUARDED_BY(mu_) = {};
  // The cause and the nanoseconds per KiB in one value, or 0 if there is no
  // delay. Relaxed: a write may still use the previous value.
  std::atomic<uint64_t> price_{0};
  // How far writes were ahead of the rate at now_. Only the leader uses them.
  absl::Duration lead_;
  absl::Duration now_;
};

// kUnavailable: the error of a write with `no_slowdown` that would have to
// wait.
absl::Status StalledError(StallCause cause);
// kDeadlineExceeded: the error of a write whose timeout has passed.
absl::Status StallTimeoutError(StallCause cause);

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_THROTTLE_H_
