// A range delete removes the keys in [begin, end): it hides their entries that
// have a smaller sequence. RangeDeletes is a set of range deletes that does not
// change, such as that of a table. For the growing set of a memtable see
// range_delete_tree.h.
//
// Idea: the ends of all range deletes divide the keys into pieces. All keys of
//   a piece are covered by the same range deletes. Each boundary between pieces
//   has the *edges* of the range deletes that begin or end there.
//
//   range deletes   [c, m)@20   [f, r)@30
//   boundaries      c      f          m      r
//   edges           +20    +30        -20    -30
//   sequences       | 20   | 30, 20   | 30   | none
//
//   A list of sequences for each piece would need memory for n * n of them, if
//   n range deletes overlap. So the lists are in a segment tree. Its leaves are
//   the pieces, and the sequences over a piece are on the path from its leaf to
//   the root. A range delete over k pieces is in at most 2 * log2(k) nodes.
//
// Invariants: the boundaries are in strict order, and each one has an edge.
//   Nothing is covered after the last boundary.
// Threads: thread-safe as soon as it is built or decoded.
#ifndef LISSOM_TABLE_RANGE_DELETE_RANGE_DELETES_H_
#define LISSOM_TABLE_RANGE_DELETE_RANGE_DELETES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/options.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "util/memory/block_memory.h"

namespace lissom {

struct RangeDelete {
  KeyRange keys;  // If `end` is not after `begin`, it removes nothing.
  SequenceNumber sequence = 0;
};

// The sequences s with above < s <= up_to. A reader sees the range deletes up
// to its own sequence. With `above`, it also leaves out those that are not
// newer than certain entries.
struct SequenceWindow {
  SequenceNumber above = 0;
  SequenceNumber up_to = kMaxSequence;
};

// Keys that lie next to each other and have the same newest range delete.
struct RangeDeletePiece {
  // The first key, and the first key after the last one. nullopt: no limit.
  std::optional<std::string_view> begin = std::nullopt;
  std::optional<std::string_view> end = std::nullopt;
  SequenceNumber newest = 0;  // 0: no range delete covers these keys.
};

// Says that a range delete begins or ends at some key.
struct RangeEdge {
  static RangeEdge Begin(SequenceNumber sequence) { return {2 * sequence + 1}; }
  static RangeEdge End(SequenceNumber sequence) { return {2 * sequence}; }
  SequenceNumber sequence() const { return bits / 2; }
  bool begins() const { return bits % 2 == 1; }

  uint64_t bits = 0;  // As in files.
};

class RangeDeletes {
 public:
  // The arrays are allocated from `memory`, if that is not null.
  explicit RangeDeletes(KeyOrder order, BlockMemory* memory = nullptr);

  // Makes the set of these range deletes, which may be in any order. It leaves
  // out what no reader needs. Readers are at one of the `snapshots`, which are
  // in ascending order, or at any sequence after the last one. So for each
  // piece and snapshot only the newest range delete stays that the snapshot
  // sees. If there are no snapshots, all sequences stay.
  static RangeDeletes Build(const KeyOrder& order,
                            std::span<const RangeDelete> ranges,
                            std::span<const SequenceNumber> snapshots);

  bool empty() const { return boundaries_.empty(); }
  // From the first covered key to the end of the last piece. Requires:
  // !empty(). This and all other keys that the set returns are valid until the
  // set is moved or destroyed.
  KeyRange extent() const { return {KeyOf(0), KeyOf(boundaries_.size() - 1)}; }
  // How many range deletes AppendTo appends: each counts once for each piece.
  size_t count() const { return count_; }
  // How many range deletes there are, however many pieces each one covers.
  size_t undivided_count() const { return edges_.size() / 2; }
  // The lowest and the highest sequence. Requires: !empty().
  SequenceNumber oldest() const { return oldest_; }
  SequenceNumber newest() const { return newest_; }
  size_t key_bytes() const { return keys_.size(); }
  size_t memory_bytes() const;
  const KeyOrder& order() const { return order_; }

  // The ends of all pieces, ascending, and what changes there.
  size_t boundaries() const { return boundaries_.size(); }
  std::string_view boundary(size_t i) const { return KeyOf(i); }
  std::span<const RangeEdge> edges(size_t i) const;
  // The size of the longest one; 0: there is none. Cost: it visits all.
  size_t MaxBoundaryBytes() const;

  // Returns the sequence of the newest range delete over `key` that a reader at
  // `sequence` sees; 0: there is none. Cost: a binary search, and a path in
  // the tree.
  SequenceNumber Newest(std::string_view key, SequenceNumber sequence) const;
  // Returns a piece that contains `key`, as a reader at `sequence` sees it.
  // Cost: the same.
  RangeDeletePiece PieceAt(std::string_view key, SequenceNumber sequence) const;

  // Returns the lowest result of Newest over these keys, for a reader that sees
  // everything. 0: they are not covered without a gap. Cost: it visits the
  // pieces of the range.
  SequenceNumber LowestOver(const KeyRange& keys) const;

  // Returns the largest range around `key` that range deletes in the window
  // cover without a gap; nullopt: they do not cover `key`. Cost: a binary
  // search, and a visit to the pieces of the range, without a comparison of
  // keys. Most pieces are visited 64 at a time, unless range deletes over them
  // are older than the window and others are newer.
  std::optional<KeyRange> CoveredAround(std::string_view key,
                                        const SequenceWindow& window) const;

  // Appends the set as range deletes, ordered by `begin` and then newest first.
  // Two of them have either the same keys or no key in common.
  void AppendTo(std::vector<RangeDelete>* ranges) const;

  // Append the set with a list for each piece, or with the edges of each
  // boundary. table/FORMAT.md describes the bytes. Only the size of the second
  // form is linear in the number of range deletes.
  void EncodeTo(std::string* block) const;
  void EncodeEdgesTo(std::string* block) const;
  // Read such blocks, and check everything that the functions above rely on.
  // `shift` is added to all sequences, modulo 2^64. Requires: the set is empty.
  Flaw Decode(std::string_view block, uint64_t shift = 0);
  Flaw DecodeEdges(std::string_view block, uint64_t shift = 0);

 private:
  friend class RangeDeletesBuilder;
  template <typename T>
  using Array = std::vector<T, BlockAllocator<T>>;

  struct Boundary {
    size_t key_at;    // Where its key begins in keys_.
    size_t edges_at;  // Where its edges begin in edges_.
  };

  // The limits of the sequences over kSummarised neighbouring pieces.
  static constexpr size_t kSummarised = 64;
  struct Summary {
    // 0: one of the pieces is not covered.
    SequenceNumber lowest_newest = kMaxSequence;
    SequenceNumber lowest_oldest = kMaxSequence;
    SequenceNumber highest_oldest = 0;
  };

  std::string_view KeyOf(size_t i) const;
  std::span<const SequenceNumber> SequencesOf(size_t node) const;
  void ListOf(size_t i, std::vector<SequenceNumber>* list) const;
  SequenceNumber NewestOf(size_t i, SequenceNumber sequence) const;
  size_t FirstAfter(std::string_view key) const;
  bool CoversAll(const Summary& pieces, const SequenceWindow& window) const;

  KeyOrder order_;
  Array<Boundary> boundaries_;
  Array<char> keys_;
  Array<RangeEdge> edges_;
  // The tree. The leaf of piece i is node boundaries() + i, and the parent of
  // node n is n / 2. The sequences of node n begin at node_at_[n], newest
  // first.
  Array<uint32_t> node_at_;
  Array<SequenceNumber> sequences_;
  Array<Summary> summaries_;  // The last one may have fewer pieces.
  size_t count_ = 0;
  SequenceNumber oldest_ = 0;
  SequenceNumber newest_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_RANGE_DELETE_RANGE_DELETES_H_
