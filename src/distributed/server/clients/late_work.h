// LateWork is what late replies work with: ServerFacts::call and ::compute.
// They may outlive the ClientPort, so it stands between them and the cluster.
//
// Threads: thread-safe. Stop must be called before it is destroyed.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_LATE_WORK_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_LATE_WORK_H_

#include <deque>
#include <functional>
#include <memory>
#include <thread>

#include "absl/time/time.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/server/context/server_facts.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class LateWork : public std::enable_shared_from_this<LateWork> {
 public:
  // `keys` lives until Stop has returned.
  explicit LateWork(cluster::KeyAccess& keys) : keys_(keys) {}

  // Starts the thread, and sets `call` and `compute`. It
  // throws if there is no thread.
  void Start(ServerFacts* facts);
  // Waits for the task that runs, and drops the others. Calls fail from now on.
  void Stop();

 private:
  void Submit(cluster::Call call, absl::Duration timeout,
              std::function<void(CallResult)> done);
  bool IsLarge(const cluster::Call& call);
  void Compute(std::function<void()> task);
  void Run();

  cluster::KeyAccess& keys_;
  std::thread thread_;  // Only the owner uses it.
  Mutex mu_;
  CondVar changed_;
  std::deque<std::function<void()>> tasks_ ABSL_GUARDED_BY(mu_);
  int callers_ ABSL_GUARDED_BY(mu_) = 0;  // Threads that are inside CallAll.
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_LATE_WORK_H_
