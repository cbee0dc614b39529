// EntryTree finds the leaf of an EntryList for a key. It is the part of a
// B+-tree above the leaves: inner nodes, whose slots refer to their children.
//
// Splits: a full inner node is replaced by two new ones, as a full leaf is. The
//   old node stays for the readers that are in it.
// Edges: an inner node on an edge, the root for example, may leave out the
//   prefix that the fences of its children share. If a new child changes that
//   prefix, a copy replaces the node.
// Parents: after a split, the right node first gets a new slot in the parent.
//   Then the left node takes over the slot of the old node. A reader with an
//   older copy of the order could find the left node there, and would miss the
//   right one. So a reader that took a child from an inner node reads the
//   version of that inner node once more.
//
// Invariants: the lower fence of an inner node is that of its first child.
//   Nodes on the left edge have none. The head in a child's slot is made from
//   the child's lower fence.
// Threads: one thread at a time may call Add. Everything else is thread-safe. A
//   search finds the leaf that has every entry up to now which the caller knows
//   of.
#ifndef LISSOM_DB_MEMTABLE_ENTRY_TREE_H_
#define LISSOM_DB_MEMTABLE_ENTRY_TREE_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "db/memtable/node_store.h"
#include "table/format/internal_key.h"
#include "util/memory/arena.h"

namespace lissom {

class EntryTree {
  static constexpr uint32_t kMaxLevels = 16;

 public:
  // The way to a leaf. The search for the leaf sets only `leaf.ref`.
  struct Path {
    NodeStore::Place leaf;
    uint32_t levels;                                 // Of inner nodes.
    std::array<NodeStore::Place, kMaxLevels> inner;  // The lowest first.
  };

  // `leaf` is the only one, and empty. `nodes` must outlive the tree.
  EntryTree(NodeStore& nodes, Arena::Ref leaf) : nodes_(nodes), root_(leaf) {}
  EntryTree(const EntryTree&) = delete;
  EntryTree& operator=(const EntryTree&) = delete;

  // Finds the leaf that contains `key`, or would contain it.
  void FindPath(const InternalKeyView& key, Path* path) const;
  const SlotNode* FindLeaf(const InternalKeyView& key) const;
  // Sets leaves[i] to FindLeaf(keys[i]). Their waits for memory overlap.
  void FindLeaves(std::span<const InternalKeyView> keys,
                  const SlotNode** leaves) const;
  const SlotNode* EdgeLeaf(bool last) const;

  // A faster FindPath for a thread that is the only writer. Returns the leaf.
  // It sets only the references and indexes, and CompletePath sets the rest.
  // Requires: the order is built in.
  SlotNode* FindOwnPath(const StoredEntry& stored, Path* path) const;
  void CompletePath(Path* path) const;
  Arena::Ref own_root() const { return root_.load(std::memory_order_relaxed); }

  // Returns the most bytes that Add allocates in the arena, without padding.
  // Add throws nothing if there is room for them. `path` is that of `entry`.
  size_t PrepareAdd(Arena::Ref entry, Path& path);
  // Learns that `split` has replaced the leaf of `path`. Requires: no other
  // leaf was split since the path was found.
  void Add(Path& path, const NodeStore::Split& split);

 private:
  uint32_t IndexFor(const SlotNode& node, const Slots& slots,
                    const InternalKeyView& key) const;
  const SlotNode* ChildFor(const SlotNode& node,
                           const InternalKeyView& key) const;
  uint32_t SearchChild(const SlotNode& node, const StoredEntry& stored) const;
  Arena::Ref ChildAt(const SlotNode& node, const Slots& slots,
                     uint32_t index) const;
  void AddChild(Path& path, uint32_t level, const NodeStore::Split& halves);
  void SetChild(Path& path, uint32_t level, Arena::Ref child);
  void AddRoot(Arena::Ref left, Arena::Ref right);

  NodeStore& nodes_;
  // Release when it is set, acquire in searches.
  std::atomic<Arena::Ref> root_;
};

inline SlotNode* EntryTree::FindOwnPath(const StoredEntry& stored,
                                        Path* path) const {
  const NodeStore& nodes = nodes_;
  const Arena& arena = nodes.arena();
  const auto node_at = [&arena](Arena::Ref ref) {
    return reinterpret_cast<SlotNode*>(arena.Resolve(ref));
  };
  const std::string_view user_key = stored.user_key();
  Arena::Ref ref = root_.load(std::memory_order_relaxed);
  SlotNode* node = node_at(ref);
  path->levels = node->level;
  for (NodeStore::Place* place = path->inner.data() + path->levels;
       place != path->inner.data();) {
    const uint8_t* const at = node->own_order().at;
    size_t index = 0;
    bool found = false;
    if (node->edge_sample == Arena::kNull ||
        nodes.HasEdgePrefix(*node, user_key)) {
      const uint64_t head = nodes.StockHead(user_key, node->prefix_size);
      index = node->CountBelow(at + 1, head);
      // After the last position comes the first, which can only cause a search.
      found = node->heads[at[(index + 1) % SlotNode::kSlots]] != head;
    }
    // So rare that the call should save registers, and not the loop.
    if (__builtin_expect_with_probability(!found, 1, 0.002)) {
      index = SearchChild(*node, stored);
    }
    --place;
    place->ref = ref;
    place->index = static_cast<uint32_t>(index);
    ref = node->RefOf(at[index]);
    node = node_at(ref);
    node->Prefetch();
  }
  path->leaf.ref = ref;
  return node;
}

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_ENTRY_TREE_H_
