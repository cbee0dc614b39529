// FinishedCalls passes the results of calls from the threads that produce them
// to the thread that serves the clients.
//
// Threads: thread-safe. It may outlive that thread: results are dropped then.
#ifndef LISSOM_SRC_SERVER_FINISHED_CALLS_H_
#define LISSOM_SRC_SERVER_FINISHED_CALLS_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "src/server/conversation.h"
#include "util/mutex.h"

namespace lissom::server {

class FinishedCalls {
 public:
  struct Finished {
    uint64_t session = 0;
    Conversation::CallId id;
    Conversation::Result result;
  };

  // `wake` is called when there are results, once until they are taken. It must
  // not block, nor call this object.
  explicit FinishedCalls(std::function<void()> wake) : wake_(std::move(wake)) {}

  void Add(Finished finished) {
    MutexLock lock(mu_);
    if (closed_) return;
    finished_.push_back(std::move(finished));
    if (woken_) return;
    wake_();  // If it throws, the next result tries again.
    woken_ = true;
  }
  std::vector<Finished> Take() {
    MutexLock lock(mu_);
    woken_ = false;
    return std::exchange(finished_, {});
  }
  // `wake` is not called any more when this returns.
  void Close() {
    MutexLock lock(mu_);
    closed_ = true;
  }

 private:
  const std::function<void()> wake_;
  Mutex mu_;
  std::vector<Finished> finished_ ABSL_GUARDED_BY(mu_);
  bool woken_ ABSL_GUARDED_BY(mu_) = false;
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_FINISHED_CALLS_H_
