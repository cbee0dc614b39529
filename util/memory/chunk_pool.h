// ChunkPool maps the chunks of arenas, and keeps those of destroyed arenas for
// the next ones. The first access to a huge page takes a fifth of a
// millisecond, and 6 ms in some virtual machines. A kept chunk avoids this.
//
// Invariant: while it keeps chunks, it unmaps at least as many bytes as it
//   maps, except for its last huge page. So it raises the peak of the memory
//   that the arenas need by at most that page.
// Threads: thread-safe. No other lock is taken under its own. A forked child
//   neither gets nor leaves kept chunks.
#ifndef LISSOM_UTIL_MEMORY_CHUNK_POOL_H_
#define LISSOM_UTIL_MEMORY_CHUNK_POOL_H_

#include <array>
#include <atomic>
#include <cstddef>

#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {

class ChunkPool {
 public:
  // Chunks are kept if their size is a power of two in this range.
  static constexpr size_t kMinBytes = size_t{16} << 10;
  static constexpr size_t kMaxBytes = size_t{8} << 20;

  explicit ChunkPool(size_t max_kept = 0) : max_kept_(max_kept) {}
  ~ChunkPool() { SetMaxKept(0); }
  ChunkPool(const ChunkPool&) = delete;
  ChunkPool& operator=(const ChunkPool&) = delete;

  // Returns memory with any content, or throws std::bad_alloc. From
  // kHugePageBytes on it has huge pages, and `bytes` must be a multiple of
  // kMaxPageBytes.
  char* Take(size_t bytes);
  void GiveBack(char* chunk, size_t bytes);
  // Returns kHugePageBytes of kept memory, or null. The caller unmaps them.
  char* TakeHugePage();
  // Is there room for a huge page, although none is kept? Then a background
  // thread should call PrepareHugePage, which does the slow first access.
  bool LacksHugePage();
  void PrepareHugePage();

  size_t kept_bytes() const { return kept_.load(std::memory_order_relaxed); }
  void SetMaxKept(size_t bytes);
  // Call this every few seconds. It unmaps what was kept since the last call,
  // unless arenas will soon need it at their current rate.
  void ReleaseIdle();

  // The unused end of an arena's last huge page takes memory, too. So only this
  // many arenas at a time may use huge pages while they are still small.
  void set_max_early(size_t arenas) {
    max_early_.store(arenas, std::memory_order_relaxed);
  }
  bool TryBeginEarly();
  void EndEarly() { early_.fetch_sub(1, std::memory_order_relaxed); }

 private:
  static constexpr size_t kSizes = 10;
  static_assert(kMinBytes << (kSizes - 1) == kMaxBytes);
  struct Chunk {
    Chunk* next;
  };

  bool MayKeep(size_t bytes) const;
  bool HasRoomFor(size_t bytes) const {
    return kept_bytes() + bytes <= max_kept_.load(std::memory_order_relaxed);
  }
  void Push(char* chunk, size_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  char* Pop(size_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);  // Or null.
  void Release(size_t bytes) ABSL_LOCKS_EXCLUDED(mu_);

  const OpenMark mark_;
  // Relaxed: these four are only counts and limits.
  std::atomic<size_t> kept_{0};  // Written under mu_.
  std::atomic<size_t> max_kept_;
  std::atomic<size_t> early_{0};
  std::atomic<size_t> max_early_{4};
  Mutex mu_;
  std::array<Chunk*, kSizes> lists_ ABSL_GUARDED_BY(mu_) = {};
  // Both since the last ReleaseIdle.
  size_t min_kept_ ABSL_GUARDED_BY(mu_) = 0;
  size_t taken_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_CHUNK_POOL_H_
