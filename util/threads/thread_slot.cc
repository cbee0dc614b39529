#include "util/threads/thread_slot.h"

#include <algorithm>
#include <array>
#include <atomic>

#include "util/os/system/process.h"

namespace lissom {
namespace internal {
namespace {

constexpr uint32_t kMinThreadSlots = kSharedThreadSlots + 32;
constexpr uint32_t kMaxThreadSlots = kSharedThreadSlots + 1024;

// True for each slot that belongs to a running thread. The acquire when a
// slot is taken pairs with the release when it is given back. So the next owner
// sees the counts of the previous one. Without this, counts could get lost,
// because an owner adds with a load and a store.
constinit std::array<std::atomic<bool>, kMaxThreadSlots> taken{};
constinit std::atomic<uint32_t> next_shared{0};  // Relaxed: any value will do.

uint32_t NextShared() {
  return next_shared.fetch_add(1, std::memory_order_relaxed) %
         kSharedThreadSlots;
}

struct GiveBack {
  // Later destructors of the thread may still count. They use a shared slot.
  ~GiveBack() {
    const uint32_t slot = thread_slot;
    thread_slot = NextShared();
    taken[slot].store(false, std::memory_order_release);
  }
};

}  // namespace

constinit thread_local uint32_t thread_slot = kNoThreadSlot;
constinit std::atomic<uint32_t> thread_slot_count{0};

uint32_t TakeThreadSlot() {
  for (uint32_t slot = kSharedThreadSlots; slot < ThreadSlotCount(); ++slot) {
    if (!taken[slot].exchange(true, std::memory_order_acquire)) {
      thread_slot = slot;
      // Constructed here, destroyed when the thread ends.
      static thread_local const GiveBack give_back;
      return thread_slot;
    }
  }
  thread_slot = NextShared();
  return thread_slot;
}

}  // namespace internal

uint32_t ThreadSlotCount() {
  std::atomic<uint32_t>& count = internal::thread_slot_count;
  if (uint32_t known = count.load(std::memory_order_relaxed); known == 0) {
    const uint32_t slots = std::clamp(
        kSharedThreadSlots + static_cast<uint32_t>(sys::ProcessorCount()),
        internal::kMinThreadSlots, internal::kMaxThreadSlots);
    // The first result counts, because the CPUs of the process may change.
    count.compare_exchange_strong(known, slots, std::memory_order_relaxed);
  }
  return count.load(std::memory_order_relaxed);
}

}  // namespace lissom
