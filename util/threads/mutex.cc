#include "util/threads/mutex.h"

#include <algorithm>

#include "util/os/system/process.h"

namespace lissom {
namespace {

// Clang's analysis cannot follow a lock through a virtual call.
class MutexWait final : public Wait {
 public:
  // Without a clock there is no deadline.
  MutexWait(Mutex& mu, CondVar& cv, absl::FunctionRef<bool()> done,
            Clock* clock = nullptr,
            absl::Duration deadline = absl::InfiniteDuration(),
            bool pause = false)
      : mu_(mu),
        cv_(cv),
        done_(done),
        clock_(clock),
        deadline_(deadline),
        pause_(pause) {}

  bool Done() override {
    return done_() || (clock_ != nullptr && clock_->Monotonic() >= deadline_);
  }
  // The injected clock may be slower than the machine's. Then Done() is still
  // false after the sleep, and the thread sleeps again.
  void Block() override ABSL_NO_THREAD_SAFETY_ANALYSIS {
    if (clock_ == nullptr) return cv_.Wait(mu_);
    cv_.WaitFor(mu_, deadline_ - clock_->Monotonic());
  }
  void Unlock() override ABSL_NO_THREAD_SAFETY_ANALYSIS {
    mu_.Unlock();
    held_ = false;
  }
  void Lock() override ABSL_NO_THREAD_SAFETY_ANALYSIS {
    mu_.Lock();
    held_ = true;
  }
  absl::Duration Until() const override { return deadline_; }
  bool IsPause() const override { return pause_; }

  void AwaitWith(Executor& executor) {
    try {
      executor.Await(*this);
    } catch (...) {
      // An exception must not end the wait, because other threads may have
      // pointers to the state of this one.
    }
    // If the executor gave up, wait without it.
    if (!held_) Lock();
    while (!Done()) Block();
  }

 private:
  Mutex& mu_;
  CondVar& cv_;
  const absl::FunctionRef<bool()> done_;
  Clock* const clock_;
  const absl::Duration deadline_;
  const bool pause_;
  bool held_ = true;
};

}  // namespace

CondVar::CondVar() { sys::InitCondition(&cv_); }

void CondVar::WaitFor(Mutex& mu, absl::Duration time) {
  if (auto* scheduler = ThreadScheduler::Active()) {
    // The time may be over whenever other threads have run.
    mu.Unlock();
    scheduler->Reach("timed wait");
    return mu.Lock();
  }
  time = std::clamp(time, absl::ZeroDuration(), absl::Hours(24));
  mu.NoteRelease();
  sys::WaitFor(&cv_, mu.mu_.native_handle(), absl::ToTimespec(time));
  mu.NoteLocked();
}

void Await(Executor& executor, Mutex& mu, CondVar& cv,
           absl::FunctionRef<bool()> done) {
  MutexWait(mu, cv, done).AwaitWith(executor);
}

bool AwaitUntil(Executor& executor, Clock& clock, absl::Duration deadline,
                Mutex& mu, CondVar& cv, absl::FunctionRef<bool()> done) {
  MutexWait(mu, cv, done, &clock, deadline).AwaitWith(executor);
  return done();
}

bool Pause(Executor& executor, Clock& clock, absl::Duration deadline, Mutex& mu,
           CondVar& cv, absl::FunctionRef<bool()> called_off) {
  MutexWait(mu, cv, called_off, &clock, deadline, /*pause=*/true)
      .AwaitWith(executor);
  return called_off();
}

}  // namespace lissom
