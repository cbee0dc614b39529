// FinishedCalls passes the results of calls from the threads that produce them
// to the thread that serves the clients.
//
// Threads: thread-safe. It may outlive that thread: results are dropped then.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_FINISHED_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_FINISHED_CALLS_H_

#include <atomic>
#include <functional>
#include <thread>
#include <utility>
#include <vector>

#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/net/sockets/insist.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class FinishedCalls final : public cluster::ResultSink {
 public:
  using Groups = std::vector<std::vector<cluster::TaggedResult>>;

  // `wake` is called when there are results, once until they are taken. It must
  // not block, nor call this object.
  explicit FinishedCalls(std::function<void()> wake) : wake_(std::move(wake)) {}

  // It wakes without the lock, which the woken thread would have to wait for.
  void Take(std::vector<cluster::TaggedResult> results) override {
    {
      MutexLock lock(mu_);
      if (closed_) return;
      net::Insist(
          [&, groups = &groups_] { groups->push_back(std::move(results)); });
      if (groups_.size() > 1) return;
      ++wakers_;
    }
    net::Insist(wake_);
    --wakers_;
  }
  // `groups` is empty before.
  void MoveTo(Groups* groups) {
    MutexLock lock(mu_);
    groups->swap(groups_);
  }
  // `wake` is not called any more when this returns.
  void Close() {
    {
      MutexLock lock(mu_);
      closed_ = true;
    }
    while (wakers_.load() != 0) std::this_thread::yield();
  }

 private:
  const std::function<void()> wake_;
  std::atomic<int> wakers_{0};  // Threads that are in `wake_`, or about to be.
  Mutex mu_;
  Groups groups_ ABSL_GUARDED_BY(mu_);
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_FINISHED_CALLS_H_
