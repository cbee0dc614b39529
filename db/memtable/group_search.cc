#include "db/memtable/group_search.h"

#include <algorithm>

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
  if (node.edge_sample != Arena::kNull &&
      !nodes_.HasEdgePrefix(node, place.entry->user_key())) {
    return;
  }
  const uint64_t head = place.head = nodes_.HeadOf(entry, node.prefix_size);
  if (!nodes_.order().has_heads() && !node.has_guesses) return;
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
  for (bool tries_last = in_leaves && appends_; !open.empty();
       tries_last = false) {
    for (Place* const it : open) {
      it->middle = tries_last ? it->high - 1 : (it->low + it->high) / 2;
      it->probe = it->node->RefOf(it->order.at[it->middle]);
      PrefetchLine(nodes_.arena().Resolve(it->probe));
    }
    for (Place* const it : open) {
      if (!in_leaves) it->probe = nodes_.NodeAt(it->probe)->lower;
      const StoredEntry* const other = nodes_.EntryAt(it->probe);
      PrefetchLine(other);
      const size_t last = sizeof *other + it->entry->key_size() - 1;
      PrefetchLine(other, std::min(last, kCacheLine));
      if (last > kCacheLine)
        PrefetchLine(other, std::min(last, 2 * kCacheLine));
    }
    size_t left = 0;
    for (Place* const it : open) {
      const uint32_t middle = it->middle;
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

// Has the comparator put the entry between its two neighbours?
bool GroupSearch::IsConfirmed(const Place& place) const {
  const SlotNode& leaf = *place.node;
  if (place.low == place.searched.low &&
      (place.low > 0 || leaf.lower != Arena::kNull))
    return false;
  if (place.low < place.searched.high) return true;
  return place.low == place.order.count() &&
         (leaf.Upper() == Arena::kNull ||
          nodes_.order().Compare(place.entry->key(),
                                 nodes_.EntryAt(leaf.Upper())->key()) < 0);
}

// Slots are filled in turn, so the new entries have the higher numbers. Only
// these are compared, and the processor still has them in its cache.
uint32_t GroupSearch::PositionNow(const Place& place) const {
  const SlotNode::OwnOrder now = place.node->own_order();
  const uint32_t old_count = place.order.count();
  uint32_t i = 0;
  for (uint32_t passed = 0; passed < place.low; ++i) {
    passed += now.at[i] < old_count ? 1 : 0;
  }
  while (i < now.count() && now.at[i] >= old_count &&
         nodes_.order().Compare(
             nodes_.EntryAt(place.node->RefOf(now.at[i]))->key(),
             place.entry->key()) < 0) {
    ++i;
  }
  return i;
}

GroupSearch::GroupSearch(const NodeStore& nodes, Arena::Ref root,
                         std::span<const Arena::Ref> entries, bool appends)
    : nodes_(nodes), appends_(appends) {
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
      Place& place = places_[i];
      SearchHeads(place, entries[i], level == 0 ? 0 : 1);
      if (level == 0 && nodes.guesses()) {  // The neighbours must confirm them.
        place.low -= place.low > 0 ? 1 : 0;
        place.high += place.high < place.order.count() ? 1 : 0;
      }
      place.searched = {place.low, place.high};
      open[count] = &place;
      count += place.low < place.high ? 1 : 0;
    }
    SearchKeys(std::span(open).first(count), level == 0);
    if (level == 0) break;
    for (size_t i = 0; i < entries.size(); ++i) Descend(places_[i]);
  }
  int lead = 0;  // Of the entries that are appended over the others.
  for (Place& place : std::span(places_).first(entries.size())) {
    place.is_certain = !nodes.guesses() || IsConfirmed(place);
    const auto [low, high] = place.searched;
    lead += high - low < 3 ? 0 : place.low == high ? 1 : -1;
  }
  appends_ = lead > 0;
}

}  // namespace lissom
