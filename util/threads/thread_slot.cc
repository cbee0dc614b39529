#include "util/threads/thread_slot.h"

#include <atomic>
#include <bit>

namespace lissom {
namespace internal {
namespace {

// One bit for each slot that belongs to a running thread. The acquire when a
// slot is taken pairs with the release when it is given back. So the next owner
// sees the counts of the previous one. Without this, counts could get lost,
// because an owner adds with a load and a store.
constinit std::atomic<uint32_t> taken{0};
static_assert(kThreadSlots == 32);
constinit std::atomic<uint32_t> next_shared{0};  // Relaxed: any value will do.

uint32_t NextShared() {
  return kThreadSlots + next_shared.fetch_add(1, std::memory_order_relaxed) %
                            kSharedThreadSlots;
}

struct GiveBack {
  // Later destructors of the thread may still count. They use a shared slot.
  ~GiveBack() {
    const uint32_t slot = thread_slot;
    thread_slot = NextShared();
    taken.fetch_and(~(uint32_t{1} << slot), std::memory_order_release);
  }
};

}  // namespace

constinit thread_local uint32_t thread_slot = kNoThreadSlot;

uint32_t TakeThreadSlot() {
  uint32_t before = taken.load(std::memory_order_relaxed);
  while (~before != 0) {
    const int slot = std::countr_one(before);
    if (taken.compare_exchange_weak(before, before | uint32_t{1} << slot,
                                    std::memory_order_acquire,
                                    std::memory_order_relaxed)) {
      thread_slot = static_cast<uint32_t>(slot);
      // Constructed here, destroyed when the thread ends.
      static thread_local const GiveBack give_back;
      return thread_slot;
    }
  }
  thread_slot = NextShared();
  return thread_slot;
}

}  // namespace internal
}  // namespace lissom
