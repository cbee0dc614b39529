// How a database gets its part of the default pool (lissom/default_pool.h).
#ifndef LISSOM_UTIL_OS_DEFAULT_POOL_H_
#define LISSOM_UTIL_OS_DEFAULT_POOL_H_

#include <memory>

#include "util/threads/pool_executor.h"
#include "util/threads/task_queues.h"

namespace lissom {

// Returns an executor for a database with this max_background_jobs.
// Thread-safe.
std::shared_ptr<PoolExecutor> JoinDefaultPool(
    int jobs, const TaskQueues::Resources& resources);

// Has the program set the number of threads for compactions?
bool HasGivenCompactionThreads();

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_DEFAULT_POOL_H_
