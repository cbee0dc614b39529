// GroupSearch finds the places of several new entries in a tree, side by side.
//
// A search mostly waits for memory: for each node, and where heads do not
// decide, for each key that it compares. Here every step is done for all
// entries before the next one, and prefetches what that one reads. So the waits
// overlap.
//
// Threads: for a thread that is the only writer of the tree.
#ifndef LISSOM_DB_MEMTABLE_GROUP_SEARCH_H_
#define LISSOM_DB_MEMTABLE_GROUP_SEARCH_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "db/memtable/entry.h"
#include "db/memtable/node_store.h"
#include "db/memtable/slot_node.h"
#include "util/memory/arena.h"

namespace lissom {

class GroupSearch {
 public:
  static constexpr size_t kMaxEntries = 16;

  // The search for one entry. At the end `node` is its leaf, and `low` its
  // position as long as the leaf has the version of `order`.
  struct Place {
    const StoredEntry* entry;
    SlotNode* node;
    SlotNode::OwnOrder order;
    uint64_t head;   // Of the entry, in that node.
    Arena::Ref ref;  // Of the node.
    uint32_t low;    // The positions from here to before `high` are undecided.
    uint32_t high;
    Arena::Ref probe;           // What it compares with next.
    uint32_t middle;            // The position of the probe.
    NodeStore::Range searched;  // `low` and `high` before the first probe.
    bool is_certain;  // False: guesses have led to a wrong place, perhaps.
  };

  // Requires: the tree has none of the entries. `appends` is expected to be the
  // result of appends().
  GroupSearch(const NodeStore& nodes, Arena::Ref root,
              std::span<const Arena::Ref> entries, bool appends);

  // Do most entries come after all that have their head in their leaf, as the
  // points of time series do?
  bool appends() const { return appends_; }

  const Place& operator[](size_t i) const { return places_[i]; }
  // The position in a leaf that has got more entries since the search.
  uint32_t PositionNow(const Place& place) const;

 private:
  void SearchHeads(Place& place, Arena::Ref entry, uint32_t from) const;
  // Ends the searches of `open` in their nodes.
  void SearchKeys(std::span<Place*> open, bool in_leaves) const;
  void Descend(Place& place) const;
  bool IsConfirmed(const Place& place) const;

  const NodeStore& nodes_;
  bool appends_;
  std::array<Place, kMaxEntries> places_;
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_GROUP_SEARCH_H_
