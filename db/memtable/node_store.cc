#include "db/memtable/node_store.h"

#include <new>

namespace lissom {
namespace {

bool IsOnEdge(const SlotNode& node) {
  return node.lower == Arena::kNull || node.Upper() == Arena::kNull;
}

}  // namespace

Arena::Ref NodeStore::NewNode() {
  const Arena::Ref ref = arena_.Allocate(sizeof(SlotNode), alignof(SlotNode));
  SlotNode* const node = new (arena_.Resolve(ref)) SlotNode();
  for (auto& word : node->order[0]) {
    word.store(uint64_t{0x0101010101010101} * SlotNode::kPadding,
               std::memory_order_relaxed);
  }
  node->heads[SlotNode::kPadding] = UINT64_MAX;
  return ref;
}

NodeStore::Range NodeStore::CheckGuess(const SlotNode& node, const Slots& slots,
                                       uint32_t from,
                                       const InternalKeyView& target) const {
  const uint64_t head = GuessedHead(target.user_key, node.prefix_size);
  Range guess = {from, from};
  for (uint32_t i = from; i < slots.count; ++i) {
    guess.low += node.heads[slots.at[i]] < head;
    guess.high += node.heads[slots.at[i]] <= head;
  }
  const auto entry_at = [&](uint32_t i) -> const StoredEntry* {
    if (i < from || i >= slots.count) return nullptr;
    const StoredEntry* const entry =
        EntryAt(FenceOf(node, node.RefOf(slots.at[i])));
    PrefetchLine(entry);
    PrefetchLine(entry, sizeof *entry + target.user_key.size());
    return entry;
  };
  const StoredEntry* const before = entry_at(guess.low - 1);  // This may wrap.
  const StoredEntry* const after = entry_at(guess.high);
  if (before != nullptr && order_.Compare(before->key(), target) >= 0)
    return {from, guess.low};
  if (after != nullptr && order_.Compare(after->key(), target) <= 0)
    return {guess.high, slots.count};
  return guess;
}

// Returns the contents of a node with the changes that SplitNode describes, in
// sorted order.
NodeStore::Items NodeStore::ItemsWith(const Place& place, const Item& added,
                                      Arena::Ref replaced) const {
  const SlotNode& node = *place.node;
  const uint32_t at = place.index + (node.level > 0 ? 1 : 0);
  Items items;
  const auto copy = [&](size_t begin, size_t end, Item* to) {
    for (size_t i = begin; i < end; ++i) {
      const size_t slot = place.slots.at[i];
      const Arena::Ref ref = node.RefOf(slot);
      to[i] = {node.heads[slot], ref, ref};
    }
  };
  copy(0, at, items.data());
  items[at] = added;
  copy(at, place.slots.count, items.data() + 1);
  if (node.level == 0) return items;
  if (replaced != Arena::kNull) items[place.index].ref = replaced;
  for (Item& item : std::span(items).first(place.slots.count + 1)) {
    item.fence = FenceOf(node, item.ref);
  }
  return items;
}

NodeStore::Split NodeStore::SplitNode(const Place& place, const Item& added,
                                      Arena::Ref replaced) {
  SlotNode& node = *place.node;
  const Arena::Ref upper = node.Upper();
  const Items items = ItemsWith(place, added, replaced);

  // Where the tree grows at one end, the nodes that it leaves behind stay full.
  uint32_t left_count = kSlots / 2;
  const bool added_last = items.back().ref == added.ref;
  if (added_last && upper == Arena::kNull) left_count = kSlots;
  if (place.index == 0 && node.lower == Arena::kNull) left_count = 1;
  const std::span all(items);
  const auto left = all.first(left_count);
  const auto right = all.subspan(left_count);
  const Arena::Ref fence = right.front().fence;

  Split split = {Arena::kNull, Arena::kNull};
  if (node.lower != Arena::kNull) PrefetchLine(EntryAt(node.lower));
  split.right = MakeNode(node, fence, upper,
                         ChoosePrefix(node, fence, upper, right), right);
  const uint32_t left_prefix = ChoosePrefix(node, node.lower, fence, left);
  // Keep the old node as the left one if possible. It is not possible if a
  // child was replaced, because readers cannot find the right half of that
  // child yet. A node with an edge_sample is replaced, so that searches need
  // not check its prefix any more.
  if (left_count == kSlots && left_prefix == node.prefix_size &&
      replaced == Arena::kNull && node.edge_sample == Arena::kNull) {
    node.upper.store(fence, std::memory_order_release);
  } else {
    split.left = MakeNode(node, node.lower, fence, left_prefix, left);
  }
  return split;
}

uint32_t NodeStore::PrefixWith(const Place& place, Arena::Ref added) const {
  const SlotNode& node = *place.node;
  if (!IsOnEdge(node) || !order_.is_stock()) return node.prefix_size;
  const std::string_view key = EntryAt(added)->user_key();
  const auto shared_with = [&](uint32_t index) {
    const Arena::Ref fence = FenceOf(node, node.RefOf(place.slots.at[index]));
    return SharedPrefix(key, EntryAt(fence)->user_key());
  };
  const uint32_t first = node.lower == Arena::kNull ? 1 : 0;
  if (first == place.slots.count) return 0;
  return std::min(shared_with(first), shared_with(place.slots.count - 1));
}

Arena::Ref NodeStore::CopyEdgeNode(const Place& place, const Item& added,
                                   Arena::Ref replaced, uint32_t prefix_size) {
  const SlotNode& node = *place.node;
  const Items items = ItemsWith(place, added, replaced);
  const Arena::Ref copy =
      MakeNode(node, node.lower, node.Upper(), prefix_size,
               std::span(items).first(place.slots.count + 1));
  if (prefix_size > 0) NodeAt(copy)->edge_sample = added.fence;
  return copy;
}

// Returns the prefix size for a half of `node`. A longer prefix than that of
// `node` means that every key must be read again. So the prefix stays, unless
// some heads are equal or it is that of a node on an edge.
uint32_t NodeStore::ChoosePrefix(const SlotNode& node, Arena::Ref lower,
                                 Arena::Ref upper,
                                 std::span<const Item> items) const {
  // Only in the two built-in orders do all keys between two keys begin with
  // their common prefix.
  if (!(order_.is_stock() || guesses_) || lower == Arena::kNull ||
      upper == Arena::kNull) {
    return 0;
  }
  // The prefix of a node on an edge may be too long for the fences of its half.
  bool choose = node.edge_sample != Arena::kNull;
  // The first head of an inner node decides nothing: no key is before it.
  for (size_t i = node.level > 0 ? 2 : 1; i < items.size() && !choose; ++i) {
    choose = items[i - 1].head == items[i].head;
  }
  return choose ? SharedPrefix(EntryAt(lower)->user_key(),
                               EntryAt(upper)->user_key())
                : node.prefix_size;
}

Arena::Ref NodeStore::MakeNode(const SlotNode& old, Arena::Ref lower,
                               Arena::Ref upper, uint32_t prefix_size,
                               std::span<const Item> items) {
  const Arena::Ref ref = NewNode();
  SlotNode* node = NodeAt(ref);
  node->lower = lower;
  node->upper.store(upper, std::memory_order_relaxed);
  node->prefix_size = prefix_size;
  node->level = old.level;
  Slots slots;
  slots.count = static_cast<uint32_t>(items.size());
  slots.at.fill(SlotNode::kPadding);
  const bool same_heads =
      prefix_size == old.prefix_size && old.edge_sample == Arena::kNull;
  // After a long prefix, the head is in another cache line than the key's size.
  constexpr uint32_t kLongPrefix = 16;
  if (!same_heads && prefix_size > kLongPrefix) {
    for (const Item& item : items) {
      if (item.fence == Arena::kNull) continue;
      PrefetchLine(EntryAt(item.fence));
      PrefetchLine(EntryAt(item.fence), sizeof(StoredEntry) + prefix_size);
    }
  }
  for (size_t i = 0; i < items.size(); ++i) {
    slots.at[i] = static_cast<uint8_t>(i);
    node->heads[i] =
        same_heads ? items[i].head : HeadOf(items[i].fence, prefix_size);
    node->refs[i].store(items[i].ref, std::memory_order_relaxed);
  }
  node->has_guesses =
      guesses_ && std::is_sorted(node->heads, node->heads + items.size());
  node->WriteSlots(slots);
  return ref;
}

}  // namespace lissom
