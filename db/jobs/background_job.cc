#include "db/jobs/background_job.h"

#include <utility>

namespace lissom {

BackgroundJob::BackgroundJob(DbState& state, Executor::Priority priority,
                             int limit, std::function<bool()> has_work,
                             std::function<void()> run)
    : state_(state),
      priority_(priority),
      limit_(limit),
      has_work_(std::move(has_work)),
      run_(std::move(run)) {}

bool BackgroundJob::MayStart() {
  return !scheduled_ && !stopped_ && running_ < limit_ && has_work_();
}

void BackgroundJob::Poke() {
  if (MayStart()) Schedule();
}

void BackgroundJob::Schedule() {
  state_.executor().Schedule(priority_, [this] { RunTask(); });
  scheduled_ = true;  // After Schedule, which may throw an exception.
}

void BackgroundJob::RunTask() {
  MutexLock lock(state_.mu());
  scheduled_ = false;
  // An executor may have accepted this task and thrown an exception afterwards.
  // Then the run that it was for has begun without it.
  if (running_ < limit_) Run();
}

void BackgroundJob::RunHere() {
  MutexLock lock(state_.mu());
  if (!scheduled_ && running_ < limit_) Run();
}

void BackgroundJob::Run() {
  for (bool goes_on = true; goes_on;) {
    ++running_;
    try {
      if (!stopped_ && has_work_()) {
        MutexUnlock unlock(state_.mu());
        run_();
      }
    } catch (...) {
      // `run` has reported what it could. The host program must continue.
    }
    --running_;
    goes_on = false;
    try {
      if (MayStart()) {
        // NOLINTNEXTLINE(clang-analyzer-deadcode.DeadStores): Schedule throws.
        goes_on = true;  // Unless the executor accepts another task.
        Schedule();
        goes_on = false;
      }
    } catch (...) {
      // If `has_work` has failed, the next Poke asks it again.
    }
    state_.SignalAll();
  }
}

}  // namespace lissom
