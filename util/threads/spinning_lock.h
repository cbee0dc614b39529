// SpinningLock is a MutexLock for a mutex that is held for much less time than
// a thread needs to wake up. The thread tries for a moment before it sleeps.
#ifndef LISSOM_UTIL_THREADS_SPINNING_LOCK_H_
#define LISSOM_UTIL_THREADS_SPINNING_LOCK_H_

#include "util/threads/mutex.h"
#include "util/threads/spin.h"

namespace lissom {

class ABSL_SCOPED_LOCKABLE SpinningLock {
 public:
  explicit SpinningLock(Mutex& mu)
      ABSL_EXCLUSIVE_LOCK_FUNCTION(mu) ABSL_NO_THREAD_SAFETY_ANALYSIS
      : mu_(mu) {
    if (!SpinUntil([&mu] { return mu.TryLock(); })) mu.Lock();
  }
  ~SpinningLock() ABSL_UNLOCK_FUNCTION() { mu_.Unlock(); }
  SpinningLock(const SpinningLock&) = delete;
  SpinningLock& operator=(const SpinningLock&) = delete;

 private:
  Mutex& mu_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_SPINNING_LOCK_H_
