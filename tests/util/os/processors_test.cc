#include "util/os/processors.h"

#include <sched.h>

#include "gtest/gtest.h"

namespace lissom::processors_test {
namespace {

#ifdef __linux__
TEST(Processors, AreThoseThatTheProcessMayRunOn) {
  cpu_set_t all;
  ASSERT_EQ(sched_getaffinity(0, sizeof all, &all), 0);
  EXPECT_EQ(UsableProcessors(), CPU_COUNT(&all));
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(sched_getcpu(), &one);
  ASSERT_EQ(sched_setaffinity(0, sizeof one, &one), 0);
  EXPECT_EQ(UsableProcessors(), 1);
  EXPECT_EQ(sched_setaffinity(0, sizeof all, &all), 0);
}
#endif

TEST(Processors, GiveAQuarterOfThemToBackgroundJobs) {
  EXPECT_EQ(BackgroundJobsFor(1), 2);
  EXPECT_EQ(BackgroundJobsFor(32), 8);
  EXPECT_EQ(BackgroundJobsFor(1024), 16);
  EXPECT_EQ(JobsWithin(32 << 20, 16, 16), 2);
  EXPECT_EQ(JobsWithin(512 << 20, 16, 16), 8);
  EXPECT_EQ(JobsWithin(32 << 20, 12, 16), 12);
}

}  // namespace
}  // namespace lissom::processors_test
