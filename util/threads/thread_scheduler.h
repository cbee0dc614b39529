// ThreadScheduler lets a test decide which thread runs. It can switch threads
// at every lock, wait and sync point of ours. So a seed determines how the
// threads interleave (tests/support/schedule.h).
//
// It works only with LISSOM_CHECKS, and controls only threads for which it has
// set `current`.
#ifndef LISSOM_UTIL_THREADS_THREAD_SCHEDULER_H_
#define LISSOM_UTIL_THREADS_THREAD_SCHEDULER_H_

#include "util/check.h"

namespace lissom {

class ThreadScheduler {
 public:
  virtual ~ThreadScheduler() = default;

  // The calling thread has reached `place`. Other threads may run before this
  // returns.
  virtual void Reach(const char* place) = 0;
  // The calling thread has to wait until a thread calls Unblock(on). This may
  // also return earlier.
  virtual void Block(const void* on) = 0;
  virtual void Unblock(const void* on) = 0;

  // The scheduler of the calling thread. Null: it has none.
  static inline thread_local constinit ThreadScheduler* current = nullptr;
  // Returns `current`. Without LISSOM_CHECKS it is a constant null, so the code
  // that depends on it is not compiled in.
  [[gnu::always_inline]] static ThreadScheduler* Active() {
    return kChecksOn ? current : nullptr;
  }
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_THREAD_SCHEDULER_H_
