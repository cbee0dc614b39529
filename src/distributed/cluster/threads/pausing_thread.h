// PausingThread is a thread that pauses between its steps until it is stopped.
// Declare it after all that it uses.
//
// Threads: Start and Stop are for the owner, and Pause for the thread itself.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_PAUSING_THREAD_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_PAUSING_THREAD_H_

#include <functional>
#include <thread>
#include <utility>

#include "absl/time/time.h"
#include "util/threads/background_thread.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class PausingThread {
 public:
  ~PausingThread() { Stop(); }

  // Call it once, unless it throws what std::thread does.
  void Start(const char* name, std::function<void()> run) {
    thread_ = StartBackgroundThread(name, std::move(run));
  }
  // It may return early. False: the thread must end.
  bool Pause(absl::Duration time) {
    MutexLock lock(mu_);
    if (!stopped_ && !woken_ && time > absl::ZeroDuration())
      changed_.WaitFor(mu_, time);
    woken_ = false;
    return !stopped_;
  }
  // Ends the present pause, or the next one.
  void Wake() {
    MutexLock lock(mu_);
    woken_ = true;
    changed_.Signal();
  }
  void Stop() {
    {
      MutexLock lock(mu_);
      stopped_ = true;
      changed_.Signal();
    }
    if (thread_.joinable()) thread_.join();
  }

 private:
  Mutex mu_;
  CondVar changed_;
  bool woken_ ABSL_GUARDED_BY(mu_) = false;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_PAUSING_THREAD_H_
