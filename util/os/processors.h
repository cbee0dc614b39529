// How many processors the process may use, and what follows from that.
#ifndef LISSOM_UTIL_OS_PROCESSORS_H_
#define LISSOM_UTIL_OS_PROCESSORS_H_

#include <cstddef>

namespace lissom {

// Those of its affinity mask, which also has the limits of a cpuset. At
// least 1.
int UsableProcessors();

// The default of max_background_jobs.
int BackgroundJobsFor(int processors);

// Returns `jobs`, but if that is the default, only as many as have room for
// their buffers in a memory budget.
int JobsWithin(size_t budget, int jobs, int default_jobs);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_PROCESSORS_H_
