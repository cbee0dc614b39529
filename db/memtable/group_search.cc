#include "db/memtable/group_search.h"

#include <algorithm>
#include <string_view>

#include "util/check.h"
#include "util/memory/prefetch.h"

namespace lissom {

// `from` is 1 in an inner node, whose first child has no key before it.
inline void GroupSearch::SearchHeads(Place& place, Arena::Ref entry,
                                     uint32_t from) const {
  const SlotNode& node = *place.node;
  place.order = node.own_order();
  const uint8_t* const at = place.order.at;
  const uint32_t count = place.order.count();
  place.low = from;
  place.high = count;
  place.head = 0;
  if (!nodes_.order().has_heads() ||
      (node.edge_sample != Arena::kNull &&
       !nodes_.HasEdgePrefix(node, place.entry->user_key()))) {
    return;
  }
  const uint64_t head = place.head = nodes_.HeadOf(entry, node.prefix_size);
  uint32_t end = from + static_cast<uint32_t>(node.CountBelow(at + from, head));
  place.low = end;
  if (end < count && node.heads[at[end]] <= head) {
    if (node.heads[at[count - 1]] <= head) return;
    end = from + static_cast<uint32_t>(node.CountBelow(at + from, head + 1));
  }
  place.high = end;
}

inline void GroupSearch::Descend(Place& place) const {
  place.ref = place.node->RefOf(place.order.at[place.low - 1]);
  place.node = nodes_.NodeAt(place.ref);
  place.node->Prefetch();
}

inline void GroupSearch::SearchKeys(std::span<Place*> open,
                                    bool in_leaves) const {
  const auto middle_of = [](const Place& it) { return (it.low + it.high) / 2; };
  while (!open.empty()) {
    for (Place* const it : open) {
      it->probe = it->node->RefOf(it->order.at[middle_of(*it)]);
      PrefetchLine(nodes_.arena().Resolve(it->probe));
    }
    for (Place* const it : open) {
      if (!in_leaves) it->probe = nodes_.NodeAt(it->probe)->lower;
      const StoredEntry* const other = nodes_.EntryAt(it->probe);
      PrefetchLine(other);
      PrefetchLine(other,
                   std::min(sizeof *other + it->entry->key_size(), kCacheLine));
    }
    size_t left = 0;
    for (Place* const it : open) {
      const uint32_t middle = middle_of(*it);
      const bool is_after =
          nodes_.order().Compare(nodes_.EntryAt(it->probe)->key(),
                                 it->entry->key()) < 0;
      // No branches, which would be predicted wrongly half of the time.
      const uint32_t mask = -uint32_t{is_after};
      it->low += mask & (middle + 1 - it->low);
      it->high -= ~mask & (it->high - middle);
      open[left] = it;
      left += it->low < it->high ? 1 : 0;
    }
    open = open.first(left);
  }
}

GroupSearch::GroupSearch(const NodeStore& nodes, Arena::Ref root,
                         std::span<const Arena::Ref> entries)
    : nodes_(nodes) {
  LISSOM_DCHECK(entries.size() <= kMaxEntries);
  for (size_t i = 0; i < entries.size(); ++i) {
    places_[i].entry = nodes.EntryAt(entries[i]);
    places_[i].ref = root;
    places_[i].node = nodes.NodeAt(root);
  }
  for (uint32_t level = nodes.NodeAt(root)->level;; --level) {
    std::array<Place*, kMaxEntries> open;
    size_t count = 0;
    for (size_t i = 0; i < entries.size(); ++i) {
      SearchHeads(places_[i], entries[i], level == 0 ? 0 : 1);
      open[count] = &places_[i];
      count += places_[i].low < places_[i].high ? 1 : 0;
    }
    SearchKeys(std::span(open).first(count), level == 0);
    if (level == 0) return;
    for (size_t i = 0; i < entries.size(); ++i) Descend(places_[i]);
  }
}

}  // namespace lissom
