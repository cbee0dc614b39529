#include "util/memory/block_cache.h"

#include <algorithm>
#include <array>
#include <bit>
#include <new>
#include <utility>

#include "util/check.h"
#include "util/excess.h"
#include "util/memory/prefetch.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

// The cache tries to free evicted blocks when this many bytes are waiting. It
// does not try more often, because each attempt disturbs readers.
constexpr size_t kMinBatchBytes = size_t{256} << 10;
constexpr size_t kBatchBytesForThread = size_t{32} << 10;

constexpr size_t kEvictedAhead = size_t{32} << 10;

// The maximum number of blocks in a row that eviction spares because they were
// used. When a cache has just become full, all its blocks may have been used.
// Then a used block is evicted after this many, so that a read that misses need
// not wait until every block has had its rounds.
constexpr int kMaxSpared = 64;

// So many blocks that leave the small queue can change whether a shard admits
// blocks at their first miss.
constexpr int kMaxBalance = 32;

// Combines both halves of the product, so that every bit of the result depends
// on every bit of `v`.
uint64_t Mix(uint64_t v) {
  __extension__ using Wide = unsigned __int128;
  const Wide product = static_cast<Wide>(v) * 0x9e3779b97f4a7c15u;
  return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

uint64_t HashOf(const BlockKey& key) {
  return Mix(Mix(key.file ^ 0xd6e8feb86659fd93u) ^ key.offset);
}

}  // namespace

Ref<BlockSlots> BlockSlots::Create(size_t count, BlockMemory* memory) {
  static_assert(sizeof(BlockSlots) <= kObjectSize);
  const size_t bytes = kObjectSize + count * sizeof(Slot);
  const bool pooled = memory != nullptr && BlockMemory::Suits(bytes);
  void* place = pooled ? memory->Allocate(bytes) : nullptr;
  if (!pooled)
    place = ::operator new (bytes, std::align_val_t{kObjectSize}, std::nothrow);
  if (place == nullptr) return nullptr;
  return Ref<BlockSlots>(::new (place) BlockSlots(count, pooled));
}

void BlockSlots::operator delete(BlockSlots* slots, std::destroying_delete_t) {
  const bool pooled = slots->pooled_;
  slots->~BlockSlots();
  if (pooled) return BlockMemory::Free(slots);
  ::operator delete (slots, std::align_val_t{kObjectSize});
}

size_t BlockSlots::charge() const {
  const size_t bytes = kObjectSize + count_ * sizeof(Slot);
  return pooled_ ? BlockMemory::TakenBy(bytes) : bytes;
}

BlockSlots::BlockSlots(size_t count, bool pooled)
    : count_(count), pooled_(pooled) {
  std::uninitialized_value_construct_n(&at(0), count);
}

void BlockSlots::FetchBlock(size_t slot) const {
  if (const void* block = AddressIn(slot)) CachedBlock::FetchAhead(block);
}

// A hash table of tagged pointers to blocks. The pointer for a key is in the
// bucket of the key or in the neighbour of that bucket, which is in the same
// pair of cache lines. The table also remembers blocks that were evicted or not
// admitted: each element of gone_ has 31 bits of the hash of the last one that
// belongs there, and a bit that says whether it was evicted.
//
// Any thread may read without a lock. Only one thread writes the buckets at a
// time, under the lock of the shard. gone_ is only a hint, and needs no lock.
class BlockCache::Table final : public RefCounted {
 public:
  // Returns null if there is no memory.
  static Ref<Table> Create(size_t buckets) {
    auto table = Ref<Table>(new (std::nothrow) Table(buckets));
    if (!table || !table->buckets_ || !table->gone_) return nullptr;
    return table;
  }

  size_t buckets() const { return mask_ + 1; }
  size_t slots() const { return buckets() * kSlots; }

  const CachedBlock* Find(const Key& key, uint64_t hash) const {
    const uint64_t tag = TagOf(hash);
    for (const size_t at : {hash & mask_, (hash & mask_) ^ 1}) {
      for (const std::atomic<uint64_t>& slot : buckets_[at].slots) {
        // Acquire pairs with Add's release: the block is complete.
        const uint64_t word = slot.load(std::memory_order_acquire);
        if (word >> kPointerBits != tag) continue;
        const CachedBlock* block = BlockOf(word);
        if (block == nullptr) continue;
        CachedBlock::FetchAhead(block);
        if (block->key_ == key) return block;
      }
    }
    return nullptr;
  }

  // Returns false if both buckets are full.
  bool Add(const CachedBlock* block, uint64_t hash) {
    std::atomic<uint64_t>* slot = SlotOf(nullptr, hash);
    if (slot == nullptr) return false;
    slot->store(WordOf(block, hash), std::memory_order_release);
    return true;
  }
  void Remove(const CachedBlock* block, uint64_t hash) {
    // Release, as RetireList::Add requires.
    SlotOf(block, hash)->store(0, std::memory_order_release);
  }

  // Requires: `larger` is empty and has twice as many buckets. Blocks that
  // share a bucket there also share one here, so there is room for all of them.
  void CopyTo(Table& larger) const {
    // Reading the key of a block usually misses the processor's caches, so the
    // keys of the next buckets are prefetched.
    constexpr size_t kAhead = 4;
    for (size_t at = 0; at < buckets() + kAhead; ++at) {
      if (at < buckets()) {
        for (const auto& slot : buckets_[at].slots) {
          const uint64_t word = slot.load(std::memory_order_relaxed);
          if (word != 0) PrefetchLine(&BlockOf(word)->key_);
        }
      }
      if (at < kAhead) continue;
      for (const auto& slot : buckets_[at - kAhead].slots) {
        const uint64_t word = slot.load(std::memory_order_relaxed);
        if (word == 0) continue;
        const CachedBlock* block = BlockOf(word);
        const bool added = larger.Add(block, HashOf(block->key_));
        LISSOM_DCHECK(added);
        static_cast<void>(added);
      }
    }
  }

  void NoteGone(uint64_t hash) {
    gone_[GonePlace(hash)].store(NoteOf(hash), std::memory_order_relaxed);
  }
  // Was this block evicted recently? Also forgets it.
  bool WentLately(uint64_t hash) {
    std::atomic<uint32_t>& note = gone_[GonePlace(hash)];
    if (note.load(std::memory_order_relaxed) != NoteOf(hash)) return false;
    note.store(0, std::memory_order_relaxed);
    return true;
  }
  void FetchNote(uint64_t hash) const { PrefetchLine(&gone_[GonePlace(hash)]); }
  // Was this block missed or evicted recently? If not, remembers this miss.
  bool SeenLately(uint64_t hash) const {
    std::atomic<uint32_t>& note = gone_[GonePlace(hash)];
    if ((note.load(std::memory_order_relaxed) | kEvicted) == NoteOf(hash)) {
      return true;
    }
    note.store(NoteOf(hash) & ~kEvicted, std::memory_order_relaxed);
    return false;
  }

 private:
  static constexpr size_t kSlots = 8;
  static constexpr int kPointerBits = 48;
  static constexpr uint32_t kEvicted = 1;

  struct alignas(64) Bucket {
    std::atomic<uint64_t> slots[kSlots] = {};
  };

  explicit Table(size_t buckets)
      : mask_(buckets - 1),
        buckets_(new (std::nothrow) Bucket[buckets]),
        gone_(new (std::nothrow) std::atomic<uint32_t>[buckets * kSlots]()) {
    LISSOM_DCHECK(std::has_single_bit(buckets) && buckets > 1);
  }

  static uint64_t TagOf(uint64_t hash) { return hash >> 40 & 0xffff; }
  static uint64_t WordOf(const CachedBlock* block, uint64_t hash) {
    const auto pointer = reinterpret_cast<uintptr_t>(block);
    LISSOM_DCHECK(pointer >> kPointerBits == 0);
    return TagOf(hash) << kPointerBits | pointer;
  }
  static const CachedBlock* BlockOf(uint64_t word) {
    constexpr uint64_t kMask = (uint64_t{1} << kPointerBits) - 1;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): a tagged pointer.
    return reinterpret_cast<const CachedBlock*>(word & kMask);
  }
  static uint32_t NoteOf(uint64_t hash) {
    return static_cast<uint32_t>(hash >> 32) | kEvicted;
  }
  size_t GonePlace(uint64_t hash) const { return hash & (slots() - 1); }

  // Returns the slot that points to `block`. For nullptr, returns an empty
  // slot, or null if there is none.
  std::atomic<uint64_t>* SlotOf(const CachedBlock* block, uint64_t hash) {
    const uint64_t wanted = block == nullptr ? 0 : WordOf(block, hash);
    for (const size_t at : {hash & mask_, (hash & mask_) ^ 1}) {
      for (std::atomic<uint64_t>& slot : buckets_[at].slots) {
        if (slot.load(std::memory_order_relaxed) == wanted) return &slot;
      }
    }
    return nullptr;
  }

  const size_t mask_;
  const std::unique_ptr<Bucket[]> buckets_;
  const std::unique_ptr<std::atomic<uint32_t>[]> gone_;
};

// Blocks in the order in which they were added.
class BlockCache::Queue {
 public:
  bool empty() const { return oldest_ == nullptr; }
  size_t bytes() const { return bytes_; }
  const CachedBlock* oldest() const { return oldest_; }

  void Push(const CachedBlock* block) {
    block->older_ = newest_;
    block->newer_ = nullptr;
    (newest_ != nullptr ? newest_->newer_ : oldest_) = block;
    newest_ = block;
    bytes_ += block->charge() + kOverhead;
  }
  void Remove(const CachedBlock* block) {
    (block->newer_ != nullptr ? block->newer_->older_ : newest_) =
        block->older_;
    (block->older_ != nullptr ? block->older_->newer_ : oldest_) =
        block->newer_;
    bytes_ -= block->charge() + kOverhead;
  }

 private:
  const CachedBlock* oldest_ = nullptr;
  const CachedBlock* newest_ = nullptr;
  size_t bytes_ = 0;
};

// The cache holds one reference to each block in its queues. Evicted blocks are
// returned as a list that is linked by newer_. The caller retires them without
// the lock.
class alignas(64) BlockCache::Shard {
 public:
  ~Shard() ABSL_NO_THREAD_SAFETY_ANALYSIS {  // No other user is left.
    for (const Queue& queue : queues_) {
      for (const CachedBlock* block = queue.oldest(); block != nullptr;) {
        Unlink(block);
        std::exchange(block, block->newer_)->Unref();
      }
    }
  }

  // Evicts blocks that no longer fit.
  void SetCapacity(size_t bytes, size_t index_bytes, bool gives_rounds,
                   const CachedBlock** evicted) {
    MutexLock lock(mu_);
    if (bytes > capacity_) SetSelective(false);
    capacity_ = bytes;
    index_capacity_ = index_bytes;
    gives_rounds_ = gives_rounds;
    MakeIndexRoom(0, evicted);
  }

  // Requires: `files` are sorted.
  void EvictIndexes(const std::vector<uint64_t>& files,
                    const CachedBlock** evicted) {
    MutexLock lock(mu_);
    for (const CachedBlock* next = queues_[kBeside].oldest();
         next != nullptr;) {
      const CachedBlock* const block = std::exchange(next, next->newer_);
      if (std::ranges::binary_search(files, block->key_.file))
        Evict(block, evicted);
    }
  }

  void KeepPresentBlocks() {
    MutexLock lock(mu_);
    if (first_number_ != 0) return;
    std::swap_ranges(queues_.begin(), queues_.begin() + kKept,
                     queues_.begin() + kKept);
    first_number_ = kKept;
  }

  bool Admits(uint64_t hash) {
    if (!selective_.load(std::memory_order_relaxed)) return true;
    // Two blocks that are read in turn may overwrite each other's note each
    // time. So a few blocks get in without one, and always different ones.
    constexpr uint64_t kOneIn = 32;
    const uint64_t turn = turns_.fetch_add(1, std::memory_order_relaxed);
    if (Mix(hash ^ Mix(turn)) % kOneIn == 0) return true;
    const EpochGuard guard;
    const Table* table = table_.load(std::memory_order_acquire);
    return table == nullptr || table->SeenLately(hash);
  }

  const CachedBlock* Find(const Key& key, uint64_t hash) const {
    // Acquire pairs with the release in Grow: the slots of the table are
    // complete. A replaced table is retired, like a block, so readers may still
    // use it.
    const Table* table = table_.load(std::memory_order_acquire);
    if (table == nullptr) return nullptr;
    const CachedBlock* const block = table->Find(key, hash);
    if (block == nullptr) table->FetchNote(hash);  // For Admits or Insert.
    return block;
  }

  // If there is a block for the key already, returns it with a reference for
  // the caller. Otherwise adds `block` if it fits, and returns null.
  const CachedBlock* Insert(const Key& key, uint64_t hash,
                            const CachedBlock* block, Rank rank,
                            RetireList& retired, const CachedBlock** evicted) {
    const size_t charge = block->charge() + kOverhead;
    MutexLock lock(mu_);
    if (const CachedBlock* there = Find(key, hash)) {
      there->AddRef();  // For the caller: it may be evicted at once.
      return there;
    }
    if (rank == Rank::kIndex && charge <= index_capacity_) {
      MakeIndexRoom(charge, evicted);
      Add(key, hash, block, kBeside, retired);
      return nullptr;
    }
    if (charge > capacity_) return nullptr;
    // A large shard evicts several blocks at once: collecting them writes to a
    // cache line that all shards share.
    const size_t ahead = capacity_ >= 64 * kEvictedAhead ? kEvictedAhead : 0;
    const size_t wanted = bytes() + charge;
    if (wanted > capacity_)
      MakeRoom(std::min(charge + ahead, capacity_), evicted);
    SetSelective(wanted + 2 * ahead > capacity_ && balance_ < 0);
    Add(key, hash, block, FirstQueue(rank), retired);
    return nullptr;
  }

  bool InsertIfRoom(const Key& key, uint64_t hash, const CachedBlock* block,
                    Rank rank, RetireList& retired) {
    const size_t charge = block->charge() + kOverhead;
    MutexLock lock(mu_);
    const bool is_beside = rank == Rank::kIndex &&
                           queues_[kBeside].bytes() + charge <= index_capacity_;
    return (is_beside || bytes() + charge <= capacity_) &&
           Find(key, hash) == nullptr &&
           Add(key, hash, block, is_beside ? kBeside : FirstQueue(rank),
               retired);
  }

  // Stores a pointer to the block in the slot, if the block is in the cache.
  void Link(const Key& key, uint64_t hash, const Ref<BlockSlots>& slots,
            uint32_t slot) {
    MutexLock lock(mu_);
    const CachedBlock* const block = Find(key, hash);
    if (block == nullptr) return;
    Unlink(block);
    block->home_ = slots;
    block->home_slot_ = slot;
    slots->at(slot).store(block, std::memory_order_release);
  }

  void Renew(const Key& key, uint64_t hash, uint8_t renewals) {
    MutexLock lock(mu_);
    const CachedBlock* const block = Find(key, hash);
    if (block == nullptr) return;
    block->renewals_ = std::max(block->renewals_, renewals);
    if (QueueOf(block) != kSmall) return;
    queues_[kSmall].Remove(block);
    Push(block, kMain);
  }

  void Leave(const CachedBlock* block, const BlockSlots& slots) {
    MutexLock lock(mu_);
    if (block->home_.get() == &slots) Unlink(block);
  }

  // Removes the block and returns it with the cache's reference, or returns
  // null.
  const CachedBlock* Erase(const Key& key, uint64_t hash) {
    MutexLock lock(mu_);
    const CachedBlock* block = Find(key, hash);
    if (block == nullptr) return nullptr;
    Remove(block);
    SetSelective(false);
    return block;
  }

  size_t usage() const {
    MutexLock lock(mu_);
    return bytes();
  }

 private:
  // Indexes of queues_. KeepPresentBlocks moves the first ones to kKept and
  // behind, and exchanges the numbers by which blocks know both groups.
  enum Which : uint8_t { kSmall, kMain, kBeside, kKept = 4 };
  static Which FirstQueue(Rank rank) {
    return rank == Rank::kIndex ? kMain : kSmall;
  }
  size_t QueueOf(const CachedBlock* block) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return size_t{block->queue_} ^ first_number_;
  }
  size_t bytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return queues_[kSmall].bytes() + queues_[kMain].bytes();
  }

  // The oldest indexes that have no room beside the cache compete within it.
  void MakeIndexRoom(size_t charge, const CachedBlock** evicted)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Queue& beside = queues_[kBeside];
    while (beside.bytes() + charge > index_capacity_) {
      const CachedBlock* const block = beside.oldest();
      beside.Remove(block);
      Push(block, kMain);
    }
    MakeRoom(0, evicted);
  }

  // Returns false if the hash table has no place for the block. Requires: the
  // shard has room for it, and has no block for the key.
  bool Add(const Key& key, uint64_t hash, const CachedBlock* block, Which queue,
           RetireList& retired) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    LISSOM_DCHECK(block->key_ == Key());
    const bool full = !owner_ || 2 * (count_ + 1) > owner_->slots();
    if (full) Grow(retired);
    if (!owner_) return false;
    block->key_ = key;
    if (!owner_->Add(block, hash)) {
      // Both buckets are full. The table grows if at least a quarter of it is
      // used. In an emptier table this almost never happens, and the block is
      // not kept.
      if (4 * count_ > owner_->slots()) Grow(retired);
      if (!owner_->Add(block, hash)) return false;
    }
    block->AddRef();
    ++count_;
    block->uses_.store(queue == kSmall ? 0 : 1, std::memory_order_relaxed);
    Push(block, queue == kSmall && owner_->WentLately(hash) ? kMain : queue);
    return true;
  }

  // Doubles the table. If there is no memory, the table stays as it is.
  void Grow(RetireList& retired) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    constexpr size_t kFirstBuckets = 16;
    Ref<Table> larger =
        Table::Create(owner_ ? owner_->buckets() * 2 : kFirstBuckets);
    if (!larger) return;
    if (owner_) owner_->CopyTo(*larger);
    table_.store(larger.get(), std::memory_order_release);
    retired.Add(
        Ref<const RefCounted>(std::exchange(owner_, std::move(larger))));
  }

  void MakeRoom(size_t charge, const CachedBlock** evicted)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    int spared = 0;
    while (bytes() + charge > capacity_) {
      const bool from_small =
          queues_[kMain].empty() || (!queues_[kSmall].empty() &&
                                     queues_[kSmall].bytes() > capacity_ / 10);
      const CachedBlock* block =
          from_small ? queues_[kSmall].oldest() : queues_[kMain].oldest();
      if (spared < kMaxSpared && (from_small || gives_rounds_) &&
          block->uses_.load(std::memory_order_relaxed) != 0) {
        from_small ? Promote(block) : AnotherRound(block);
        ++spared;
        continue;
      }
      if (from_small) {
        owner_->NoteGone(HashOf(block->key_));
        balance_ = std::max(balance_ - 1, -kMaxBalance);
      }
      Evict(block, evicted);
      spared = 0;
    }
  }

  void SetSelective(bool selective) {
    selective_.store(selective, std::memory_order_relaxed);
  }

  void Promote(const CachedBlock* block) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    balance_ = std::min(balance_ + 1, kMaxBalance);
    queues_[kSmall].Remove(block);
    block->uses_.store(0, std::memory_order_relaxed);
    block->renewals_ = CachedBlock::kMaxRenewals;
    Push(block, kMain);
  }

  void AnotherRound(const CachedBlock* block)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const uint8_t uses = block->uses_.load(std::memory_order_relaxed);
    block->uses_.store(uses - 1, std::memory_order_relaxed);
    block->renewals_ = CachedBlock::kMaxRenewals;
    queues_[kMain].Remove(block);
    queues_[kMain].Push(block);
  }

  void Evict(const CachedBlock* block, const CachedBlock** evicted)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Remove(block);
    block->newer_ = *evicted;
    *evicted = block;
  }

  void Push(const CachedBlock* block, Which queue)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    block->queue_ = static_cast<uint8_t>(queue ^ first_number_);
    queues_[queue].Push(block);
  }

  // Removes the block from its queue, its slot and the table. Readers may still
  // use it.
  void Remove(const CachedBlock* block) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    queues_[QueueOf(block)].Remove(block);
    Unlink(block);
    owner_->Remove(block, HashOf(block->key_));
    --count_;
  }

  static void Unlink(const CachedBlock* block) {
    if (!block->home_) return;
    // The slot may point to another block by now.
    const CachedBlock* expected = block;
    block->home_->at(block->home_slot_)
        .compare_exchange_strong(expected, nullptr, std::memory_order_release,
                                 std::memory_order_relaxed);
    block->home_.reset();
  }

  mutable Mutex mu_;
  size_t capacity_ ABSL_GUARDED_BY(mu_) = 0;
  std::atomic<const Table*> table_{nullptr};
  // The shard is full, and balance_ is negative. Relaxed: only a hint.
  std::atomic<bool> selective_{false};
  std::atomic<uint64_t> turns_{0};  // Of Admits. Relaxed: only for variety.
  // Blocks that left the small queue with a hit, minus those without one.
  int balance_ ABSL_GUARDED_BY(mu_) = kMaxBalance;
  Ref<Table> owner_ ABSL_GUARDED_BY(mu_);  // Owns *table_.
  size_t count_ ABSL_GUARDED_BY(mu_) = 0;
  uint8_t first_number_ ABSL_GUARDED_BY(mu_) = 0;
  bool gives_rounds_ ABSL_GUARDED_BY(mu_) = true;
  size_t index_capacity_ ABSL_GUARDED_BY(mu_) = 0;
  std::array<Queue, size_t{2} * kKept> queues_ ABSL_GUARDED_BY(mu_);
};

// Owns the cache's references to a list of blocks that is linked by newer_.
class BlockCache::Batch final : public RefCounted {
 public:
  ~Batch() override { Drop(blocks); }
  static void Drop(const CachedBlock* chain) {
    while (chain != nullptr) std::exchange(chain, chain->newer_)->Unref();
  }

  const CachedBlock* blocks = nullptr;
};

BlockCache::BlockCache(size_t capacity_bytes) : capacity_(capacity_bytes) {
  shard_count_ = 1;
  while (shard_count_ < kMaxShards &&
         capacity_bytes / (2 * shard_count_) >= kMinShardBytes) {
    shard_count_ *= 2;
  }
  shards_ = std::make_unique<Shard[]>(shard_count_);
  SetRoom();
}

void BlockCache::SetCapacity(size_t bytes) {
  capacity_ = bytes;
  memory_->set_most_bytes(bytes);
  SetRoom();
  Reclaim();
}

void BlockCache::KeepIndexesBeside(size_t max_bytes) {
  if (max_index_bytes_.exchange(max_bytes) != max_bytes) SetRoom();
}

void BlockCache::ForgetIndexes(uint64_t file, size_t index_bytes) {
  if (IndexRoom() == 0 || index_bytes == 0) return;
  std::vector<uint64_t> files;
  {
    MutexLock lock(gone_mu_);
    gone_files_.push_back(file);
    gone_bytes_ += index_bytes;
    if (gone_bytes_ < IndexRoom() / 8) return;
    gone_bytes_ = 0;
    files.swap(gone_files_);
  }
  std::ranges::sort(files);
  for (size_t i = 0; i < shard_count_; ++i) {
    const CachedBlock* evicted = nullptr;
    shards_[i].EvictIndexes(files, &evicted);
    RetireEvicted(evicted);
  }
}

void BlockCache::KeepPresentBlocks() {
  for (size_t i = 0; i < shard_count_; ++i) shards_[i].KeepPresentBlocks();
}

void BlockCache::Reserve(size_t bytes, size_t index_bytes) {
  reserved_ += bytes;
  index_bytes_ += index_bytes;
  SetRoom();
}

void BlockCache::Release(size_t bytes, size_t index_bytes) {
  reserved_ -= bytes;
  index_bytes_ -= index_bytes;
  SetRoom();
}

size_t BlockCache::IndexRoom() const {
  return std::min<size_t>(index_bytes_, max_index_bytes_);
}

size_t BlockCache::Room() const {
  // If indexes are beside the cache, so are those that open tables hold.
  const size_t taken = Excess(reserved_, IndexRoom()) + lent_ + charged_holes_;
  const size_t capacity = capacity_;
  return std::max<size_t>(Excess(capacity, taken), capacity / 8);
}

// If two threads call this at the same time, a shard may keep the room of the
// earlier call. So a call is repeated if that would matter.
void BlockCache::SetRoom() {
  size_t room = 0;
  size_t now = Room();
  do {
    room = now;
    const size_t index_room = IndexRoom();
    if (room < capacity() / 2) memory_->FreeSpares();
    for (size_t i = 0; i < shard_count_; ++i) {
      const CachedBlock* evicted = nullptr;
      shards_[i].SetCapacity(room / shard_count_, index_room / shard_count_,
                             charged_holes_ <= capacity() / 4, &evicted);
      RetireEvicted(evicted);
    }
    now = Room();
  } while (std::max(room, now) - std::min(room, now) > now / 64);
  KeepEmptyMemory();
}

// Each compaction of cached tables frees about as many blocks as the next one
// caches. New memory would have to be cleared by the system, which takes longer
// than filling it. So free room of the cache may keep its memory.
void BlockCache::KeepEmptyMemory() {
  const size_t room = Room();
  const size_t used = std::min(usage(), room);
  memory_->KeepEmpty(std::min(used, room - used) / 2);
}

void BlockCache::Reclaim() {
  KeepEmptyMemory();
  RetireBatch();
  memory_->FreeSpares();
}

BlockCache::~BlockCache() {
  memory_->EndSpares();
  Batch::Drop(evicted_.load(std::memory_order_acquire));  // No user is left.
}

BlockCache::Shard& BlockCache::ShardOf(uint64_t hash) const {
  // Uses the highest bits, because the tables use the low and the middle ones.
  return shards_[(hash >> 56) & (shard_count_ - 1)];
}

const CachedBlock* BlockCache::Find(const Key& key) {
  const uint64_t hash = HashOf(key);
  const CachedBlock* block = ShardOf(hash).Find(key, hash);
  return block == nullptr ? nullptr : Hit(block);
}

const CachedBlock* BlockCache::Find(const Key& key,
                                    const Ref<BlockSlots>& slots,
                                    uint32_t slot) {
  if (!slots) return Find(key);
  LISSOM_DCHECK(slot < slots->count_);
  const CachedBlock* block = FindInSlot(slots, slot);
  if (block != nullptr) return block;
  block = Find(key);
  if (block != nullptr) Link(key, slots, slot);
  return block;
}

const CachedBlock* BlockCache::Peek(const Key& key) const {
  const uint64_t hash = HashOf(key);
  return ShardOf(hash).Find(key, hash);
}

void BlockCache::Link(const Key& key, const Ref<BlockSlots>& slots,
                      uint32_t slot) {
  if (!slots) return;
  const uint64_t hash = HashOf(key);
  ShardOf(hash).Link(key, hash, slots, slot);
}

void BlockCache::Renew(const Key& key, uint8_t renewals) {
  const uint64_t hash = HashOf(key);
  ShardOf(hash).Renew(key, hash, renewals);
}

bool BlockCache::Admits(const Key& key) {
  const uint64_t hash = HashOf(key);
  return ShardOf(hash).Admits(hash);
}

bool BlockCache::InsertIfRoom(const Key& key, const CachedBlock& block,
                              Rank rank) {
  const uint64_t hash = HashOf(key);
  return !TooMuchWaits() &&
         ShardOf(hash).InsertIfRoom(key, hash, &block, rank, retired_);
}

Ref<const CachedBlock> BlockCache::Insert(const Key& key,
                                          Ref<const CachedBlock> block,
                                          Rank rank) {
  if (TooMuchWaits()) return block;
  const uint64_t hash = HashOf(key);
  const CachedBlock* evicted = nullptr;
  const CachedBlock* there =
      ShardOf(hash).Insert(key, hash, block.get(), rank, retired_, &evicted);
  RetireEvicted(evicted);
  if (!has_evicted() && block->charge() > BlockMemory::kMaxBytes)
    memory().NoteGrowthOutsideSlabs(block->charge());
  if (there == nullptr) return block;
  Ref<const CachedBlock> result(there);
  there->Unref();  // Shard::Insert has added it for us.
  return result;
}

Ref<const CachedBlock> BlockCache::Erase(const Key& key) {
  const uint64_t hash = HashOf(key);
  const CachedBlock* block = ShardOf(hash).Erase(key, hash);
  if (block == nullptr) return nullptr;
  Ref<const CachedBlock> result(block);
  block->Unref();  // The reference of the cache.
  // It does not wait for a batch, so that its readers have usually finished
  // when the caller calls Reclaim.
  retired_.Add(result, block->charge());
  return result;
}

void BlockCache::Release(const BlockSlots& slots) {
  const EpochGuard guard;  // A block may be evicted meanwhile.
  for (size_t i = 0; i < slots.count_; ++i) {
    const CachedBlock* block = slots.at(i).load(std::memory_order_acquire);
    if (block != nullptr) ShardOf(HashOf(block->key_)).Leave(block, slots);
  }
}

bool BlockCache::TooMuchWaits() {
  const size_t most = std::max(4 * kMinBatchBytes, capacity() / 8);
  if (retired_.size() <= most) return false;
  retired_.Reclaim();
  return retired_.size() > most;
}

// Adds the blocks to the next batch, and retires the batch if it is full.
void BlockCache::RetireEvicted(const CachedBlock* chain) {
  if (chain == nullptr) return;
  uint64_t count = 1;
  size_t bytes = chain->charge();
  const CachedBlock* last = chain;
  for (; last->newer_ != nullptr; ++count) {
    last = last->newer_;
    bytes += last->charge();
  }
  const CachedBlock* first = evicted_.load(std::memory_order_relaxed);
  do {
    last->newer_ = first;
  } while (!evicted_.compare_exchange_weak(
      first, chain, std::memory_order_release, std::memory_order_relaxed));
  bytes += evicted_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  evictions_.fetch_add(count, std::memory_order_relaxed);
  if (!has_evicted() &&
      !has_evicted_.exchange(true, std::memory_order_relaxed)) {
    memory_->BeginSpares();
  }
  const size_t wanted = RetireList::slots() * kBatchBytesForThread;
  if (bytes >= std::max(kMinBatchBytes, std::min(wanted, capacity() / 64)))
    RetireBatch();
}

void BlockCache::RetireBatch() {
  evicted_bytes_.store(0, std::memory_order_relaxed);
  // If there is no memory for a batch, the blocks wait for the next call.
  const bool any = evicted_.load(std::memory_order_relaxed) != nullptr;
  if (Ref<Batch> batch{any ? new (std::nothrow) Batch : nullptr}) {
    batch->blocks = evicted_.exchange(nullptr, std::memory_order_acquire);
    size_t bytes = 0;
    for (const CachedBlock* at = batch->blocks; at != nullptr; at = at->newer_)
      bytes += at->charge();
    retired_.Add(std::move(batch), bytes);
  }
  retired_.Reclaim();
  const size_t holes = memory_->hole_bytes();
  const size_t used = Excess(memory_->mapped_bytes(), holes);
  const size_t allowed = std::max({kMinShardBytes, capacity(), used}) / 4;
  // The charge changes in steps, because SetRoom locks every shard.
  const size_t step = std::max(kMinBatchBytes, capacity() / 32);
  const size_t charge = Excess(holes, allowed) / step * step;
  if (charged_holes_.exchange(charge) != charge) SetRoom();
}

uint64_t BlockCache::NewFileKey() {
  return next_file_.fetch_add(1, std::memory_order_relaxed);
}

size_t BlockCache::usage() const {
  size_t usage = 0;
  for (size_t i = 0; i < shard_count_; ++i) usage += shards_[i].usage();
  return usage;
}

}  // namespace lissom
