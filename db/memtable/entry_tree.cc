#include "db/memtable/entry_tree.h"

#include <algorithm>
#include <string_view>

#include "util/check.h"
#include "util/threads/sync_point.h"

namespace lissom {

// Returns the index of the child that has the place of `key`.
inline uint32_t EntryTree::IndexFor(const SlotNode& node, const Slots& slots,
                                    const InternalKeyView& key) const {
  if (node.edge_sample != Arena::kNull) {
    const std::string_view sample =
        nodes_.EntryAt(node.edge_sample)->user_key();
    const int side =
        nodes_.order().CompareUser(key.user_key.substr(0, node.prefix_size),
                                   {sample.data(), node.prefix_size});
    // A key that lacks the prefix is before all fences or after all of them.
    if (side != 0) return side < 0 ? 0 : slots.count - 1;
  }
  // The first child has all keys before the fence of the second one.
  return nodes_.Search<true>(node, slots, 1, key) - 1;
}

// Returns the child at `index` of the order `slots`; kNull if the order has
// changed since it was copied. After a split, the slot may have only the left
// half of the child that `slots` means. The writer published the order with the
// right half before that (release; acquire in RefOf), so the version is
// different then.
inline Arena::Ref EntryTree::ChildAt(const SlotNode& node, const Slots& slots,
                                     uint32_t index) const {
  const Arena::Ref ref = node.RefOf(slots.at[index]);
  const uint64_t now = node.version.load(std::memory_order_acquire);
  return now == slots.version ? ref : Arena::kNull;
}

// Returns the child that has the place of `key`, and prefetches it.
inline const SlotNode* EntryTree::ChildFor(const SlotNode& node,
                                           const InternalKeyView& key) const {
  Arena::Ref ref;
  do {
    const Slots slots = node.ReadSlots();
    ref = ChildAt(node, slots, IndexFor(node, slots, key));
  } while (ref == Arena::kNull);  // The order has changed: try again.
  const SlotNode* const child = nodes_.NodeAt(ref);
  child->Prefetch();
  return child;
}

[[gnu::flatten]] const SlotNode* EntryTree::FindLeaf(
    const InternalKeyView& key) const {
  const SlotNode* node = nodes_.NodeAt(root_.load(std::memory_order_acquire));
  while (node->level > 0) node = ChildFor(*node, key);
  return node;
}

[[gnu::flatten]] void EntryTree::FindLeaves(
    std::span<const InternalKeyView> keys, const SlotNode** leaves) const {
  const SlotNode* const root =
      nodes_.NodeAt(root_.load(std::memory_order_acquire));
  std::fill_n(leaves, keys.size(), root);
  for (uint32_t level = root->level; level > 0; --level) {
    for (size_t i = 0; i < keys.size(); ++i) {
      leaves[i] = ChildFor(*leaves[i], keys[i]);
    }
  }
}

const SlotNode* EntryTree::EdgeLeaf(bool last) const {
  const SlotNode* node = nodes_.NodeAt(root_.load(std::memory_order_acquire));
  while (node->level > 0) {
    const Slots slots = node->ReadSlots();
    const Arena::Ref child = ChildAt(*node, slots, last ? slots.count - 1 : 0);
    if (child != Arena::kNull) node = nodes_.NodeAt(child);
  }
  return node;
}

void EntryTree::FindPath(const InternalKeyView& key, Path* path) const {
  Arena::Ref ref = root_.load(std::memory_order_acquire);
  path->levels = nodes_.NodeAt(ref)->level;
  LISSOM_DCHECK(path->levels <= kMaxLevels);
  for (uint32_t level = path->levels; level > 0; --level) {
    NodeStore::Place& place = path->inner[level - 1];
    place.ref = ref;
    place.node = nodes_.NodeAt(ref);
    do {
      place.node->ReadSlots(&place.slots);
      place.index = IndexFor(*place.node, place.slots, key);
      ref = ChildAt(*place.node, place.slots, place.index);
    } while (ref == Arena::kNull);  // The order has changed: try again.
    nodes_.NodeAt(ref)->Prefetch();
  }
  path->leaf.ref = ref;
}

uint32_t EntryTree::SearchChild(const SlotNode& node,
                                const StoredEntry& stored) const {
  return IndexFor(node, node.ReadSlots(), stored.key());
}

void EntryTree::CompletePath(Path* path) const {
  for (uint32_t level = 0; level < path->levels; ++level) {
    NodeStore::Place& place = path->inner[level];
    place.node = nodes_.NodeAt(place.ref);
    place.node->ReadSlots(&place.slots);
  }
}

size_t EntryTree::PrepareAdd(Arena::Ref /*entry*/, Path& path) {
  uint32_t full = 0;
  while (full < path.levels &&
         path.inner[full].slots.count == NodeStore::kSlots) {
    ++full;
  }
  return (2 * full + 1) * sizeof(SlotNode);
}

// Splits the full nodes above the leaf, too. No other thread changes inner
// nodes, so the copies of their orders in `path` are still valid.
void EntryTree::Add(Path& path, const NodeStore::Split& split) {
  NodeStore::Split halves = split;
  Arena::Ref old = path.leaf.ref;
  for (uint32_t level = 0; level < path.levels; ++level) {
    NodeStore::Place& place = path.inner[level];
    if (place.slots.count < NodeStore::kSlots) {
      return AddChild(path, level, halves);
    }
    const SlotNode& right = *nodes_.NodeAt(halves.right);
    NodeStore::Item added = {
        .head = 0, .ref = halves.right, .fence = right.lower};
    if (place.node->edge_sample == Arena::kNull) {
      added.head = nodes_.HeadOfLower(right, place.node->prefix_size);
    }
    halves = nodes_.SplitNode(place, added, halves.left);
    old = place.ref;
  }
  AddRoot(halves.left != Arena::kNull ? halves.left : old, halves.right);
}

// Puts the halves of a child into `path.inner[level]`, which has room.
void EntryTree::AddChild(Path& path, uint32_t level,
                         const NodeStore::Split& halves) {
  NodeStore::Place& place = path.inner[level];
  const SlotNode& right = *nodes_.NodeAt(halves.right);
  const uint32_t prefix_size = nodes_.PrefixWith(place, right.lower);
  const NodeStore::Item added = {.head = nodes_.HeadOfLower(right, prefix_size),
                                 .ref = halves.right,
                                 .fence = right.lower};
  if (prefix_size != place.node->prefix_size) {
    const Arena::Ref copy =
        nodes_.CopyEdgeNode(place, added, halves.left, prefix_size);
    LISSOM_SYNC_POINT("EntryList:BetweenHalves");
    return SetChild(path, level + 1, copy);
  }
  // Add the right half first. Until the left half replaces the old node,
  // readers find the keys of the left half in the old node, which is complete.
  place.node->AddSlot(place.slots, place.index + 1, added.head, added.ref);
  LISSOM_SYNC_POINT("EntryList:BetweenHalves");
  if (halves.left != Arena::kNull) SetChild(path, level, halves.left);
}

// Replaces the child that the path takes from `path.inner[level]`. If `level`
// is `path.levels`, replaces the root.
void EntryTree::SetChild(Path& path, uint32_t level, Arena::Ref child) {
  if (level == path.levels) {
    return root_.store(child, std::memory_order_release);
  }
  const NodeStore::Place& place = path.inner[level];
  place.node->refs[place.slots.at[place.index]].store(
      child, std::memory_order_release);
}

void EntryTree::AddRoot(Arena::Ref left, Arena::Ref right) {
  const Arena::Ref ref = nodes_.NewNode();
  SlotNode* root = nodes_.NodeAt(ref);
  root->level = nodes_.NodeAt(left)->level + 1;
  Slots slots = root->ReadSlots();
  root->AddSlot(slots, 0, 0, left);
  root->AddSlot(slots, 1,
                nodes_.HeadOfLower(*nodes_.NodeAt(right), root->prefix_size),
                right);
  root_.store(ref, std::memory_order_release);
}

}  // namespace lissom
