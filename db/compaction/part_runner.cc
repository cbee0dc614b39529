#include "db/compaction/part_runner.h"

#include <memory>
#include <utility>

#include "util/guarded.h"
#include "util/threads/mutex.h"
#include "util/threads/thread_pool.h"

namespace lissom {
namespace {

using Run =
    absl::FunctionRef<absl::Status(size_t part, const std::atomic<bool>& stop)>;

// The caller and the tasks share it. Tasks may still use it after RunParts has
// returned.
class PartList {
 public:
  // `run` must live until Wait has returned.
  PartList(size_t count, Run run) : count_(count), run_(run) {}

  // Runs parts until none is left to begin.
  void Work() {
    MutexLock lock(mu_);
    while (next_ < count_) {
      const size_t part = next_++;
      ++running_;
      absl::Status status;
      {
        MutexUnlock unlock(mu_);
        status = Guarded([&] { return run_(part, stop_); });
      }
      --running_;
      // A cancelled part may only be the result of another one's failure.
      if (!status.ok() && (failure_.ok() || (absl::IsCancelled(failure_) &&
                                             !absl::IsCancelled(status)))) {
        failure_ = std::move(status);
        next_ = count_;
        stop_.store(true, std::memory_order_relaxed);
      }
      ended_.SignalAll();
    }
  }

  // Waits until no part runs. Requires: Work has returned.
  absl::Status Wait() {
    MutexLock lock(mu_);
    // Do not wait through the executor. It could run another task here
    // meanwhile, and that task could wait for this compaction. The running
    // parts have their own threads, so they do not need this one.
    if (running_ > 0) {
      const ThreadPool::Absence absence(TaskQueues::kPaused);
      while (running_ > 0) ended_.Wait(mu_);
    }
    // The status is moved out, because a late task may be the one that destroys
    // the list.
    return std::move(failure_);
  }

 private:
  const size_t count_;
  const Run run_;
  std::atomic<bool> stop_{false};
  Mutex mu_;
  CondVar ended_;  // A part has ended.
  size_t next_ ABSL_GUARDED_BY(mu_) = 0;
  size_t running_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

absl::Status RunParts(Executor* executor, size_t count, Run run) {
  const auto list = std::make_shared<PartList>(count, run);
  if (executor != nullptr) {
    // If the executor refuses a task, the other threads and this one run the
    // parts.
    Quietly([&] {
      for (size_t i = 1; i < count; ++i) {
        executor->Schedule(Executor::Priority::kLow, [list] { list->Work(); });
      }
    });
  }
  list->Work();
  return list->Wait();
}

}  // namespace lissom
