#include "util/os/processors.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>

#include "lissom/options.h"

namespace lissom {

int UsableProcessors() {
  cpu_set_t set;
  // The calling thread may be bound to one of them, so ask for the main thread.
  if (sched_getaffinity(getpid(), sizeof set, &set) == 0)
    return CPU_COUNT(&set);
  return errno == EINVAL ? CPU_SETSIZE : 1;
}

int BackgroundJobsFor(int processors) {
  return std::clamp(processors / 4, 2, 16);
}

int JobsWithin(size_t budget, int jobs, int default_jobs) {
  constexpr size_t kBytesForJob = size_t{64} << 20;
  if (jobs != default_jobs) return jobs;
  return static_cast<int>(
      std::clamp<size_t>(budget / kBytesForJob, 2, static_cast<size_t>(jobs)));
}

int DefaultBackgroundJobs() {
#ifdef LISSOM_CHECKS
  return BackgroundJobsFor(1);  // A seed replays a test on any machine.
#else
  // Options are made often. Relaxed: all threads find the same.
  static constinit std::atomic<int> jobs{0};
  if (jobs.load(std::memory_order_relaxed) == 0) {
    jobs.store(BackgroundJobsFor(UsableProcessors()),
               std::memory_order_relaxed);
  }
  return jobs.load(std::memory_order_relaxed);
#endif
}

}  // namespace lissom
