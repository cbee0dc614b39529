#include "db/memtable/entry_list.h"

#include <array>

#include "db/memtable/group_search.h"
#include "util/check.h"
#include "util/memory/prefetch.h"
#include "util/search.h"
#include "util/threads/mutex.h"
#include "util/threads/spin.h"
#include "util/threads/sync_point.h"

namespace lissom {

EntryList::EntryList(const KeyOrder& order, Arena& arena, MemtableRep rep)
    : nodes_(order, arena, /*may_guess=*/rep != MemtableRep::kSkipList),
      has_stock_tree_(order.is_stock() && rep != MemtableRep::kSkipList) {
  const Arena::Ref leaf = nodes_.NewNode();
  if (rep == MemtableRep::kSkipList) {
    towers_.emplace(nodes_, leaf);
  } else {
    tree_.emplace(nodes_, leaf);
  }
}

inline const SlotNode* EntryList::FindLeaf(const InternalKeyView& key) const {
  return tree_.has_value() ? tree_->FindLeaf(key) : towers_->FindLeaf(key);
}

inline const SlotNode* EntryList::EdgeLeaf(bool last) const {
  return tree_.has_value() ? tree_->EdgeLeaf(last) : towers_->EdgeLeaf(last);
}

inline NodeStore::Range EntryList::BeginSearch(
    const SlotNode& leaf, const Slots& slots,
    const InternalKeyView& target) const {
  const NodeStore::Range range = nodes_.SearchHeads(leaf, slots, 0, target);
  if (range.high - range.low > 1 && !nodes_.HasVersionsOnly(leaf, target)) {
    nodes_.PrefetchKeys(leaf, slots, range, target.user_key.size());
  }
  return range;
}

[[gnu::always_inline]] inline const StoredEntry* EntryList::VersionIn(
    const SlotNode& leaf, const Slots& slots, NodeStore::Range range,
    const InternalKeyView& target) const {
  const uint32_t index = nodes_.SearchKeys<false>(leaf, slots, range, target);
  Arena::Ref ref;
  if (index < slots.count) {
    ref = leaf.RefOf(slots.at[index]);
  } else {
    // The next entry is the upper fence itself, so the next leaf is not needed.
    LISSOM_SYNC_POINT("EntryList:BeforeUpper");
    ref = leaf.Upper();
    if (ref == Arena::kNull) return nullptr;
  }
  const StoredEntry* entry = nodes_.EntryAt(ref);
  // At the end of the list, the upper fence may be an entry that was added
  // after the slots were read. It can be too new for this reader.
  return entry->trailer <= target.trailer &&
                 nodes_.order().IsSameKey(entry->user_key(), target.user_key)
             ? entry
             : nullptr;
}

[[gnu::flatten]] const StoredEntry* EntryList::FindVersion(
    const InternalKeyView& target) const {
  const SlotNode& leaf = *FindLeaf(target);
  const Slots slots = leaf.ReadSlots();
  return VersionIn(leaf, slots, BeginSearch(leaf, slots, target), target);
}

// Each loop prefetches what the next one reads.
[[gnu::flatten]] void EntryList::FindVersions(
    std::span<const InternalKeyView> targets, const StoredEntry** found) const {
  LISSOM_DCHECK(targets.size() <= kMaxTargets);
  std::array<const SlotNode*, kMaxTargets> leaves;
  if (tree_.has_value()) {
    tree_->FindLeaves(targets, leaves.data());
  } else {
    for (size_t i = 0; i < targets.size(); ++i) {
      leaves[i] = towers_->FindLeaf(targets[i]);
    }
  }
  std::array<Slots, kMaxTargets> slots;
  std::array<NodeStore::Range, kMaxTargets> ranges;
  for (size_t i = 0; i < targets.size(); ++i) {
    leaves[i]->ReadSlots(&slots[i]);
    ranges[i] = nodes_.SearchHeads(*leaves[i], slots[i], 0, targets[i]);
    nodes_.PrefetchKeys(*leaves[i], slots[i], ranges[i],
                        targets[i].user_key.size());
  }
  for (size_t i = 0; i < targets.size(); ++i) {
    found[i] = VersionIn(*leaves[i], slots[i], ranges[i], targets[i]);
  }
}

// ---- Insert

void EntryList::SetTail(SlotNode* tail) {
  // Most inserts do not change it, and other threads read it.
  if (tail_.load(std::memory_order_relaxed) != tail) {
    tail_.store(tail, std::memory_order_release);
  }
}

// Adds an entry after all others, without a search. Used while entries come in
// sorted order. False: the entry does not belong there, the leaf is full, or
// another thread was faster.
bool EntryList::Append(Arena::Ref entry, bool shared) {
  SlotNode* const tail = tail_.load(std::memory_order_acquire);
  if (tail == nullptr) return false;
  Slots slots = tail->ReadSlots();
  if (slots.count == kSlots) return false;
  const Arena::Ref last = tail->RefOf(slots.at[slots.count - 1]);
  if (nodes_.order().Compare(nodes_.EntryAt(last)->key(),
                             nodes_.EntryAt(entry)->key()) >= 0) {
    return false;
  }
  const uint64_t head = nodes_.HeadOf(entry, tail->prefix_size);
  if (shared && !tail->TryLock(slots)) return false;
  tail->AddSlot(slots, slots.count, head, entry);
  return true;
}

// Searches the leaf of `place`, which the index has found, and adds the entry
// to it. False: the leaf is full. Other threads may add entries meanwhile, but
// only a full leaf can be split.
bool EntryList::AddToLeaf(NodeStore::Place& place, Arena::Ref entry,
                          bool shared) {
  const InternalKeyView key = nodes_.EntryAt(entry)->key();
  place.node = nodes_.NodeAt(place.ref);
  SlotNode& leaf = *place.node;
  leaf.ReadSlots(&place.slots);
  place.index = nodes_.Search<false>(leaf, place.slots, 0, key);
  const uint64_t head = nodes_.HeadOf(entry, leaf.prefix_size);
  for (uint32_t tries = 1; place.slots.count < kSlots; ++tries) {
    if (!shared || leaf.TryLock(place.slots)) {
      if (shared) LISSOM_SYNC_POINT("EntryList:LeafLocked");
      const bool at_end =
          place.index == place.slots.count && leaf.Upper() == Arena::kNull;
      leaf.AddSlot(place.slots, place.index, head, entry);
      SetTail(at_end ? &leaf : nullptr);
      return true;
    }
    // The thread that has locked the leaf may be suspended.
    if (tries % 64 == 0) LetOthersRun(/*again=*/tries > 64);
    leaf.ReadSlots(&place.slots);
    place.index = nodes_.Search<false>(leaf, place.slots, 0, key);
  }
  return false;
}

// The same as Append for the only writer, but it inserts the entry elsewhere if
// it must. Requires: there is a tail.
void EntryList::AppendAlone(Arena::Ref entry) {
  const StoredEntry& stored = *nodes_.EntryAt(entry);
  SlotNode& tail = *tail_.load(std::memory_order_relaxed);
  const SlotNode::OwnOrder own = tail.own_order();
  if (own.count() == kSlots) return InsertAlone(entry);
  const StoredEntry& last =
      *nodes_.EntryAt(tail.RefOf(own.at[own.count() - 1]));
  if (nodes_.order().Compare(last.key(), stored.key()) >= 0) {
    return InsertAlone(entry);
  }
  tail.AddOwnSlot(own, own.count(),
                  nodes_.StockHead(stored.user_key(), tail.prefix_size), entry);
}

// The usual insert. No other thread changes nodes, so it copies no order and
// checks no version.
void EntryList::InsertAlone(Arena::Ref entry) {
  const StoredEntry& stored = *nodes_.EntryAt(entry);
  EntryTree::Path path;
  SlotNode& leaf = *tree_->FindOwnPath(stored, &path);
  const SlotNode::OwnOrder own = leaf.own_order();
  if (own.count() == kSlots) return FinishInsert(entry, path);
  const uint64_t head = nodes_.StockHead(stored.user_key(), leaf.prefix_size);
  const size_t index = leaf.CountBelow(own.at, head);
  SlotNode* tail = nullptr;
  if (index == own.count()) {
    if (leaf.Upper() == Arena::kNull) tail = &leaf;
  } else if (leaf.heads[own.at[index]] == head) {
    // Usually this is an older version of the key, and comes after the entry.
    const StoredEntry& next = *nodes_.EntryAt(leaf.RefOf(own.at[index]));
    if (!SameBytes(next.user_key(), stored.user_key()) ||
        next.trailer > stored.trailer) {
      return FinishInsert(entry, path);
    }
  }
  leaf.AddOwnSlot(own, index, head, entry);
  SetTail(tail);
}

// Continues InsertAlone if the leaf is full, or keys must be compared in it.
[[gnu::noinline]] void EntryList::FinishInsert(Arena::Ref entry,
                                               EntryTree::Path& path) {
  if (AddToLeaf(path.leaf, entry, /*shared=*/false)) return;
  tree_->CompletePath(&path);
  SplitLeaf(*tree_, entry, path);
}

void EntryList::InsertGroup(std::span<const Arena::Ref> entries) {
  constexpr uint32_t kGroupsUntilNextTry = 15;
  if (close_groups_ > 0 || !tree_.has_value() ||
      tail_.load(std::memory_order_relaxed) != nullptr) {
    if (close_groups_ > 0) --close_groups_;
    for (const Arena::Ref entry : entries) Insert(entry);
    return;
  }
  const GroupSearch places(nodes_, tree_->own_root(), entries, appends_);
  appends_ = places.appends();
  size_t in_vain = 0;
  for (size_t i = 0; i < entries.size(); ++i) {
    const GroupSearch::Place& place = places[i];
    SlotNode& leaf = *place.node;
    // Only a full leaf is split. So one with room still has the same range.
    const SlotNode::OwnOrder own = leaf.own_order();
    const bool has_changed = own.version != place.order.version;
    in_vain += has_changed || !place.is_certain ? 1 : 0;
    if (own.count() == kSlots || !place.is_certain) {
      Insert(entries[i]);
    } else {
      leaf.AddOwnSlot(own, has_changed ? places.PositionNow(place) : place.low,
                      place.head, entries[i]);
    }
  }
  if (in_vain > entries.size() * 3 / 4) close_groups_ = kGroupsUntilNextTry;
}

void EntryList::InsertAny(Arena::Ref entry, Mutex* shared) {
  if (Append(entry, shared != nullptr)) return;
  if (tree_.has_value()) {
    InsertBy(*tree_, entry, shared);
  } else {
    InsertBy(*towers_, entry, shared);
  }
}

template <typename Index>
void EntryList::InsertBy(Index& index, Arena::Ref entry, Mutex* shared) {
  const InternalKeyView key = nodes_.EntryAt(entry)->key();
  typename Index::Path path;
  index.FindPath(key, &path);
  if (AddToLeaf(path.leaf, entry, shared != nullptr)) return;
  if (shared == nullptr) return SplitLeaf(index, entry, path);
  MutexLock lock(*shared);
  // Another thread may have split the leaf meanwhile.
  index.FindPath(key, &path);
  if (!AddToLeaf(path.leaf, entry, /*shared=*/true)) {
    SplitLeaf(index, entry, path);
  }
}

// Splits the full leaf at the end of the path, and adds the entry.
template <typename Index>
void EntryList::SplitLeaf(Index& index, Arena::Ref entry,
                          typename Index::Path& path) {
  const NodeStore::Place& place = path.leaf;
  const NodeStore::Item added = {
      .head = nodes_.HeadOf(entry, place.node->prefix_size),
      .ref = entry,
      .fence = entry};
  // Reserve the memory for everything now, so that nothing throws later.
  nodes_.arena().Reserve(index.PrepareAdd(entry, path) + 2 * sizeof(SlotNode) +
                         alignof(SlotNode));
  const bool at_end =
      place.index == kSlots && place.node->Upper() == Arena::kNull;
  const NodeStore::Split split =
      nodes_.SplitNode(place, added, /*replaced=*/Arena::kNull);
  LinkLeaves(place.ref, split);
  index.Add(path, split);
  // Last: other threads may use it at once.
  SetTail(at_end ? nodes_.NodeAt(split.right) : nullptr);
}

// Links the new leaves with the neighbours of the old one. The old leaf keeps
// its own links, so a cursor in it can continue.
void EntryList::LinkLeaves(Arena::Ref old, const NodeStore::Split& split) {
  SlotNode& node = *nodes_.NodeAt(old);
  const Arena::Ref next = node.next.load(std::memory_order_relaxed);
  const Arena::Ref previous = node.previous.load(std::memory_order_relaxed);
  const bool kept = split.left == Arena::kNull;
  const Arena::Ref left = kept ? old : split.left;
  SlotNode& right = *nodes_.NodeAt(split.right);
  right.previous.store(left, std::memory_order_relaxed);
  right.next.store(next, std::memory_order_relaxed);
  if (!kept)
    nodes_.NodeAt(left)->previous.store(previous, std::memory_order_relaxed);
  nodes_.NodeAt(left)->next.store(split.right, std::memory_order_release);
  if (!kept && previous != Arena::kNull) {
    nodes_.NodeAt(previous)->next.store(left, std::memory_order_release);
  }
  if (next != Arena::kNull) {
    nodes_.NodeAt(next)->previous.store(split.right, std::memory_order_release);
  }
}

// ---- Cursor

inline void EntryList::Cursor::Enter(const SlotNode* leaf) {
  leaf_ = leaf;
  leaf->ReadSlots(&slots_);
}

inline void EntryList::Cursor::Show(uint32_t index) {
  index_ = index;
  entry_ = list_->nodes_.EntryAt(leaf_->RefOf(slots_.at[index]));
}

// Prefetches an entry. The processor cannot predict where the next entries are,
// because they may be anywhere in the arena.
inline void EntryList::Cursor::Fetch(uint32_t index) const {
  if (index >= slots_.count) return;
  const StoredEntry* entry =
      list_->nodes_.EntryAt(leaf_->RefOf(slots_.at[index]));
  PrefetchLine(entry);
  PrefetchLine(entry, kCacheLine);
  if (entry_ == nullptr) return;
  // It is probably as large as the current entry, and may begin late in a line.
  const size_t bytes =
      std::min(sizeof *entry_ + entry_->key_size() + entry_->value().size(),
               13 * kCacheLine);
  for (size_t at = kCacheLine; at < bytes; at += kCacheLine)
    PrefetchLine(entry, at + kCacheLine);
}

void EntryList::Cursor::EnterNext() {
  const Arena::Ref ref = leaf_->next.load(std::memory_order_acquire);
  if (ref == Arena::kNull) {
    entry_ = nullptr;
    return;
  }
  Enter(list_->nodes_.NodeAt(ref));
  for (uint32_t i = 0; i <= kFetchAhead; ++i) Fetch(i);
  Show(0);
  const Arena::Ref next = leaf_->next.load(std::memory_order_acquire);
  if (next == Arena::kNull) return;
  list_->nodes_.NodeAt(next)->Prefetch();
  // The upper fence is the first entry of the next leaf.
  if (const Arena::Ref first = leaf_->Upper(); first != Arena::kNull) {
    PrefetchLine(list_->nodes_.EntryAt(first));
    PrefetchLine(list_->nodes_.EntryAt(first), kCacheLine);
  }
}

void EntryList::Cursor::EnterPrev() {
  const Arena::Ref ref = leaf_->previous.load(std::memory_order_acquire);
  if (ref == Arena::kNull) {
    entry_ = nullptr;
    return;
  }
  Enter(list_->nodes_.NodeAt(ref));
  for (uint32_t i = 0; i <= kFetchAhead; ++i) Fetch(slots_.count - 1 - i);
  const Arena::Ref previous = leaf_->previous.load(std::memory_order_acquire);
  if (previous != Arena::kNull) list_->nodes_.NodeAt(previous)->Prefetch();
  Show(slots_.count - 1);
}

void EntryList::Cursor::SeekToFirst() {
  Enter(list_->EdgeLeaf(/*last=*/false));
  entry_ = nullptr;
  if (slots_.count > 0) Show(0);
}

void EntryList::Cursor::SeekToLast() {
  Enter(list_->EdgeLeaf(/*last=*/true));
  entry_ = nullptr;
  if (slots_.count > 0) Show(slots_.count - 1);
}

void EntryList::Cursor::Seek(const InternalKeyView& target) {
  Enter(list_->FindLeaf(target));
  const uint32_t index = list_->nodes_.SearchKeys<false>(
      *leaf_, slots_, list_->BeginSearch(*leaf_, slots_, target), target);
  if (index < slots_.count) return Show(index);
  EnterNext();
  // If the leaf was the last one, the list may have grown at its end since the
  // index was read. The new entries need not be after the target.
  const KeyOrder& order = list_->nodes_.order();
  while (entry_ != nullptr && order.Compare(entry_->key(), target) < 0) Next();
}

void EntryList::Cursor::SeekForPrev(const InternalKeyView& target) {
  Enter(list_->FindLeaf(target));
  const uint32_t index = list_->nodes_.SearchKeys<true>(
      *leaf_, slots_, list_->BeginSearch(*leaf_, slots_, target), target);
  if (index > 0) {
    Show(index - 1);
  } else {
    EnterPrev();
  }
}

void EntryList::Cursor::Next() {
  LISSOM_DCHECK(entry_ != nullptr);
  if (index_ + 1 < slots_.count) {
    Fetch(index_ + 1 + kFetchAhead);
    Show(index_ + 1);
  } else {
    EnterNext();
  }
}

void EntryList::Cursor::Prev() {
  LISSOM_DCHECK(entry_ != nullptr);
  if (index_ > 0) {
    Fetch(index_ - 1 - kFetchAhead);  // Fetch ignores it if it wraps.
    Show(index_ - 1);
  } else {
    EnterPrev();
  }
}

}  // namespace lissom
