// BlockCache keeps blocks of files in memory that are likely to be read again,
// up to a limit in bytes. Users cannot replace it by a cache of their own.
//
// A hit takes no lock and writes no memory that other threads read, except for
// the first few hits of a block. A hash table of tagged pointers leads to the
// block: a lookup reads at most two cache lines of it, which are neighbours. If
// the block is evicted meanwhile, an epoch (util/threads/epoch.h) keeps it
// alive. A miss has to read a file anyway, and takes a lock to insert the
// block.
//
// With BlockSlots a hit needs no search. An index has one slot for each block
// that it names. The first hit of a block stores a pointer to it in the slot,
// under the lock. Eviction clears the slot before it retires the block.
//
// Eviction: the S3-FIFO policy (Yang et al., "FIFO queues are all you need for
//   cache eviction", SOSP 2023). New blocks enter a small queue, which has a
//   tenth of the bytes. At its end, blocks that were hit move on to the main
//   queue, and the others are evicted. The cache remembers evicted blocks for a
//   while: if one of them is inserted again, it goes to the main queue at once.
//   So a scan, which reads each block once, does not change the main queue. In
//   the main queue each hit gives a block another round, up to three.
// Admission: to keep a block costs about a microsecond, mostly in waits for
//   memory. So while most blocks leave the small queue without a hit, a full
//   cache admits most blocks only at their second miss. The first miss is
//   remembered like an eviction. When most blocks are hit again, it admits all
//   of them.
// Freeing: evicted blocks are collected without a lock, and retired in batches.
//   Each batch costs a write to the epoch slot of every thread, so a batch has
//   32 KiB for each thread, up to 1/64 of the capacity, but at least 256 KiB.
//   All shards fill the same batch, because a batch for each shard would keep
//   many times as much memory waiting.
// Slow readers: while a thread stays inside an EpochGuard, for this cache or
//   anything else, evicted blocks are not freed. If they take an eighth of the
//   capacity, new blocks are not kept, so that no more need to be evicted.
// Holes: when block sizes change, a few old blocks can keep many slabs mapped.
//   So holes in slabs beyond 25% of the capacity count as used. Beyond 50%,
//   hits give no more rounds, so that old blocks are read again into few slabs.
// Charge: the bytes of a block and its share of the hash table. A full cache
//   never makes a read fail: a block that does not fit, or for which there is
//   no memory, is just not kept.
// Shards: the hash of the key selects a shard. Each shard has its own lock,
//   queues and hash table, and an equal share of the bytes.
// Threads: thread-safe.
#ifndef LISSOM_UTIL_MEMORY_BLOCK_CACHE_H_
#define LISSOM_UTIL_MEMORY_BLOCK_CACHE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "util/memory/block_memory.h"
#include "util/memory/prefetch.h"
#include "util/threads/epoch.h"
#include "util/threads/mutex.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// Identifies a block. `file` is a number from BlockCache::NewFileKey. Each
// table has its own, keeps it when it is opened again, and no other file gets
// it while the process runs. `offset` is the position of the block in the file.
struct BlockKey {
  uint64_t file = 0;
  uint64_t offset = 0;
  friend bool operator==(const BlockKey&, const BlockKey&) = default;
};

class CachedBlock;

// An array of pointers to cached blocks, with a slot for each block that an
// index names. Only the cache writes to it. A cached block whose pointer is in
// a slot holds a reference to the array, so the index may be destroyed first.
class BlockSlots final : public RefCounted {
 public:
  // Returns null if there is no memory. `memory` may be null.
  static Ref<BlockSlots> Create(size_t count, BlockMemory* memory = nullptr);
  static void operator delete(BlockSlots* slots, std::destroying_delete_t);

  size_t charge() const;
  // Prefetch a slot, the block that it points to, or only the first members of
  // that block, into the processor's caches.
  void FetchAhead(size_t slot) const {
    PrefetchLine(this, kObjectSize + slot * sizeof(Slot));
  }
  void FetchBlock(size_t slot) const;
  void FetchMembers(size_t slot) const;
  // The address of the block, or null. It is only for prefetches: the block may
  // be destroyed at any time. Relaxed, because the block is not read.
  const void* AddressIn(size_t slot) const {
    return at(slot).load(std::memory_order_relaxed);
  }

 private:
  friend class BlockCache;
  // Read with acquire, which pairs with the cache's release: the block is
  // complete.
  using Slot = std::atomic<const CachedBlock*>;
  // The slots follow the object. So a reader that knows where the object is
  // finds a slot without reading the object. They begin at a cache line.
  static constexpr size_t kObjectSize = 64;

  BlockSlots(size_t count, bool pooled);
  Slot& at(size_t slot) const {
    char* const object = reinterpret_cast<char*>(const_cast<BlockSlots*>(this));
    return reinterpret_cast<Slot*>(object + kObjectSize)[slot];
  }

  const size_t count_;
  const bool pooled_;  // It is in a BlockMemory.
};

// Base class of everything that a cache holds. It is reference-counted and
// knows its size in memory.
class CachedBlock : public RefCounted {
 public:
  // The bytes of memory that it takes, including the object itself. Constant.
  virtual size_t charge() const = 0;

  // How often the block may still be replaced by one of a new table without
  // being read (table/hot_blocks.h). Requires: it has left the cache.
  static constexpr uint8_t kMaxRenewals = 4;
  uint8_t renewals() const {
    return uses_.load(std::memory_order_relaxed) != 0 ? kMaxRenewals
                                                      : renewals_;
  }

  // Says which block this is. The cache sets the key of a block that it takes.
  // Requires for set_key: no other thread has the block, and no cache gets it.
  const BlockKey& key() const { return key_; }
  void set_key(const BlockKey& key) { key_ = key; }

  // Prefetches what a reader of the block needs next: the counter of its
  // references, and the data, which is usually in the lines after that one.
  // Nothing is read, so the block may have been destroyed.
  static void FetchAhead(const void* block) {
    PrefetchLines(block, 7 * kCacheLine);
  }
  // Prefetches only the line with the first members of the derived class.
  static void FetchMembers(const void* block) {
    PrefetchLine(block, kCacheLine);
  }

 private:
  friend class BlockCache;

  // These fields belong to the cache. key_ is written once, before other
  // threads can see the block. The lock of the shard guards the queue of the
  // block, its neighbours there, its renewals, and the slot that points to it.
  mutable uint32_t home_slot_ = 0;  // Index in home_.
  mutable BlockKey key_;
  mutable const CachedBlock* newer_ = nullptr;
  mutable const CachedBlock* older_ = nullptr;
  mutable Ref<BlockSlots> home_ = nullptr;
  mutable uint8_t queue_ = 0;  // Which one of its shard it is in.
  mutable uint8_t renewals_ = 0;
  // Relaxed: only a hint. Each hit reads this. Therefore it is behind the first
  // cache line, together with the first members of the derived class.
  alignas(8) mutable std::atomic<uint8_t> uses_{0};
};

inline void BlockSlots::FetchMembers(size_t slot) const {
  if (const void* block = AddressIn(slot)) CachedBlock::FetchMembers(block);
}

class BlockCache final {
 public:
  using Key = BlockKey;

  // Where a new block starts. Indexes and filters (kIndex) serve many reads
  // each, so they go to the main queue at once.
  enum class Rank { kData, kIndex };

  explicit BlockCache(size_t capacity_bytes);
  ~BlockCache();
  BlockCache(const BlockCache&) = delete;
  BlockCache& operator=(const BlockCache&) = delete;

  // Returns the block, or null if it is not in the cache. Requires: the caller
  // is inside an EpochGuard. The block may be used until the guard ends, or
  // longer if the caller takes a Ref to it before that.
  const CachedBlock* Find(const Key& key);
  // The same, but looks first at the slot of the block. `slots` may be null.
  const CachedBlock* Find(const Key& key, const Ref<BlockSlots>& slots,
                          uint32_t slot);
  // The same, but looks only at the slot, and prefetches nothing. If this
  // returns null, the block may still be in the cache. Requires: no other cache
  // uses `slots`.
  const CachedBlock* FindInSlot(const Ref<BlockSlots>& slots, uint32_t slot) {
    if (!slots) return nullptr;
    const CachedBlock* block = slots->at(slot).load(std::memory_order_acquire);
    return block == nullptr ? nullptr : Hit(block);
  }
  // Like Find(key), but it does not keep the block in the cache any longer.
  const CachedBlock* Peek(const Key& key) const;

  // Should a reader insert this data block, which it has just missed? If not,
  // the cache remembers the miss. Takes no lock.
  bool Admits(const Key& key);

  // Adds `block` to the cache if it fits, and evicts other blocks for it.
  // Returns `block`. If the cache has a block for `key` already, because two
  // readers missed it at the same time, returns that one and does not add
  // `block`. Requires: `block` was never inserted into a cache.
  Ref<const CachedBlock> Insert(const Key& key, Ref<const CachedBlock> block,
                                Rank rank = Rank::kData);

  // Adds `block` only if no other block has to be evicted for it. Returns
  // whether it was added. Requires: as for Insert.
  bool InsertIfRoom(const Key& key, const CachedBlock& block,
                    Rank rank = Rank::kData);

  // Stores a pointer to the block in its slot, if the block is in the cache.
  // The first hit would do the same. `slots` may be null.
  void Link(const Key& key, const Ref<BlockSlots>& slots, uint32_t slot);

  // Says that the block replaces one that was often read. It goes to the main
  // queue and has at least these renewals. It need not be in the cache.
  void Renew(const Key& key, uint8_t renewals);

  // Removes a block that will not be read again. Returns it, or null if it was
  // not in the cache. Reclaim frees the memory: call it after the last Erase.
  Ref<const CachedBlock> Erase(const Key& key);

  // Call this when the owner of `slots` is destroyed. The blocks stay in the
  // cache and can be found by a search, but no longer keep `slots` in memory.
  // Requires: no other thread uses `slots`.
  void Release(const BlockSlots& slots);

  // Frees evicted and erased blocks that no reader uses any more. Insert also
  // does this from time to time.
  void Reclaim();

  uint64_t NewFileKey();  // 1, 2, 3, ...

  // Blocks for this cache should be allocated here.
  BlockMemory& memory() const { return *memory_; }

  // Reserves a part of the capacity for other memory than blocks, or releases
  // it. The blocks always keep at least an eighth of the capacity. A table also
  // says how large its index and filter may be.
  void Reserve(size_t bytes, size_t index_bytes = 0);
  void Release(size_t bytes, size_t index_bytes = 0);
  size_t reserved() const { return reserved_.load(std::memory_order_relaxed); }
  // The number of databases that reserve memory here.
  void AddSharer() { sharers_.fetch_add(1, std::memory_order_relaxed); }
  void RemoveSharer() { sharers_.fetch_sub(1, std::memory_order_relaxed); }
  size_t sharers() const { return sharers_.load(std::memory_order_relaxed); }
  // Like Reserve, for memtables: their part changes from `before` to `now`.
  void Lend(size_t before, size_t now) {
    if (before == now) return;
    lent_ += now - before;  // May wrap around; the sum is right.
    SetRoom();
  }
  size_t lent() const { return lent_; }

  // Has it ever been too small for the blocks that were read?
  bool has_evicted() const {
    return has_evicted_.load(std::memory_order_relaxed);
  }
  size_t capacity() const { return capacity_.load(std::memory_order_relaxed); }
  void SetCapacity(size_t bytes);  // It frees the blocks that no longer fit.
  // From now on indexes and filters do not count for the capacity, and are not
  // evicted. That holds for as many as tables have announced (Reserve), up to
  // `max_bytes`.
  void KeepIndexesBeside(size_t max_bytes);
  size_t max_index_bytes() const { return max_index_bytes_; }
  // Says that a file is gone whose blocks were not erased, and what it had
  // announced. When there are many, their indexes leave the room beside the
  // cache. May throw std::bad_alloc.
  void ForgetIndexes(uint64_t file, size_t index_bytes);
  // The present blocks no longer count, and stay until they are erased. None of
  // them is written to. Only the first call has an effect.
  void KeepPresentBlocks();
  size_t usage() const;  // Bytes charged.
  uint64_t evictions() const {
    return evictions_.load(std::memory_order_relaxed);
  }

  // Charged for each block in addition to its own bytes.
  static constexpr size_t kOverhead = 40;

 private:
  class Table;
  class Queue;
  class Shard;
  class Batch;

  static constexpr uint8_t kMaxUses = 3;
  // Many shards keep the hash table of each shard small: a miss may have to
  // wait until the table has doubled. This matters more than waiting for the
  // locks.
  static constexpr size_t kMaxShards = 64;
  // A small cache has fewer shards, so that a block still fits into one.
  static constexpr size_t kMinShardBytes = size_t{8} << 20;

  Shard& ShardOf(uint64_t hash) const;
  size_t Room() const;  // For blocks: the capacity without what is reserved.
  size_t IndexRoom() const;
  void SetRoom();
  void KeepEmptyMemory();
  const CachedBlock* Hit(const CachedBlock* block) {
    const uint8_t uses = block->uses_.load(std::memory_order_relaxed);
    if (uses < kMaxUses) {
      block->uses_.store(uses + 1, std::memory_order_relaxed);
    }
    return block;
  }
  void RetireEvicted(const CachedBlock* chain);
  void RetireBatch();  // Also frees earlier batches that have no reader.
  bool TooMuchWaits();

  std::atomic<size_t> capacity_;
  const Ref<BlockMemory> memory_ = MakeRef<BlockMemory>(capacity());
  std::atomic<bool> has_evicted_{false};  // Relaxed: only a hint.
  size_t shard_count_;                    // A power of two.
  // SetRoom follows each change of these five, and of the capacity.
  std::atomic<size_t> reserved_{0};
  std::atomic<size_t> lent_{0};
  std::atomic<size_t> charged_holes_{0};
  std::atomic<size_t> index_bytes_{0};
  std::atomic<size_t> max_index_bytes_{0};
  std::atomic<size_t> sharers_{0};  // Relaxed: only a count.
  RetireList retired_;  // Hash tables, and blocks with their sizes in bytes.
  std::unique_ptr<Shard[]> shards_;
  std::atomic<uint64_t> next_file_{1};  // Relaxed: only uniqueness matters.
  Mutex gone_mu_;
  std::vector<uint64_t> gone_files_ ABSL_GUARDED_BY(gone_mu_);
  size_t gone_bytes_ ABSL_GUARDED_BY(gone_mu_) = 0;
  // Evictions write these, so they are not in a cache line that hits read. The
  // release in RetireEvicted pairs with the acquire in RetireBatch: the blocks
  // of the next batch are unlinked before they are retired.
  std::atomic<const CachedBlock*> evicted_{nullptr};
  std::atomic<size_t> evicted_bytes_{0};  // Relaxed: an estimate.
  std::atomic<uint64_t> evictions_{0};    // Relaxed: only a count.
};

// Reserves a part of a cache's capacity as long as it exists.
// Thread-compatible.
class CacheReservation {
 public:
  CacheReservation() = default;
  // If `cache` is null, only stores the number.
  CacheReservation(std::shared_ptr<BlockCache> cache, size_t bytes,
                   size_t index_bytes = 0)
      : cache_(std::move(cache)), bytes_(bytes), index_bytes_(index_bytes) {
    if (cache_ != nullptr) cache_->Reserve(bytes_, index_bytes_);
  }
  CacheReservation(CacheReservation&& other) noexcept
      : cache_(std::move(other.cache_)),
        bytes_(std::exchange(other.bytes_, 0)),
        index_bytes_(other.index_bytes_) {}
  CacheReservation& operator=(CacheReservation&& other) noexcept {
    std::swap(cache_, other.cache_);
    std::swap(bytes_, other.bytes_);
    std::swap(index_bytes_, other.index_bytes_);
    return *this;
  }
  ~CacheReservation() {
    if (cache_ != nullptr) cache_->Release(bytes_, index_bytes_);
  }

  size_t bytes() const { return bytes_; }
  size_t index_bytes() const { return index_bytes_; }
  BlockCache* cache() const { return cache_.get(); }

 private:
  std::shared_ptr<BlockCache> cache_;
  size_t bytes_ = 0;
  size_t index_bytes_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_MEMORY_BLOCK_CACHE_H_
