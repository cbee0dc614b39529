// PoolExecutor is the Executor of one client of a ThreadPool. Its destructor
// drops its timers and waits for its tasks, but for no other client.
//
// Threads: thread-safe.
#ifndef LISSOM_UTIL_THREADS_POOL_EXECUTOR_H_
#define LISSOM_UTIL_THREADS_POOL_EXECUTOR_H_

#include <functional>
#include <memory>

#include "absl/time/time.h"
#include "lissom/executor.h"
#include "util/threads/task_queues.h"
#include "util/threads/thread_pool.h"

namespace lissom {

class PoolExecutor final : public Executor {
 public:
  PoolExecutor(std::shared_ptr<ThreadPool> pool,
               const TaskQueues::Limits& limits,
               const TaskQueues::Resources& resources = {});
  ~PoolExecutor() override;

  void Schedule(Priority priority, std::function<void()> task) override;
  bool ScheduleAfter(absl::Duration delay, Priority priority,
                     std::function<void()> task) override;
  void Await(Wait& wait) override;

  // Its tasks have a lane of their own. A listener may block in ways that the
  // pool cannot see, such as on a mutex that the listener of another database
  // holds while it waits for a compaction. So it must not keep a job's thread.
  Executor& for_listeners() { return for_listeners_; }

  void InheritFromThisThread() { pool_->InheritFromThisThread(); }

  // As in TaskQueues. One thread at a time may call SetUrgent.
  void SetUrgent(bool is_urgent);
  void SetClosing() { pool_->SetClosing(*client_); }

 private:
  class ForListeners final : public Executor {
   public:
    explicit ForListeners(PoolExecutor& owner) : owner_(owner) {}
    void Schedule(Priority priority, std::function<void()> task) override;
    void Await(Wait& wait) override { owner_.Await(wait); }

   private:
    PoolExecutor& owner_;
  };

  const std::shared_ptr<ThreadPool> pool_;
  const std::shared_ptr<TaskQueues::Client> client_;
  ForListeners for_listeners_{*this};
  bool is_urgent_ = false;  // It spares the pool's lock.
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_POOL_EXECUTOR_H_
