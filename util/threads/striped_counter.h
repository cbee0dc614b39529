// StripedCounters counts events of many threads. Each thread adds to a stripe,
// so that threads do not share a cache line, and a reader adds up all stripes.
// Striped does the same for other data.
//
// Threads with a slot of their own (util/threads/thread_slot.h) have a stripe
// each. They add with a plain load and store, which takes 1 to 2 ns. Other
// threads share stripes, so they need an atomic read-modify-write.
//
// Threads: thread-safe. A sum is exact if no thread adds during the call.
//   Otherwise it may include some of these additions and miss others.
#ifndef LISSOM_UTIL_THREADS_STRIPED_COUNTER_H_
#define LISSOM_UTIL_THREADS_STRIPED_COUNTER_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "util/threads/thread_slot.h"

namespace lissom {

// A T for each stripe. The members of T must be atomics, because threads may
// share stripes, and readers read all of them.
template <typename T>
class Striped {
 public:
  struct Mine {
    T& value;
    bool exclusive;  // No other thread writes to it.
  };
  // The stripe of the calling thread. Do not use it after the thread has ended.
  Mine mine() {
    const uint32_t slot = ThreadSlot();
    return {stripes_[slot].value, IsExclusive(slot)};
  }
  const T& own() const { return stripes_[ThreadSlot()].value; }

  template <typename Visit>
  void ForEach(Visit visit) const {
    for (const Stripe& stripe : stripes_) visit(stripe.value);
  }
  template <typename Visit>
  void ForEach(Visit visit) {
    for (Stripe& stripe : stripes_) visit(stripe.value);
  }

 private:
  struct alignas(64) Stripe {
    T value{};
  };
  std::vector<Stripe> stripes_ = std::vector<Stripe>(ThreadSlotCount());
};

// Adds to a counter of a stripe, and returns its new value.
[[gnu::always_inline]] inline uint64_t AddTo(std::atomic<uint64_t>& counter,
                                             uint64_t n, bool exclusive) {
  if (!exclusive) return counter.fetch_add(n, std::memory_order_relaxed) + n;
  const uint64_t sum = counter.load(std::memory_order_relaxed) + n;
  counter.store(sum, std::memory_order_relaxed);
  return sum;
}

// kCount counters that are often changed together.
template <size_t kCount>
class StripedCounters {
 public:
  void Add(size_t counter, uint64_t n = 1) {
    const auto mine = stripes_.mine();
    AddTo(mine.value[counter], n, mine.exclusive);
  }
  // What the calling thread and those that share its stripe have added.
  uint64_t Own(size_t counter) const {
    return stripes_.own()[counter].load(std::memory_order_relaxed);
  }
  uint64_t Sum(size_t counter) const {
    uint64_t sum = 0;
    stripes_.ForEach([&](const Values& values) {
      sum += values[counter].load(std::memory_order_relaxed);
    });
    return sum;
  }

 private:
  using Values = std::array<std::atomic<uint64_t>, kCount>;
  Striped<Values> stripes_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_STRIPED_COUNTER_H_
