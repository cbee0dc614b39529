#include "db/memtable/entry_towers.h"

#include <algorithm>
#include <bit>
#include <new>
#include <string_view>

#include "util/check.h"
#include "util/guarded.h"
#include "util/memory/prefetch.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// The top is made anew when so many towers, and a quarter of its size, are
// missing in it.
constexpr uint32_t kMinMissing = 16;
// The top is made from fewer towers than this, because other writers may have
// to wait meanwhile. With checks it is small, so that tests reach this limit.
constexpr uint32_t kMaxTop = kChecksOn ? 64 : 32768;
// Towers are allocated in blocks of this size.
constexpr size_t kRoomBytes = 1024;

}  // namespace

inline uint32_t EntryTowers::TagOf(std::string_view user_key,
                                   uint32_t skipped) const {
  user_key.remove_prefix(skipped);
  return static_cast<uint32_t>(nodes_.order().Head(user_key) >> 32);
}

EntryTowers::EntryTowers(NodeStore& nodes, Arena::Ref leaf) : nodes_(nodes) {
  ReserveTower(kMaxHeight);
  first_ref_ = NewTower(leaf, kMaxHeight, /*skipped=*/0);
  first_ = TowerAt(first_ref_);
  for (auto& last : last_) last.store(first_, std::memory_order_relaxed);
}

// ---- Searches

// Goes to the next tower on a level if it is not after the key. Else returns
// false.
inline bool EntryTowers::Follow(uint32_t level, const InternalKeyView& key,
                                Position* at) const {
  const uint64_t link = at->tower->link(level).load(std::memory_order_acquire);
  if (link == 0) return false;
  Tower* const next = TowerAt(static_cast<Arena::Ref>(link));
  const uint32_t skipped = at->tower->skipped;
  if (skipped <= at->shared) {
    const auto tag = static_cast<uint32_t>(link >> 32);
    const uint32_t own = TagOf(key.user_key, skipped);
    if (own < tag) return false;
    if (own > tag) {
      const uint32_t same = skipped + std::countl_zero(own ^ tag) / 8;
      *at = {next, std::min(same, static_cast<uint32_t>(key.user_key.size()))};
      return true;
    }
  }
  const StoredEntry& fence = *nodes_.EntryAt(next->lower);
  if (nodes_.order().Compare(fence.key(), key) > 0) return false;
  *at = {next, SharedPrefix(fence.user_key(), key.user_key)};
  return true;
}

// Follows the links from a tower to the last one that is not after the key,
// beginning with the links below `level`. That tower has the leaf.
void EntryTowers::Walk(Position at, uint32_t level, const InternalKeyView& key,
                       Path* path) const {
  path->height = level;
  while (level > 0) {
    // Read the leaf before the lowest link. If the leaf is the left half of a
    // split, the link leads to the right half.
    path->leaf.ref = at.tower->leaf.load(std::memory_order_acquire);
    LISSOM_SYNC_POINT("EntryTowers:LeafRead");
    while (level > 0 && !Follow(level - 1, key, &at)) {
      path->before[--level] = at.tower;
    }
    if (level == 0) break;
    level = at.tower->height;
    path->height = std::max(path->height, level);
  }
}

void EntryTowers::WalkFromStart(const InternalKeyView& key, Path* path) const {
  const uint32_t shared =
      path->top == nullptr
          ? 0
          : path->top->SharedWith(path->top_index, key.user_key);
  // If keys come in descending order, they belong to the first leaf. So try the
  // lowest link of the first tower first.
  const uint32_t level = path->start == first_ ? 1 : path->start->height;
  Walk({path->start, shared}, level, key, path);
}

void EntryTowers::FindPath(const InternalKeyView& key, Path* path) const {
  path->top = top_.load(std::memory_order_acquire);
  path->top_index = 0;
  path->start = first_;
  path->height = 0;
  if (path->top != nullptr) {
    const FenceArray::Found found = path->top->Find(key);
    path->top_index = found.index;
    path->start = TowerAt(found.tower);
    path->leaf.ref = found.leaf;
    LISSOM_SYNC_POINT("EntryTowers:LeafRead");
  }
  if (path->top == nullptr || path->leaf.ref == Arena::kNull) {
    WalkFromStart(key, path);
  }
  nodes_.NodeAt(path->leaf.ref)->Prefetch();
}

const SlotNode* EntryTowers::FindLeaf(const InternalKeyView& key) const {
  Path path;
  FindPath(key, &path);
  return nodes_.NodeAt(path.leaf.ref);
}

const SlotNode* EntryTowers::EdgeLeaf(bool last) const {
  Tower* tower = last ? last_[0].load(std::memory_order_acquire) : first_;
  for (;;) {
    const Arena::Ref leaf = tower->leaf.load(std::memory_order_acquire);
    // Another thread may be adding a tower after the last one.
    const uint64_t link = tower->link(0).load(std::memory_order_acquire);
    if (!last || link == 0) return nodes_.NodeAt(leaf);
    tower = TowerAt(static_cast<Arena::Ref>(link));
  }
}

// ---- Add

void EntryTowers::ReserveTower(uint32_t height) {
  if (room_bytes_ >= Tower::SizeOf(height)) return;
  room_ = nodes_.arena().Allocate(kRoomBytes);
  room_bytes_ = kRoomBytes;
}

// Requires: ReserveTower was called for this height.
Arena::Ref EntryTowers::NewTower(Arena::Ref leaf, uint32_t height,
                                 uint32_t skipped) {
  const Arena::Ref ref = room_;
  const size_t bytes = Tower::SizeOf(height);
  room_ = Arena::Inside(room_, bytes);
  room_bytes_ -= bytes;
  auto* tower = new (nodes_.arena().Resolve(ref)) Tower;
  tower->leaf.store(leaf, std::memory_order_relaxed);
  tower->lower = nodes_.NodeAt(leaf)->lower;
  tower->skipped = skipped;
  tower->height = height;
  for (uint32_t i = 0; i < height; ++i) {
    new (&tower->link(i)) std::atomic<uint64_t>(0);
  }
  return ref;
}

// Returns the link from a tower to a later one.
uint64_t EntryTowers::LinkTo(const Tower& from, Arena::Ref to) const {
  if (to == Arena::kNull) return 0;
  const Tower& next = *TowerAt(to);
  uint64_t head = ~uint64_t{0};
  if (from.skipped == 0) {
    // In an order that is not built in, the leaf has this head already. So no
    // comparator is called here, which might throw.
    const Arena::Ref leaf = next.leaf.load(std::memory_order_relaxed);
    head = nodes_.HeadOfLower(*nodes_.NodeAt(leaf), 0);
  } else if (nodes_.EntryAt(next.lower)
                 ->user_key()
                 .starts_with(nodes_.EntryAt(from.lower)
                                  ->user_key()
                                  .substr(0, from.skipped))) {
    head = nodes_.HeadOf(next.lower, from.skipped);
  }  // Else the next tower is after all keys that have a smaller tag.
  return head >> 32 << 32 | to;
}

// Sets path.before on all levels of the new tower.
void EntryTowers::FindAllBefore(Path& path) const {
  const SlotNode& leaf = *path.leaf.node;
  if (leaf.lower == Arena::kNull) return path.before.fill(first_);
  if (leaf.Upper() == Arena::kNull) {
    for (uint32_t i = 0; i < path.new_height; ++i) {
      path.before[i] = last_[i].load(std::memory_order_relaxed);
    }
    return;
  }
  if (path.height == 0 && path.new_height == 1) {
    path.before[0] = path.start;
    return;
  }
  const InternalKeyView key = nodes_.EntryAt(leaf.lower)->key();
  if (path.height == 0) WalkFromStart(key, &path);
  if (path.height < path.new_height) {
    Walk({first_, 0}, kMaxHeight, key, &path);
  }
}

size_t EntryTowers::PrepareAdd(Arena::Ref entry, Path& path) {
  const FenceArray* const top = top_.load(std::memory_order_relaxed);
  const uint32_t size = top == nullptr ? 0 : top->size();
  if (top_is_full_ || missing_ >= kMinMissing + size / 4) {
    Quietly([this] { BuildTop(); });  // Without it, searches are only slower.
    FindPath(nodes_.EntryAt(entry)->key(), &path);
  }
  // Half of the towers have one link, a quarter has two, and so on.
  path.new_height = 1 + static_cast<uint32_t>(std::countr_zero(
                            random_.Next() | uint64_t{1} << (kMaxHeight - 1)));
  ReserveTower(path.new_height);
  FindAllBefore(path);
  return 0;
}

void EntryTowers::Add(Path& path, const NodeStore::Split& split) {
  // The tags leave out the bytes that the keys near this tower share.
  const Arena::Ref fence = nodes_.NodeAt(split.right)->lower;
  const auto key_size =
      static_cast<uint32_t>(nodes_.EntryAt(fence)->key_size());
  const uint32_t skipped =
      path.top == nullptr
          ? 0
          : std::min(path.top->PrefixAt(path.top_index), key_size);
  const Arena::Ref ref = NewTower(split.right, path.new_height, skipped);
  Tower& tower = *TowerAt(ref);
  for (uint32_t i = 0; i < tower.height; ++i) {
    const uint64_t next =
        path.before[i]->link(i).load(std::memory_order_relaxed);
    tower.link(i).store(LinkTo(tower, static_cast<Arena::Ref>(next)),
                        std::memory_order_relaxed);
  }
  Tower& before = *path.before[0];
  // First of all, searches must no longer take the leaf from the top.
  if (path.top != nullptr) {
    path.top->SetLeaf(path.top_index, before.lower, Arena::kNull);
  }
  for (uint32_t i = 0; i < tower.height; ++i) {
    path.before[i]->link(i).store(LinkTo(*path.before[i], ref),
                                  std::memory_order_release);
  }
  LISSOM_SYNC_POINT("EntryList:BetweenHalves");
  if (split.left != Arena::kNull) {
    before.leaf.store(split.left, std::memory_order_release);
  }
  for (uint32_t i = 0; i < tower.height; ++i) {
    ++counts_[i];
    if (tower.link(i).load(std::memory_order_relaxed) == 0) {
      last_[i].store(&tower, std::memory_order_release);
    }
  }
  AddToTop(path.top, ref, before);
}

// Adds a new tower to the top if it is the last one. So the top is complete if
// keys come in ascending order.
void EntryTowers::AddToTop(FenceArray* top, Arena::Ref ref,
                           const Tower& before) {
  const Tower& tower = *TowerAt(ref);
  if (tower.height <= top_level_) return;
  if (top == nullptr || last_[0].load(std::memory_order_relaxed) != &tower) {
    ++missing_;
    return;
  }
  top_is_full_ = !top->Append(tower.leaf.load(std::memory_order_relaxed), ref);
  if (top_is_full_) return;
  // The leaf before is again the only one between two fences of the top.
  top->SetLeaf(top->size() - 2, before.lower,
               before.leaf.load(std::memory_order_relaxed));
}

// Makes the top anew: from all towers on the lowest level that has few enough.
void EntryTowers::BuildTop() {
  uint32_t level = 0;
  while (level + 1 < kMaxHeight && counts_[level] >= kMaxTop) ++level;
  const uint32_t count = counts_[level] + 1;
  const uint32_t capacity =
      count + kMinMissing + (top_is_full_ ? count : count / 8);
  Arena::Ref ref = first_ref_;
  const auto next_fence = [&]() -> FenceArray::Fence {
    const Arena::Ref now = ref;
    Tower& tower = *TowerAt(now);
    PrefetchLine(nodes_.EntryAt(tower.lower));
    const uint64_t next = tower.link(level).load(std::memory_order_relaxed);
    ref = static_cast<Arena::Ref>(next);
    const bool adjacent = next == tower.link(0).load(std::memory_order_relaxed);
    return {.entry = tower.lower,
            .tower = now,
            .leaf = adjacent ? tower.leaf.load(std::memory_order_relaxed)
                             : Arena::kNull};
  };
  Arena& arena = nodes_.arena();
  char* const memory = arena.Resolve(arena.Allocate(sizeof(FenceArray)));
  top_.store(new (memory) FenceArray(nodes_, capacity, count, next_fence),
             std::memory_order_release);
  top_level_ = level;
  top_is_full_ = false;
  missing_ = 0;
}

}  // namespace lissom
