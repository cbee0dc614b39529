// EntryTowers finds the leaf of an EntryList for a key, as EntryTree does. It
// is the part of an unrolled skip list above the leaves.
//
// Towers: each leaf has a tower with its lower fence and one to sixteen links.
//   The link on level n leads to the next tower that has a link on level n,
//   too. Towers are never removed. When a leaf is split, the left half takes
//   over its tower, and the right half gets a new one.
// Tags: a link is one word of 64 bits: a reference to the next tower and a tag
//   of 32 bits, which is made from the key of that tower's fence. So a search
//   does not touch a tower that it does not go to. If the tags are equal, the
//   internal keys are compared in full.
// Top: a search begins in an array of the highest towers, which are all towers
//   of a memtable of usual size. The array also has their leaves. So most
//   searches need no tower. New towers are missing in the array until it is
//   made anew. The links lead to them from the tower before them.
//
// Splits: searches go on during a split, and must not miss the right half. So
//   the thread in Add
//     1. removes the old leaf from the array,
//     2. links the tower of the right half, from the lowest level up,
//     3. gives the left half to the tower of the old leaf.
//   A search that finds no leaf in the array reads the leaf of a tower first,
//   and then its lowest link. If the leaf is a left half, the link leads to the
//   right half. If the leaf is the old one, it is complete, except for entries
//   that were added later.
//
// Invariants: the towers on each level are in strict order. The first tower has
//   no fence, and links on all levels.
// Threads: one thread at a time may call PrepareAdd and Add. Everything else is
//   thread-safe. A search finds the leaf that has every entry whose Insert
//   happened before the search began.
// Owns: nothing. Towers belong to the arena.
#ifndef LISSOM_DB_MEMTABLE_ENTRY_TOWERS_H_
#define LISSOM_DB_MEMTABLE_ENTRY_TOWERS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "db/memtable/fence_array.h"
#include "db/memtable/node_store.h"
#include "table/format/internal_key.h"
#include "util/memory/arena.h"
#include "util/random.h"

namespace lissom {

class EntryTowers {
  static constexpr uint32_t kMaxHeight = 16;
  struct Tower;

 public:
  // The way to a leaf. The search for the leaf sets only `leaf.ref`.
  struct Path {
    NodeStore::Place leaf;
    FenceArray* top;     // Null: there was none.
    uint32_t top_index;  // Of `start`.
    Tower* start;        // The last tower of the top that is not after the key.
    // The last tower before the key on each level below `height`. 0: the leaf
    // is that of `start`, and the search has not visited a tower.
    uint32_t height;
    std::array<Tower*, kMaxHeight> before;
    uint32_t new_height;  // Of the tower that Add will make.
  };

  // `leaf` is the only one, and empty. `nodes` must outlive this object. Throws
  // std::bad_alloc.
  EntryTowers(NodeStore& nodes, Arena::Ref leaf);
  EntryTowers(const EntryTowers&) = delete;
  EntryTowers& operator=(const EntryTowers&) = delete;

  // Finds the leaf that contains `key`, or would contain it.
  void FindPath(const InternalKeyView& key, Path* path) const;
  const SlotNode* FindLeaf(const InternalKeyView& key) const;
  const SlotNode* EdgeLeaf(bool last) const;

  // Allocates what Add needs, so that Add throws nothing. Returns how many
  // bytes Add will allocate in the arena: none. `path` is that of `entry`.
  size_t PrepareAdd(Arena::Ref entry, Path& path);
  // Learns that `split` has replaced the leaf of `path`. Requires: no other
  // leaf was split since the path was found, and PrepareAdd was called for it.
  void Add(Path& path, const NodeStore::Split& split);

 private:
  friend class EntryListChecker;  // For tests.

  // A tower that is not after the key of a search.
  struct Position {
    Tower* tower;
    // In the two built-in orders, the key and the fence of the tower share at
    // least so many first bytes, or the whole fence.
    uint32_t shared;
  };

  Tower* TowerAt(Arena::Ref ref) const;
  uint32_t TagOf(std::string_view user_key, uint32_t skipped) const;
  uint64_t LinkTo(const Tower& from, Arena::Ref to) const;

  void WalkFromStart(const InternalKeyView& key, Path* path) const;
  void Walk(Position at, uint32_t level, const InternalKeyView& key,
            Path* path) const;
  bool Follow(uint32_t level, const InternalKeyView& key, Position* at) const;

  Arena::Ref NewTower(Arena::Ref leaf, uint32_t height, uint32_t skipped);
  void ReserveTower(uint32_t height);
  void FindAllBefore(Path& path) const;
  void AddToTop(FenceArray* top, Arena::Ref ref, const Tower& before);
  void BuildTop();

  NodeStore& nodes_;
  Tower* first_;
  Arena::Ref first_ref_;
  // Release in BuildTop, acquire in searches.
  std::atomic<FenceArray*> top_{nullptr};

  // Only the thread in PrepareAdd or Add uses the members from here on, except
  // last_[0].

  // The last tower on each level. Release in Add, acquire in EdgeLeaf.
  alignas(64) std::array<std::atomic<Tower*>, kMaxHeight> last_;
  std::array<uint32_t, kMaxHeight> counts_ = {};  // Of towers on each level.
  uint32_t top_level_ = 0;  // The top is for towers with a link on this level.
  uint32_t missing_ = 0;    // How many of them are not there.
  bool top_is_full_ = false;  // The last tower could not be added to it.
  Random random_{1};          // For the heights.
  // Memory for the next towers. They lie close together, because a search
  // visits several of them.
  Arena::Ref room_ = Arena::kNull;
  size_t room_bytes_ = 0;
};

struct EntryTowers::Tower {
  // Release when a left half replaces the leaf, acquire in searches.
  std::atomic<Arena::Ref> leaf;
  Arena::Ref lower;  // The lower fence of the leaf; kNull in the first tower.
  uint32_t skipped;  // The tags of the links leave out so many first bytes.
  uint32_t height;   // How many links there are.

  // Tag << 32 | reference; 0: there is no next tower. Release in Add, acquire
  // in Follow.
  std::atomic<uint64_t>& link(uint32_t level) {
    return reinterpret_cast<std::atomic<uint64_t>*>(this + 1)[level];
  }
  static size_t SizeOf(uint32_t height) {
    return sizeof(Tower) + height * sizeof(std::atomic<uint64_t>);
  }
};

inline EntryTowers::Tower* EntryTowers::TowerAt(Arena::Ref ref) const {
  return reinterpret_cast<Tower*>(nodes_.arena().Resolve(ref));
}

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_ENTRY_TOWERS_H_
