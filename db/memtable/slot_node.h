// SlotNode is a node with 32 slots. A slot is a head of 8 bytes and a reference
// of 4 bytes: to an entry in a leaf, to a child in an inner node of an
// EntryTree. One thread at a time changes a node. Readers take no lock, do not
// wait, and never retry for long.
//
// Idea: most of the time of a read goes into cache misses. So a node consists
//   of a few adjacent cache lines, which are fetched together:
//
//     line 0     version, fences, prefix size, level, neighbours, edge sample
//     line 1     order A (32 bytes), order B (32 bytes)
//     line 2-5   heads[32]
//     line 6-7   refs[32]
//
// Changes: slots are filled from the first to the last. Only the *order*, a
//   list of slot numbers, is sorted. The writer fills a free slot, writes the
//   new order over the one that is not in use, and publishes it with `version`.
//   A reader copies the order and then reads the version again. If an insert
//   into this node was completed meanwhile, the reader copies the order again.
//   A writer that is suspended in the middle of an insert delays no reader. The
//   slots of a leaf that are in a copied order never change, so a reader may
//   keep the copy.
// Padding: the unused positions of an order name the last slot, whose head is
//   the largest number until the slot is filled. So a thread that is the only
//   writer can search all 32 positions in place (OwnOrder), without the count.
//
// Fences: the lower fence of a node is the smallest entry that it may contain.
//   The upper fence is the lower fence of its right neighbour.
// Heads: both fences begin with the prefix of the node, and so do all keys
//   between them. The prefix of a node never changes. A head is an integer made
//   from the part of a key after the prefix. If two heads are equal, the
//   internal keys are compared in full.
// Guesses: most orders without heads still sort most keys by their bytes. So a
//   tree gives them the heads of the bytewise order, after a prefix that keys
//   need not have. These only say where the comparator should look first.
// Edges: a node on an edge of the tree lacks a fence, so any key may come to
//   it. Such a leaf has no prefix. Such an inner node may have the prefix of
//   the fences of its children. A search first checks that its key begins
//   with this prefix.
#ifndef LISSOM_DB_MEMTABLE_SLOT_NODE_H_
#define LISSOM_DB_MEMTABLE_SLOT_NODE_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "util/memory/arena.h"
#include "util/memory/prefetch.h"

namespace lissom {

// A copy of a node's order: the slot numbers, sorted by key. It has no default
// values, because an Insert makes several of these.
struct Slots {
  alignas(8) std::array<uint8_t, 32> at;
  uint32_t count;
  uint64_t version;  // Of the node when the copy was made.
};

struct alignas(64) SlotNode {
  static constexpr uint32_t kSlots = 32;
  static constexpr uint8_t kPadding = kSlots - 1;

  // (How many orders were published) << 8 | kLocked | (slots in the order). Bit
  // 8 says which of the two orders is in use. Release when an order is
  // complete, acquire in ReadSlots, TryLock and EntryTree::ChildAt.
  static constexpr uint64_t kLocked = 0x80;
  static constexpr uint64_t kOneOrder = 0x100;  // Each insert adds it.
  std::atomic<uint64_t> version;
  Arena::Ref lower;  // The lower fence, an entry; kNull on the left edge.
  // The upper fence. In a leaf, this is the entry after its last one. On the
  // right edge it is kNull, and becomes an entry once if the tree grows there.
  // Release when it is set, acquire in Upper.
  std::atomic<Arena::Ref> upper;
  uint32_t prefix_size;
  uint32_t level;  // 0: a leaf.
  // The neighbours of a leaf. Release when a neighbour is replaced, acquire in
  // the cursor.
  std::atomic<Arena::Ref> next;
  std::atomic<Arena::Ref> previous;
  // An entry that has the prefix, if a search must check it; otherwise kNull.
  Arena::Ref edge_sample;
  bool has_guesses;  // Its heads are guesses, and were sorted when it was made.

  alignas(64) std::atomic<uint64_t> order[2][4];

  // A slot is written once, before it is in the order. Only the reference to a
  // child changes later, when the child is replaced. Release when a reference
  // is written, acquire in RefOf.
  uint64_t heads[kSlots];
  std::atomic<Arena::Ref> refs[kSlots];

  // Copies the order. The words are loaded with acquire: if one of them belongs
  // to a later order, the second load of the version sees a later version. A
  // lock does not matter to a reader, because its holder does not write to the
  // order in use.
  void ReadSlots(Slots* slots) const {
    uint64_t seen = version.load(std::memory_order_acquire) & ~kLocked;
    for (;;) {
      const auto& from = order[seen >> 8 & 1];
      ForEachWord([&](size_t i) {
        const uint64_t word = from[i].load(std::memory_order_acquire);
        std::memcpy(slots->at.data() + i * sizeof word, &word, sizeof word);
      });
      const uint64_t again = version.load(std::memory_order_acquire) & ~kLocked;
      if (again == seen) break;
      seen = again;
    }
    slots->count = seen & (kLocked - 1);
    slots->version = seen;
  }
  Slots ReadSlots() const {
    Slots slots;
    ReadSlots(&slots);
    return slots;
  }

  // Locks the node if its order is still the one that was copied. AddSlot
  // unlocks it again. Until then, nothing may throw.
  bool TryLock(const Slots& slots) {
    uint64_t expected = slots.version;
    return version.compare_exchange_strong(expected, expected | kLocked,
                                           std::memory_order_acquire,
                                           std::memory_order_relaxed);
  }

  // Publishes `slots` as the new order.
  void WriteSlots(const Slots& slots) {
    const uint64_t now = version.load(std::memory_order_relaxed);
    Publish(slots.at.data(), (now / kOneOrder + 1) * kOneOrder | slots.count);
  }

  // Adds a slot. `slots` is the present order; the new slot gets position
  // `index` in it.
  void AddSlot(Slots& slots, uint32_t index, uint64_t head, Arena::Ref ref) {
    const uint32_t slot = slots.count;
    heads[slot] = head;
    refs[slot].store(ref, std::memory_order_release);
    std::memmove(&slots.at[index] + 1, &slots.at[index], slots.count - index);
    slots.at[index] = static_cast<uint8_t>(slot);
    ++slots.count;
    WriteSlots(slots);
  }

  // The next three are for a thread that is the only one that changes nodes.

  // The order in use, without a copy. It is valid until the node changes.
  struct OwnOrder {
    const uint8_t* at;
    uint64_t version;
    uint32_t count() const { return version & (kLocked - 1); }
  };
  OwnOrder own_order() const {
    const uint64_t now = version.load(std::memory_order_relaxed);
    return {reinterpret_cast<const uint8_t*>(this) + OffsetOfOrder(now), now};
  }
  // Returns how many of the 31 slots from `at` on have a head below `head`.
  // `at` is the first or second position of an OwnOrder. Two steps without
  // branches: the loads of each step do not wait for each other.
  size_t CountBelow(const uint8_t* at, uint64_t head) const {
    size_t below = 0;
    for (uint32_t i = 3; i < kSlots - 1; i += 4) below += heads[at[i]] < head;
    below *= 4;
    at += below;
    for (uint32_t i = 0; i < 3; ++i) below += heads[at[i]] < head;
    return below;
  }
  // The same as AddSlot.
  void AddOwnSlot(const OwnOrder& own, size_t index, uint64_t head,
                  Arena::Ref ref) {
    const uint32_t slot = own.count();
    // Copies of a fixed size need no call. The second one reads past the order,
    // but not past the node, and these bytes are not published.
    uint8_t moved[2 * kSlots];
    std::memcpy(moved, own.at, kSlots);
    std::memcpy(moved + index + 1, own.at + index, kSlots);
    moved[index] = static_cast<uint8_t>(slot);
    heads[slot] = head;
    refs[slot].store(ref, std::memory_order_release);
    Publish(moved, own.version + kOneOrder + 1);
  }

  Arena::Ref RefOf(uint32_t slot) const {
    return refs[slot].load(std::memory_order_acquire);
  }
  Arena::Ref Upper() const { return upper.load(std::memory_order_acquire); }

  void Prefetch() const { PrefetchLines(this, sizeof(SlotNode)); }

 private:
  static size_t OffsetOfOrder(uint64_t version) {
    return offsetof(SlotNode, order) +
           (version & kOneOrder) / (kOneOrder / kSlots);
  }
  void Publish(const uint8_t* at, uint64_t next_version) {
    auto& to = order[next_version >> 8 & 1];
    ForEachWord([&](size_t i) {
      uint64_t word;
      std::memcpy(&word, at + i * sizeof word, sizeof word);
      to[i].store(word, std::memory_order_release);
    });
    version.store(next_version, std::memory_order_release);
  }

  // Calls visit(i) for each word of an order. This is not a loop, because g++
  // does not unroll loops with atomics.
  template <typename Visit>
  static void ForEachWord(Visit visit) {
    visit(0);
    visit(1);
    visit(2);
    visit(3);
  }
};
static_assert(sizeof(SlotNode) == 512);

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_SLOT_NODE_H_
