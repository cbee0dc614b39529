// BlockMemory allocates the blocks of a cache. All threads share it.
//
// malloc is not suited for this, because it has an arena for each thread. One
// thread reads a block and another evicts it, so every arena collects free
// pieces that only its own threads can use. A cache of 190 MiB had 70 MiB of
// such pieces, and they kept growing. In a BlockMemory any thread can use what
// another thread has freed.
//
//   slab     256 KiB, mapped at a multiple of its size. All its objects belong
//            to one class.
//   class    objects of one size, 1 to 500 in a slab. At most 12.5% of an
//            object stays unused, or 20% if it has 16 KiB or more, or 50% if it
//            has 64 KiB or more.
//            A mapping for each of these would waste less, but its
//            page faults take longer than the read of the block.
//
// To use as few slabs as possible, a class fills one slab before it takes the
// next, and any class can take an empty slab.
//
// A large object has a mapping of its own, which goes back to the system when
// the object is freed. malloc would keep such memory after the first large
// object was freed: up to 64 MiB in each of its arenas.
// Invariant: a slab that contains an object holds a reference to the
//   BlockMemory, so objects may outlive their cache.
// Threads: thread-safe. While it holds one of its locks, it waits for no lock
//   of another object but a ChunkPool. It may start the thread of PagesAhead.
#ifndef LISSOM_UTIL_MEMORY_BLOCK_MEMORY_H_
#define LISSOM_UTIL_MEMORY_BLOCK_MEMORY_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <new>

#include "util/memory/pages_ahead.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class ChunkPool;

class BlockMemory final : public RefCounted {
 public:
  static constexpr size_t kAlignment = 64;
  static constexpr size_t kSlabBytes = size_t{256} << 10;
  // Up to this size, objects waste little of their slab.
  static constexpr size_t kMaxDenseBytes =
      (kSlabBytes - kAlignment) / 4 / 64 * 64;
  // The largest object in a slab. A larger one has its own mapping.
  static constexpr size_t kMaxBytes = kSlabBytes - kAlignment;
  // The maximum number of such objects in the process. By default Linux allows
  // a process 65,530 mappings, and other parts of the process need some.
  static constexpr size_t kMaxLargeObjects = 16384;

  // From this size on, new slabs are in huge pages if some are ready
  // (util/memory/pages_ahead.h).
  static constexpr size_t kMinForHugePages = size_t{64} << 20;

  // `most_bytes`: the expected size. Huge pages are prepared only up to it.
  explicit BlockMemory(size_t most_bytes = 0);
  ~BlockMemory() override;
  void set_most_bytes(size_t bytes) {
    most_bytes_.store(bytes, std::memory_order_relaxed);
  }
  // New slabs use the huge pages that this pool keeps, instead of those of any
  // earlier one.
  void TakePagesFrom(const std::shared_ptr<ChunkPool>& pool);
  // Objects that are too large for a slab cannot use these pages. So as they
  // fill the cache, as many of the pages go back to the system.
  void NoteGrowthOutsideSlabs(size_t bytes);

  // Returns null if there is no memory, or if there are already
  // kMaxLargeObjects. It always does under AddressSanitizer, because the
  // sanitizer would not see the misuse of such objects.
  void* Allocate(size_t bytes);
  // Like Allocate, but takes a slab from malloc if none can be mapped. That
  // wastes addresses, so it is for callers that cannot use malloc themselves.
  // Throws std::bad_alloc. Requires: Suits(bytes).
  void* AllocateOrThrow(size_t bytes);
  // Requires: one of these two returned `object`.
  static void Free(void* object);

  // A few empty slabs are always kept for later objects. This allows `bytes` of
  // them, and gives the others back to the system. The allowance ends when an
  // object is too large for a slab, because that one cannot use them.
  void KeepEmpty(size_t bytes);

  // Between these calls each thread keeps a few free objects, at most 1/1024 of
  // `most_bytes`, so that most calls take no lock. Spares keep the BlockMemory
  // alive. So its owner calls both, each at most once.
  void BeginSpares();
  void EndSpares();
  void FreeSpares();  // Those of the threads that are not in a call.

  // Does an object of `bytes` bytes waste little memory in a slab? False above
  // kMaxDenseBytes, and below 75% of the smallest class.
  static bool Suits(size_t bytes);
  // The bytes that Allocate uses for an object of `bytes` bytes. If the object
  // is too large for a slab, returns `bytes`.
  static size_t TakenBy(size_t bytes);

  // The bytes of all slabs, including empty ones that are kept. Large objects
  // do not count, and huge pages only when they are used.
  size_t mapped_bytes() const {
    return slabs_.load(std::memory_order_relaxed) * kSlabBytes;
  }
  // The bytes of freed objects in slabs that still contain other objects.
  size_t hole_bytes() const;

 private:
  struct FreeObject;
  struct Slab;
  struct Class;
  struct Spares;

  static void* MapLarge(size_t bytes);
  bool Lock(Mutex& mu) ABSL_EXCLUSIVE_TRYLOCK_FUNCTION(true, mu);
  // Returns the spares of this thread, locked. Null: there are none, or objects
  // of this class are too large for them.
  Spares* LockSpares(size_t which);
  void Empty(Spares& spares);
  // Null: there is no memory. If `spares` is not null, it gets more objects.
  void* AllocateFromSlabs(size_t which, Spares* spares);
  void FreeToSlabs(size_t which, FreeObject* list);
  void PushEmpty(Slab* slab) ABSL_EXCLUSIVE_LOCKS_REQUIRED(empty_mu_);
  Slab* PopEmpty() ABSL_EXCLUSIVE_LOCKS_REQUIRED(empty_mu_);  // Or null.
  Slab* TakeSlab() ABSL_LOCKS_EXCLUDED(empty_mu_);
  void GiveBack(Slab* slab) ABSL_LOCKS_EXCLUDED(empty_mu_);
  void* TakeKeptPage() ABSL_LOCKS_EXCLUDED(empty_mu_);
  size_t most_bytes() const {
    return most_bytes_.load(std::memory_order_relaxed);
  }
  size_t MaxEmpty() const;
  void Unmap(Slab* slab);

  const OpenMark mark_;
  std::atomic<size_t> most_bytes_;  // Relaxed: only a limit.
  const std::unique_ptr<Class[]> classes_;
  // Owned; the slot of a thread selects one. Release in BeginSpares.
  std::atomic<Spares*> spares_{nullptr};
  std::atomic<size_t> slabs_{0};
  std::atomic<size_t> allowed_empty_{0};  // Slabs. Relaxed: only a limit.
  Mutex empty_mu_;                        // Taken after Class::mu.
  Slab* empty_ ABSL_GUARDED_BY(empty_mu_) = nullptr;
  size_t empty_count_ ABSL_GUARDED_BY(empty_mu_) = 0;
  std::weak_ptr<ChunkPool> pool_ ABSL_GUARDED_BY(empty_mu_);
  size_t growth_ ABSL_GUARDED_BY(empty_mu_) = 0;  // Less than a huge page.
  std::unique_ptr<PagesAhead> pages_ahead_ = std::make_unique<PagesAhead>();
};

// An allocator for the containers in a cached object. Arrays of a size that
// suits BlockMemory are allocated there, others by std::allocator. If `memory`
// is null, std::allocator allocates all of them. `memory` must exist when an
// array is allocated. The array may outlive it.
template <typename T>
class BlockAllocator {
 public:
  using value_type = T;

  BlockAllocator() = default;
  explicit BlockAllocator(BlockMemory* memory) : memory_(memory) {}
  template <typename U>
  // NOLINTNEXTLINE(google-explicit-constructor): allocators convert.
  BlockAllocator(const BlockAllocator<U>& other) : memory_(other.memory()) {}

  T* allocate(size_t count) {
    if (!Pooled(count)) return std::allocator<T>().allocate(count);
    return static_cast<T*>(memory_->AllocateOrThrow(count * sizeof(T)));
  }
  void deallocate(T* array, size_t count) {
    if (Pooled(count)) return BlockMemory::Free(array);
    std::allocator<T>().deallocate(array, count);
  }

  BlockMemory* memory() const { return memory_; }
  friend bool operator==(const BlockAllocator&,
                         const BlockAllocator&) = default;

 private:
  bool Pooled(size_t count) const {
    return memory_ != nullptr && count <= BlockMemory::kMaxBytes / sizeof(T) &&
           BlockMemory::Suits(count * sizeof(T));
  }

  BlockMemory* memory_ = nullptr;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_BLOCK_MEMORY_H_
