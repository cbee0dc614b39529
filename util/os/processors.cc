#include "util/os/processors.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <vector>

#include "lissom/options.h"
#include "util/control_groups.h"
#include "util/guarded.h"
#include "util/os/system/process.h"

namespace lissom {

int ProcessorsWithinQuota(FileSystem& machine_files, int processors) {
  auto count = static_cast<uint64_t>(processors);
  for (const ControlGroup& group : ControlGroupsOf(machine_files, "cpu")) {
    std::vector<uint64_t> times;  // The quota, and its period.
    const auto read = [&](const char* name) {
      const auto numbers = KernelNumbers(machine_files, group.directory + name);
      times.insert(times.end(), numbers.begin(), numbers.end());
    };
    read(group.version_2 ? "/cpu.max" : "/cpu.cfs_quota_us");
    if (!group.version_2) read("/cpu.cfs_period_us");
    if (times.size() != 2 || times[0] == 0 || times[1] == 0) continue;
    count = std::min(count, (times[0] - 1) / times[1] + 1);
  }
  return static_cast<int>(count);
}

int ProcessorsForJobs() {
#ifdef LISSOM_CHECKS
  return processors_in_tests;
#else
  // Options are made often. Relaxed: all threads find the same.
  static constinit std::atomic<int> known{0};
  int count = known.load(std::memory_order_relaxed);
  if (count != 0) return count;
  count = sys::ProcessorCount();
  // Fewer than these get no fewer threads, so the quota need not be read.
  constexpr int kFewProcessors = 4;
  if (count > kFewProcessors) {
    Quietly(
        [&] { count = ProcessorsWithinQuota(*FileSystem::Posix(), count); });
  }
  known.store(count, std::memory_order_relaxed);
  return count;
#endif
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

int DefaultBackgroundJobs() { return BackgroundJobsFor(ProcessorsForJobs()); }

}  // namespace lissom
