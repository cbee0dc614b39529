// Memtable keeps the newest entries in memory, sorted, until a flush writes
// them to a table. Either one thread adds entries, or several threads do so at
// the same time, each with an Inserter. Any number of threads can read
// meanwhile, without a lock. Entries are never removed. Their memory is freed
// with the memtable, which readers keep alive with a Ref.
//
// Threads: only one thread at a time may call Add, AddGroup, AddRangeDelete and
//   NoteInserted (the leader of the write queue), and no Inserter may be in use
//   meanwhile. Everything else is thread-safe. A reader sees every entry that
//   was added before the reader got the sequence that it reads at.
#ifndef LISSOM_DB_MEMTABLE_MEMTABLE_H_
#define LISSOM_DB_MEMTABLE_MEMTABLE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "lissom/options.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"
#include "table/range_delete/range_delete_tree.h"
#include "util/memory/arena.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class MemtableMemory;

class Memtable final : public RefCounted {
 public:
  // `log_number` is the first log with entries of this memtable. `memory`
  // provides and counts the memory of the memtable. `rep` says how it finds
  // the place of a key (README.md). `full_bytes` is the size at which it will
  // be sealed. It only decides the size of the filter of its keys; 0: none.
  // `start`: kSmall if there may be thousands of memtables with few entries.
  static Ref<Memtable> Create(const KeyOrder& order, uint64_t log_number,
                              std::shared_ptr<MemtableMemory> memory,
                              MemtableRep rep = MemtableRep::kTree,
                              size_t full_bytes = 0,
                              Arena::Start start = Arena::Start::kMapped);
  // Returns an empty memtable like this one, with the same MemtableMemory.
  Ref<Memtable> Successor(uint64_t log_number) const;

  // Adds an entry and copies its key and value. Requires: sequences never
  // decrease, and no internal key is added twice. If it throws std::bad_alloc,
  // the memtable has not changed.
  void Add(SequenceNumber sequence, EntryKind kind, std::string_view user_key,
           std::string_view value) {
    AddEntry(PackTrailer(sequence, kind), user_key, value);
  }

  // Does the same for 1 to kMaxGroup entries, whose waits for memory overlap.
  // If it throws, some of them may have been added, and must never become
  // visible.
  static constexpr size_t kMaxGroup = 16;
  void AddGroup(std::span<const InternalEntry> entries);

  // Adds the entries of one batch while other threads add those of other
  // batches.
  class Inserter {
   public:
    // `bytes`: the memory that the entries need together (BytesFor). If it is
    // less, each entry may take memory on its own.
    Inserter(Memtable& memtable, size_t bytes)
        : memtable_(memtable), expected_bytes_(bytes) {}
    Inserter(const Inserter&) = delete;
    Inserter& operator=(const Inserter&) = delete;

    // The same as Memtable::Add, except that the sequences of different
    // Inserters may come in any order. Requires: the key and the value have at
    // most 1 MiB together.
    void Add(SequenceNumber sequence, EntryKind kind, std::string_view user_key,
             std::string_view value);

   private:
    Arena::Ref Allocate(size_t bytes);

    Memtable& memtable_;
    size_t expected_bytes_;           // For the entries that are yet to come.
    Arena::Ref next_ = Arena::kNull;  // The unused rest of the last block,
    size_t left_ = 0;                 // and its size.
  };
  // Returns the memory that an entry needs.
  static size_t BytesFor(std::string_view user_key, std::string_view value);
  // Counts what all Inserters have added together since the last call. Call
  // this before a reader may see these entries.
  void NoteInserted(uint64_t entries, SequenceNumber largest_sequence);

  // Adds a range delete and copies its keys. Requires: the same as for Add. An
  // empty range is ignored.
  void AddRangeDelete(const RangeDelete& range);
  // A reader must get its sequence first, and then use them.
  const RangeDeleteTree& range_deletes() const;

  struct Entry {
    EntryKind kind = EntryKind::kDelete;
    SequenceNumber sequence = 0;
    std::string_view value;  // Lives as long as the memtable.
  };
  // Finds the newest entry of the key that is visible at the key's sequence. If
  // a newer range delete covers the key, sets *entry to a tombstone. False:
  // there is neither. Allocates no memory.
  bool Get(const LookupKey& key, Entry* entry) const;
  // Does the same for each key, and entries[i]. Their waits for memory overlap.
  // Returns a set: bit i says that Get would return true for keys[i].
  static constexpr size_t kMaxKeys = 32;
  uint32_t MultiGet(std::span<const LookupKey* const> keys,
                    Entry* entries) const;
  // Does the same as Get, but does not look at range deletes.
  bool GetWithoutRangeDeletes(const LookupKey& key, Entry* entry) const;

  // Shows the entries, without range deletes. Keeps the memtable alive.
  std::unique_ptr<InternalIterator> NewIterator() const;
  // The same, but the memtable must outlive it.
  std::unique_ptr<InternalIterator> NewBorrowingIterator() const;

  size_t memory_bytes() const;  // Including the nodes of the list.
  // Tells the MemtableMemory how many bytes this memtable has now, and returns
  // that number. It counts until the next call, or until the memtable is
  // destroyed. Only the thread that adds entries may call this.
  size_t CountMemory();
  const std::shared_ptr<MemtableMemory>& memory() const;
  uint64_t entries() const;  // Without range deletes.
  uint64_t deletes() const;  // The tombstones among them.
  bool empty() const { return entries() == 0 && range_deletes().empty(); }
  uint64_t log_number() const {
    return log_number_.load(std::memory_order_relaxed);
  }
  // The first entries of this memtable will be in a later log than expected.
  // Requires: the memtable is empty, and no thread calls Add.
  void set_log_number(uint64_t number) {
    log_number_.store(number, std::memory_order_relaxed);
  }
  // Tells the memtables of one column family apart: later ones have larger ids.
  // Create makes it the log number, and Successor counts on.
  uint64_t id() const { return id_; }
  // Requires: no other thread knows the memtable yet.
  void set_id(uint64_t id) { id_ = id; }
  // The smallest and the largest sequence of all changes; 0 if there are none.
  SequenceNumber smallest_sequence() const;
  SequenceNumber largest_sequence() const;

 private:
  struct Rep;

  Memtable(const KeyOrder& order, uint64_t log_number,
           std::shared_ptr<MemtableMemory> memory, Arena::Start start,
           MemtableRep rep, size_t full_bytes);
  ~Memtable() override;

  // Add with so few arguments that all of them are passed in registers.
  void AddEntry(uint64_t trailer, std::string_view user_key,
                std::string_view value);
  void NoteUse(SequenceNumber first);
  void NoteFirstOrDelete(uint64_t trailer);

  std::atomic<uint64_t> log_number_;  // Relaxed: it guards no other data.
  // 0: nothing was added yet, so Get finds nothing. It is written only
  // once. So readers, unlike those of entries(), do not wait for a cache line
  // that writers change. Relaxed: a reader got its sequence first, with
  // acquire, after everything was added that it may see.
  // Afterwards it is a mask for the kind in a trailer. So one test tells
  // AddEntry that an entry is neither the first one nor a tombstone.
  std::atomic<uint8_t> used_{0};
  std::unique_ptr<Rep> rep_;
  uint64_t id_ = log_number();
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_MEMTABLE_H_
