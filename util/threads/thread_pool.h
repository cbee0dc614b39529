// ThreadPool has the threads for the tasks of TaskQueues. Databases use it
// through a PoolExecutor each.
//
// Each lane has its own threads. A task that may begin gets an idle one, or a
// new one. A task that waits keeps its thread, and that thread runs nothing
// else: a long task would keep it from continuing. Idle threads beyond the
// limit of their lane end at once, and all but one end after a second. One idle
// thread of the pool sleeps until the next timer is due.
//
// If the system refuses the first thread of a lane, the other threads serve
// that lane, too. If there is no thread at all, the tasks are "stranded": those
// who wait for them must run them. Every new task tries again to start one.
//
// Threads: thread-safe. Only the lock of the ThreadStarter is taken under the
//   pool's.
#ifndef LISSOM_UTIL_THREADS_THREAD_POOL_H_
#define LISSOM_UTIL_THREADS_THREAD_POOL_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <thread>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "util/threads/background_thread.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"
#include "util/threads/task_queues.h"

namespace lissom {

class ThreadPool : public std::enable_shared_from_this<ThreadPool> {
  struct Frame;

 public:
  using Client = TaskQueues::Client;
  using Lane = TaskQueues::Lane;

  // While this exists, the task on the calling thread has another state, in
  // whichever pool it runs. It does nothing outside of a task, and inside
  // another Absence. The thread may hold any lock.
  class Absence {
   public:
    explicit Absence(TaskQueues::State state, const void* resource = nullptr);
    ~Absence();
    Absence(const Absence&) = delete;
    Absence& operator=(const Absence&) = delete;

   private:
    Frame* frame_ = nullptr;
  };

  // While this exists, the task on the calling thread runs code of the user,
  // which may block where the pool cannot see it (task_queues.h). It is cheap
  // enough to be used for each key. The thread may hold any lock.
  class Callback {
   public:
    Callback();
    ~Callback();
    Callback(const Callback&) = delete;
    Callback& operator=(const Callback&) = delete;

   private:
    Frame* const frame_ = innermost_;
  };

  // The last copy of the result joins the threads, so that the library can be
  // unloaded. If a task of the pool destroys it, they end by themselves.
  // Requires: all clients are removed by then, and the pool is not inherited.
  static std::shared_ptr<ThreadPool> Create(const TaskQueues::Limits& limits);
  ~ThreadPool();

  // True in a forked child if the parent made the pool. The threads do not
  // exist there, and one of them may have held the lock.
  bool inherited() const { return mark_.inherited(); }

  // From the first call on, new threads get the CPU affinity and the priority
  // that the caller has now, whichever thread adds a task.
  void InheritFromThisThread();

  // As in TaskQueues.
  void SetLimits(const TaskQueues::Limits& limits);
  void SetUrgent(Client& client, bool is_urgent);
  void SetClosing(Client& client);
  void Add(TaskQueues::Tasks task);
  // False: no thread can wait until the timer is due.
  bool AddTimer(absl::Duration delay, TaskQueues::Tasks task);

  // Drops the client's timers, and waits for its tasks and for all that these
  // add. If one of them calls this, it does not wait.
  void Remove(Client& client);

  // This is a single load, unless the pool has stranded tasks.
  bool HasStranded(const Client& client);
  // Runs a queued task of the client on this thread, if there is one.
  void RunStranded(Client& client);

 private:
  struct Worker {
    Lane lane = TaskQueues::kFlushes;
    std::thread thread;
    CondVar cv;
    bool is_idle = false;
  };
  using Workers = std::list<Worker>;
  struct LaneThreads {
    Workers awake;
    Workers idle;              // The one that has worked last is the first.
    size_t seeking = 0;        // Awake ones that will look for a task.
    size_t waiting = 0;        // Awake ones whose task has the state kWaiting.
    bool was_refused = false;  // The last thread could not be started.

    size_t present() const { return awake.size() + idle.size() - waiting; }
    bool needs_help() const { return was_refused && present() == 0; }
  };
  // A task on the stack of a thread.
  struct Frame {
    ThreadPool& pool;
    TaskQueues::Begun task;
    const Worker* worker;  // Null: the task was stranded.
    Frame* outer;
    std::atomic<uint64_t> callbacks{0};  // See TaskQueues::Task.
  };

  ThreadPool() = default;
  void End();
  // Does this thread run a task of `client`? Null: of any client.
  bool IsInTaskOf(const Client* client) const;
  void SetState(const Frame& frame, TaskQueues::State state,
                const void* resource);

  // If a task of the lane may begin, makes sure that a thread looks for it.
  // That thread does the same for the next task.
  void Provide(Lane lane) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ProvideTimekeeper() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ProvideAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Start(Lane lane) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Wake(Workers::iterator worker) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::optional<Workers::iterator> AnyIdle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool AnyPresent() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteStranded() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  void Serve(Workers::iterator worker);
  std::optional<TaskQueues::Begun> Take(Lane own)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Run(TaskQueues::Begun task, const Worker* worker)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // False: the thread must end.
  bool Sleep(Workers::iterator worker) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Retire(Workers::iterator worker) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // False: there was none.
  bool JoinRetired() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  static constinit thread_local Frame* innermost_;

  const OpenMark mark_;
  const std::shared_ptr<Clock> clock_ = Clock::System();
  Mutex mu_;
  CondVar ended_;  // A thread, or a task of a closing client, has ended.
  TaskQueues queues_ ABSL_GUARDED_BY(mu_);
  std::array<LaneThreads, TaskQueues::kLanes.size()> lanes_
      ABSL_GUARDED_BY(mu_);
  // The idle thread that waits for the next timer, or null.
  Worker* timekeeper_ ABSL_GUARDED_BY(mu_) = nullptr;
  absl::Duration timekeeper_due_ ABSL_GUARDED_BY(mu_);  // When it wakes up.
  std::thread retired_ ABSL_GUARDED_BY(mu_);  // An idle thread joins it.
  std::unique_ptr<ThreadStarter> starter_ ABSL_GUARDED_BY(mu_);  // May be null.
  bool is_ending_ ABSL_GUARDED_BY(mu_) = false;
  // Written under mu_. Relaxed: a thread that waits for a task has learned of
  // it through other synchronisation, which also makes this value visible.
  std::atomic<bool> has_stranded_{false};
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_THREAD_POOL_H_
