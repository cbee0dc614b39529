// Arena allocates the memory of one memtable. All of it is freed together with
// the arena. Allocate returns a Ref of 32 bits instead of a pointer, so links
// between objects in the arena take half the space.
//
// The memory consists of chunks of anonymous memory, which are filled from
// front to back. A Ref is
//
//   chunk number (12 bits) | offset in the chunk in units of 8 bytes (20 bits)
//
// So a normal chunk has at most 8 MiB. Only the start of an allocation needs a
// Ref, so a large allocation can have a chunk of its own, of any size. The
// first chunk has 16 KiB, and chunks grow with the arena, so a small arena
// stays small. Chunks of 2 MiB and more are aligned for huge pages.
//
// Chunks come from a ChunkPool. One that was used before takes its whole size
// at once, so a new chunk is only a small part of the arena.
//
// A mapping takes at least a page. So an arena that may stay tiny begins with
// short chunks from the heap instead (kSmall).
//
// Invariant: allocated memory never moves.
// Threads: one thread at a time allocates. Another thread may call Resolve if
//   it got the Ref through an acquire that pairs with a release of the
//   allocating thread. Any thread may read the byte counts.
#ifndef LISSOM_UTIL_MEMORY_ARENA_H_
#define LISSOM_UTIL_MEMORY_ARENA_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace lissom {

class ChunkPool;

// The padding keeps what writers change out of the cache lines of readers.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
class Arena {
 public:
  using Ref = uint32_t;
  static constexpr Ref kNull = 0;  // Allocate never returns it.

  enum class Start : uint8_t { kMapped, kSmall };
  // Without a pool all chunks are fresh. Throws std::bad_alloc.
  explicit Arena(Start start = Start::kMapped, ChunkPool* pool = nullptr);
  ~Arena();
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  // Returns memory for `bytes` bytes. Their content is unspecified. Requires:
  // bytes > 0, and `alignment` is a power of two from 8 to 64.
  // Throws std::bad_alloc if there is no memory, or if 4096 chunks are not
  // enough. The content of the arena is then unchanged.
  Ref Allocate(size_t bytes, size_t alignment = kUnit);

  // Reserves memory for the next calls of Allocate: they do not throw as long
  // as they need at most `bytes` together, padding included. Requires: bytes <=
  // kLargeBytes.
  void Reserve(size_t bytes);

  // Returns the address of `ref`. Requires: Allocate returned it.
  char* Resolve(Ref ref) const {
    return chunks()[ref >> kOffsetBits] + (ref & kOffsetMask) * kUnit;
  }

  // Returns the Ref of a place inside an allocation. Requires: `offset` is a
  // multiple of 8, and the allocation has at most kLargeBytes.
  static Ref Inside(Ref allocation, size_t offset) {
    return allocation + static_cast<uint32_t>(offset / kUnit);
  }

  // The bytes that were allocated, with padding and the arena's own tables. The
  // arena uses this much memory once every allocation was written to. Unused
  // ends of mapped chunks, and of the current one, do not count.
  size_t used_bytes() const {
    return used_bytes_.load(std::memory_order_relaxed);
  }
  // The bytes that are mapped: at least used_bytes(), and usually less than
  // twice that.
  size_t reserved_bytes() const {
    return reserved_bytes_.load(std::memory_order_relaxed);
  }

  // A larger allocation gets a chunk of its own if the current chunk has no
  // room.
  static constexpr size_t kLargeBytes = size_t{4} << 20;
  // All allocations begin at a multiple of this.
  static constexpr size_t kUnit = 8;

 private:
  static constexpr int kOffsetBits = 20;
  static constexpr uint32_t kOffsetMask = (1u << kOffsetBits) - 1;
  static constexpr size_t kMaxChunks = size_t{1} << (32 - kOffsetBits);
  static constexpr size_t kMaxChunkBytes = kUnit << kOffsetBits;
  static constexpr size_t kMinChunkBytes = size_t{16} << 10;
  static constexpr size_t kMaxHeapChunks = 16;

  char** chunks() const { return chunks_.load(std::memory_order_acquire); }
  void MapTables();
  Ref AllocateLarge(size_t bytes);
  void AddChunk(size_t at_least);
  uint32_t NextChunk(size_t at_least, size_t* size);
  uint32_t MapChunk(size_t bytes);
  size_t ChunkBytesFor(size_t at_least);
  static Ref MakeRef(uint32_t chunk, size_t offset) {
    return chunk << kOffsetBits | static_cast<uint32_t>(offset / kUnit);
  }

  // The address and the size of each chunk. chunks_[i] is written before any
  // Ref into chunk i exists. Only the allocating thread uses sizes_. Both
  // tables are mapped, so a small arena touches only one page of each. Until
  // then chunks_ points to heap_chunks_. Release in MapTables, acquire in
  // Resolve: a reader that sees the new table sees what was copied into it.
  std::atomic<char**> chunks_;
  size_t* sizes_ = nullptr;
  ChunkPool* const pool_;
  std::array<char*, kMaxHeapChunks> heap_chunks_ = {};  // The first chunks.
  // Allocate writes the members from here on. They are in another cache line
  // than chunks_, which every Resolve reads.
  alignas(64) uint32_t chunk_count_ = 0;
  uint32_t heap_chunk_count_ = 0;
  bool is_early_ = false;  // As in ChunkPool::TryBeginEarly.
  uint32_t current_ = 0;   // The chunk that is being filled.
  size_t current_used_ = 0;
  size_t current_size_ = 0;
  // Written by the allocating thread, read by any thread. Relaxed, because they
  // order no other data.
  std::atomic<size_t> used_bytes_{0};
  std::atomic<size_t> reserved_bytes_{0};
};

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_ARENA_H_
