#include "util/memory/arena.h"

#include <algorithm>
#include <bit>
#include <new>

#include "absl/base/attributes.h"
#include "util/check.h"
#include "util/memory/chunk_pool.h"
#include "util/memory/mapping.h"

namespace lissom {
namespace {

// The unit in which mapped memory is counted, whatever the size of a page. So a
// memtable holds the same entries on every machine. Larger pages do no harm:
// each chunk is a whole mapping, and the system rounds its length up.
constexpr size_t kPageBytes = 4096;
constexpr std::align_val_t kHeapChunkAlignment{64};
size_t RoundUp(size_t bytes, size_t to) { return (bytes + to - 1) & ~(to - 1); }

}  // namespace

Arena::Arena(Start start, ChunkPool* pool) : pool_(pool) {
  chunks_.store(heap_chunks_.data(), std::memory_order_relaxed);
  if (start == Start::kMapped) MapTables();
}

Arena::~Arena() {
  for (uint32_t i = 0; i < heap_chunk_count_; ++i) {
    ::operator delete(heap_chunks_[i], kHeapChunkAlignment);
  }
  if (sizes_ == nullptr) return;
  for (uint32_t i = heap_chunk_count_; i < chunk_count_; ++i) {
    pool_ == nullptr ? UnmapOrFree(chunks()[i], sizes_[i])
                     : pool_->GiveBack(chunks()[i], sizes_[i]);
  }
  if (is_early_ && pool_ != nullptr) pool_->EndEarly();
  UnmapOrFree(chunks(), kMaxChunks * (sizeof(char*) + sizeof(size_t)));
}

void Arena::MapTables() {
  // Both tables are in one mapping. Only the pages that are touched take
  // memory.
  char* const tables =
      MapOrAllocate(kMaxChunks * (sizeof(char*) + sizeof(size_t)));
  char** const addresses = reinterpret_cast<char**>(tables);
  std::copy_n(heap_chunks_.begin(), heap_chunk_count_, addresses);
  chunks_.store(addresses, std::memory_order_release);
  sizes_ = reinterpret_cast<size_t*>(tables + kMaxChunks * sizeof(char*));
  used_bytes_.store(used_bytes() + 2 * kPageBytes, std::memory_order_relaxed);
  reserved_bytes_.store(reserved_bytes() + 2 * kPageBytes,
                        std::memory_order_relaxed);
}

Arena::Ref Arena::Allocate(size_t bytes, size_t alignment) {
  LISSOM_DCHECK(bytes > 0);
  LISSOM_DCHECK(alignment >= kUnit &&
                alignment <= static_cast<size_t>(kHeapChunkAlignment));
  // Not inline, so that the usual call need not save any register.
  const auto in_new_chunk = [](Arena& arena, size_t size, size_t unit)
                                ABSL_ATTRIBUTE_NOINLINE {
                                  if (size > kLargeBytes)
                                    return arena.AllocateLarge(size);
                                  arena.AddChunk(RoundUp(size, kUnit) + unit);
                                  return arena.Allocate(size, unit);
                                };
  const size_t at = RoundUp(current_used_, alignment);
  if (at > current_size_ || bytes > current_size_ - at) {
    return in_new_chunk(*this, bytes, alignment);
  }
  // The size of a chunk is a multiple of the unit, so the rounded end is
  // inside.
  const size_t end = RoundUp(at + bytes, kUnit);
  used_bytes_.store(used_bytes() + (end - current_used_),
                    std::memory_order_relaxed);
  current_used_ = end;
  return MakeRef(current_, at);
}

void Arena::Reserve(size_t bytes) {
  LISSOM_DCHECK(bytes <= kLargeBytes);
  if (current_size_ - current_used_ < bytes) AddChunk(bytes);
}

// Does not use the current chunk: smaller allocations may still fit there.
Arena::Ref Arena::AllocateLarge(size_t bytes) {
  if (chunk_count_ == 0) AddChunk(kUnit);  // Ref 0 is kNull: skip it.
  const uint32_t chunk = MapChunk(bytes);
  used_bytes_.store(used_bytes() + RoundUp(bytes, kPageBytes),
                    std::memory_order_relaxed);
  return MakeRef(chunk, 0);
}

void Arena::AddChunk(size_t at_least) {
  const size_t lost =
      current_ < heap_chunk_count_ ? current_size_ - current_used_ : 0;
  size_t size = 0;
  current_ = NextChunk(at_least, &size);
  current_size_ = std::min(size, kMaxChunkBytes);
  current_used_ = current_ == 0 ? kUnit : 0;  // Ref 0 is kNull.
  used_bytes_.store(used_bytes() + lost, std::memory_order_relaxed);
}

// Returns the number of an unused chunk, and sets *size.
uint32_t Arena::NextChunk(size_t at_least, size_t* size) {
  if (sizes_ == nullptr && chunk_count_ < kMaxHeapChunks &&
      at_least <= 2 * kMinChunkBytes) {
    // The unused end of such a chunk takes memory, too. So these chunks grow
    // slowly, and further allocations of the same size fill them.
    constexpr size_t kMinHeapChunkBytes = 512;
    const size_t piece = RoundUp(std::max(at_least, kUnit), kUnit);
    const size_t wanted = std::max(reserved_bytes() / 3, kMinHeapChunkBytes);
    *size = (wanted + piece - 1) / piece * piece + kUnit;
    heap_chunks_[chunk_count_] =
        static_cast<char*>(::operator new(*size, kHeapChunkAlignment));
    reserved_bytes_.store(reserved_bytes() + *size, std::memory_order_relaxed);
    ++heap_chunk_count_;
    return chunk_count_++;
  }
  const uint32_t chunk = MapChunk(ChunkBytesFor(at_least));
  *size = sizes_[chunk];
  return chunk;
}

size_t Arena::ChunkBytesFor(size_t at_least) {
  const size_t reserved = reserved_bytes();
  size_t bytes =
      std::max(std::min(reserved / 8, kHugePageBytes), reserved / 64);
  // Huge pages make searches faster.
  if (reserved >= kHugePageBytes && bytes < kHugePageBytes) {
    is_early_ = is_early_ || pool_ == nullptr || pool_->TryBeginEarly();
    if (is_early_) bytes = kHugePageBytes;
  }
  // The end of a chunk is lost if the next allocation does not fit there.
  bytes = std::max(bytes, std::min(32 * at_least, reserved / 2));
  bytes = std::clamp(std::bit_floor(bytes), kMinChunkBytes, kMaxChunkBytes);
  return at_least > bytes / 4 && bytes < kMaxChunkBytes ? at_least + kUnit
                                                        : bytes;
}

uint32_t Arena::MapChunk(size_t bytes) {
  if (chunk_count_ == kMaxChunks) throw std::bad_alloc();
  const bool huge = bytes >= kHugePageBytes;
  // The size of a large chunk is not rounded up to huge pages, because that
  // would waste memory. But it is a multiple of the largest page size, because
  // MapHuge unmaps the memory behind it.
  const size_t size = RoundUp(bytes, huge ? kMaxPageBytes : kPageBytes);
  if (size < bytes) throw std::bad_alloc();
  if (sizes_ == nullptr) MapTables();
  chunks()[chunk_count_] =
      pool_ == nullptr ? MapOrAllocate(size) : pool_->Take(size);
  sizes_[chunk_count_] = size;
  reserved_bytes_.store(reserved_bytes() + size, std::memory_order_relaxed);
  return chunk_count_++;
}

}  // namespace lissom
