// Watchdog is the one thread of a server that never waits for the disk. It runs
// the health checks and the bypass. While the disk is too slow, it also takes
// the calls of clients away from the workers, so that each is answered in time.
// While the disk hangs, it ends the overdue requests of operators.
//
// Threads: Start and Stop are for the owner. Wake is thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WATCHDOG_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WATCHDOG_H_

#include "src/distributed/cluster/threads/bypass.h"
#include "src/distributed/cluster/threads/health_checks.h"
#include "src/distributed/cluster/threads/operator_requests.h"
#include "src/distributed/cluster/threads/pausing_thread.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/threads/worker_threads.h"

namespace lissom::cluster {

class Watchdog {
 public:
  // All of them outlive Stop.
  struct Parts {
    HealthChecks& health;
    Bypass& bypass;
    WorkerThreads& workers;
    OperatorRequests& requests;
    Transport& transport;
  };

  // Call it once, unless it throws what std::thread does.
  void Start(const Parts& parts);
  // The health checks or the bypass have work.
  void Wake() { thread_.Wake(); }
  // Ends the thread, and the calls of the bypass.
  void Stop() { thread_.Stop(); }

 private:
  void Run(const Parts& parts);

  PausingThread thread_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WATCHDOG_H_
