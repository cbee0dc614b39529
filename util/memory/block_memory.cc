#include "util/memory/block_memory.h"

#include <sched.h>
#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <utility>

#include "absl/base/config.h"
#include "absl/cleanup/cleanup.h"
#include "util/memory/chunk_pool.h"
#include "util/memory/mapping.h"
#include "util/os/system/process.h"
#include "util/threads/sync_point.h"
#include "util/threads/thread_slot.h"

namespace lissom {
namespace {

#ifdef ABSL_HAVE_ADDRESS_SANITIZER
constexpr bool kActive = false;
#else
constexpr bool kActive = true;
#endif

constexpr size_t kHeaderBytes = 64;
constexpr size_t kRoom = BlockMemory::kSlabBytes - kHeaderBytes;
constexpr size_t kMinObjects = 1;
// How many empty slabs are kept for later, and how many bytes are ready in huge
// pages: more in a large cache, but no more than this.
constexpr size_t kMinEmpty = 4;
constexpr size_t kMaxEmpty = 64;
constexpr size_t kMaxReady = size_t{16} << 20;
constexpr size_t kMaxObjects = 500;

constexpr size_t SizeFor(size_t objects) {
  return kRoom / objects / BlockMemory::kAlignment * BlockMemory::kAlignment;
}

// Returns how many objects a slab of the next class has: an eighth more, and at
// least one more.
constexpr size_t NextCount(size_t objects) {
  return objects + std::max<size_t>(1, objects / 8);
}

constexpr size_t kClasses = [] {
  size_t classes = 0;
  for (size_t n = kMinObjects; n <= kMaxObjects; n = NextCount(n)) ++classes;
  return classes;
}();

// The object sizes of all classes, in ascending order.
constexpr std::array<size_t, kClasses> kSizes = [] {
  std::array<size_t, kClasses> sizes{};
  size_t at = kClasses;
  for (size_t n = kMinObjects; n <= kMaxObjects; n = NextCount(n)) {
    sizes[--at] = SizeFor(n);
  }
  return sizes;
}();
static_assert(kSizes.back() == BlockMemory::kMaxBytes);

// Requires: bytes <= kMaxBytes.
size_t ClassOf(size_t bytes) {
  return static_cast<size_t>(
      std::lower_bound(kSizes.begin(), kSizes.end(), bytes) - kSizes.begin());
}

// It does not grow with the CPUs, so that spares take at most 4% of the memory.
constexpr size_t kSpareSlots = 40;
constexpr size_t kSparesAtOnce = 8;

size_t MaxSpareBytes(size_t most_bytes) {
  return std::min(most_bytes / 1024, size_t{512} << 10);
}

// Large objects of all caches in the process. Relaxed: only a count.
constinit std::atomic<size_t> large_objects{0};

}  // namespace

struct BlockMemory::FreeObject {
  FreeObject* next;
};

// No thread waits for its lock: it goes to the slabs instead.
struct alignas(64) BlockMemory::Spares {
  bool TryLock() {
    return !is_locked.exchange(true, std::memory_order_acquire);
  }
  void Unlock() { is_locked.store(false, std::memory_order_release); }
  void Push(size_t which, void* object) {
    lists[which] = ::new (object) FreeObject{lists[which]};
    bytes += kSizes[which];
  }
  void* Pop(size_t which) {
    if (lists[which] == nullptr) return nullptr;
    bytes -= kSizes[which];
    return std::exchange(lists[which], lists[which]->next);
  }

  std::atomic<bool> is_locked{false};
  size_t bytes = 0;
  std::array<FreeObject*, kClasses> lists = {};
};

// The header of a slab, at the start of its memory.
struct BlockMemory::Slab {
  static Slab* Of(void* object) {
    const size_t offset = reinterpret_cast<uintptr_t>(object) % kSlabBytes;
    return reinterpret_cast<Slab*>(static_cast<char*>(object) - offset);
  }

  BlockMemory* owner = nullptr;  // Null: the slab is one large object.
  size_t which = 0;              // Index of its class.
  size_t live = 0;   // Allocated objects. Of a large object: mapped bytes.
  size_t fresh = 0;  // Objects at the end that were never allocated.
  FreeObject* free = nullptr;
  // The next slab of its class that has room, or the next empty slab.
  Slab* next = nullptr;
  Slab* previous = nullptr;
  void* from_malloc = nullptr;  // The memory around it. Null: it is mapped.

  char* object(size_t index) {
    return reinterpret_cast<char*>(this) + kHeaderBytes + index * kSizes[which];
  }
  bool full() const { return free == nullptr && fresh == 0; }
};

// A list of the slabs of one class that contain objects and have room for more.
// A circular list would avoid the branches, but there are few of them.
struct BlockMemory::Class {
  Mutex mu;
  Slab* first ABSL_GUARDED_BY(mu) = nullptr;  // Filled first.
  std::atomic<size_t> holes{0};               // Freed objects in these slabs.

  void Prepend(Slab* slab) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    slab->previous = nullptr;
    slab->next = first;
    if (first != nullptr) first->previous = slab;
    first = slab;
  }
  // Requires: there is a slab.
  void* Take() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    Slab* const slab = first;
    ++slab->live;
    void* object = slab->free;
    if (object != nullptr) {
      slab->free = slab->free->next;
      holes.fetch_sub(1, std::memory_order_relaxed);
    } else {
      object = slab->object(kRoom / kSizes[slab->which] - slab->fresh--);
    }
    if (slab->full()) Remove(slab);
    return object;
  }
  void Remove(Slab* slab) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) {
    (slab->previous == nullptr ? first : slab->previous->next) = slab->next;
    if (slab->next != nullptr) slab->next->previous = slab->previous;
  }
};

BlockMemory::BlockMemory(size_t most_bytes)
    : most_bytes_(most_bytes), classes_(new Class[kClasses]) {
  static_assert(sizeof(Slab) <= kHeaderBytes);
  static_assert(kSlabBytes == PagesAhead::kPieceBytes);
}

BlockMemory::~BlockMemory() {
  if (mark_.made_elsewhere()) KeepForever(std::move(pages_ahead_));
  delete[] spares_.load(std::memory_order_relaxed);
  // No object is left, because it would have held a reference.
  MutexLock lock(empty_mu_);
  while (Slab* const slab = PopEmpty()) Unmap(slab);
}

bool BlockMemory::Suits(size_t bytes) {
  return kActive && bytes >= kSizes[0] / 4 * 3 && bytes <= kMaxDenseBytes;
}

size_t BlockMemory::TakenBy(size_t bytes) {
  return kActive && bytes <= kMaxBytes ? kSizes[ClassOf(bytes)] : bytes;
}

size_t BlockMemory::hole_bytes() const {
  size_t bytes = 0;
  for (size_t i = 0; i < kClasses; ++i) bytes += classes_[i].holes * kSizes[i];
  return bytes;
}

void BlockMemory::PushEmpty(Slab* slab) {
  slab->next = std::exchange(empty_, slab);
  ++empty_count_;
}

BlockMemory::Slab* BlockMemory::PopEmpty() {
  if (empty_ == nullptr) return nullptr;
  --empty_count_;
  return std::exchange(empty_, empty_->next);
}

BlockMemory::Slab* BlockMemory::TakeSlab() {
  {
    MutexLock lock(empty_mu_);
    if (Slab* const slab = PopEmpty()) return slab;
  }
  LISSOM_SYNC_POINT("BlockMemory:MapSlab");
  void* memory = TakeKeptPage();
  const size_t mapped = mapped_bytes();
  if (memory == nullptr && mapped >= kMinForHugePages) {
    const size_t room = most_bytes() - std::min(most_bytes(), mapped);
    memory = pages_ahead_->Take(std::min({room, mapped / 32, kMaxReady}));
  }
  if (memory == nullptr) memory = MapAligned(kSlabBytes, kSlabBytes);
  if (memory == nullptr) return nullptr;
  slabs_.fetch_add(1, std::memory_order_relaxed);
  return ::new (memory) Slab;
}

void BlockMemory::TakePagesFrom(const std::shared_ptr<ChunkPool>& pool) {
  if (!Lock(empty_mu_)) return;
  pool_ = pool;
  empty_mu_.Unlock();
}

void BlockMemory::NoteGrowthOutsideSlabs(size_t bytes) {
  if (!Lock(empty_mu_)) return;
  size_t pages = (growth_ + bytes) / kHugePageBytes;
  growth_ = (growth_ + bytes) % kHugePageBytes;
  const std::shared_ptr<ChunkPool> pool = pool_.lock();
  empty_mu_.Unlock();
  for (; pool != nullptr && pages > 0; --pages) {
    if (char* const page = pool->TakeHugePage())
      UnmapPart(page, kHugePageBytes);
  }
}

// Returns the memory for one slab, or null. The rest of the page becomes empty
// slabs.
void* BlockMemory::TakeKeptPage() {
  // While there are few slabs, most of them are hardly touched.
  if (mapped_bytes() < 2 * kHugePageBytes ||
      mapped_bytes() + kHugePageBytes > most_bytes()) {
    return nullptr;
  }
  MutexLock lock(empty_mu_);
  const std::shared_ptr<ChunkPool> pool = pool_.lock();
  char* const page = pool == nullptr ? nullptr : pool->TakeHugePage();
  for (size_t at = kSlabBytes; page != nullptr && at < kHugePageBytes;
       at += kSlabBytes) {
    PushEmpty(::new (page + at) Slab);
    slabs_.fetch_add(1, std::memory_order_relaxed);
  }
  return page;
}

size_t BlockMemory::MaxEmpty() const {
  return std::max(allowed_empty_.load(std::memory_order_relaxed),
                  std::clamp<size_t>(mapped_bytes() / kSlabBytes / 64,
                                     kMinEmpty, kMaxEmpty));
}

void BlockMemory::KeepEmpty(size_t bytes) {
  const size_t slabs = bytes / kSlabBytes;
  if (allowed_empty_.exchange(slabs, std::memory_order_relaxed) <= slabs)
    return;
  while (Lock(empty_mu_)) {
    Slab* const slab = empty_count_ > MaxEmpty() ? PopEmpty() : nullptr;
    empty_mu_.Unlock();
    if (slab == nullptr) return;
    Unmap(slab);
  }
}

void BlockMemory::GiveBack(Slab* slab) {
  if (!Lock(empty_mu_)) return;
  const bool keep = empty_count_ < MaxEmpty();
  if (keep) PushEmpty(slab);
  empty_mu_.Unlock();
  if (!keep) Unmap(slab);
}

void BlockMemory::Unmap(Slab* slab) {
  slab->from_malloc != nullptr ? std::free(slab->from_malloc)
                               : UnmapPart(slab, kSlabBytes);
  slabs_.fetch_sub(1, std::memory_order_relaxed);
}

void* BlockMemory::MapLarge(size_t bytes) {
  const size_t mapped = (bytes + kHeaderBytes + kMaxPageBytes - 1) /
                        kMaxPageBytes * kMaxPageBytes;
  if (mapped < bytes) return nullptr;
  const size_t others = large_objects.fetch_add(1, std::memory_order_relaxed);
  void* const memory =
      others < kMaxLargeObjects ? MapAligned(mapped, kSlabBytes) : nullptr;
  if (memory == nullptr) {
    large_objects.fetch_sub(1, std::memory_order_relaxed);
    return nullptr;
  }
  ::new (memory) Slab{.live = mapped};
  return static_cast<char*>(memory) + kHeaderBytes;
}

void* BlockMemory::Allocate(size_t bytes) {
  if (!kActive) return nullptr;
  if (bytes > kMaxBytes) {
    KeepEmpty(0);
    return MapLarge(bytes);
  }
  const size_t which = ClassOf(bytes);
  Spares* const spares = LockSpares(which);
  if (spares == nullptr) return AllocateFromSlabs(which, nullptr);
  const absl::Cleanup unlock = [spares] { spares->Unlock(); };
  void* const object = spares->Pop(which);
  return object != nullptr ? object : AllocateFromSlabs(which, spares);
}

void* BlockMemory::AllocateOrThrow(size_t bytes) {
  while (true) {
    if (void* const object = Allocate(bytes)) return object;
    // glibc's posix_memalign often cannot reuse what it has allocated before.
    char* const memory = static_cast<char*>(std::malloc(2 * kSlabBytes));
    if (memory == nullptr) throw std::bad_alloc();
    MutexLock lock(empty_mu_);
    PushEmpty(::new (Slab::Of(memory + kSlabBytes))
                  Slab{.from_malloc = memory});
    slabs_.fetch_add(1, std::memory_order_relaxed);
  }
}

void* BlockMemory::AllocateFromSlabs(size_t which, Spares* spares) {
  Class& of = classes_[which];
  MutexLock lock(of.mu);
  LISSOM_SYNC_POINT("BlockMemory:ClassLocked");
  if (of.first == nullptr) {
    Slab* const slab = TakeSlab();
    if (slab == nullptr) return nullptr;
    *slab = Slab{.owner = this,
                 .which = which,
                 .fresh = kRoom / kSizes[which],
                 .from_malloc = slab->from_malloc};
    of.Prepend(slab);
    AddRef();
  }
  void* const object = of.Take();
  for (size_t i = 1;
       spares != nullptr && i < kSparesAtOnce && of.first != nullptr &&
       spares->bytes + 2 * kSizes[which] <= MaxSpareBytes(most_bytes());
       ++i) {
    spares->Push(which, of.Take());
  }
  return object;
}

void BlockMemory::Free(void* object) {
  Slab* const slab = Slab::Of(object);
  if (slab->owner == nullptr) {
    // munmap fails if it has to split a mapping and the process has reached its
    // limit of mappings. Then at least give the pages back.
    if (munmap(slab, slab->live) != 0) sys::DiscardPages(slab, slab->live);
    large_objects.fetch_sub(1, std::memory_order_relaxed);
    return;
  }
  BlockMemory& owner = *slab->owner;
  const size_t which = slab->which;
  Spares* const spares = owner.LockSpares(which);
  if (spares == nullptr)
    return owner.FreeToSlabs(which, ::new (object) FreeObject{nullptr});
  // The owner lives until the Unlock, for which EndSpares waits.
  if (spares->bytes + kSizes[which] > MaxSpareBytes(owner.most_bytes()))
    owner.Empty(*spares);
  spares->Push(which, object);
  spares->Unlock();
}

void BlockMemory::BeginSpares() {
  constexpr size_t kMinBytes = size_t{16} << 20;
  if (!kActive || most_bytes() < kMinBytes) return;
  spares_.store(new (std::nothrow) Spares[kSpareSlots],
                std::memory_order_release);
}

BlockMemory::Spares* BlockMemory::LockSpares(size_t which) {
  Spares* const all = spares_.load(std::memory_order_acquire);
  if (all == nullptr || 2 * kSizes[which] > MaxSpareBytes(most_bytes()))
    return nullptr;
  Spares& mine = all[ThreadSlot() % kSpareSlots];
  return mine.TryLock() ? &mine : nullptr;
}

void BlockMemory::Empty(Spares& spares) {
  for (size_t which = 0; spares.bytes != 0 && which < kClasses; ++which) {
    FreeObject* const list = std::exchange(spares.lists[which], nullptr);
    if (list != nullptr) FreeToSlabs(which, list);
  }
  spares.bytes = 0;
}

void BlockMemory::FreeSpares() {
  Spares* const all = spares_.load(std::memory_order_acquire);
  for (size_t i = 0; all != nullptr && i < kSpareSlots; ++i) {
    if (!all[i].TryLock()) continue;
    Empty(all[i]);
    all[i].Unlock();
  }
}

// The spares stay locked. In a forked child, one may never be unlocked.
void BlockMemory::EndSpares() {
  Spares* const all = spares_.load(std::memory_order_acquire);
  for (size_t i = 0; all != nullptr && i < kSpareSlots; ++i) {
    while (!all[i].TryLock()) {
      if (mark_.inherited()) return;
      ::sched_yield();
    }
    Empty(all[i]);
  }
}

// Locks `mu`. Returns false in a forked child if a thread of the parent held
// the lock, because that thread does not exist here and never releases it. The
// memory that was to be freed then leaks.
bool BlockMemory::Lock(Mutex& mu) {
  if (!mark_.inherited()) {
    mu.Lock();
    return true;
  }
  constexpr int kAttempts = 1000;
  for (int i = 0; i < kAttempts; ++i) {
    if (mu.TryLock()) return true;
    ::sched_yield();
  }
  return false;
}

void BlockMemory::FreeToSlabs(size_t which, FreeObject* list) {
  Class& of = classes_[which];
  if (!Lock(of.mu)) return;
  LISSOM_SYNC_POINT("BlockMemory:ClassLocked");
  Slab* emptied = nullptr;
  while (list != nullptr) {
    FreeObject* const object = std::exchange(list, list->next);
    Slab* const slab = Slab::Of(object);
    // The next object is this one again. If it was used only for a moment, it
    // is still in the processor's caches.
    if (slab->full()) of.Prepend(slab);
    object->next = std::exchange(slab->free, object);
    of.holes.fetch_add(1, std::memory_order_relaxed);
    if (--slab->live != 0) continue;
    of.holes -= kRoom / kSizes[which] - slab->fresh;
    of.Remove(slab);
    slab->next = std::exchange(emptied, slab);
  }
  of.mu.Unlock();
  while (emptied != nullptr) {
    GiveBack(std::exchange(emptied, emptied->next));
    Unref();  // That of the last slab may delete this.
  }
}

}  // namespace lissom
