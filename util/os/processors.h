// How many processors the process may use, and what follows from that.
#ifndef LISSOM_UTIL_OS_PROCESSORS_H_
#define LISSOM_UTIL_OS_PROCESSORS_H_

#include <atomic>
#include <cstddef>

#include "lissom/file_system.h"

namespace lissom {

// Returns `processors`, or fewer if a control group of the process gives it the
// time of fewer. A part of a processor counts as one.
int ProcessorsWithinQuota(FileSystem& machine_files, int processors);

// The usable processors within the quota, as they were at the first call.
int ProcessorsForJobs();
#ifdef LISSOM_CHECKS
// What it returns instead, so that a seed replays a test on any machine.
inline std::atomic<int> processors_in_tests{1};
#endif

// The default of max_background_jobs.
int BackgroundJobsFor(int processors);

// Returns `jobs`, but if that is the default, only as many as have room for
// their buffers in a memory budget.
int JobsWithin(size_t budget, int jobs, int default_jobs);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_PROCESSORS_H_
