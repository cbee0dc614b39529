// NodeStore makes, searches and splits the nodes of one memtable: the leaves of
// an EntryList and the inner nodes of an EntryTree.
//
// Threads: the const functions are thread-safe, the others are for one thread
//   at a time.
// Owns: nothing. Nodes and entries belong to the arena.
#ifndef LISSOM_DB_MEMTABLE_NODE_STORE_H_
#define LISSOM_DB_MEMTABLE_NODE_STORE_H_

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <string_view>

#include "db/memtable/entry.h"
#include "db/memtable/slot_node.h"
#include "table/format/internal_key.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/memory/arena.h"
#include "util/memory/prefetch.h"
#include "util/search.h"

namespace lissom {

class NodeStore {
 public:
  static constexpr uint32_t kSlots = SlotNode::kSlots;

  // The contents of a slot.
  struct Item {
    uint64_t head;
    Arena::Ref ref;    // An entry or a child.
    Arena::Ref fence;  // The entry itself, or the child's lower fence.
  };
  // A position in a node that a search has found.
  struct Place {
    SlotNode* node;
    Slots slots;
    Arena::Ref ref;  // Of `node`.
    uint32_t index;  // Leaf: where to insert. Inner node: the child.
  };
  // The indexes from `low` to before `high`.
  struct Range {
    uint32_t low;
    uint32_t high;
  };
  // The nodes that replace a full one.
  struct Split {
    Arena::Ref left;  // kNull: the old node stays as the left one.
    Arena::Ref right;
  };

  // `arena` must outlive the store. `may_guess`: see slot_node.h.
  NodeStore(const KeyOrder& order, Arena& arena, bool may_guess = false)
      : order_(order),
        arena_(arena),
        head_mask_(order.is_stock() ? order.Head({}) : 0),
        guesses_(may_guess && !order.has_heads()) {}
  NodeStore(const NodeStore&) = delete;
  NodeStore& operator=(const NodeStore&) = delete;

  const KeyOrder& order() const { return order_; }
  Arena& arena() const { return arena_; }
  bool guesses() const { return guesses_; }

  SlotNode* NodeAt(Arena::Ref ref) const {
    return reinterpret_cast<SlotNode*>(arena_.Resolve(ref));
  }
  const StoredEntry* EntryAt(Arena::Ref ref) const {
    return reinterpret_cast<const StoredEntry*>(arena_.Resolve(ref));
  }
  // Returns the entry from which the head of a slot is made.
  Arena::Ref FenceOf(const SlotNode& node, Arena::Ref ref) const {
    return node.level == 0 ? ref : NodeAt(ref)->lower;
  }
  uint64_t HeadOf(Arena::Ref entry, uint32_t prefix_size) const {
    if (entry == Arena::kNull) return 0;
    std::string_view key = EntryAt(entry)->user_key();
    if (order_.is_stock()) return StockHead(key, prefix_size);
    if (guesses_) return GuessedHead(key, prefix_size);
    LISSOM_DCHECK(key.size() >= prefix_size);
    key.remove_prefix(prefix_size);
    return order_.Head(key);
  }
  // The same without a branch for the length. Requires: the order is built in,
  // and `key` is that of a StoredEntry.
  uint64_t StockHead(std::string_view key, size_t prefix_size) const {
    LISSOM_DCHECK(key.size() >= prefix_size);
    // Factors that shift by 0 to 8 bytes. A shift by 64 bits is undefined.
    static constexpr uint64_t kShift[] = {1,          1ULL << 8,  1ULL << 16,
                                          1ULL << 24, 1ULL << 32, 1ULL << 40,
                                          1ULL << 48, 1ULL << 56, 0};
    // Loads the eight bytes that end where the head ends. If the key is short,
    // the first of them belong to the entry's header.
    const auto begin = static_cast<ptrdiff_t>(prefix_size);
    const ptrdiff_t from = std::min<ptrdiff_t>(begin, std::ssize(key) - 8);
    const uint64_t word = std::byteswap(DecodeFixed64(key.data() + from));
    return (word * kShift[begin - from]) ^ head_mask_;
  }
  // Does `key` begin with the prefix of `node`? This needs no call, so a loop
  // around it keeps its registers. Requires: the node has an edge_sample, and
  // `key` is that of a StoredEntry.
  bool HasEdgePrefix(const SlotNode& node, std::string_view key) const {
    const char* const sample = EntryAt(node.edge_sample)->bytes();
    const auto difference_before = [&](size_t end) {
      return DecodeFixed64(key.data() + end - 8) ^
             DecodeFixed64(sample + end - 8);
    };
    size_t end = node.prefix_size;
    LISSOM_DCHECK(end > 0);
    if (key.size() < end) return false;
    for (; end > 8; end -= 8) {
      if (difference_before(end) != 0) return false;
    }
    // As in StockHead, the first of these bytes may be the entry's header.
    return difference_before(end) >> (64 - 8 * end) == 0;
  }
  // Returns the head of the lower fence after a prefix of this size. Requires:
  // the fence is not kNull.
  uint64_t HeadOfLower(const SlotNode& node, uint32_t prefix_size) const {
    return node.prefix_size == prefix_size ? node.heads[0]
                                           : HeadOf(node.lower, prefix_size);
  }

  // Returns the first index, from `from` on, whose key is not before `target`;
  // with kAfterEqual, whose key is after `target`. Returns the count if there
  // is none. Requires: `target` is between the fences and has the node's
  // prefix.
  template <bool kAfterEqual>
  uint32_t Search(const SlotNode& node, const Slots& slots, uint32_t from,
                  const InternalKeyView& target) const {
    return SearchKeys<kAfterEqual>(
        node, slots, SearchHeads(node, slots, from, target), target);
  }
  // The two steps of Search. The first returns the indexes that the heads leave
  // undecided.
  Range SearchHeads(const SlotNode& node, const Slots& slots, uint32_t from,
                    const InternalKeyView& target) const;
  template <bool kAfterEqual>
  uint32_t SearchKeys(const SlotNode& node, const Slots& slots, Range range,
                      const InternalKeyView& target) const;
  // Are the slots with the head of `target` likely to be versions of its key?
  bool HasVersionsOnly(const SlotNode& node,
                       const InternalKeyView& target) const {
    return order_.is_stock() &&
           target.user_key.size() - node.prefix_size <= sizeof(uint64_t);
  }
  // Prefetches what SearchKeys may read in a leaf, so that its steps do not
  // wait for memory one after the other. If the heads have decided nothing, the
  // order has none or the leaf has one hot key, and most would be wasted.
  void PrefetchKeys(const SlotNode& leaf, const Slots& slots, Range range,
                    size_t key_size) const {
    if (range.high - range.low == slots.count) return;
    for (uint32_t i = range.low; i < range.high; ++i) {
      const StoredEntry* const entry = EntryAt(leaf.RefOf(slots.at[i]));
      PrefetchLine(entry);
      PrefetchLine(entry, sizeof(StoredEntry) + key_size - 1);
    }
  }

  // Returns an empty leaf without neighbours. Throws std::bad_alloc.
  Arena::Ref NewNode();
  // Makes the nodes that replace the full node of `place`. They have its
  // contents and `added`, and in the place of the child at `place` the child
  // `replaced`, if it is not kNull. Throws std::bad_alloc if there is no memory
  // for two nodes. If the node has an edge_sample, `added.head` is not used.
  Split SplitNode(const Place& place, const Item& added, Arena::Ref replaced);

  // Returns the prefix size that the inner node of `place` should have after it
  // gets a child with the lower fence `added`. It changes only on an edge.
  uint32_t PrefixWith(const Place& place, Arena::Ref added) const;
  // Makes the node with this prefix size that replaces the inner node of
  // `place`, which is not full. Otherwise like SplitNode.
  Arena::Ref CopyEdgeNode(const Place& place, const Item& added,
                          Arena::Ref replaced, uint32_t prefix_size);

 private:
  using Items = std::array<Item, kSlots + 1>;

  static uint64_t GuessedHead(std::string_view key, size_t prefix_size) {
    return BigEndianHead(key.substr(std::min(prefix_size, key.size())));
  }
  // SearchHeads for a node with guesses. It also compares two keys.
  [[gnu::noinline]] Range CheckGuess(const SlotNode& node, const Slots& slots,
                                     uint32_t from,
                                     const InternalKeyView& target) const;
  Items ItemsWith(const Place& place, const Item& added,
                  Arena::Ref replaced) const;
  uint32_t ChoosePrefix(const SlotNode& node, Arena::Ref lower,
                        Arena::Ref upper, std::span<const Item> items) const;
  Arena::Ref MakeNode(const SlotNode& old, Arena::Ref lower, Arena::Ref upper,
                      uint32_t prefix_size, std::span<const Item> items);

  const KeyOrder order_;
  Arena& arena_;
  const uint64_t head_mask_;  // The reverse order inverts the bits of a head.
  const bool guesses_;
};

inline NodeStore::Range NodeStore::SearchHeads(
    const SlotNode& node, const Slots& slots, uint32_t from,
    const InternalKeyView& target) const {
  uint32_t low = from;
  uint32_t high = slots.count;
  if (low >= high) return {low, low};
  if (!order_.has_heads()) {
    return node.has_guesses ? CheckGuess(node, slots, from, target)
                            : Range{low, high};
  }
  LISSOM_DCHECK(target.user_key.size() >= node.prefix_size);
  std::string_view suffix = target.user_key;
  suffix.remove_prefix(node.prefix_size);
  const uint64_t head = order_.Head(suffix);
  // Count the smaller heads, in any order. In a binary search, the processor
  // would guess every second step wrong, or wait for two loads at each step.
  // (The head of a first child is never larger than that of the target.)
  uint32_t smaller = 0;
#pragma GCC unroll 8
  for (uint32_t i = 0; i < high; ++i) smaller += node.heads[i] < head;
  low = std::max(low, smaller);
  if (low == high || node.heads[slots.at[low]] != head) return {low, low};
  // Near the root, the keys often have the same head up to the last slot. So
  // look there before counting the equal heads.
  if (node.heads[slots.at[high - 1]] != head) {
    high = low + 1;
    while (node.heads[slots.at[high]] == head) ++high;
  }
  return {low, high};
}

template <bool kAfterEqual>
inline uint32_t NodeStore::SearchKeys(const SlotNode& node, const Slots& slots,
                                      Range range,
                                      const InternalKeyView& target) const {
  auto [low, high] = range;
  if (low == high) return low;
  // On the right edge, keys often come in sorted order and have equal heads. So
  // the last slot is compared first there.
  uint32_t middle = node.Upper() == Arena::kNull ? high - 1 : (low + high) / 2;
  // Most searches are for the newest version, which comes first.
  if (middle != low && HasVersionsOnly(node, target)) middle = low;
  for (; low < high; middle = (low + high) / 2) {
    const Arena::Ref ref = node.RefOf(slots.at[middle]);
    const int order =
        order_.Compare(EntryAt(FenceOf(node, ref))->key(), target);
    if (kAfterEqual ? order <= 0 : order < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_NODE_STORE_H_
