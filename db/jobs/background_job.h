// BackgroundJob runs one kind of background work, such as flushes. After each
// run it starts another one if there is still work. At most `limit` runs happen
// at the same time; to start another one while it runs, a run calls Poke.
//
// Each run is a task of its own, so that other tasks of its priority can run in
// between. But if the executor refuses a task, because its Schedule throws an
// exception, the next run happens in the task of the one before. Otherwise a
// thread that waits for the work could wait forever.
//
// Threads: the database's mutex guards everything, but is not held while the
// work runs. Call Stop and wait for idle() before you destroy what it uses.
#ifndef LISSOM_DB_JOBS_BACKGROUND_JOB_H_
#define LISSOM_DB_JOBS_BACKGROUND_JOB_H_

#include <functional>

#include "db/jobs/db_state.h"
#include "lissom/executor.h"

namespace lissom {

class BackgroundJob {
 public:
  // `has_work` is called with the mutex of `state` held, `run` without it. Its
  // condition variable is signalled after every run.
  BackgroundJob(DbState& state, Executor::Priority priority, int limit,
                std::function<bool()> has_work, std::function<void()> run);

  // Runs on the calling thread if there is work, unless a run is scheduled or
  // the limit is reached: those runs will see the work, too. For a caller that
  // is itself a task of the executor: it needs no other task, which the
  // executor could refuse.
  void RunHere() LISSOM_DB_UNLOCKED;

  // Schedules a run if there is work, if the limit allows one more, and if none
  // is scheduled yet.
  void Poke() LISSOM_DB_LOCKED;
  void Stop() LISSOM_DB_LOCKED { stopped_ = true; }  // No further run begins.
  bool idle() const LISSOM_DB_LOCKED { return !scheduled_ && running_ == 0; }
  int running() const LISSOM_DB_LOCKED { return running_; }
  bool scheduled() const LISSOM_DB_LOCKED { return scheduled_; }

 private:
  bool MayStart() LISSOM_DB_LOCKED;
  void Schedule() LISSOM_DB_LOCKED;
  void RunTask();
  void Run() LISSOM_DB_LOCKED;

  DbState& state_;
  const Executor::Priority priority_;
  const int limit_;
  const std::function<bool()> has_work_;
  const std::function<void()> run_;
  bool scheduled_ ABSL_GUARDED_BY(db_mutex) = false;  // And has not begun.
  int running_ ABSL_GUARDED_BY(db_mutex) = 0;
  bool stopped_ ABSL_GUARDED_BY(db_mutex) = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_BACKGROUND_JOB_H_
