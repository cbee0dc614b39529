// Protects a database when its process forks.
//
// The child has a copy of the memory, but not of the parent's other threads: a
// mutex that one of them held is never released, and a wait for them never
// ends. The files belong to the parent. So the child must neither use nor
// destroy what it has inherited. OpenMark says whether an object is inherited,
// and KeepForever keeps it instead of destroying it. The child can use what it
// opens itself. (vfork and posix_spawn are safe without this, because all
// descriptors of the library are closed on exec.)
#ifndef LISSOM_UTIL_THREADS_FORK_H_
#define LISSOM_UTIL_THREADS_FORK_H_

#include <pthread.h>

#include <atomic>
#include <cstdint>
#include <new>
#include <utility>

#include "absl/status/status.h"

namespace lissom {

namespace internal {
// Changes in the child of every fork after the first OpenMark was made.
// Relaxed: it changes only while the child has one thread. Hidden, so that
// position-independent code reads it with one instruction.
[[gnu::visibility("hidden")]] extern constinit std::atomic<uint32_t>
    process_number;

struct Kept {
  Kept* next = nullptr;
};
void Keep(Kept* kept);
}  // namespace internal

// The first call registers these handlers with pthread_atfork. That fails only
// if there is no memory, and then forks are not noticed.
template <void (*kInChild)(), void (*kBefore)() = nullptr,
          void (*kInParent)() = nullptr>
void WatchForks() {
  // Not in the initialiser of a static variable: if another thread forked at
  // that moment, the child would wait forever for the initialiser to end.
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once,
               [] { (void)pthread_atfork(kBefore, kInParent, kInChild); });
}

// Tells whether the object that contains it is open and may be used in this
// process. Thread-safe.
class OpenMark {
 public:
  enum class Users : uint8_t {
    kProcess,  // Only the process that opened the object.
    // Forked children, too: for objects that are only read and have no threads
    // and locks of their own.
    kChildrenToo,
  };

  explicit OpenMark(Users users = Users::kProcess);
  OpenMark(const OpenMark&) = delete;
  OpenMark& operator=(const OpenMark&) = delete;

  // False after Close, and in a forked child unless children may use the
  // object. Relaxed: a call at the same time as Close may still return true.
  bool open() const {
    const uint32_t open_in = open_in_.load(std::memory_order_relaxed);
    return open_in == ThisProcess() || open_in == kAnyProcess;
  }
  void Close() { open_in_.store(0, std::memory_order_relaxed); }

  // True in a forked child if the parent made the mark and children may not use
  // the object.
  bool inherited() const { return made_elsewhere() && !for_children_; }

  // True in a forked child if the parent made the mark, even if children may
  // use the object. The child must not destroy the object: it may share a lock
  // with objects that only the parent may use.
  bool made_elsewhere() const { return made_in_ != ThisProcess(); }

 private:
  static constexpr uint32_t kAnyProcess = UINT32_MAX;

  static uint32_t ThisProcess() {
    return internal::process_number.load(std::memory_order_relaxed);
  }

  const bool for_children_;
  const uint32_t made_in_;
  std::atomic<uint32_t> open_in_;
};

// kFailedPrecondition: every call on an inherited object returns this.
absl::Status InheritedError();

// Keeps `thing` until the process ends, in a place where leak checkers find it.
// If there is no memory for this, destroys `thing`.
template <typename T>
void KeepForever(T thing) {
  struct Holder : internal::Kept {
    explicit Holder(T t) : thing(std::move(t)) {}
    T thing;
  };
  if (auto* holder = new (std::nothrow) Holder(std::move(thing))) {
    internal::Keep(holder);
  }
}

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_FORK_H_
