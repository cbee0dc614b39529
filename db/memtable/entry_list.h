// EntryList keeps the entries of a memtable sorted, in leaves that are linked
// with their neighbours (slot_node.h). An index finds the leaf for a key.
// Several threads can insert entries at the same time. Readers take no lock, do
// not wait, and never retry for long.
//
// Several writers: a writer searches like a reader. Then it locks the leaf with
//   a bit of `version`, but only if the order is still the one that it has
//   searched. Otherwise it searches the leaf again. So the lock is held for a
//   few stores, and no comparator runs meanwhile. Only full leaves are split,
//   by one thread at a time, which holds a mutex. A full leaf takes no more
//   entries, so it needs no lock. The index changes only in a split.
// Splits: the slots of a full leaf do not change. Two new leaves replace it. If
//   the list grows at its right end, one new leaf may be enough. The old leaf
//   and its links stay for the readers that are in it. It lacks only entries
//   that were added later, when these readers had already begun their search.
//
// Invariants: the lower fence of a leaf is its first entry. The leaf on the
//   left edge has none. The entries of a leaf are not before its lower fence,
//   and are before its upper fence. When leaves are replaced, their ranges are
//   only divided. So next and previous lead through the leaves in strict order,
//   even through replaced ones.
// Threads: thread-safe, if the threads that insert share a mutex (see Insert).
//   A search finds every entry whose Insert happened before the search began.
//   Next and Prev continue the last search: they may miss entries that were
//   added after it began, or while another thread split a leaf. So entries that
//   several threads insert may become visible only when all of them are done.
// Owns: nothing. Nodes and entries belong to the arena.
#ifndef LISSOM_DB_MEMTABLE_ENTRY_LIST_H_
#define LISSOM_DB_MEMTABLE_ENTRY_LIST_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "db/memtable/entry.h"
#include "db/memtable/entry_towers.h"
#include "db/memtable/entry_tree.h"
#include "db/memtable/node_store.h"
#include "lissom/options.h"
#include "table/format/internal_key.h"
#include "util/memory/arena.h"

namespace lissom {

class Mutex;

// The padding keeps what writers change out of the cache lines of readers.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
class EntryList {
 public:
  // `arena` must outlive the list. Throws std::bad_alloc.
  EntryList(const KeyOrder& order, Arena& arena, MemtableRep rep);
  EntryList(const EntryList&) = delete;
  EntryList& operator=(const EntryList&) = delete;

  // Adds an entry that is in the arena. Requires: the list has no equal
  // internal key. If it throws an exception, the list has not changed.
  // `shared` is null if no other thread inserts at the same time. Otherwise all
  // of them pass the same mutex, which also protects the arena. It is locked
  // only where a leaf is split.
  void Insert(Arena::Ref entry, Mutex* shared = nullptr) {
    if (shared != nullptr || !has_stock_tree_) return InsertAny(entry, shared);
    if (tail_.load(std::memory_order_relaxed) != nullptr)
      return AppendAlone(entry);
    InsertAlone(entry);
  }

  // Inserts up to GroupSearch::kMaxEntries, faster than one by one if they are
  // far apart. If it throws, some may be in the list. Requires: no other thread
  // inserts.
  void InsertGroup(std::span<const Arena::Ref> entries);

  // Returns the first entry that is not before `target` if it has the same user
  // key, else nullptr. Cost: O(log n), even if all keys have the same head.
  const StoredEntry* FindVersion(const InternalKeyView& target) const;
  // Sets found[i] to FindVersion(targets[i]). Their waits for memory overlap.
  static constexpr size_t kMaxTargets = 32;
  void FindVersions(std::span<const InternalKeyView> targets,
                    const StoredEntry** found) const;

  // A position in the list. Cheap to make and to copy.
  class Cursor {
   public:
    explicit Cursor(const EntryList& list) : list_(&list) {}
    const StoredEntry* entry() const { return entry_; }  // nullptr: no entry.
    void SeekToFirst();
    void SeekToLast();
    void Seek(const InternalKeyView& target);
    void SeekForPrev(const InternalKeyView& target);
    void Next();  // Requires: entry() != nullptr.
    void Prev();  // Requires: entry() != nullptr.

   private:
    static constexpr uint32_t kFetchAhead = 6;

    void Enter(const SlotNode* leaf);
    void Show(uint32_t index);
    void Fetch(uint32_t index) const;
    void EnterNext();
    void EnterPrev();

    const EntryList* list_;
    const StoredEntry* entry_ = nullptr;
    const SlotNode* leaf_ = nullptr;
    uint32_t index_ = 0;  // Of entry_ in slots_.
    Slots slots_ = {};    // The leaf's order when the cursor entered it.
  };

 private:
  friend class EntryListChecker;  // For tests.

  static constexpr uint32_t kSlots = NodeStore::kSlots;

  const SlotNode* FindLeaf(const InternalKeyView& key) const;
  const SlotNode* EdgeLeaf(bool last) const;
  // SearchHeads, and prefetches the keys that are left.
  NodeStore::Range BeginSearch(const SlotNode& leaf, const Slots& slots,
                               const InternalKeyView& target) const;
  const StoredEntry* VersionIn(const SlotNode& leaf, const Slots& slots,
                               NodeStore::Range range,
                               const InternalKeyView& target) const;

  void SetTail(SlotNode* tail);
  bool Append(Arena::Ref entry, bool shared);
  void AppendAlone(Arena::Ref entry);
  void InsertAlone(Arena::Ref entry);
  void InsertAny(Arena::Ref entry, Mutex* shared);
  void FinishInsert(Arena::Ref entry, EntryTree::Path& path);
  template <typename Index>
  void InsertBy(Index& index, Arena::Ref entry, Mutex* shared);
  bool AddToLeaf(NodeStore::Place& place, Arena::Ref entry, bool shared);
  template <typename Index>
  void SplitLeaf(Index& index, Arena::Ref entry, typename Index::Path& path);
  void LinkLeaves(Arena::Ref old, const NodeStore::Split& split);

  NodeStore nodes_;
  const bool has_stock_tree_;  // The order is built in, and tree_ is the index.
  // The index: one of these two.
  std::optional<EntryTree> tree_;
  std::optional<EntryTowers> towers_;
  // The last leaf of the list, if the last entry was added at its end. Null:
  // the entries do not come in sorted order. Release in SetTail, acquire in
  // Append.
  std::atomic<SlotNode*> tail_{nullptr};
  // So many of the next groups are inserted one by one, because the entries of
  // the last one were close together.
  uint32_t close_groups_ = 0;
  bool appends_ = false;  // GroupSearch::appends of the last group.
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_ENTRY_LIST_H_
