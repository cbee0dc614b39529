// PerThread gives each ThreadSlot its own T, in a cache line of its own, so
// that threads can count without slowing each other down. The other classes
// here are built on it. None of them takes a lock, and each allocates memory
// only for the threads that use it.
//
// Threads: thread-safe. All atomics are sequentially consistent.
#ifndef LISSOM_UTIL_THREADS_PER_THREAD_H_
#define LISSOM_UTIL_THREADS_PER_THREAD_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <new>
#include <span>
#include <type_traits>

#include "util/threads/ref_counted.h"
#include "util/threads/thread_slot.h"

namespace lissom {

// T must be thread-safe, because threads may share a slot.
template <typename T>
class PerThread {
 public:
  PerThread() = default;
  ~PerThread() {
    for (const Place& line : lines()) delete line.load();
    delete[] lines_.load();
  }
  PerThread(const PerThread&) = delete;
  PerThread& operator=(const PerThread&) = delete;

  bool empty() const { return lines_.load() == nullptr; }

  // Null: there is no memory.
  T* Mine() {
    Place* const all = Provide<Place[]>(lines_);
    return all == nullptr ? nullptr : Provide<Line>(all[ThreadSlot()]);
  }

  template <typename Visit>
  void ForEach(Visit visit) const {
    for (const Place& line : lines()) {
      if (T* const value = line.load()) visit(*value);
    }
  }

 private:
  struct alignas(64) Line : T {};
  using Place = std::atomic<Line*>;

  std::span<const Place> lines() const {
    const Place* const all = lines_.load();
    return {all, all == nullptr ? 0 : ThreadSlotCount()};
  }
  // If Made is an array, it gets an element for each slot.
  template <typename Made, typename U>
  static U* Provide(std::atomic<U*>& place) {
    U* there = place.load();
    if (there != nullptr) [[likely]]
      return there;
    std::unique_ptr<Made> made(std::is_array_v<Made>
                                   ? new (std::nothrow) U[ThreadSlotCount()]()
                                   : new (std::nothrow) U());
    return place.compare_exchange_strong(there, made.get()) ? made.release()
                                                            : there;
  }

  std::atomic<Place*> lines_{nullptr};
};

// Counts things that begin and end, perhaps on different threads.
class SpreadCount {
 public:
  void NoteBegin() { ++Mine().begun; }
  void NoteEnd() { ++Mine().ended; }

  // It includes all that last through this call, and none that ended before it.
  uint64_t Get() const {
    // Many may begin and end during one sum, if this thread is interrupted.
    return std::min(Sum(), Sum());
  }

 private:
  uint64_t Sum() const {
    // The ends come first, so none is counted without its beginning.
    uint64_t count = -without_memory_.ended;
    counts_.ForEach([&](const Counts& its) { count -= its.ended; });
    counts_.ForEach([&](const Counts& its) { count += its.begun; });
    return count + without_memory_.begun;
  }

  struct Counts {
    std::atomic<uint64_t> begun{0};
    std::atomic<uint64_t> ended{0};
  };
  Counts& Mine() {
    Counts* const mine = counts_.Mine();
    return mine != nullptr ? *mine : without_memory_;
  }

  PerThread<Counts> counts_;
  Counts without_memory_;
};

// Copies of an immutable RefCounted object that has this as a member. Once the
// object has several users at a time, each thread refers to its own copy.
template <typename T>
class ThreadCopies {
 public:
  // Returns `original`, or a result of copy(), which must not refer to it.
  template <typename Copy>
  Ref<const T> Choose(const T& original, Copy copy) {
    Slot* const slot =
        slots_.empty() && original.HasOneOwner() ? nullptr : slots_.Mine();
    if (slot == nullptr) return Ref<const T>(&original);
    const T* there = slot->copy.load();
    if (there != nullptr) return Ref<const T>(there);
    Ref<const T> made = copy();
    if (!slot->copy.compare_exchange_strong(there, made.get()))
      return Ref<const T>(there);
    slot->owner = made;
    return made;
  }

  // A hint, like RefCounted::HasOneOwner.
  bool AreInUse() const {
    bool any = false;
    slots_.ForEach([&any](const Slot& slot) {
      const T* const copy = slot.copy.load();
      any = any || (copy != nullptr && !copy->HasOneOwner());
    });
    return any;
  }

 private:
  struct Slot {
    std::atomic<const T*> copy{nullptr};  // It is set once.
    Ref<const T> owner;
  };
  PerThread<Slot> slots_;
};

// Keeps a shared_ptr for each thread, until End.
template <typename T>
class ThreadPointers {
 public:
  ThreadPointers() = default;
  ~ThreadPointers() { End(); }
  ThreadPointers(const ThreadPointers&) = delete;
  ThreadPointers& operator=(const ThreadPointers&) = delete;

  // Returns a result of make(), if possible an earlier one of this thread.
  template <typename Make>
  std::shared_ptr<T> Get(Make make) {
    Slot* const slot = slots_.Mine();
    if (slot == nullptr) return make();
    // It leaves the slot meanwhile, so that End cannot delete it.
    std::shared_ptr<T>* kept = slot->kept.exchange(nullptr);
    if (kept == nullptr) kept = new std::shared_ptr<T>(make());
    std::shared_ptr<T> result = *kept;
    delete slot->kept.exchange(kept);
    if (has_ended_) delete slot->kept.exchange(nullptr);
    return result;
  }

  // Drops the pointers, and keeps none from now on. Requires: they are not the
  // last owners of this object.
  void End() {
    has_ended_ = true;
    slots_.ForEach([](Slot& slot) { delete slot.kept.exchange(nullptr); });
  }

 private:
  struct Slot {
    std::atomic<std::shared_ptr<T>*> kept{nullptr};
  };
  PerThread<Slot> slots_;
  std::atomic<bool> has_ended_{false};
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_PER_THREAD_H_
