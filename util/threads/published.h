// Published has the current one of several immutable objects that replace each
// other. Readers get it without a lock and without writing to shared memory.
// The pointer is valid while the reader is inside an EpochGuard. A reader that
// needs the object longer takes a Ref.
//
// Threads: any thread may read. One thread at a time may call Publish and
// owner.
#ifndef LISSOM_UTIL_THREADS_PUBLISHED_H_
#define LISSOM_UTIL_THREADS_PUBLISHED_H_

#include <atomic>
#include <utility>

#include "util/threads/epoch.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// T derives from RefCounted.
template <typename T>
class Published {
 public:
  // Makes `object` current. The one before it is freed by the first Reclaim
  // after its last reader has finished.
  void Publish(Ref<const T> object) {
    const T* const fresh = object.get();
    Ref<const T> old = std::exchange(owner_, std::move(object));
    // Release, pairs with the acquire in current(): a reader that loads `fresh`
    // sees its complete content. A reader that enters its epoch after the old
    // object was retired cannot load the old one any more
    // (util/threads/epoch.h).
    current_.store(fresh, std::memory_order_release);
    if (old) retired_.Add(std::move(old));
  }
  const Ref<const T>& owner() const { return owner_; }

  // Requires: the caller is inside an EpochGuard, and uses the object only
  // there.
  const T* current() const { return current_.load(std::memory_order_acquire); }

  // Returns a reference that keeps the current object.
  Ref<const T> Acquire() const {
    EpochGuard guard;
    return Ref<const T>(current());
  }

  // Frees replaced objects that no reader uses any more. Thread-safe. Call it
  // without holding a lock, because it may unmap memory and close files.
  // Returns true if none is left.
  bool Reclaim() { return retired_.Reclaim(); }

 private:
  Ref<const T> owner_;
  std::atomic<const T*> current_{nullptr};  // Release in Publish().
  RetireList retired_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_PUBLISHED_H_
