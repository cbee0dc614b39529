#include "util/threads/mutex.h"

#include <algorithm>

namespace lissom {
namespace {

class MutexWait : public Wait {
 public:
  MutexWait(Mutex& mu, CondVar& cv, absl::FunctionRef<bool()> done)
      : mu_(mu), cv_(cv), done_(done) {}

  // Clang's analysis cannot follow a lock through a virtual call.
  bool Done() override { return done_(); }
  void Block() override ABSL_NO_THREAD_SAFETY_ANALYSIS { cv_.Wait(mu_); }
  void Unlock() override ABSL_NO_THREAD_SAFETY_ANALYSIS {
    mu_.Unlock();
    held_ = false;
  }
  void Lock() override ABSL_NO_THREAD_SAFETY_ANALYSIS {
    mu_.Lock();
    held_ = true;
  }
  bool held() const { return held_; }

 protected:
  Mutex& mu_;
  CondVar& cv_;

 private:
  bool held_ = true;
  absl::FunctionRef<bool()> done_;
};

class TimedWait final : public MutexWait {
 public:
  TimedWait(Mutex& mu, CondVar& cv, absl::FunctionRef<bool()> done,
            Clock& clock, absl::Duration deadline, bool pause)
      : MutexWait(mu, cv, done),
        clock_(clock),
        deadline_(deadline),
        pause_(pause) {}

  bool Done() override {
    return MutexWait::Done() || clock_.Monotonic() >= deadline_;
  }
  // The injected clock may be slower than the machine's. Then Done() is still
  // false after the sleep, and the thread sleeps again.
  void Block() override ABSL_NO_THREAD_SAFETY_ANALYSIS {
    cv_.WaitFor(mu_, deadline_ - clock_.Monotonic());
  }
  absl::Duration Until() const override { return deadline_; }
  bool IsPause() const override { return pause_; }

 private:
  Clock& clock_;
  const absl::Duration deadline_;
  const bool pause_;
};

void AwaitWith(Executor& executor, MutexWait& wait) {
  try {
    executor.Await(wait);
  } catch (...) {
    // An exception must not end the wait, because other threads may have
    // pointers to the state of this one.
  }
  // If the executor gave up, wait without it.
  if (!wait.held()) wait.Lock();
  while (!wait.Done()) wait.Block();
}

}  // namespace

void CondVar::WaitFor(Mutex& mu, absl::Duration time) {
  if (auto* scheduler = ThreadScheduler::Active()) {
    // The time may be over whenever other threads have run.
    mu.Unlock();
    scheduler->Reach("timed wait");
    return mu.Lock();
  }
  const auto most = absl::ToChronoNanoseconds(std::min(time, absl::Hours(24)));
  Sleep(mu,
        [&](std::unique_lock<std::mutex>& lock) { cv_.wait_for(lock, most); });
}

void Await(Executor& executor, Mutex& mu, CondVar& cv,
           absl::FunctionRef<bool()> done) {
  MutexWait wait(mu, cv, done);
  AwaitWith(executor, wait);
}

bool AwaitUntil(Executor& executor, Clock& clock, absl::Duration deadline,
                Mutex& mu, CondVar& cv, absl::FunctionRef<bool()> done) {
  TimedWait wait(mu, cv, done, clock, deadline, /*pause=*/false);
  AwaitWith(executor, wait);
  return done();
}

bool Pause(Executor& executor, Clock& clock, absl::Duration deadline, Mutex& mu,
           CondVar& cv, absl::FunctionRef<bool()> called_off) {
  TimedWait wait(mu, cv, called_off, clock, deadline, /*pause=*/true);
  AwaitWith(executor, wait);
  return called_off();
}

}  // namespace lissom
