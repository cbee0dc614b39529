// MemtableMemory counts the memory of memtables, over all databases that share
// a limit. When they use too much together, it has one of them flushed.
//
//   write path --Grown--> MemtableMemory --FlushSoon--> a database that is idle
//   memtable   --Count--> MemtableMemory --Lend-------> the block cache
//
// Active memtables may use three quarters of the limit. When they use more,
// those of one database must be sealed: the one whose bytes, times the bytes
// that all have written since its last seal, are the most. So the memory of
// idle databases goes to busy ones. The last quarter is for memtables that are
// being flushed.
//
// If the flushes fall behind, all memtables together exceed the limit
// (IsCrowded). A database that holds more than its equal share of the limit
// then flushes its memtables, and its writers wait for that. Other databases do
// not wait, so the total can reach twice the limit.
//
// What the memtables leave of the limit may stay in chunks(), but only while a
// member watches that it is used. What memtables and kept chunks take beyond
// their share is taken from the block cache.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_MEMTABLE_MEMTABLE_MEMORY_H_
#define LISSOM_DB_MEMTABLE_MEMTABLE_MEMORY_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "util/memory/block_cache.h"
#include "util/memory/chunk_pool.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {

class MemtableMemory {
 public:
  // A database whose memtables are counted here.
  class Member {
   public:
    // Has the active memtable flushed. If the database is being written to, its
    // next writer does that instead. Called with the lock of MemtableMemory
    // held, so it must not wait or call MemtableMemory.
    virtual void FlushSoon() = 0;

   protected:
    ~Member() = default;

   private:
    friend class MemtableMemory;
    size_t active_bytes_ = 0;  // As last reported; 0 after FlushSoon.
    uint64_t since_ = 0;       // The written_ before these bytes.
  };

  struct Sizes {
    size_t share = 0;  // Up to this, memtables do not reduce the cache.
    size_t limit = 0;
    size_t kept = 0;  // Chunks that are kept even if no member watches them.
    // False: a database that is alone is limited only by its own options.
    bool limits_one = false;
  };
  // `cache` may be null.
  MemtableMemory(const Sizes& sizes, std::shared_ptr<BlockCache> cache);
  ~MemtableMemory();
  MemtableMemory(const MemtableMemory&) = delete;
  MemtableMemory& operator=(const MemtableMemory&) = delete;

  Sizes sizes() const;
  void SetSizes(const Sizes& sizes);  // It begins the flushes that these need.

  void Join(Member& member);
  void Leave(Member& member);  // FlushSoon is not called after this.

  // Reports that the active memtables of `member` use `bytes`. True: the caller
  // must seal the largest, even if it is not full.
  bool Grown(Member& member, size_t bytes);
  // Reports that they still use `bytes` after a seal, or because `member` could
  // not flush after FlushSoon. FlushSoon may then be called for it again.
  void StillHolds(Member& member, size_t bytes);
  // Begins more flushes if the active memtables still use too much.
  void FlushExcess();
  // Do all memtables together exceed the limit?
  bool IsCrowded() const {
    return bytes() > crowded_at_.load(std::memory_order_relaxed);
  }
  // The limit divided by the number of members.
  size_t equal_share() const {
    return equal_share_.load(std::memory_order_relaxed);
  }

  // Reports that the memory of a memtable has changed from `before` to `now`
  // bytes.
  void Count(size_t before, size_t now);
  size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  size_t active_bytes() const;
  size_t lent_bytes() const { return lent_.load(std::memory_order_relaxed); }

  const std::shared_ptr<ChunkPool>& chunks() const { return chunks_; }
  // Lets chunks be kept. True: no other member watches them, so this one must
  // call ReleaseIdle every few seconds, until that returns false. It does so
  // when nothing is kept, unless `expects_more`.
  bool BeginWatch(const Member& member);
  bool ReleaseIdle(const Member& member, bool expects_more);

 private:
  void SetActive(Member& member, size_t bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool FlushExcessFor(const Member* caller) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Member* NextToFlush() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void PublishLimits() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Balance() ABSL_LOCKS_EXCLUDED(mu_);

  const OpenMark mark_;
  const std::shared_ptr<BlockCache> cache_;
  const std::shared_ptr<ChunkPool> chunks_;
  std::atomic<size_t> bytes_{0};
  std::atomic<size_t> lent_{0};
  std::atomic<size_t> balances_{0};  // Calls of Balance that are not served.
  // PublishLimits derives these four for those who do not hold mu_.
  std::atomic<size_t> share_{0};
  std::atomic<size_t> crowded_at_{0};
  std::atomic<size_t> equal_share_{0};
  std::atomic<size_t> max_with_kept_{0};

  mutable Mutex mu_;  // Taken after a database's, and before an executor's.
  Sizes sizes_ ABSL_GUARDED_BY(mu_);
  std::vector<Member*> members_ ABSL_GUARDED_BY(mu_);
  const Member* watcher_ ABSL_GUARDED_BY(mu_) = nullptr;
  size_t active_bytes_ ABSL_GUARDED_BY(mu_) = 0;  // Of all members.
  uint64_t written_ ABSL_GUARDED_BY(mu_) = 0;     // All their growth.
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_MEMTABLE_MEMORY_H_
