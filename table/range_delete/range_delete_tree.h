// RangeDeleteTree is the set of range deletes of a memtable. One thread adds
// range deletes. Readers take no lock and never wait.
//
// Idea: a node of the tree is a boundary. It has a key, and the sequence of the
//   newest range delete over all keys from this one to the next boundary (0:
//   there is none).
//
//     after [c, m)@20   c:20         m:0
//     after [f, r)@30   c:20   f:30         r:0
//
//   Nodes never change. An Add copies the nodes on its way down, and gets a new
//   root. The new tree shares all other nodes with the one before. So a reader
//   takes the root that belongs to its sequence, and sees only what it may see.
//   The boundaries within a new range are left out. Most of them are in whole
//   subtrees, which are not visited. So an Add costs O(log n), even if the new
//   range contains all earlier ones.
//
//   Each node also has the lowest sequence in its subtree. With it, the end of
//   a covered range is found without a visit to every piece of the range.
// Why this tree: an array of pieces must be copied for each Add, or built again
//   by the next reader. In a tree that is changed in place, each piece needs a
//   list of sequences for older readers, and a wide range delete has to add its
//   own to all of them.
// Cost: an Add allocates about log2(n) nodes of 32 bytes, and copies both keys.
//   The heights of two siblings differ by at most 2. So with n boundaries a
//   path has at most about 1.8 * log2(n) nodes.
//
// Threads: one thread at a time may call Add. All other functions are
//   thread-safe. A reader sees each range delete that was added before the
//   reader got its sequence.
// Owns: nothing. Nodes and keys belong to the arena.
#ifndef LISSOM_TABLE_RANGE_DELETE_RANGE_DELETE_TREE_H_
#define LISSOM_TABLE_RANGE_DELETE_RANGE_DELETE_TREE_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "table/format/internal_key.h"
#include "table/range_delete/range_deletes.h"
#include "util/memory/arena.h"

namespace lissom {

class RangeDeleteTree {
 public:
  // Allocates nothing before the first Add. `order` and `arena` must outlive
  // the tree.
  RangeDeleteTree(const KeyOrder& order, Arena& arena)
      : order_(order), arena_(arena) {}
  RangeDeleteTree(const RangeDeleteTree&) = delete;
  RangeDeleteTree& operator=(const RangeDeleteTree&) = delete;

  // Adds a range delete and copies its keys. Requires: sequences never
  // decrease. If it throws std::bad_alloc, the tree has not changed.
  void Add(const RangeDelete& range);

  // A reader must get its sequence first, and then call this.
  bool empty() const {
    return newest_.load(std::memory_order_acquire) == Arena::kNull;
  }

  // These are the same as in RangeDeletes. Cost: O(log n), for any sequence and
  // any window. The keys that are returned live as long as the arena.
  SequenceNumber Newest(std::string_view key, SequenceNumber sequence) const;
  RangeDeletePiece PieceAt(std::string_view key, SequenceNumber sequence) const;
  std::optional<KeyRange> CoveredAround(std::string_view key,
                                        const SequenceWindow& window) const;

  // Appends all range deletes as they were added, newest first. For
  // RangeDeletes::Build.
  void AppendTo(std::vector<RangeDelete>* ranges) const;

 private:
  using Ref = Arena::Ref;
  struct Boundary;
  struct Node;
  struct State;  // The tree after an Add.
  struct Added;  // The range delete that is being added.

  // The sides of a boundary, and the children of a node.
  static constexpr uint32_t kBefore = 0;
  static constexpr uint32_t kAfter = 1;

  std::string_view KeyAt(Ref ref) const;
  const Node& NodeAt(Ref ref) const;
  const State& StateAt(Ref ref) const;
  uint32_t HeightOf(Ref tree) const;
  SequenceNumber LowestOf(Ref tree) const;

  Ref RootAt(SequenceNumber sequence) const;
  const Node* Nearest(Ref tree, std::string_view key, uint32_t side,
                      SequenceNumber limit) const;

  Ref WriteKey(std::string_view key);
  Ref MakeFirstState();
  Ref MakeState(Ref last, const Added& added, Ref root);
  Ref MakeNode(uint32_t side, Ref a, const Boundary& boundary, Ref b);
  Ref Join(uint32_t side, Ref a, const Boundary& boundary, Ref b);
  Ref Cover(Ref tree, const Added& added, SequenceNumber before);
  Ref KeepBefore(Ref tree, std::string_view begin);
  Ref KeepFrom(Ref tree, const Added& added, SequenceNumber before);

  const KeyOrder& order_;
  Arena& arena_;
  // The last state; kNull: no range delete was added. Release in Add, acquire
  // in RootAt, AppendTo and empty.
  std::atomic<Ref> newest_{Arena::kNull};
};

}  // namespace lissom

#endif  // LISSOM_TABLE_RANGE_DELETE_RANGE_DELETE_TREE_H_
