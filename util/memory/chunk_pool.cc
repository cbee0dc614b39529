#include "util/memory/chunk_pool.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>
#include <utility>

#include "util/check.h"
#include "util/excess.h"
#include "util/memory/mapping.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

size_t ListOfChunk(size_t bytes) {
  return static_cast<size_t>(std::countr_zero(bytes / ChunkPool::kMinBytes));
}

}  // namespace

bool ChunkPool::MayKeep(size_t bytes) const {
  return std::has_single_bit(bytes) && bytes >= kMinBytes &&
         bytes <= kMaxBytes && !mark_.inherited();
}

void ChunkPool::Push(char* chunk, size_t bytes) {
  Chunk*& list = lists_[ListOfChunk(bytes)];
  list = ::new (chunk) Chunk{list};
  kept_.store(kept_bytes() + bytes, std::memory_order_relaxed);
}

char* ChunkPool::Pop(size_t bytes) {
  Chunk*& list = lists_[ListOfChunk(bytes)];
  if (list == nullptr) return nullptr;
  kept_.store(kept_bytes() - bytes, std::memory_order_relaxed);
  min_kept_ = std::min(min_kept_, kept_bytes());
  return reinterpret_cast<char*>(std::exchange(list, list->next));
}

char* ChunkPool::Take(size_t bytes) {
  if (MayKeep(bytes)) {
    MutexLock lock(mu_);
    taken_ += bytes;
    if (char* const kept = Pop(bytes)) return kept;
  }
  Release(std::min(bytes, Excess(kept_bytes(), kHugePageBytes)));
  return MapOrAllocate(bytes);
}

void ChunkPool::GiveBack(char* chunk, size_t bytes) {
  // Only a mapping can be divided, and unmapped in parts.
  if (MayKeep(bytes) && HasRoomFor(bytes) && IsMapped(chunk)) {
    // Overwrite the memory, so that tests notice if it is still used.
    if constexpr (kChecksOn) std::memset(chunk, 0xdb, bytes);
    MutexLock lock(mu_);
    if (HasRoomFor(bytes)) return Push(chunk, bytes);
  }
  UnmapOrFree(chunk, bytes);
}

char* ChunkPool::TakeHugePage() {
  if (kept_bytes() < kHugePageBytes || mark_.inherited()) return nullptr;
  MutexLock lock(mu_);
  for (size_t bytes = kHugePageBytes; bytes <= kMaxBytes; bytes *= 2) {
    char* const chunk = Pop(bytes);
    if (chunk == nullptr) continue;
    for (size_t part = kHugePageBytes; part < bytes; part *= 2) {
      Push(chunk + part, part);
    }
    return chunk;
  }
  return nullptr;
}

bool ChunkPool::LacksHugePage() {
  if (!MayKeep(kHugePageBytes) || !HasRoomFor(kHugePageBytes)) return false;
  MutexLock lock(mu_);
  return std::all_of(lists_.begin() + ListOfChunk(kHugePageBytes), lists_.end(),
                     [](const Chunk* list) { return list == nullptr; });
}

void ChunkPool::PrepareHugePage() {
  if (!LacksHugePage()) return;
  if (char* const page = MapTouchedHugePage()) GiveBack(page, kHugePageBytes);
  LISSOM_SYNC_POINT("ChunkPool:Prepared");
}

// Unmaps at least `bytes`, or all. It takes the largest chunk that is no larger
// than needed, or else the smallest one.
void ChunkPool::Release(size_t bytes) {
  while (bytes != 0 && kept_bytes() != 0 && !mark_.inherited()) {
    size_t size = 0;
    char* chunk = nullptr;
    {
      MutexLock lock(mu_);
      for (size_t i = 0; i < kSizes; ++i) {
        if (lists_[i] != nullptr && (size == 0 || kMinBytes << i <= bytes)) {
          size = kMinBytes << i;
        }
      }
      if (size == 0) return;
      chunk = Pop(size);
    }
    UnmapOrFree(chunk, size);
    bytes = Excess(bytes, size);
  }
}

void ChunkPool::SetMaxKept(size_t bytes) {
  if (mark_.inherited()) return;
  {
    MutexLock lock(mu_);  // A GiveBack has either ended, or will see this.
    max_kept_.store(bytes, std::memory_order_relaxed);
  }
  Release(Excess(kept_bytes(), bytes));
}

void ChunkPool::ReleaseIdle() {
  constexpr size_t kCallsAhead = 16;
  size_t idle = 0;
  {
    MutexLock lock(mu_);
    idle = Excess(std::exchange(min_kept_, kept_bytes()),
                  kCallsAhead * std::exchange(taken_, 0));
  }
  Release(idle);
}

bool ChunkPool::TryBeginEarly() {
  if (early_.fetch_add(1, std::memory_order_relaxed) <
      max_early_.load(std::memory_order_relaxed)) {
    return true;
  }
  EndEarly();
  return false;
}

}  // namespace lissom
