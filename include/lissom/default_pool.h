// The default thread pool runs the background work of all databases in the
// process whose options set no executor. It exists as long as at least one such
// database does.
//
// Flushes, compactions and listeners have separate threads. Each kind of work
// gets up to half as many threads as the process has CPUs, and at least two. A
// container's CPU quota is taken into account. If a database has a larger
// max_background_jobs, the pool grows accordingly, so that one database cannot
// occupy all threads of a kind. The databases take turns using the threads.
//
// While a job or a listener is waiting inside lissom, another thread takes its
// place. However, a job that waits for a rate limiter or for memory still
// occupies its slot among the databases that share that limiter or memory
// budget. A job that is blocked by the disk keeps its slot. If the disks of
// several databases may block for a long time, give each database its own
// Executor::NewThreadPool. A listener, or one call of a compaction filter, that
// runs for more than 100 ms gives up its slot to another thread.
//
// The threads get the CPU affinity and the priority of the thread that opened
// the first of the databases.
#ifndef LISSOM_DEFAULT_POOL_H_
#define LISSOM_DEFAULT_POOL_H_

#include "absl/status/status.h"
#include "lissom/executor.h"
#include "lissom/export.h"

namespace lissom {

// Sets how many flushes (kHigh) or compactions (kLow) the default pool runs at
// once. It also applies to open databases. A database can still run as many
// jobs as its max_background_jobs allows. 0 restores the default. Thread-safe.
// kInvalidArgument: `threads` is negative.
LISSOM_EXPORT absl::Status SetDefaultPoolThreads(Executor::Priority priority,
                                                 int threads);

}  // namespace lissom

#endif  // LISSOM_DEFAULT_POOL_H_
