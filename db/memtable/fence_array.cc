#include "db/memtable/fence_array.h"

#include <algorithm>
#include <bit>
#include <new>

#include "util/check.h"
#include "util/memory/prefetch.h"

namespace lissom {

template <typename T>
T* FenceArray::NewArray(size_t size) {
  Arena& arena = nodes_.arena();
  return reinterpret_cast<T*>(
      arena.Resolve(arena.Allocate(size * sizeof(T), /*alignment=*/64)));
}

FenceArray::FenceArray(NodeStore& nodes, uint32_t capacity, uint32_t count,
                       absl::FunctionRef<Fence()> next)
    : nodes_(nodes),
      capacity_(capacity),
      entries_(NewArray<Arena::Ref>(capacity)),
      towers_(NewArray<Arena::Ref>(capacity)),
      leaves_(NewArray<std::atomic<Arena::Ref>>(capacity)),
      count_(count) {
  LISSOM_DCHECK(count >= 2 && count <= capacity);
  for (uint32_t i = 0; i < count; ++i) SetFence(i, next());
  if (nodes.order().is_stock()) {
    const std::string_view first = FenceAt(0, 1).user_key();
    const std::string_view last = FenceAt(0, count - 1).user_key();
    prefix_ = first.substr(0, SharedPrefix(first, last));
  }
  // The highest level has one group.
  for (size_t slots = capacity; slots > 1; ++levels_) {
    const size_t groups = (slots + kGroup - 1) / kGroup;
    heads_[levels_] = NewArray<uint64_t>(groups * kGroup);
    for (uint32_t begin = 0; begin <= (count - 1) >> (kGroupBits * levels_);
         begin += kGroup) {
      FillGroup(levels_, begin, count);
    }
    slots = groups;
  }
}

void FenceArray::SetFence(uint32_t index, const Fence& fence) {
  entries_[index] = fence.entry;
  towers_[index] = fence.tower;
  new (&leaves_[index]) std::atomic<Arena::Ref>(fence.leaf);
}

// Writes the heads of the group that begins at `begin`.
void FenceArray::FillGroup(uint32_t level, uint32_t begin, uint32_t count) {
  const uint32_t slots = ((count - 1) >> (kGroupBits * level)) + 1;
  const uint32_t end = begin + kGroup;
  uint64_t* const heads = heads_[level];
  auto prefix_size = static_cast<uint32_t>(prefix_.size());
  // The keys of the last group have no known end.
  if (nodes_.order().is_stock() && begin > 0 && end < slots) {
    prefix_size = SharedPrefix(FenceAt(level, begin).user_key(),
                               FenceAt(level, end).user_key());
  }
  heads[begin] = prefix_size;
  for (uint32_t i = begin + 1; i < std::min(end, slots); ++i) {
    heads[i] = nodes_.HeadOf(entries_[i << (kGroupBits * level)], prefix_size);
  }
}

FenceArray::Found FenceArray::Find(const InternalKeyView& key) const {
  for (;;) {
    const uint32_t count = count_.load(std::memory_order_acquire);
    const uint32_t index = FindIndex(key, count);
    const Arena::Ref leaf = leaves_[index].load(std::memory_order_acquire);
    // If a fence was added meanwhile, the leaf may end there. It was set after
    // the new count, so the new count is seen here.
    if (count_.load(std::memory_order_acquire) != count) continue;
    return {.index = index, .tower = towers_[index], .leaf = leaf};
  }
}

inline uint32_t FenceArray::FindIndex(const InternalKeyView& key,
                                      uint32_t count) const {
  if (!prefix_.empty() && !key.user_key.starts_with(prefix_)) {
    // The key is before all fences or after all of them.
    const bool before = nodes_.order().CompareUser(key.user_key, prefix_) < 0;
    return before ? 0 : count - 1;
  }
  uint32_t index = 0;
  for (uint32_t level = levels_; level-- > 0;) {
    const uint32_t begin = index * kGroup;
    const uint32_t slots = ((count - 1) >> (kGroupBits * level)) + 1;
    if (level == 0) {
      // Fetch these together with the heads.
      PrefetchLine(&leaves_[begin]);
      PrefetchLine(&towers_[begin]);
    }
    index = FindInGroup(level, begin, std::min(kGroup, slots - begin), key);
  }
  return index;
}

// Returns the last fence of a group that is not after the key. Requires: the
// first fence of the group is not after the key, and that of the next group is.
// So the key has the prefix of the group.
inline uint32_t FenceArray::FindInGroup(uint32_t level, uint32_t begin,
                                        uint32_t size,
                                        const InternalKeyView& key) const {
  const uint64_t* const heads = heads_[level] + begin;
  LISSOM_DCHECK(key.user_key.size() >= heads[0]);
  std::string_view suffix = key.user_key;
  suffix.remove_prefix(heads[0]);
  const uint64_t head = nodes_.order().Head(suffix);
  uint32_t found = 0;
  if (size == kGroup) {  // The usual case: the compiler needs no loop.
    for (uint32_t i = 1; i < kGroup; ++i) found += heads[i] < head;
  } else {
    for (uint32_t i = 1; i < size; ++i) found += heads[i] < head;
  }
  if (found + 1 == size || heads[found + 1] != head) return begin + found;
  // Compare the keys with an equal head in full.
  uint32_t end = found + 2;
  while (end < size && heads[end] == head) ++end;
  // The newest version of a key comes first. So the first one is compared first
  // on the left edge.
  uint32_t middle = begin == 0 ? found + 1 : (found + end) / 2;
  for (; found + 1 < end; middle = (found + end) / 2) {
    const InternalKeyView fence = FenceAt(level, begin + middle).key();
    (nodes_.order().Compare(fence, key) <= 0 ? found : end) = middle;
  }
  return begin + found;
}

uint32_t FenceArray::SharedWith(uint32_t index,
                                std::string_view user_key) const {
  if (!user_key.starts_with(prefix_)) return 0;
  const uint32_t prefix_size = PrefixAt(index);
  if (index % kGroup == 0) return prefix_size;
  const uint64_t differences =
      nodes_.order().Head(user_key.substr(prefix_size)) ^ heads_[0][index];
  // The head of a short key ends in zeros, which are not in the key.
  return std::min(
      prefix_size + static_cast<uint32_t>(std::countl_zero(differences)) / 8,
      static_cast<uint32_t>(user_key.size()));
}

bool FenceArray::Append(Arena::Ref leaf, Arena::Ref tower) {
  const uint32_t index = size();
  const SlotNode& node = *nodes_.NodeAt(leaf);
  if (index == capacity_ ||
      !nodes_.EntryAt(node.lower)->user_key().starts_with(prefix_)) {
    return false;
  }
  SetFence(index, {.entry = node.lower, .tower = tower, .leaf = leaf});
  for (uint32_t level = 0; level < levels_; ++level) {
    const uint32_t slot = index >> (kGroupBits * level);
    if (slot << (kGroupBits * level) != index) break;
    uint64_t* const group = heads_[level] + (slot - slot % kGroup);
    // No comparator is called here, which might throw: in an order that is not
    // built in, the leaf has this head already.
    group[slot % kGroup] =
        slot % kGroup == 0
            ? prefix_.size()
            : nodes_.HeadOfLower(node, static_cast<uint32_t>(group[0]));
  }
  count_.store(index + 1, std::memory_order_release);
  return true;
}

void FenceArray::SetLeaf(uint32_t index, Arena::Ref entry, Arena::Ref leaf) {
  if (index >= size() || entries_[index] != entry) return;
  leaves_[index].store(leaf, std::memory_order_release);
}

}  // namespace lissom
