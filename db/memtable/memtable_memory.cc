#include "db/memtable/memtable_memory.h"

#include <algorithm>

namespace lissom {

MemtableMemory::~MemtableMemory() {
  delete arena_.load(std::memory_order_acquire);
}

void MemtableMemory::Join(Member& member) {
  MutexLock lock(mu_);
  members_.push_back(&member);
}

void MemtableMemory::Leave(Member& member) {
  MutexLock lock(mu_);
  std::erase(members_, &member);
}

bool MemtableMemory::Grown(Member& member, size_t bytes) {
  MutexLock lock(mu_);
  member.active_bytes_ = bytes;
  size_t active = 0;
  Member* largest = &member;
  for (Member* const other : members_) {
    active += other->active_bytes_;
    if (other->active_bytes_ > largest->active_bytes_) largest = other;
  }
  if (members_.size() < 2 || active <= sizes_.limit / 4 * 3) return false;
  if (largest == &member) return true;
  largest->active_bytes_ = 0;
  largest->FlushSoon();
  return false;
}

void MemtableMemory::StillHolds(Member& member, size_t bytes) {
  MutexLock lock(mu_);
  member.active_bytes_ = bytes;
}

bool MemtableMemory::IsCrowded() const {
  if (bytes() <= sizes_.limit) return false;
  MutexLock lock(mu_);
  return members_.size() > 1;
}

void MemtableMemory::Count(size_t before, size_t now) {
  bytes_.fetch_add(now - before);  // May wrap around; the sum is right.
  // A forked child does not have the parent's threads. So a lock of the cache
  // that one of them held is never released there.
  if (cache_ == nullptr || mark_.inherited()) return;
  // Round to steps, because the cache visits all its shards after each change.
  constexpr size_t kStep = size_t{1} << 20;
  // Repeat this if another call has changed the sum, so that the cache gets the
  // right value in the end.
  size_t bytes = 0;
  do {
    bytes = bytes_.load();
    const size_t beyond = bytes > sizes_.share ? bytes - sizes_.share : 0;
    cache_->SetLent((beyond + kStep / 2) / kStep * kStep);
  } while (bytes_.load() != bytes);
}

std::unique_ptr<Arena> MemtableMemory::TakeArena() {
  Arena* const kept = arena_.exchange(nullptr, std::memory_order_acq_rel);
  if (kept != nullptr) return std::unique_ptr<Arena>(kept);
  return std::make_unique<Arena>();
}

void MemtableMemory::KeepArena(std::unique_ptr<Arena> arena) {
  if (sizes_.kept == 0 || arena->start() == Arena::Start::kSmall) return;
  arena->Clear(sizes_.kept);
  std::unique_ptr<Arena> kept(
      arena_.exchange(nullptr, std::memory_order_acq_rel));
  if (kept != nullptr && kept->reserved_bytes() > arena->reserved_bytes()) {
    kept.swap(arena);
  }
  // Another thread may have kept one meanwhile.
  delete arena_.exchange(arena.release(), std::memory_order_acq_rel);
}

}  // namespace lissom
