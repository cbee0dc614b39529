// WallClock is a clock whose wall time changes only when the test sets it.
// Intervals come from another clock, so waits do not make values expire.
// Thread-safe.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_WALL_CLOCK_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_WALL_CLOCK_H_

#include <memory>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "tests/support/manual_clock.h"

namespace lissom {

class WallClock final : public Clock {
 public:
  explicit WallClock(std::shared_ptr<Clock> intervals = Clock::System())
      : intervals_(std::move(intervals)) {}

  absl::Time Now() override { return wall_.Now(); }
  absl::Duration Monotonic() override { return intervals_->Monotonic(); }

  // Forward or back.
  void Move(absl::Duration by) { wall_.SetNow(wall_.Now() + by); }

 private:
  const std::shared_ptr<Clock> intervals_;
  ManualClock wall_{absl::FromUnixSeconds(1'800'000'000)};
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_WALL_CLOCK_H_
