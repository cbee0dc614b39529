// ThreadSlot returns a small number for the calling thread, so that threads can
// write to different places. As many threads as the process has CPUs, but at
// least 32, have a number of their own. When such a thread ends, its number
// becomes free, and the next thread that gets the number sees everything that
// the previous one wrote. Further threads share the lowest numbers.
//
// Cost: a load of a thread-local variable and a comparison; the first call of a
// thread costs a little more. Never fails, allocates memory or takes a lock.
#ifndef LISSOM_UTIL_THREADS_THREAD_SLOT_H_
#define LISSOM_UTIL_THREADS_THREAD_SLOT_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace lissom {

inline constexpr uint32_t kSharedThreadSlots = 8;

namespace internal {
inline constexpr uint32_t kNoThreadSlot = ~uint32_t{0};
extern constinit thread_local uint32_t thread_slot;
// Set once: by a test, or else by ThreadSlotCount. Relaxed: only a number.
extern constinit std::atomic<uint32_t> thread_slot_count;
uint32_t TakeThreadSlot();
}  // namespace internal

// The number of slots, including the shared ones. It never changes.
uint32_t ThreadSlotCount();

// Returns a number below ThreadSlotCount().
inline uint32_t ThreadSlot() {
  const uint32_t slot = internal::thread_slot;
  return slot != internal::kNoThreadSlot ? slot : internal::TakeThreadSlot();
}
// True if no other thread has `slot`. Requires: ThreadSlot has returned it to
// this thread.
inline bool IsExclusive(uint32_t slot) { return slot >= kSharedThreadSlots; }

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_THREAD_SLOT_H_
