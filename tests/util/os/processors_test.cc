#include "util/os/processors.h"

#include <sched.h>

#include <map>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "util/os/system/process.h"

namespace lissom::processors_test {
namespace {

#ifdef __linux__
TEST(Processors, AreThoseThatTheProcessMayRunOn) {
  cpu_set_t all;
  ASSERT_EQ(sched_getaffinity(0, sizeof all, &all), 0);
  EXPECT_EQ(sys::ProcessorCount(), CPU_COUNT(&all));
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(sched_getcpu(), &one);
  ASSERT_EQ(sched_setaffinity(0, sizeof one, &one), 0);
  EXPECT_EQ(sys::ProcessorCount(), 1);
  EXPECT_EQ(sched_setaffinity(0, sizeof all, &all), 0);
}
#endif

// Of 64 processors, with both versions of control groups mounted.
int WithinQuota(std::map<std::string, std::string_view> files) {
  files["/proc/self/cgroup"] = "3:cpuset:/b\n2:cpu,cpuacct:/a\n0::/a\n";
  files["/proc/self/mountinfo"] =
      "31 22 0:28 / /v1 rw - cgroup cgroup rw,cpu,cpuacct\n"
      "32 22 0:29 / /v2 rw - cgroup2 cgroup2 rw\n";
  MemoryFileSystem machine;
  for (const char* const path :
       {"/proc", "/proc/self", "/v1", "/v1/a", "/v2", "/v2/a"}) {
    EXPECT_OK(machine.CreateDirectory(path));
  }
  for (const auto& [path, text] : files) {
    EXPECT_OK((*machine.Create(path, {}))->Append({&text, 1}, {}));
  }
  return ProcessorsWithinQuota(machine, 64);
}

TEST(Processors, AreLimitedByTheQuotaOfAContainer) {
  EXPECT_EQ(WithinQuota({{"/v2/a/cpu.max", "250000 100000\n"}}), 3);
  EXPECT_EQ(WithinQuota({{"/v2/a/cpu.max", "8000 1000\n"},
                         {"/v2/cpu.max", "100 1000\n"}}),
            1);
  for (const char* const none : {"max 100000\n", "", "5 0\n", "900 1\n"}) {
    EXPECT_EQ(WithinQuota({{"/v2/a/cpu.max", none}}), 64) << none;
  }
  EXPECT_EQ(WithinQuota({{"/v1/a/cpu.cfs_quota_us", "4000\n"},
                         {"/v1/a/cpu.cfs_period_us", "1000\n"},
                         {"/v1/cpu.cfs_quota_us", "-1\n"},
                         {"/v1/cpu.cfs_period_us", "1000\n"}}),
            4);
}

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
