// DbState is what the jobs of an open database share with the threads that wait
// for them: one mutex, one condition variable, and whether the database closes.
// It also makes the tasks that an executor may run after the database is gone.
//
// The mutex guards the memtables and the schedulers of all column families, and
// the state of the classes in db/jobs, db/backup and db/control. It is one
// mutex because their decisions depend on each other: a writer waits only while
// a job runs or is due. These classes call it "the database's mutex".
//
// Lock order: leadership of WritePath, then this mutex, then the locks of the
//   components, of LogSet and of FileRemover. No I/O under it. So it is not
//   held when DiskReserve or GuardedFiles take their locks, which they hold
//   during I/O. docs/internals/engine.md has the whole list.
// Threads: thread-safe, except for SetOwner.
#ifndef LISSOM_DB_JOBS_DB_STATE_H_
#define LISSOM_DB_JOBS_DB_STATE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "db/db_mutex.h"
#include "db/write/write_throttle.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "lissom/metrics.h"
#include "util/guarded.h"

namespace lissom {

class WritePath;
struct WaitLimit;

// Quietly, for a lambda that is marked LISSOM_DB_LOCKED.
inline void QuietlyLocked(absl::FunctionRef<void()> work) { Quietly(work); }

class DbState {
 public:
  // Exists while a thread writes an edit to the manifest, or is about to. A
  // leader that waits for it stalls with `cause` (WithManifest). It begins
  // only when no other thread uses WithManifest. Requires: the thread does
  // not call Await meanwhile.
  class Editing {
   public:
    Editing(DbState& state, StallCause cause) LISSOM_DB_UNLOCKED;
    ~Editing();
    Editing(const Editing&) = delete;
    Editing& operator=(const Editing&) = delete;

   private:
    DbState& state_;
  };

  DbState(Executor& executor, Clock& clock)
      : executor_(executor), clock_(clock) {}

  // Tasks run only while `owner` exists. Call this before the first one is
  // made.
  void SetOwner(std::weak_ptr<const void> owner) { owner_ = std::move(owner); }

  Executor& executor() { return executor_; }
  DbMutex& mu() { return mu_; }
  // Signalled when a job or an edit has ended, when there is room for writes
  // again, when files were removed, when writes are refused, and when the
  // database closes.
  CondVar& cv() { return cv_; }

  WriteThrottle& throttle() { return throttle_; }

  void SignalAll() LISSOM_DB_LOCKED { cv_.SignalAll(); }
  bool closing() const LISSOM_DB_LOCKED { return closing_; }
  void BeginClose() LISSOM_DB_LOCKED { closing_ = true; }
  // Waits until as many edits have ended as have begun by now. So later ones
  // cannot make the wait endless. False: the deadline came first.
  bool AwaitEdits(absl::Duration deadline) LISSOM_DB_LOCKED;
  // As the functions of util/threads/mutex.h. A deadline is a time of
  // Clock::Monotonic, and that of AwaitUntil may be infinite.
  void Await(absl::FunctionRef<bool()> done) LISSOM_DB_LOCKED;
  bool AwaitUntil(absl::Duration deadline,
                  absl::FunctionRef<bool()> done) LISSOM_DB_LOCKED;
  bool PauseUntil(absl::Duration deadline,
                  absl::FunctionRef<bool()> called_off) LISSOM_DB_LOCKED;
  // Is a thread in Await? Most of them wait for background work.
  bool has_waiters() const {
    return waiters_.load(std::memory_order_relaxed) > 0;
  }

  // SyncWal, a checkpoint, a backup or an ingestion works on files between
  // these calls, and Close waits for it. False: the database closes, and the
  // work must not begin.
  bool BeginFileWork() LISSOM_DB_UNLOCKED;
  void EndFileWork() LISSOM_DB_UNLOCKED;
  bool has_file_work() const LISSOM_DB_LOCKED { return file_work_ > 0; }

  // Close or Resume waits for the running jobs: compactions end, and flushes do
  // not wait for the rate limiter any more. Relaxed: it guards no data.
  bool stopping() const { return stopping_.load(std::memory_order_relaxed); }
  void set_stopping(bool stopping) {
    stopping_.store(stopping, std::memory_order_relaxed);
  }

  // Returns a task that calls `call` if the owner still exists, keeps the owner
  // alive meanwhile, and ignores its exceptions.
  std::function<void()> AsTask(std::function<void()> call) const;
  // Gives such a task to the executor, which may throw an exception.
  void Schedule(Executor::Priority priority, std::function<void()> call);
  // The same after `delay`. False: the database closes, or the executor has no
  // timers or has thrown an exception.
  bool CallLater(absl::Duration delay, Executor::Priority priority,
                 std::function<void()> call) LISSOM_DB_LOCKED;

  // The leader of the writes sometimes needs the manifest: for a new log, a new
  // feature, or a column family. A background job may be writing to it, and a
  // slow disk can make that take long. So the leader does not simply wait for
  // the manifest's lock, where writes with `no_slowdown` or a timeout could not
  // end.
  //
  // The leader waits for the edits that have begun, as a stall with the cause
  // of the last one. Only `wait_limit` can make this fail.
  absl::Status WaitForManifest(WritePath& writes,
                               const WaitLimit& wait_limit) LISSOM_DB_UNLOCKED;
  // The leader runs `use`, which needs the manifest's lock, and returns its
  // status. It waits for the edits of other threads only in a stall, even for
  // those that begin meanwhile. If `wait_limit` ends, `use` does not run.
  // Requires: `use` does not call Await.
  absl::Status WithManifest(WritePath& writes, const WaitLimit& wait_limit,
                            absl::FunctionRef<absl::Status()> use)
      LISSOM_DB_UNLOCKED;

 private:
  Executor& executor_;
  Clock& clock_;
  std::weak_ptr<const void> owner_;
  std::atomic<bool> stopping_{false};
  std::atomic<int> waiters_{0};  // Only a hint.
  WriteThrottle throttle_;
  DbMutex mu_;
  CondVar cv_;
  bool closing_ ABSL_GUARDED_BY(db_mutex) = false;
  int file_work_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t edits_begun_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t edits_ended_ ABSL_GUARDED_BY(db_mutex) = 0;
  std::thread::id claimer_ ABSL_GUARDED_BY(db_mutex);  // In WithManifest.
  StallCause edit_cause_ ABSL_GUARDED_BY(db_mutex) = StallCause::kMemtables;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_DB_STATE_H_
