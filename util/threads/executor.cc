// Executor::NewThreadPool. Each priority has a "lane": a queue and its threads.
//
// A new task starts a thread if its lane has no idle one. If the system cannot
// start a thread, the threads of the other lane serve both queues, kHigh first.
// If there is no thread at all, tasks run in the threads that wait for them (in
// Await or the destructor). Every Schedule tries again to start a thread.
//
// A task may wait (Await) for another one that is still in the queue. So while
// it waits, its thread does not count, and its lane may start another thread.
// The waiting thread does not run queued tasks itself: a long one would keep it
// from continuing when its wait is over, and others may wait for it. After the
// wait the lane may have more threads than its limit. The surplus ones stay
// idle until another task waits. All this is the same if the task waits in
// another pool: the listeners of two databases may write into each other, and
// each write may wait for a compaction.
//
// Timers: an idle thread sleeps until the next timer is due. If all threads are
// busy then, the timer waits like any other task. Without any thread the pool
// accepts no timers.
#include "lissom/executor.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <deque>
#include <exception>
#include <map>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "util/threads/background_thread.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

using Task = std::function<void()>;
using Priority = Executor::Priority;

constexpr size_t kPriorities = 2;
size_t IndexOf(Priority priority) { return static_cast<size_t>(priority); }

// The state that the threads and the pool share. They own it together, because
// a task of the pool may drop the last reference to the pool. The thread of
// that task then outlives the pool.
class Queues : public std::enable_shared_from_this<Queues> {
 public:
  explicit Queues(size_t low_threads) {
    lanes_[IndexOf(Priority::kLow)].limit = low_threads;
  }

  void Push(Priority priority, Task task) {
    MutexLock lock(mu_);
    Enqueue(priority, std::move(task));
  }

  // False: no thread can wait until the timer is due.
  bool PushLater(absl::Duration delay, Priority priority, Task task) {
    // Destroyed without the lock: a destructor may call the pool.
    std::multimap<absl::Duration, Timer>::node_type refused;
    MutexLock lock(mu_);
    if (ending_) return true;
    const auto timer = timers_.emplace(clock_->Monotonic() + delay,
                                       Timer{priority, std::move(task)});
    ProvideThread(priority);
    if (!AnyThread()) refused = timers_.extract(timer);
    return refused.empty();
  }

  // True in a forked child if the parent made the pool. The threads do not
  // exist there, and one of them may have held the lock.
  bool inherited() const { return mark_.inherited(); }

  // While this exists, a thread of any pool counts as one outside of it. For
  // other threads it does nothing.
  class Absence {
   public:
    Absence() : queues_(serving_) {
      if (queues_ != nullptr && queues_->inherited()) queues_ = nullptr;
      if (queues_ != nullptr) queues_->Leave();
    }
    ~Absence() {
      if (queues_ != nullptr) queues_->Return();
    }
    Absence(const Absence&) = delete;
    Absence& operator=(const Absence&) = delete;

   private:
    Queues* queues_;
  };

  // Are there tasks that only threads outside of the pool can run? These
  // threads wait often, so this is a single load.
  bool stranded() const { return stranded_.load(std::memory_order_relaxed); }

  // Runs one of those tasks. Returns false if there is none.
  bool RunStranded() {
    std::optional<Task> task;
    {
      MutexLock lock(mu_);
      task = Next(std::nullopt);
      if (task.has_value()) ++running_;
    }
    if (!task.has_value()) return false;
    Finish(*std::move(task));
    return true;
  }

  // Drops the timers, runs the queued tasks and all tasks that these queue, and
  // joins the threads. If a task of the pool calls this, it cannot wait for the
  // threads, because they wait for this task. Then the threads finish the work
  // and end by themselves.
  void End() {
    std::vector<std::thread> threads;
    std::multimap<absl::Duration, Timer> dropped;
    {
      MutexLock lock(mu_);
      dropped.swap(timers_);
    }
    dropped.clear();  // Without the lock: a destructor may call the pool.
    {
      MutexLock lock(mu_);
      ending_ = true;
      dropped.swap(timers_);
      threads.swap(threads_);
      changed_.SignalAll();
    }
    LISSOM_SYNC_POINT("ThreadPool:Ending");
    for (std::thread& thread : threads) {
      serving_ == this ? thread.detach() : thread.join();
    }
    while (serving_ != this && RunStranded()) {
    }
  }

 private:
  struct Lane {
    std::deque<Task> queue;
    size_t limit = 1;    // How many threads may run tasks.
    size_t threads = 0;  // Without those whose task waits.
    size_t idle = 0;     // Threads without a task.
  };
  struct Timer {
    Priority priority;
    Task task;
  };

  Lane& lane(Priority priority) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return lanes_[IndexOf(priority)];
  }

  void Enqueue(Priority priority, Task task)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    lane(priority).queue.push_back(std::move(task));
    ProvideThread(priority);
  }

  // Call this if there may be a task or a timer that no thread knows of.
  void ProvideThread(Priority priority) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const Lane& own = lane(priority);
    // A thread must also wait for the timers. It has their priority, so that
    // they do not have to wait for a long task of the other priority.
    const bool lacks_thread =
        own.idle < own.queue.size() || (own.threads == 0 && !timers_.empty());
    if (!ending_ && lacks_thread) StartThread(priority);
    NoteStranded();
    changed_.SignalAll();
  }

  void Leave() {
    MutexLock lock(mu_);
    --lane(serving_as_).threads;
    serving_ = nullptr;
    ProvideThread(serving_as_);
  }
  void Return() {
    MutexLock lock(mu_);
    ++lane(serving_as_).threads;
    serving_ = this;
    NoteStranded();
  }

  // Moves the tasks of timers that are due to their queues.
  void TakeDueTimers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    while (!timers_.empty() && timers_.begin()->first <= clock_->Monotonic()) {
      auto timer = timers_.extract(timers_.begin());
      Enqueue(timer.mapped().priority, std::move(timer.mapped().task));
    }
  }

  // Removes the next task for the calling thread from its queue and returns it.
  // `own` is the priority that the thread serves. It also gets tasks of a
  // priority that has no thread. kHigh goes first. For a thread outside of the
  // pool `own` is nullopt: it gets a task only if the pool has no thread.
  std::optional<Task> Next(std::optional<Priority> own)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    TakeDueTimers();
    for (Priority priority : {Priority::kHigh, Priority::kLow}) {
      Lane& from = lane(priority);
      if (from.queue.empty()) continue;
      if (own != priority && from.threads > 0) continue;
      if (!own.has_value() && AnyThread()) continue;
      // Is this thread a surplus one? See the top of the file.
      if (own == priority && from.threads - from.idle > from.limit) continue;
      Task task = std::move(from.queue.front());
      from.queue.pop_front();
      NoteStranded();
      return task;
    }
    return std::nullopt;
  }

  bool AnyThread() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return lanes_[0].threads + lanes_[1].threads > 0;
  }
  bool AnyTask() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return !lanes_[0].queue.empty() || !lanes_[1].queue.empty();
  }
  bool AllDone() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return running_ == 0 && !AnyTask();
  }
  void NoteStranded() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    stranded_.store(!AnyThread() && AnyTask(), std::memory_order_relaxed);
  }

  void StartThread(Priority priority) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Lane& own = lane(priority);
    if (own.threads >= own.limit) return;
    try {
      LISSOM_SYNC_POINT("ThreadPool:StartThread");  // mu_ is held.
      threads_.reserve(threads_.size() + 1);
      threads_.push_back(StartBackgroundThread(
          priority == Priority::kHigh ? "lissom-flush" : "lissom-compact",
          [self = shared_from_this(), priority] { self->Serve(priority); }));
      ++own.threads;
    } catch (const std::exception&) {  // system_error or bad_alloc.
      // See the top of the file.
    }
  }

  void Serve(Priority priority) {
    serving_ = this;
    serving_as_ = priority;
    MutexLock lock(mu_);
    while (true) {
      std::optional<Task> task = Next(priority);
      if (!task.has_value()) {
        // A task that still runs in another thread may queue more tasks.
        if (ending_ && AllDone()) return;
        ++lane(priority).idle;
        Sleep();
        --lane(priority).idle;
        continue;
      }
      ++running_;
      MutexUnlock unlock(mu_);
      Finish(*std::move(task));
    }
  }

  // Sleeps until something changes or the next timer is due.
  void Sleep() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (timers_.empty()) {
      changed_.Wait(mu_);
    } else {
      changed_.WaitFor(mu_, timers_.begin()->first - clock_->Monotonic());
    }
  }

  void Finish(Task task) {
    task();
    task = nullptr;  // Destroy it before it counts as finished.
    MutexLock lock(mu_);
    --running_;
    if (ending_) changed_.SignalAll();
  }

  // The pool that the current thread belongs to, and its priority there.
  static constinit thread_local Queues* serving_;
  static constinit thread_local Priority serving_as_;

  const OpenMark mark_;
  const std::shared_ptr<Clock> clock_ = Clock::System();
  Mutex mu_;  // No other lock is taken while it is held.
  CondVar changed_;
  std::array<Lane, kPriorities> lanes_ ABSL_GUARDED_BY(mu_);
  std::multimap<absl::Duration, Timer> timers_ ABSL_GUARDED_BY(mu_);
  std::vector<std::thread> threads_ ABSL_GUARDED_BY(mu_);
  int running_ ABSL_GUARDED_BY(mu_) = 0;
  bool ending_ ABSL_GUARDED_BY(mu_) = false;
  // True if there are tasks and the pool has no thread. Written under mu_.
  // Relaxed: a thread that waits for a task has learned of the task through
  // other synchronisation, which also makes this value visible.
  std::atomic<bool> stranded_{false};
};

constinit thread_local Queues* Queues::serving_ = nullptr;
constinit thread_local Priority Queues::serving_as_ = Priority::kLow;

class ThreadPool final : public Executor {
 public:
  explicit ThreadPool(size_t low_threads)
      : queues_(std::make_shared<Queues>(low_threads)) {}
  ~ThreadPool() override {
    // In a forked child the threads do not exist, so End would wait forever.
    queues_->inherited() ? KeepForever(queues_) : queues_->End();
  }

  bool ScheduleAfter(absl::Duration delay, Priority priority,
                     Task task) override {
    return task == nullptr ||
           queues_->PushLater(delay, priority, std::move(task));
  }

  void Schedule(Priority priority, Task task) override {
    if (task != nullptr) queues_->Push(priority, std::move(task));
  }

  void Await(Wait& wait) override {
    if (wait.Done()) return;
    // A pause needs no task, so the thread keeps its place in its lane.
    std::optional<Queues::Absence> absence;
    if (!wait.IsPause()) absence.emplace();
    while (!wait.Done()) {
      if (!queues_->stranded()) {
        wait.Block();
        continue;
      }
      wait.Unlock();
      queues_->RunStranded();
      wait.Lock();
    }
  }

 private:
  const std::shared_ptr<Queues> queues_;
};

}  // namespace

bool Executor::ScheduleAfter(
    absl::Duration /*delay*/, Priority /*priority*/,
    // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep it.
    std::function<void()> /*task*/) {
  return false;
}

std::shared_ptr<Executor> Executor::NewThreadPool(int low_threads) {
  return std::make_shared<ThreadPool>(
      static_cast<size_t>(std::max(low_threads, 1)));
}

}  // namespace lissom
