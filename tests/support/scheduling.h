// For tests of what a new thread inherits. Only Linux has a priority for each
// thread.
#ifndef LISSOM_TESTS_SUPPORT_SCHEDULING_H_
#define LISSOM_TESTS_SUPPORT_SCHEDULING_H_

#ifdef __linux__

#include <sched.h>
#include <sys/resource.h>

#include <cstddef>
#include <thread>
#include <utility>

#include "gtest/gtest.h"

namespace lissom {

// The nice value of this thread, and how many CPUs it may use.
inline std::pair<int, int> PriorityAndCpus() {
  cpu_set_t cpus;
  EXPECT_EQ(sched_getaffinity(0, sizeof cpus, &cpus), 0);
  return {getpriority(PRIO_PROCESS, 0), CPU_COUNT(&cpus)};
}

// Calls `run` on a thread that is bound to one CPU and has this nice value.
template <typename Run>
void RunOnOneCpu(int nice, Run run) {
  std::thread([&] {
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(static_cast<size_t>(sched_getcpu()), &one);
    EXPECT_EQ(sched_setaffinity(0, sizeof one, &one), 0);
    EXPECT_EQ(setpriority(PRIO_PROCESS, 0, nice), 0);
    run();
  }).join();
}

}  // namespace lissom

#endif  // __linux__

#endif  // LISSOM_TESTS_SUPPORT_SCHEDULING_H_
