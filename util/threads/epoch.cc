#include "util/threads/epoch.h"

#include <algorithm>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {

namespace internal {
constinit thread_local EpochThread epoch_thread{};
constinit EpochNumber current_epoch;
}  // namespace internal

using internal::EpochSlot;

namespace {
// Set during ReclaimOwn, because the destructors that it runs may call Reclaim.
constinit thread_local bool leaves_orphans = false;
}  // namespace

struct RetireList::Rep {
  struct Retired {
    uint64_t tag = 0;  // The last epoch whose guards may have found it.
    size_t size = 0;
    Ref<const RefCounted> object;
  };

  // Moves the objects with tags below `limit` to `dropped`. The caller destroys
  // them without the lock. Returns true if none is left.
  bool Take(uint64_t limit, std::vector<Retired>* dropped);

  mutable Mutex mu;
  std::vector<Retired> retired ABSL_GUARDED_BY(mu);  // Sorted by tag.
  std::atomic<size_t> size{0};  // See RetireList::size. Relaxed: only a number.
  // Guarded by the registry's lock.
  Rep* next_orphan = nullptr;
};

// The slots of the threads of this process, and the orphans: lists whose
// RetireList was destroyed while readers could still use some of the objects.
class EpochRegistry : private internal::Kept {
 public:
  // Never destroyed, because threads may end after static objects are
  // destroyed.
  static EpochRegistry& Get() {
    EpochRegistry* registry = registry_.load(std::memory_order_acquire);
    return registry != nullptr ? *registry : Make();
  }

  EpochSlot* Acquire();
  void Release(EpochSlot* slot);
  // Objects with a lower tag have no reader and may be dropped. That remains
  // true, because objects that are retired later do not get a lower tag.
  uint64_t Limit();
  void Adopt(RetireList::Rep* orphan);
  void ReclaimOrphans(uint64_t limit);

 private:
  static EpochRegistry& Make();
  static void StartAnew();

  static constinit std::atomic<EpochRegistry*> registry_;

  Mutex mu_;
  EpochSlot* slots_ ABSL_GUARDED_BY(mu_) = nullptr;  // All slots. Never freed.
  EpochSlot* free_ ABSL_GUARDED_BY(mu_) = nullptr;   // Of ended threads.
  RetireList::Rep* orphans_ ABSL_GUARDED_BY(mu_) = nullptr;
  // Without orphans Reclaim need not take the lock. Relaxed: if Reclaim misses
  // an orphan, the next call finds it.
  std::atomic<bool> has_orphans_{false};
  // The result of the last scan of the slots, and the slot with the lowest
  // epoch. Release and acquire pass on what the scan has seen.
  std::atomic<uint64_t> limit_{0};
  std::atomic<const EpochSlot*> slowest_{nullptr};
};

constinit std::atomic<EpochRegistry*> EpochRegistry::registry_{nullptr};

EpochRegistry& EpochRegistry::Make() {
  WatchForks<StartAnew>();
  auto fresh = std::make_unique<EpochRegistry>();
  EpochRegistry* first = nullptr;
  if (registry_.compare_exchange_strong(first, fresh.get(),
                                        std::memory_order_acq_rel)) {
    first = fresh.release();
  }
  return *first;
}

// Runs in a forked child and replaces the registry. The other threads of the
// parent do not exist here, but their guards still look open, and one of them
// may have held the lock. The objects that were retired before belong to
// databases of the parent, and are not dropped here.
void EpochRegistry::StartAnew() {
  if (internal::epoch_thread.depth != 0) return;  // The fork was in a guard.
  internal::epoch_thread.slot = nullptr;
  EpochRegistry* const old =
      registry_.exchange(nullptr, std::memory_order_relaxed);
  // Null if the parent was itself a forked child and had not made a new
  // registry.
  if (old != nullptr) internal::Keep(old);
}

EpochSlot* EpochRegistry::Acquire() {
  MutexLock lock(mu_);
  // Limit() takes the same lock. So either it sees the slot, or its scan
  // happens before everything that the new guard reads.
  if (free_ != nullptr) {
    EpochSlot* slot = std::exchange(free_, free_->next_free);
    slot->next_free = nullptr;
    return slot;
  }
  EpochSlot* slot = new EpochSlot;
  slot->next_slot = std::exchange(slots_, slot);
  internal::current_epoch.slots.fetch_add(1, std::memory_order_relaxed);
  return slot;
}

void EpochRegistry::Release(EpochSlot* slot) {
  MutexLock lock(mu_);
  slot->next_free = std::exchange(free_, slot);
}

uint64_t EpochRegistry::Limit() {
  // While a guard remains at the last limit, a scan cannot find a higher one.
  const EpochSlot* slowest = slowest_.load(std::memory_order_acquire);
  uint64_t limit = limit_.load(std::memory_order_acquire);
  if (slowest != nullptr &&
      slowest->entered.load(std::memory_order_relaxed) == limit) {
    return limit;
  }
  // The epoch is read first, so that objects that are added during the scan are
  // not below the limit.
  limit = internal::current_epoch.value.load(std::memory_order_acquire);
  MutexLock lock(mu_);
  for (EpochSlot* slot = slots_; slot != nullptr; slot = slot->next_slot) {
    // A read-modify-write instead of a load: see EpochSlot.
    const uint64_t entered =
        slot->entered.fetch_add(0, std::memory_order_acq_rel);
    if (entered == 0 || entered >= limit) continue;
    limit = entered;
    slowest = slot;
  }
  limit_.store(limit, std::memory_order_release);
  slowest_.store(slowest, std::memory_order_release);
  return limit;
}

void EpochRegistry::Adopt(RetireList::Rep* orphan) {
  MutexLock lock(mu_);
  orphan->next_orphan = std::exchange(orphans_, orphan);
  has_orphans_.store(true, std::memory_order_relaxed);
}

void EpochRegistry::ReclaimOrphans(uint64_t limit) {
  if (!has_orphans_.load(std::memory_order_relaxed) || leaves_orphans) return;
  RetireList::Rep* list;
  {
    MutexLock lock(mu_);
    list = std::exchange(orphans_, nullptr);
    has_orphans_.store(false, std::memory_order_relaxed);
  }
  while (list != nullptr) {
    RetireList::Rep* rep = std::exchange(list, list->next_orphan);
    std::vector<RetireList::Rep::Retired> dropped;
    if (rep->Take(limit, &dropped)) {
      delete rep;
    } else {
      Adopt(rep);
    }
  }
}

bool RetireList::Rep::Take(uint64_t limit, std::vector<Retired>* dropped) {
  MutexLock lock(mu);
  auto end =
      std::partition_point(retired.begin(), retired.end(),
                           [&](const Retired& r) { return r.tag < limit; });
  if (end == retired.end()) {
    dropped->swap(retired);
    return true;
  }
  try {
    dropped->assign(std::move_iterator(retired.begin()),
                    std::move_iterator(end));
    retired.erase(retired.begin(), end);
  } catch (const std::bad_alloc&) {
    dropped->clear();  // Nothing was moved. The next call tries again.
  }
  return false;
}

RetireList::RetireList() : rep_(new Rep) {}

RetireList::~RetireList() {
  if (Reclaim()) {
    delete rep_;
  } else {
    EpochRegistry::Get().Adopt(rep_);
  }
}

void RetireList::Add(Ref<const RefCounted> object, size_t size) {
  if (!object) return;
  MutexLock lock(rep_->mu);
  // Release: a guard that reads the new epoch sees that the object is
  // unlinked. This is done under the lock, so that the list stays sorted by
  // tag.
  const uint64_t tag =
      internal::current_epoch.value.fetch_add(1, std::memory_order_acq_rel);
  try {
    Rep::Retired& retired = rep_->retired.emplace_back();
    retired = {tag, size, std::move(object)};
    rep_->size.fetch_add(size, std::memory_order_relaxed);
  } catch (const std::bad_alloc&) {
    static_cast<void>(object.Release());
  }
}

bool RetireList::Reclaim() {
  EpochRegistry& registry = EpochRegistry::Get();
  std::vector<Rep::Retired> dropped;
  const uint64_t limit = registry.Limit();
  const bool empty = rep_->Take(limit, &dropped);
  for (Rep::Retired& retired : dropped) {
    retired.object.reset();
    rep_->size.fetch_sub(retired.size, std::memory_order_relaxed);
  }
  registry.ReclaimOrphans(limit);
  return empty;
}

bool RetireList::ReclaimOwn() {
  const bool before = std::exchange(leaves_orphans, true);
  const absl::Cleanup restore = [before] { leaves_orphans = before; };
  return Reclaim();
}

size_t RetireList::size() const {
  return rep_->size.load(std::memory_order_relaxed);
}

namespace internal {
namespace {

struct AtThreadExit {
  ~AtThreadExit() {
    epoch_thread.ending = true;
    // Another thread_local object may still have an open guard. That guard then
    // gives the slot back itself.
    if (epoch_thread.depth == 0 && epoch_thread.slot != nullptr) {
      ReleaseEpochSlot();
    }
  }
};

}  // namespace

EpochSlot* AcquireEpochSlot() {
  try {
    epoch_thread.slot = EpochRegistry::Get().Acquire();
  } catch (...) {
    // std::bad_alloc. The constructor of the guard fails, so it does not count.
    --epoch_thread.depth;
    throw;
  }
  if (!epoch_thread.ending) {
    static thread_local AtThreadExit at_exit;
    static_cast<void>(at_exit);
  }
  return epoch_thread.slot;
}

void ReleaseEpochSlot() {
  EpochRegistry::Get().Release(std::exchange(epoch_thread.slot, nullptr));
}

}  // namespace internal

}  // namespace lissom
