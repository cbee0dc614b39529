// Mutex, MutexLock and CondVar wrap the system's primitives. They add clang's
// thread-safety annotations and a check that the right thread holds a lock.
// They also call the ThreadScheduler of a test, which can switch threads there.
//
// This is not absl::Mutex, for two reasons. The packaged Abseil looks for lock
// cycles even in release builds, which took a sixth of the instructions of a
// Put. And it is not built for ThreadSanitizer, which then does not see that
// its locks order memory accesses.
#ifndef LISSOM_UTIL_THREADS_MUTEX_H_
#define LISSOM_UTIL_THREADS_MUTEX_H_

#include <pthread.h>

#include <atomic>
#include <mutex>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "util/check.h"
#include "util/threads/thread_scheduler.h"

namespace lissom {

class ABSL_LOCKABLE Mutex {
 public:
  Mutex() = default;
  Mutex(const Mutex&) = delete;
  Mutex& operator=(const Mutex&) = delete;

  void Lock() ABSL_EXCLUSIVE_LOCK_FUNCTION() {
    LockAsScheduled();
    NoteLocked();
  }
  // Returns false if another thread holds the lock. Does not call the
  // ThreadScheduler.
  bool TryLock() ABSL_EXCLUSIVE_TRYLOCK_FUNCTION(true) {
    if (!mu_.try_lock()) return false;
    NoteLocked();
    return true;
  }
  void Unlock() ABSL_UNLOCK_FUNCTION() {
    NoteRelease();
    mu_.unlock();
    if (auto* scheduler = ThreadScheduler::Active()) scheduler->Unblock(this);
  }
  // Requires: this thread holds the lock. Builds with LISSOM_CHECKS check this,
  // and -Wthread-safety relies on it.
  void AssertHeld() const ABSL_ASSERT_EXCLUSIVE_LOCK() { CheckHeld(); }

 private:
  friend class CondVar;

  void LockAsScheduled() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    ThreadScheduler* const scheduler = ThreadScheduler::Active();
    if (scheduler == nullptr) return mu_.lock();
    scheduler->Reach("lock");
    while (!mu_.try_lock()) scheduler->Block(this);
  }

#ifdef LISSOM_CHECKS
  void NoteLocked() {
    holder_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  }
  void NoteRelease() {
    CheckHeld();
    holder_.store(std::thread::id(), std::memory_order_relaxed);
  }
  void CheckHeld() const {
    LISSOM_DCHECK(holder_.load(std::memory_order_relaxed) ==
                  std::this_thread::get_id());
  }

  std::atomic<std::thread::id> holder_;
#else
  void NoteLocked() {}
  void NoteRelease() {}
  void CheckHeld() const {}
#endif

  std::mutex mu_;
};

// Holds a Mutex for a scope.
class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex& mu) ABSL_EXCLUSIVE_LOCK_FUNCTION(mu) : mu_(mu) {
    mu_.Lock();
  }
  ~MutexLock() ABSL_UNLOCK_FUNCTION() { mu_.Unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mu_;
};

// The attribute release_capability, for which the packaged Abseil has no macro.
// Its ABSL_UNLOCK_FUNCTION does not tell the analysis that a MutexUnlock takes
// the lock again at the end of its scope.
#if defined(__clang__)
#define LISSOM_RELEASE(...) __attribute__((release_capability(__VA_ARGS__)))
#else
#define LISSOM_RELEASE(...)
#endif

// Releases a held Mutex for a scope, for example for I/O in the middle of a
// function that holds it.
class ABSL_SCOPED_LOCKABLE MutexUnlock {
 public:
  explicit MutexUnlock(Mutex& mu) LISSOM_RELEASE(mu) : mu_(mu) { mu_.Unlock(); }
  // The constructor has released the lock, so for the analysis this attribute
  // of the destructor means that it takes the lock again.
  ~MutexUnlock() LISSOM_RELEASE() { mu_.Lock(); }
  MutexUnlock(const MutexUnlock&) = delete;
  MutexUnlock& operator=(const MutexUnlock&) = delete;

 private:
  Mutex& mu_;
};

// Use it for every timed wait. Some standard libraries wait on the wall clock,
// so setting that clock back would lengthen the wait.
class CondVar {
 public:
  CondVar();
  ~CondVar() { pthread_cond_destroy(&cv_); }
  CondVar(const CondVar&) = delete;
  CondVar& operator=(const CondVar&) = delete;

  // Releases `mu`, sleeps, and takes it again. May return without a signal.
  void Wait(Mutex& mu) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    if (auto* scheduler = ThreadScheduler::Active()) {
      // No other thread runs between Unlock and Block, so no signal is missed.
      mu.Unlock();
      scheduler->Block(this);
      return mu.Lock();
    }
    mu.NoteRelease();
    pthread_cond_wait(&cv_, mu.mu_.native_handle());
    mu.NoteLocked();
  }
  // The same, but for at most about `time`, and at most a day.
  void WaitFor(Mutex& mu, absl::Duration time)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void Signal() {
    pthread_cond_signal(&cv_);
    NoteSignal();
  }
  void SignalAll() {
    pthread_cond_broadcast(&cv_);
    NoteSignal();
  }

 private:
  // Under a scheduler every signal wakes all threads that wait here. This is
  // allowed, because any wait may end without a signal.
  void NoteSignal() {
    if (auto* scheduler = ThreadScheduler::Active()) scheduler->Unblock(this);
  }

  pthread_cond_t cv_;
};

// Waits until done() is true. Requires: `mu` is held; it is released while
// waiting. A thread that makes done() true must signal `cv` while it holds
// `mu`. Every wait for other work uses this function, so that `executor`
// decides how the thread waits. Never throws: if the executor throws, the
// thread just blocks.
void Await(Executor& executor, Mutex& mu, CondVar& cv,
           absl::FunctionRef<bool()> done) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

// The same, but waits at most until `deadline` on `clock`. Returns done().
bool AwaitUntil(Executor& executor, Clock& clock, absl::Duration deadline,
                Mutex& mu, CondVar& cv, absl::FunctionRef<bool()> done)
    ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

// Waits until `deadline`, or until called_off() is true. Returns called_off().
// The executor should not run tasks on this thread meanwhile: see
// Wait::IsPause.
bool Pause(Executor& executor, Clock& clock, absl::Duration deadline, Mutex& mu,
           CondVar& cv, absl::FunctionRef<bool()> called_off)
    ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_MUTEX_H_
