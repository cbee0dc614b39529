// Epochs let readers use a shared object without a lock or a reference count. A
// reader works inside an EpochGuard. A writer that replaces the object passes
// the old one to a RetireList. The list drops it only after every guard that
// may have found it has ended.
//
//   reader                                writer
//   EpochGuard guard;                     old = view_.exchange(new, release);
//   View* v = view_.load(acquire);        retired_.Add(old);
//   ... use *v until the guard ends ...   retired_.Reclaim();  // Now and then.
//
// Readers do not slow each other down. A guard writes to a cache line of its
// own thread, and reads one line that changes only when an object is retired.
// It takes no lock and allocates no memory, except for the first guard of a
// thread.
//
// The epoch number and the slots of the threads are shared by the whole
// process, so that a guard costs the same however many databases there are.
#ifndef LISSOM_UTIL_THREADS_EPOCH_H_
#define LISSOM_UTIL_THREADS_EPOCH_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "util/check.h"
#include "util/threads/ref_counted.h"

namespace lissom {

namespace internal {

// Why no reader uses an object that is dropped:
//
//   X    the exchange with which a guard enters its slot
//   R    the read-modify-write of Reclaim on that slot
//   tag  the epoch that ended when Add retired the object
//
// - R reads an epoch greater than the tag, or idle. Then there are two cases
//   for each guard that has entered the slot so far. Either it has ended: R
//   reads its release store, directly or through the release sequence of later
//   X's, so its reads happen before the drop. Or it read its epoch after Add
//   had raised it: that load is an acquire, so the guard sees that the object
//   is unlinked.
// - A guard enters after R. Then its X reads the value of R or of a later
//   store. If it is a later store, an earlier X of the same thread has read the
//   value of R. X and R are read-modify-writes with acquire and release, so R
//   happens before everything that the guard reads: the guard sees that the
//   object is unlinked. A plain store instead of X would not be enough, because
//   the load of the pointer could overtake it.
// - R reads an epoch up to the tag. Then the object stays.
//
// Idle is 0. Epochs start at 1.
struct alignas(64) EpochSlot {
  std::atomic<uint64_t> entered{0};
  EpochSlot* next_slot = nullptr;  // Guarded by the registry's lock.
  EpochSlot* next_free = nullptr;  // Likewise.
};

struct EpochThread {
  EpochSlot* slot;  // Null before the first guard and after the thread's end.
  uint32_t depth;   // Number of open guards.
  bool ending;      // The thread's thread_locals are being destroyed.
};

// epoch_thread has no destructor and is constant-initialised. So it can be used
// until the very end of a thread, and access to it needs no function call.
extern constinit thread_local EpochThread epoch_thread;

struct alignas(64) EpochNumber {
  std::atomic<uint64_t> value{1};
  std::atomic<size_t> slots{0};  // How many exist. Relaxed: only a count.
};
extern constinit EpochNumber current_epoch;

EpochSlot* AcquireEpochSlot();
void ReleaseEpochSlot();

}  // namespace internal

// While a guard exists, no object that its thread finds is dropped. Guards of
// one thread may be nested. Keep a guard short and do not wait inside it:
// objects that are retired meanwhile, anywhere in the process, stay in memory
// until it ends. Requires: it is destroyed on the thread that created it.
class EpochGuard {
 public:
  EpochGuard() {
    internal::EpochThread& self = internal::epoch_thread;
    if (self.depth++ != 0) return;
    internal::EpochSlot* slot = self.slot;
    if (slot == nullptr) slot = internal::AcquireEpochSlot();
    slot->entered.exchange(
        internal::current_epoch.value.load(std::memory_order_acquire),
        std::memory_order_acq_rel);
  }
  ~EpochGuard() {
    internal::EpochThread& self = internal::epoch_thread;
    LISSOM_DCHECK(self.depth > 0);
    if (--self.depth != 0) return;
    self.slot->entered.store(0, std::memory_order_release);
    if (self.ending) internal::ReleaseEpochSlot();
  }
  EpochGuard(const EpochGuard&) = delete;
  EpochGuard& operator=(const EpochGuard&) = delete;

  // Is this thread inside a guard?
  static bool IsActive() { return internal::epoch_thread.depth != 0; }
};

// RetireList holds objects that new readers cannot find any more, until no
// earlier reader can be using them. Each owner, such as a database, has its
// own.
//
// Threads: thread-safe. Never waits for a reader.
// Reclaim and ~RetireList run the destructors of the objects that they drop.
// They hold no lock of their own meanwhile. Hold no lock of yours when you call
// them. Those destructors must not destroy the list.
class RetireList {
 public:
  RetireList();
  // Drops the objects that no reader can be using. The others go to a list of
  // the process, and later calls of Reclaim, of any RetireList, drop them. So a
  // retired object must own everything that its destructor uses.
  ~RetireList();
  RetireList(const RetireList&) = delete;
  RetireList& operator=(const RetireList&) = delete;

  // Keeps the reference to `object` until every guard that is active now has
  // ended; a later Reclaim drops it. Requires: new readers cannot find the
  // object, and it was unlinked with release order or stronger. Null is
  // ignored. If there is no memory, the object leaks, because a reader may
  // still be using it. Each call makes all readers reload the epoch, so combine
  // objects that are retired often into one.
  void Add(Ref<const RefCounted> object, size_t size = 1);

  // Drops all objects that no reader can be using. Returns true if none is
  // left.
  bool Reclaim();
  // The same, but it drops no objects of destroyed lists. So the caller knows
  // which destructors run, and may hold locks that these do not need.
  bool ReclaimOwn();

  // The sum of the sizes of the objects that it has not finished dropping, as
  // given to Add. Takes no lock.
  size_t size() const;
  // The number of threads' slots to which a Reclaim may have to write.
  static size_t slots() {
    return internal::current_epoch.slots.load(std::memory_order_relaxed);
  }

 private:
  friend class EpochRegistry;
  struct Rep;
  // Owned. It is a pointer because the list of the process may take it over.
  Rep* rep_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_EPOCH_H_
