// FenceArray has the fences of many leaves in order, and finds the last one
// that is not after a key. It is made at once. Later, fences can only be added
// at its end.
//
// The heads of the fences are in groups of 16, which are two cache lines. The
// first fences of all groups have heads in groups of 16 again, and so on, up to
// a single group. A search counts the smaller heads of one group on each level.
//
// Prefixes: all fences begin with the prefix of the array. Those of a group and
//   the first one of the next group begin with the prefix of the group, which
//   may be longer. Only the two built-in orders have prefixes. The first
//   head of a group is not needed, because no key is before it. In its place is
//   the size of the prefix.
//
// Threads: one thread at a time may call Append and SetLeaf. Find is
//   thread-safe.
// Owns: nothing. The memory belongs to the arena.
#ifndef LISSOM_DB_MEMTABLE_FENCE_ARRAY_H_
#define LISSOM_DB_MEMTABLE_FENCE_ARRAY_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "db/memtable/node_store.h"
#include "table/format/internal_key.h"
#include "util/memory/arena.h"

namespace lissom {

class FenceArray {
 public:
  struct Fence {
    Arena::Ref entry;  // kNull: before all keys.
    Arena::Ref tower;
    // The leaf with all entries from this fence to the next one. kNull: there
    // are several.
    Arena::Ref leaf;
  };
  // Has room for `capacity` fences. `next` returns the first `count` ones, in
  // order: one without an entry, and at least one other. `nodes` must outlive
  // the array. Throws std::bad_alloc.
  FenceArray(NodeStore& nodes, uint32_t capacity, uint32_t count,
             absl::FunctionRef<Fence()> next);
  FenceArray(const FenceArray&) = delete;
  FenceArray& operator=(const FenceArray&) = delete;

  struct Found {
    uint32_t index;
    Arena::Ref tower;
    Arena::Ref leaf;
  };
  // Finds the last fence that is not after the key.
  Found Find(const InternalKeyView& key) const;
  // Returns how many first bytes a key shares at least with the fence that Find
  // has found for it. Without a meaning if the order is not a built-in one.
  uint32_t SharedWith(uint32_t index, std::string_view user_key) const;
  // Returns the size of the prefix of a fence's group.
  uint32_t PrefixAt(uint32_t index) const {
    return static_cast<uint32_t>(heads_[0][index - index % kGroup]);
  }

  // Adds the lower fence of a leaf, which is after all others. False: there is
  // no room, or it does not begin with the prefix.
  bool Append(Arena::Ref leaf, Arena::Ref tower);
  // Changes Fence::leaf at an index, if the fence there is `entry`.
  void SetLeaf(uint32_t index, Arena::Ref entry, Arena::Ref leaf);
  uint32_t size() const { return count_.load(std::memory_order_relaxed); }

 private:
  static constexpr uint32_t kGroupBits = 4;
  static constexpr uint32_t kGroup = 1 << kGroupBits;
  static constexpr uint32_t kMaxLevels = 6;

  void SetFence(uint32_t index, const Fence& fence);
  void FillGroup(uint32_t level, uint32_t begin, uint32_t count);
  uint32_t FindIndex(const InternalKeyView& key, uint32_t count) const;
  uint32_t FindInGroup(uint32_t level, uint32_t begin, uint32_t size,
                       const InternalKeyView& key) const;
  template <typename T>
  T* NewArray(size_t size);
  const StoredEntry& FenceAt(uint32_t level, uint32_t index) const {
    return *nodes_.EntryAt(entries_[index << (kGroupBits * level)]);
  }

  NodeStore& nodes_;
  const uint32_t capacity_;
  uint32_t levels_ = 0;
  std::string_view prefix_;
  std::array<uint64_t*, kMaxLevels> heads_;
  // The members of the fences. Those of a group are in one cache line.
  Arena::Ref* entries_;
  Arena::Ref* towers_;
  std::atomic<Arena::Ref>* leaves_;  // Release in SetLeaf, acquire in Find.
  // The elements before it never change, except leaves_. Release in Append,
  // acquire in Find.
  std::atomic<uint32_t> count_;
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_FENCE_ARRAY_H_
