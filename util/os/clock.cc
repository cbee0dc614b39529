#include "lissom/clock.h"

#include <ctime>

#include "absl/time/time.h"

namespace lissom {
namespace {

class SystemClock final : public Clock {
 public:
  // absl::Now extrapolates from the cycle counter, so it would show the old
  // time for up to two seconds after the clock was set.
  absl::Time Now() override {
    timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return absl::TimeFromTimespec(t);
  }
  absl::Duration Monotonic() override { return Read(CLOCK_MONOTONIC); }
  absl::Duration ThreadCpuTime() override {
    return Read(CLOCK_THREAD_CPUTIME_ID);
  }

 private:
  static absl::Duration Read(clockid_t clock) {
    timespec t = {};
    clock_gettime(clock, &t);
    return absl::DurationFromTimespec(t);
  }
};

}  // namespace

std::shared_ptr<Clock> Clock::System() {
  return std::make_shared<SystemClock>();
}

}  // namespace lissom
