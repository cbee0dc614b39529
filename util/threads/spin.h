// SpinUntil waits for something that another thread is about to do. A thread
// that sleeps needs several microseconds to wake up, so it is faster to watch
// for a moment first.
#ifndef LISSOM_UTIL_THREADS_SPIN_H_
#define LISSOM_UTIL_THREADS_SPIN_H_

#include <thread>

namespace lissom {

// Tells the processor that the thread only waits.
inline void PauseProcessor() {
#if defined(__x86_64__) || defined(__i386__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("isb" ::: "memory");  // "yield" takes no time on most of them.
#endif
}

// How often SpinUntil looks. 0: there is only one processor.
inline int SpinTries() {
  static const int tries = std::thread::hardware_concurrency() > 1 ? 200 : 0;
  return tries;
}

// Returns true once done() is true, and false after 2 to 10 microseconds. With
// one processor it returns false at once.
template <typename Done>
bool SpinUntil(Done done) {
  for (int left = SpinTries(); left > 0; --left) {
    if (done()) return true;
    PauseProcessor();
  }
  return false;
}

// For a thread that has spun in vain for a lock whose holder may be suspended.
// The first call yields the processor. That does nothing for a holder with a
// lower priority than a real-time thread. So if the caller comes `again`, it
// sleeps for a moment.
void LetOthersRun(bool again);

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_SPIN_H_
