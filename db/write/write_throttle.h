// The parts of the arithmetic by which writes are slowed down. Slowdown, in
// db/control, puts them together.
//
// Threads: the database's mutex guards all of them, unless a function says
//   otherwise.
#ifndef LISSOM_DB_WRITE_WRITE_THROTTLE_H_
#define LISSOM_DB_WRITE_WRITE_THROTTLE_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/metrics.h"

namespace lissom {

// WriteThrottle knows the highest pressure in the database for each cause. A
// pressure is 0 where writes begin to be slowed down, and 1 where they stop.
class WriteThrottle {
 public:
  // A lower pressure causes no delay, because nobody would notice it.
  static constexpr double kMinPressure = 0.01;

  // Returns the pressure of a value that slows writes down at `slow` and stops
  // them at `stop`.
  static double Pressure(double value, double slow, double stop) {
    return stop > slow ? (value - slow) / (stop - slow) : 0;
  }
  void Set(StallCause cause, double pressure);
  double pressure(StallCause cause) const {
    return pressure_[static_cast<size_t>(cause)];
  }
  // Returns the cause with the highest pressure.
  StallCause cause() const;
  // Are any writes slowed down or stopped? Any thread may ask, without a lock.
  bool active() const { return active_.load(std::memory_order_relaxed); }

 private:
  std::array<double, kStallCauses> pressure_ = {};
  std::atomic<bool> active_{false};  // Relaxed: a write may use the old value.
};

// DebtTimer measures the rate at which flushes or compactions have recently
// removed debt, such as sealed memtables or the tables of level 0.
class DebtTimer {
 public:
  // One job removes all the debt that there is when it begins, up to this much.
  explicit DebtTimer(uint64_t max_removal = UINT64_MAX)
      : max_removal_(max_removal) {}

  // The debt is `debt` at the time `now`. `is_due`: a job is removing it, or
  // should be. Time without such work does not count.
  void Note(absl::Duration now, uint64_t debt, bool is_due);
  // The progress of the running job shows that it will end at about this time.
  void ExpectRemovalAt(absl::Duration time) { foreseen_ = time - since_; }
  // Returns the time for which the room that is left for writes must last.
  // That is what the running job still needs at that rate, or by its own
  // progress if that is slower, and half of its whole time as a margin. If no
  // job is due, it is as if one began now. If a removal is late, the result
  // grows, so the room never runs out.
  absl::Duration Horizon(absl::Duration now) const;
  bool is_due() const { return is_due_; }

 private:
  const uint64_t max_removal_;
  uint64_t debt_ = 0;
  bool is_due_ = false;
  absl::Duration since_;       // The last removal, or when the work became due.
  uint64_t next_removal_ = 0;  // What the job since then should remove.
  absl::Duration foreseen_;    // How long it takes, by ExpectRemovalAt.
  // The recent rate is removed_ / time_. Each removal halves the older ones.
  double removed_ = 0;
  absl::Duration time_;
};

// Pacer keeps writes at a rate. They may get kMaxLead ahead of it, and then
// wait for all that time, because many short waits would delay many more writes
// and cost CPU time. Writes that are slower than the rate never wait.
class Pacer {
 public:
  static constexpr absl::Duration kMaxLead = absl::Milliseconds(8);

  // Returns how long a write must wait at the time `now` for the writes before
  // it. Its own bytes delay later writes.
  absl::Duration Admit(absl::Duration now, size_t bytes,
                       double bytes_per_second);

 private:
  absl::Duration paid_at_ = -absl::InfiniteDuration();
};

// What is known about the writes to one column family.
struct FamilyThrottle {
  DebtTimer level0;
  // Level 0 has been urgent, and some compaction has been due ever since.
  bool is_catching_up = false;
  // The tables of level 0 with only smaller sequence numbers have waited there
  // although no compaction was due.
  uint64_t postponed_before = 0;
  size_t table_bytes = 0;  // A moving average of the sizes of its memtables.
  Pacer pacer;
  Pacer low_pri_pacer;
  // Do writes wait for its compactions? The answer is expensive, so it is kept
  // until `answered_at` differs from the number of changes of the trees.
  bool waits_for_compactions = false;
  uint64_t answered_at = 0;
};

// kUnavailable: the error of a write with `no_slowdown` that would have to
// wait.
absl::Status StalledError(StallCause cause);
// kDeadlineExceeded: the error of a write whose timeout has passed.
absl::Status StallTimeoutError(StallCause cause);

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_WRITE_THROTTLE_H_
