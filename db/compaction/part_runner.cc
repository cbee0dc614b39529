#include "db/compaction/part_runner.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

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
  PartList(size_t count, Run run) : run_(run), statuses_(count) {}

  // Runs parts until none is left to begin.
  void Work() {
    MutexLock lock(mu_);
    while (next_ < statuses_.size()) {
      const size_t part = next_++;
      ++running_;
      absl::Status status;
      {
        MutexUnlock unlock(mu_);
        status = Guarded([&] { return run_(part, stop_); });
      }
      --running_;
      if (!status.ok()) {
        next_ = statuses_.size();
        stop_.store(true, std::memory_order_relaxed);
      }
      statuses_[part] = std::move(status);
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
    // Find a part that failed by itself. The others were only cancelled because
    // of it.
    auto failed = std::ranges::find_if(statuses_, [](const auto& status) {
      return !status.ok() && !absl::IsCancelled(status);
    });
    if (failed == statuses_.end())
      failed = std::ranges::find_if_not(statuses_, &absl::Status::ok);
    // The status is moved out, because a late task may be the one that destroys
    // the list.
    return failed == statuses_.end() ? absl::OkStatus() : std::move(*failed);
  }

 private:
  const Run run_;
  std::atomic<bool> stop_{false};
  Mutex mu_;
  CondVar ended_;  // A part has ended.
  size_t next_ ABSL_GUARDED_BY(mu_) = 0;
  size_t running_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<absl::Status> statuses_ ABSL_GUARDED_BY(mu_);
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
