// Timed waits do not depend on the wall clock. A test cannot set the machine's
// clock, so this program reads a wall clock that is ahead of the kernel's. For
// a wait, that is the same as a clock that was set back just as it began.
#include <sys/syscall.h>
#include <unistd.h>

#include <ctime>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/clock.h"
#include "util/threads/mutex.h"

constexpr int kSecondsAhead = 60;

// NOLINTNEXTLINE(readability-identifier-naming): it replaces the C library's.
extern "C" int clock_gettime(clockid_t clock, timespec* time) {
  if (syscall(SYS_clock_gettime, clock, time) != 0) return -1;
  if (clock == CLOCK_REALTIME) time->tv_sec += kSecondsAhead;
  return 0;
}

namespace lissom::wall_clock_test {
namespace {

absl::Duration TimeOfWait(absl::Duration time) {
  Mutex mu;
  CondVar never_signalled;
  const MutexLock lock(mu);
  const absl::Duration start = Clock::System()->Monotonic();
  never_signalled.WaitFor(mu, time);
  return Clock::System()->Monotonic() - start;
}

TEST(WallClock, NeitherLengthensNorShortensAWait) {
  const absl::Duration time = TimeOfWait(absl::Milliseconds(20));
  EXPECT_GE(time, absl::Milliseconds(20));
  EXPECT_LT(time, absl::Seconds(kSecondsAhead / 2));
}

TEST(WallClock, DoesNotDelayAWaitWhoseTimeIsOver) {
  for (const absl::Duration time :
       {absl::ZeroDuration(), absl::Milliseconds(-1),
        -absl::InfiniteDuration()}) {
    EXPECT_LT(TimeOfWait(time), absl::Seconds(kSecondsAhead / 2));
  }
}

}  // namespace
}  // namespace lissom::wall_clock_test
