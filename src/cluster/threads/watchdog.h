// Watchdog is the one thread of a server that never waits for the disk. It runs
// the health checks and the bypass. While the disk is too slow, it also takes
// the calls of clients away from the workers, so that each is answered in time.
// While the disk hangs, it ends the overdue requests of operators.
//
// Threads: Start and Stop are for the owner. Wake is thread-safe.
#ifndef LISSOM_SRC_CLUSTER_THREADS_WATCHDOG_H_
#define LISSOM_SRC_CLUSTER_THREADS_WATCHDOG_H_

#include <thread>

#include "absl/time/time.h"
#include "src/cluster/threads/bypass.h"
#include "src/cluster/threads/health_checks.h"
#include "src/cluster/threads/operator_requests.h"
#include "src/cluster/threads/transport.h"
#include "src/cluster/threads/worker_threads.h"
#include "util/threads/mutex.h"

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

  Watchdog() = default;
  ~Watchdog() { Stop(); }
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  // Call it once, unless it throws what std::thread does.
  void Start(const Parts& parts);
  void Wake();  // The health checks or the bypass have work.
  // Ends the thread, and the calls of the bypass.
  void Stop();

 private:
  void Run(const Parts& parts);
  bool Wait(absl::Duration time);  // False: it is stopped.

  Mutex mu_;
  CondVar changed_;
  bool woken_ ABSL_GUARDED_BY(mu_) = false;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_THREADS_WATCHDOG_H_
