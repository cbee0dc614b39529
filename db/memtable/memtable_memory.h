// MemtableMemory counts the memory of memtables, over all databases that share
// a budget. When they use too much together, it has one of them flushed.
//
//   write path --Grown--> MemtableMemory --FlushSoon--> a database that is idle
//   memtable   --Count--> MemtableMemory --SetLent----> the block cache
//
// Active memtables may use three quarters of the limit. When they use more, the
// largest one must be sealed. If it belongs to the caller of Grown, the caller
// seals it; otherwise FlushSoon is called for its database. The last quarter is
// for memtables that are being flushed. When all memtables together exceed the
// limit (IsCrowded), writers wait for a flush of their own database. If only
// one database uses the budget, only its own options limit it.
//
// What memtables use beyond their share is taken from the block cache.
//
// It also keeps the memory of one destroyed memtable for the next one, because
// writers waited longest for the first access to fresh memory. The memory of
// one is enough: while one memtable is filled, another is flushed. Only the
// default column family uses it; the memtables of the others begin small.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_MEMTABLE_MEMTABLE_MEMORY_H_
#define LISSOM_DB_MEMTABLE_MEMTABLE_MEMORY_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "util/memory/arena.h"
#include "util/memory/block_cache.h"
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
  };

  struct Sizes {
    size_t share = 0;  // Up to this, memtables do not reduce the cache.
    size_t limit = 0;
    size_t kept = 0;  // Bytes that are kept of a destroyed memtable.
  };
  // `cache` may be null.
  MemtableMemory(const Sizes& sizes, std::shared_ptr<BlockCache> cache)
      : sizes_(sizes), cache_(std::move(cache)) {}
  ~MemtableMemory();
  MemtableMemory(const MemtableMemory&) = delete;
  MemtableMemory& operator=(const MemtableMemory&) = delete;

  void Join(Member& member);
  void Leave(Member& member);  // FlushSoon is not called after this.

  // Reports that the active memtable of `member` uses `bytes`. True: the caller
  // must seal it, even if it is not full.
  bool Grown(Member& member, size_t bytes);
  // Reports that `member` could not flush after FlushSoon, and still uses
  // `bytes`. FlushSoon may then be called for it again.
  void StillHolds(Member& member, size_t bytes);
  // Do memtables use so much memory that writers must wait for a flush?
  bool IsCrowded() const;

  // Reports that the memory of a memtable has changed from `before` to `now`
  // bytes.
  void Count(size_t before, size_t now);
  size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

  std::unique_ptr<Arena> TakeArena();  // Throws std::bad_alloc.
  // Keeps the arena for TakeArena, unless it began small or a larger one is
  // kept already.
  void KeepArena(std::unique_ptr<Arena> arena);

 private:
  const OpenMark mark_;
  const Sizes sizes_;
  const std::shared_ptr<BlockCache> cache_;
  std::atomic<size_t> bytes_{0};
  std::atomic<Arena*> arena_{nullptr};  // Owned.
  mutable Mutex mu_;                    // Taken before an executor's lock.
  std::vector<Member*> members_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_MEMTABLE_MEMORY_H_
