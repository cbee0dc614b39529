#include "util/os/processors.h"

#include <algorithm>
#include <atomic>

#include "lissom/options.h"
#include "util/os/system/process.h"

namespace lissom {

int UsableProcessors() { return sys::ProcessorCount(); }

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
