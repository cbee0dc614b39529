// EntryListChecker checks the invariants of an EntryList and of its index.
//
// Threads: no Insert may run during a check.
// Owns: nothing. The list must outlive the checker.
#ifndef LISSOM_TESTS_DB_MEMTABLE_ENTRY_LIST_CHECKER_H_
#define LISSOM_TESTS_DB_MEMTABLE_ENTRY_LIST_CHECKER_H_

#include <cstdint>

#include "db/memtable/entry_list.h"
#include "db/memtable/entry_towers.h"
#include "db/memtable/node_store.h"
#include "db/memtable/slot_node.h"
#include "util/memory/arena.h"
#include "util/search.h"

namespace lissom {

class EntryListChecker {
 public:
  explicit EntryListChecker(const EntryList& list)
      : list_(list), nodes_(list.nodes_) {}

  // Checks the whole list and its index.
  bool Check() const {
    if (!list_.tree_.has_value()) {
      return CheckTowers(*list_.towers_) && CheckLeaves(*list_.towers_);
    }
    const SlotNode& root = *nodes_.NodeAt(list_.tree_->own_root());
    return CheckNode(root, Arena::kNull, Arena::kNull, root.level) &&
           CheckLeaves(*list_.tree_);
  }

 private:
  using Tower = EntryTowers::Tower;

  // The towers of each level must be linked in order, and counted.
  bool CheckTowers(const EntryTowers& towers) const {
    for (uint32_t level = 0; level < EntryTowers::kMaxHeight; ++level) {
      uint32_t count = 0;
      Tower* tower = towers.first_;
      while (const uint64_t link = tower->link(level).load()) {
        const auto ref = static_cast<Arena::Ref>(link);
        if (towers.LinkTo(*tower, ref) != link) return false;
        Tower* const next = towers.TowerAt(ref);
        if (next->height <= level ||
            !CheckNeighbours(towers, *tower, *next, level)) {
          return false;
        }
        tower = next;
        ++count;
      }
      if (tower != towers.last_[level].load() ||
          count != towers.counts_[level]) {
        return false;
      }
    }
    return true;
  }

  bool CheckNeighbours(const EntryTowers& towers, const Tower& tower,
                       const Tower& next, uint32_t level) const {
    const InternalKeyView fence = nodes_.EntryAt(next.lower)->key();
    if (&tower != towers.first_ &&
        nodes_.order().Compare(nodes_.EntryAt(tower.lower)->key(), fence) >=
            0) {
      return false;
    }
    if (level > 0) return true;
    const SlotNode& leaf = *nodes_.NodeAt(next.leaf.load());
    return leaf.lower == next.lower && towers.FindLeaf(fence) == &leaf &&
           nodes_.NodeAt(tower.leaf.load())->next.load() == next.leaf.load();
  }

  // The links of the leaves must agree with each other.
  template <typename Index>
  bool CheckLeaves(const Index& index) const {
    const SlotNode* leaf = index.EdgeLeaf(/*last=*/false);
    while (leaf->next.load() != Arena::kNull) {
      if (!CheckSlots(*leaf)) return false;
      const SlotNode* next = nodes_.NodeAt(leaf->next.load());
      if (nodes_.NodeAt(next->previous.load()) != leaf) return false;
      if (next->lower != leaf->Upper()) return false;
      leaf = next;
    }
    return CheckSlots(*leaf) && leaf == index.EdgeLeaf(/*last=*/true);
  }

  // Checks a node of the tree and the inner nodes below it.
  bool CheckNode(const SlotNode& node, Arena::Ref lower, Arena::Ref upper,
                 uint32_t level) const {
    if (node.level != level || node.lower != lower || node.Upper() != upper) {
      return false;
    }
    if (level == 0) return true;  // CheckLeaves checks the leaves.
    if (!CheckSlots(node)) return false;
    const Slots slots = node.ReadSlots();
    for (uint32_t i = 0; i < slots.count; ++i) {
      const SlotNode& child = *nodes_.NodeAt(node.RefOf(slots.at[i]));
      const Arena::Ref child_upper =
          i + 1 < slots.count
              ? nodes_.NodeAt(node.RefOf(slots.at[i + 1]))->lower
              : upper;
      if (!CheckNode(child, child.lower, child_upper, level - 1)) return false;
    }
    return true;
  }

  // Checks the slots of a node.
  bool CheckSlots(const SlotNode& node) const {
    const Slots slots = node.ReadSlots();
    const Arena::Ref sample =
        node.edge_sample != Arena::kNull ? node.edge_sample : node.Upper();
    if (node.prefix_size > 0 && node.edge_sample == Arena::kNull &&
        (node.lower == Arena::kNull || node.Upper() == Arena::kNull)) {
      return false;
    }
    for (uint32_t i = slots.count; i < SlotNode::kSlots; ++i) {
      if (slots.at[i] != SlotNode::kPadding) return false;
      if (node.heads[SlotNode::kPadding] != UINT64_MAX) return false;
    }
    Arena::Ref previous = Arena::kNull;
    for (uint32_t i = 0; i < slots.count; ++i) {
      const uint32_t slot = slots.at[i];
      const Arena::Ref fence = nodes_.FenceOf(node, node.RefOf(slot));
      if (i == 0 && (node.level > 0 || node.lower != Arena::kNull) &&
          fence != node.lower) {
        return false;
      }
      if (i > 0 && previous != Arena::kNull &&
          nodes_.order().Compare(nodes_.EntryAt(previous)->key(),
                                 nodes_.EntryAt(fence)->key()) >= 0) {
        return false;
      }
      if (fence != Arena::kNull && node.prefix_size > 0 && !nodes_.guesses() &&
          SharedPrefix(nodes_.EntryAt(fence)->user_key(),
                       nodes_.EntryAt(sample)->user_key()) < node.prefix_size) {
        return false;
      }
      if (node.heads[slot] != nodes_.HeadOf(fence, node.prefix_size))
        return false;
      previous = fence;
    }
    return true;
  }

  const EntryList& list_;
  const NodeStore& nodes_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_MEMTABLE_ENTRY_LIST_CHECKER_H_
