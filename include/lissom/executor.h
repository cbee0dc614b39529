// Executor runs lissom's background work (flushes and compactions). Whenever
// lissom waits, it also does so through the executor. Inject one to run a
// database on your own thread pool, or to run a whole database on one thread,
// in an order that a test chooses. (lissom then starts only one thread outside
// the executor: a block cache of more than 64 MiB has a thread that prepares
// its huge pages. With the default executor, Open also uses up to 16
// short-lived threads to check the SSTables.)
#ifndef LISSOM_EXECUTOR_H_
#define LISSOM_EXECUTOR_H_

#include <functional>
#include <memory>

#include "absl/time/time.h"
#include "lissom/export.h"

namespace lissom {

// A condition that a thread is waiting for inside lissom. lissom passes it to
// Executor::Await, which calls these functions on the waiting thread. The
// wait's lock is held when Await is called, and must be held when it returns.
class LISSOM_EXPORT Wait {
 public:
  virtual ~Wait() = default;
  // Returns whether the wait is over. Requires: the lock is held.
  virtual bool Done() = 0;
  // Releases the lock, sleeps until something may have changed, and takes the
  // lock again.
  virtual void Block() = 0;
  // Releases the lock, so that the executor can run a task meanwhile.
  virtual void Unlock() = 0;
  virtual void Lock() = 0;  // Takes the lock again after Unlock.
  // Returns the Clock::Monotonic time at which the wait times out. This is for
  // executors that simulate time and advance that clock.
  virtual absl::Duration Until() const { return absl::InfiniteDuration(); }
  // Returns true if the wait is only a delay, which ends without any queued
  // task having to run. An executor with threads should then run no other task
  // on this thread, because that task could end up waiting for the task that is
  // paused here.
  virtual bool IsPause() const { return false; }
};

class LISSOM_EXPORT Executor {
 public:
  // Flushes have the priority kHigh, compactions kLow.
  enum class Priority { kLow, kHigh };

  virtual ~Executor() = default;

  // Runs `task` once, later, on any thread, and never inside this call. Tasks
  // of the same priority start in the order in which they were scheduled. A
  // task may call Schedule and Await. If this function throws an exception,
  // `task` must not run. Thread-safe.
  virtual void Schedule(Priority priority, std::function<void()> task) = 0;

  // Schedules `task` to run after `delay`. Returns false and does nothing if
  // the executor has no timers, or none are currently available. In that case
  // lissom does not retry automatically after a failure: a failed compaction is
  // retried when a later flush or call needs it, and a database that rejects
  // writes needs a call to DB::Resume. When the executor is destroyed, tasks
  // that are not due yet are dropped. Thread-safe.
  virtual bool ScheduleAfter(absl::Duration delay, Priority priority,
                             std::function<void()> task);

  // Returns once wait.Done() is true. The default implementation blocks the
  // thread. A simulated executor instead unlocks, runs a queued task, locks,
  // and checks again. An executor with threads should not do that, because a
  // task may take minutes while all writes are waiting for this thread. Do not
  // run your own tasks here if they write to a database, because they could
  // wait for this thread forever.
  virtual void Await(Wait& wait) {
    while (!wait.Done()) wait.Block();
  }

  // Creates a thread pool with one thread for kHigh and up to `low_threads` for
  // kLow. While a task waits in Await, of this pool or any other, another
  // thread takes its place. The pool may therefore gain one extra thread for
  // each task that is waiting at the same time. The extra threads exit when
  // they are idle. The pool's destructor runs the queued tasks, and then joins
  // the threads.
  //
  // The threads block most signals, so that your signal handlers run on your
  // own threads. They do not block SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP,
  // SIGSYS, SIGABRT and SIGPROF, so that crash handlers and profilers work on
  // them.
  static std::shared_ptr<Executor> NewThreadPool(int low_threads = 1);
};

}  // namespace lissom

#endif  // LISSOM_EXECUTOR_H_
