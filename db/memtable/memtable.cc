#include "db/memtable/memtable.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <utility>

#include "db/memtable/entry_list.h"
#include "db/memtable/group_search.h"
#include "db/memtable/key_filter.h"
#include "db/memtable/memtable_memory.h"
#include "util/check.h"
#include "util/hash.h"
#include "util/memory/arena.h"
#include "util/memory/prefetch.h"
#include "util/threads/mutex.h"

namespace lissom {

// The padding keeps what writers change out of the cache lines of readers.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
struct Memtable::Rep {
  Rep(const KeyOrder& o, std::shared_ptr<MemtableMemory> m, Arena::Start start,
      MemtableRep r, size_t full)
      : order(o),
        memory(std::move(m)),
        arena(std::make_unique<Arena>(start, memory->chunks().get())),
        rep(r),
        full_bytes(full) {}
  ~Rep() {
    memory->Count(counted_bytes, 0);  // This makes room for the chunks.
    arena.reset();
    memory->Count(0, 0);
  }

  const KeyOrder order;
  const std::shared_ptr<MemtableMemory> memory;
  std::unique_ptr<Arena> arena;
  const MemtableRep rep;
  const size_t full_bytes;
  KeyFilter filter{order.has_equal_bytes() ? full_bytes : 0};
  EntryList list{order, *arena, rep};
  RangeDeleteTree range_deletes{order, *arena};
  // Written by Add, read by all threads. Relaxed, because readers find the
  // entries through the list. In another cache line than the fields above,
  // which each Get reads.
  alignas(64) std::atomic<uint64_t> entries{0};
  std::atomic<SequenceNumber> largest_sequence{0};
  size_t counted_bytes = 0;  // What `memory` has counted.
  // Protects the arena while several threads insert (EntryList::Insert).
  Mutex insert_mu;
  // Relaxed: only for metrics and events.
  std::atomic<uint64_t> deletes{0};
  std::atomic<SequenceNumber> smallest_sequence{0};

  // Adds an entry that is in the arena. `shared`: as for EntryList::Insert.
  void Insert(Arena::Ref entry, std::string_view user_key, Mutex* shared) {
    if (!filter.begun()) return list.Insert(entry, shared);
    filter.AddAfter(KeyHash(user_key), shared != nullptr,
                    [&] { list.Insert(entry, shared); });
  }

  // Both require: no other thread inserts.
  void NoteDeletes(uint64_t added) {
    deletes.store(deletes.load(std::memory_order_relaxed) + added,
                  std::memory_order_relaxed);
  }
  void Note(uint64_t added, SequenceNumber largest) {
    entries.store(entries.load(std::memory_order_relaxed) + added,
                  std::memory_order_relaxed);
    largest_sequence.store(largest, std::memory_order_relaxed);
    if (filter.IsDue(arena->used_bytes())) filter.Begin(list, *arena);
  }
};

namespace {

// If a range delete is newer than `found`, the newest entry of the key, returns
// true and sets *entry to a tombstone. Not inline, because few memtables have
// range deletes.
[[gnu::noinline]] bool FindRangeDelete(const RangeDeleteTree& range_deletes,
                                       const LookupKey& key,
                                       const StoredEntry* found,
                                       Memtable::Entry* entry) {
  const SequenceNumber newest =
      range_deletes.Newest(key.user_key, key.sequence);
  if (newest <= (found == nullptr ? 0 : TrailerSequence(found->trailer))) {
    return false;
  }
  *entry = {.kind = EntryKind::kDelete, .sequence = newest, .value = {}};
  return true;
}

// Returns the result of a Get, for which the list has `found`.
[[gnu::always_inline]] inline bool TakeNewest(
    const RangeDeleteTree& range_deletes, const LookupKey& key,
    const StoredEntry* found, Memtable::Entry* entry) {
  if (!range_deletes.empty() &&
      FindRangeDelete(range_deletes, key, found, entry)) {
    return true;
  }
  if (found == nullptr) return false;
  entry->kind = TrailerKind(found->trailer);
  entry->sequence = TrailerSequence(found->trailer);
  entry->value = found->value();
  return true;
}

// A cursor of the list as an InternalIterator.
class MemtableIterator final : public InternalIterator {
 public:
  MemtableIterator(Ref<const Memtable> memtable, const EntryList& list)
      : memtable_(std::move(memtable)), cursor_(list) {}

  void SeekToFirst() override { cursor_.SeekToFirst(); }
  void SeekToLast() override { cursor_.SeekToLast(); }
  void Seek(const InternalKeyView& target) override { cursor_.Seek(target); }
  void SeekForPrev(const InternalKeyView& target) override {
    cursor_.SeekForPrev(target);
  }
  void Next() override { cursor_.Next(); }
  void Prev() override { cursor_.Prev(); }
  bool Valid() const override { return cursor_.entry() != nullptr; }
  InternalKeyView key() const override {
    LISSOM_DCHECK(Valid());
    return cursor_.entry()->key();
  }
  std::string_view value() const override {
    LISSOM_DCHECK(Valid());
    return cursor_.entry()->value();
  }
  absl::Status status() const override { return absl::OkStatus(); }

  bool Current(InternalEntry* entry) const override {
    if (!Valid()) return false;
    *entry = {key(), value()};
    return true;
  }
  bool NextEntry(InternalEntry* entry) override {
    cursor_.Next();
    return Current(entry);
  }
  bool PrevEntry(InternalEntry* entry) override {
    cursor_.Prev();
    return Current(entry);
  }

 private:
  const Ref<const Memtable> memtable_;
  EntryList::Cursor cursor_;
};

}  // namespace

Ref<Memtable> Memtable::Create(const KeyOrder& order, uint64_t log_number,
                               std::shared_ptr<MemtableMemory> memory,
                               MemtableRep rep, size_t full_bytes,
                               Arena::Start start) {
  return Ref<Memtable>(new Memtable(order, log_number, std::move(memory), start,
                                    rep, full_bytes));
}

Ref<Memtable> Memtable::Successor(uint64_t log_number) const {
  Ref<Memtable> next(new Memtable(rep_->order, log_number, rep_->memory,
                                  Arena::Start::kMapped, rep_->rep,
                                  rep_->full_bytes));
  next->set_id(id_ + 1);
  return next;
}

Memtable::Memtable(const KeyOrder& order, uint64_t log_number,
                   std::shared_ptr<MemtableMemory> memory, Arena::Start start,
                   MemtableRep rep, size_t full_bytes)
    : log_number_(log_number),
      rep_(std::make_unique<Rep>(order, std::move(memory), start, rep,
                                 full_bytes)) {}

Memtable::~Memtable() = default;

void Memtable::NoteUse(SequenceNumber first) {
  if (!used_.load(std::memory_order_relaxed)) {
    rep_->smallest_sequence.store(first, std::memory_order_relaxed);
    used_.store(UINT8_MAX, std::memory_order_relaxed);
  }
}

[[gnu::noinline]] void Memtable::NoteFirstOrDelete(uint64_t trailer) {
  if (TrailerKind(trailer) == EntryKind::kDelete) rep_->NoteDeletes(1);
  NoteUse(TrailerSequence(trailer));
}

void Memtable::AddEntry(uint64_t trailer, std::string_view user_key,
                        std::string_view value) {
  LISSOM_DCHECK(TrailerSequence(trailer) >= largest_sequence());
  Rep& rep = *rep_;
  const Arena::Ref entry =
      StoredEntry::Write(*rep.arena, {user_key, trailer}, value);
  rep.Insert(entry, user_key, /*shared=*/nullptr);
  static_assert(PackTrailer(1, EntryKind::kDelete) == UINT8_MAX + 1);
  if ((trailer & used_.load(std::memory_order_relaxed)) == 0) [[unlikely]] {
    NoteFirstOrDelete(trailer);
  }
  rep.Note(1, TrailerSequence(trailer));
}

void Memtable::AddGroup(std::span<const InternalEntry> entries) {
  static_assert(kMaxGroup <= GroupSearch::kMaxEntries);
  LISSOM_DCHECK(entries.front().key.sequence() >= largest_sequence());
  Rep& rep = *rep_;
  std::array<Arena::Ref, kMaxGroup> stored;
  std::array<uint64_t, kMaxGroup> hashes;
  const size_t filtered = rep.filter.begun() ? entries.size() : 0;
  for (size_t i = 0; i < filtered; ++i) {
    hashes[i] = KeyHash(entries[i].key.user_key);
    rep.filter.Prefetch(hashes[i]);
  }
  uint64_t deletes = 0;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (TrailerKind(entries[i].key.trailer) == EntryKind::kDelete) ++deletes;
    stored[i] =
        StoredEntry::Write(*rep.arena, entries[i].key, entries[i].value);
  }
  rep.list.InsertGroup(std::span(stored).first(entries.size()));
  for (size_t i = 0; i < filtered; ++i) rep.filter.Add(hashes[i], false);
  rep.Note(entries.size(), entries.back().key.sequence());
  rep.NoteDeletes(deletes);
  NoteUse(entries.front().key.sequence());
}

void Memtable::Inserter::Add(SequenceNumber sequence, EntryKind kind,
                             std::string_view user_key,
                             std::string_view value) {
  Rep& rep = *memtable_.rep_;
  const Arena::Ref entry = Allocate(BytesFor(user_key, value));
  StoredEntry::WriteTo(rep.arena->Resolve(entry),
                       {user_key, PackTrailer(sequence, kind)}, value);
  rep.Insert(entry, user_key, &rep.insert_mu);
  if (kind == EntryKind::kDelete) {
    rep.deletes.fetch_add(1, std::memory_order_relaxed);
  }
}

// Threads that share the arena for every entry would wait for each other's
// cache lines. So each takes a block for many entries. The end of a block that
// is too small for the next entry is lost: at most an eighth, because larger
// entries get memory of their own.
Arena::Ref Memtable::Inserter::Allocate(size_t bytes) {
  constexpr size_t kMaxBlockBytes = size_t{64} << 10;
  const size_t block =
      std::max(bytes, std::min(expected_bytes_, kMaxBlockBytes));
  expected_bytes_ -= std::min(expected_bytes_, bytes);
  if (bytes > left_) {
    Rep& rep = *memtable_.rep_;
    const MutexLock lock(rep.insert_mu);
    if (bytes > kMaxBlockBytes / 8) return rep.arena->Allocate(bytes);
    next_ = rep.arena->Allocate(block);
    left_ = block;
  }
  left_ -= bytes;
  return std::exchange(next_, Arena::Inside(next_, bytes));
}

size_t Memtable::BytesFor(std::string_view user_key, std::string_view value) {
  constexpr size_t kUnit = Arena::kUnit;
  return (StoredEntry::SizeOf(user_key, value) + kUnit - 1) / kUnit * kUnit;
}

void Memtable::NoteInserted(uint64_t entries, SequenceNumber largest_sequence) {
  LISSOM_DCHECK(largest_sequence >= this->largest_sequence());
  rep_->Note(entries, largest_sequence);
  NoteUse(largest_sequence + 1 - entries);
}

void Memtable::AddRangeDelete(const RangeDelete& range) {
  LISSOM_DCHECK(range.sequence >= largest_sequence());
  if (rep_->order.CompareUser(range.keys.begin, range.keys.end) >= 0) return;
  rep_->range_deletes.Add(range);
  rep_->largest_sequence.store(range.sequence, std::memory_order_relaxed);
  NoteUse(range.sequence);
}

const RangeDeleteTree& Memtable::range_deletes() const {
  return rep_->range_deletes;
}

bool Memtable::Get(const LookupKey& key, Entry* entry) const {
  if (!used_.load(std::memory_order_relaxed)) return false;
  const StoredEntry* found = rep_->filter.MayContain(key.hash)
                                 ? rep_->list.FindVersion(key.seek_key())
                                 : nullptr;
  return TakeNewest(rep_->range_deletes, key, found, entry);
}

uint32_t Memtable::MultiGet(std::span<const LookupKey* const> keys,
                            Entry* entries) const {
  static_assert(kMaxKeys <= EntryList::kMaxTargets);
  LISSOM_DCHECK(keys.size() <= kMaxKeys);
  if (!used_.load(std::memory_order_relaxed)) return 0;
  std::array<InternalKeyView, kMaxKeys> targets;
  size_t count = 0;
  uint32_t searched = 0;
  for (size_t i = 0; i < keys.size(); ++i) {
    const bool passes = rep_->filter.MayContain(keys[i]->hash);
    targets[count] = keys[i]->seek_key();
    count += passes ? 1 : 0;
    searched |= (passes ? 1u : 0u) << i;
  }
  if (count == 0 && rep_->range_deletes.empty()) return 0;
  std::array<const StoredEntry*, kMaxKeys> versions = {};
  rep_->list.FindVersions(std::span(targets).first(count), versions.data());
  uint32_t answered = 0;
  for (size_t i = 0, next = 0; i < keys.size(); ++i) {
    const StoredEntry* const found =
        (searched >> i & 1) != 0 ? versions[next++] : nullptr;
    if (!TakeNewest(rep_->range_deletes, *keys[i], found, &entries[i]))
      continue;
    answered |= 1u << i;
    PrefetchLine(entries[i].value.data(), kCacheLine);
  }
  return answered;
}

bool Memtable::GetWithoutRangeDeletes(const LookupKey& key,
                                      Entry* entry) const {
  if (!used_.load(std::memory_order_relaxed) ||
      !rep_->filter.MayContain(key.hash)) {
    return false;
  }
  const StoredEntry* const found = rep_->list.FindVersion(key.seek_key());
  if (found == nullptr) return false;
  *entry = {.kind = TrailerKind(found->trailer),
            .sequence = TrailerSequence(found->trailer),
            .value = found->value()};
  return true;
}

std::unique_ptr<InternalIterator> Memtable::NewIterator() const {
  return std::make_unique<MemtableIterator>(Ref<const Memtable>(this),
                                            rep_->list);
}

std::unique_ptr<InternalIterator> Memtable::NewBorrowingIterator() const {
  return std::make_unique<MemtableIterator>(nullptr, rep_->list);
}

size_t Memtable::memory_bytes() const {
  return sizeof(Memtable) + sizeof(Rep) + sizeof(Arena) +
         rep_->arena->used_bytes();
}

size_t Memtable::CountMemory() {
  const size_t bytes = memory_bytes();
  rep_->memory->Count(std::exchange(rep_->counted_bytes, bytes), bytes);
  return bytes;
}

const std::shared_ptr<MemtableMemory>& Memtable::memory() const {
  return rep_->memory;
}

uint64_t Memtable::entries() const {
  return rep_->entries.load(std::memory_order_relaxed);
}

uint64_t Memtable::deletes() const {
  return rep_->deletes.load(std::memory_order_relaxed);
}

SequenceNumber Memtable::smallest_sequence() const {
  return rep_->smallest_sequence.load(std::memory_order_relaxed);
}

SequenceNumber Memtable::largest_sequence() const {
  return rep_->largest_sequence.load(std::memory_order_relaxed);
}

}  // namespace lissom
