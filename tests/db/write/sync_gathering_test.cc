// When the leader of a synced group waits for other writers.
#include "db/write/sync_gathering.h"

#include <cstdint>

#include "gtest/gtest.h"
#include "tests/support/manual_clock.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom::sync_gathering_test {
namespace {

// Returns how many of 200 leaders wait. Each commit takes 20 microseconds and
// has `writers`. Then `pause` passes, and `joins` writers come. The clock
// stands still during a wait, which must end nevertheless.
uint64_t Waits(uint32_t writers, absl::Duration pause, uint32_t joins) {
  ManualClock clock;
  SyncGathering gathering(clock);
  Mutex mu;
  MutexLock lock(mu);
  uint64_t waits = 0;
  SyncPoints::Set("SyncGathering:Wait", [&waits] { ++waits; });
  for (int i = 0; i < 200; ++i) {
    gathering.Await(mu);
    clock.Advance(absl::Microseconds(20));
    gathering.NoteGroup(writers);
    clock.Advance(pause);
    for (uint32_t n = 0; n < joins; ++n) gathering.NoteJoin();
  }
  SyncPoints::ClearAll();
  return waits;
}

TEST(SyncGathering, NoLeaderWaitsIfAllWritersAreBack) {
  EXPECT_EQ(Waits(1, absl::ZeroDuration(), 1), 0u);
  EXPECT_EQ(Waits(3, absl::ZeroDuration(), 5), 0u);
}

TEST(SyncGathering, NoLeaderWaitsLaterThanHalfACommit) {
  EXPECT_EQ(Waits(3, absl::Microseconds(10), 1), 0u);
}

TEST(SyncGathering, LeadersWaitLessOftenIfTheWritersDoNotCome) {
  // After 0, 1, 3, 7, 15, 31, 63 and 63 that do not wait.
  EXPECT_EQ(Waits(3, absl::Microseconds(9), 2), 9u);
}

}  // namespace
}  // namespace lissom::sync_gathering_test
