#include "table/range_delete/range_delete_tree.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "util/check.h"
#include "util/coding.h"

namespace lissom {
namespace {

// Every sequence is at most this one.
constexpr SequenceNumber kAnySequence = ~SequenceNumber{0};

}  // namespace

struct RangeDeleteTree::Boundary {
  Ref key;
  SequenceNumber sequence;
};

struct alignas(32) RangeDeleteTree::Node {
  SequenceNumber sequence;
  SequenceNumber lowest;  // The lowest sequence in this subtree.
  Ref key;
  Ref child[2];  // [kBefore], [kAfter]; kNull: none.
  uint32_t height;

  Boundary boundary() const { return {.key = key, .sequence = sequence}; }
};

// The states are a list. Each one also leads to a much earlier one, so a state
// is found in O(log n) steps (Myers, An applicative random-access stack, 1983).
// The first state is the empty tree. It leads to itself.
struct RangeDeleteTree::State {
  SequenceNumber sequence;  // Of the last range delete that is in it.
  Ref root;
  Ref begin;  // The keys of that range delete.
  Ref end;
  uint32_t count;  // The states before this one.
  Ref previous;
  Ref earlier;
};

struct RangeDeleteTree::Added {
  const RangeDelete& range;
  Ref begin;  // Its keys in the arena.
  Ref end;
};

// A key in the arena is its size in 4 bytes, and its bytes.
std::string_view RangeDeleteTree::KeyAt(Ref ref) const {
  const char* const at = arena_.Resolve(ref);
  return {at + sizeof(uint32_t), DecodeFixed32(at)};
}

const RangeDeleteTree::Node& RangeDeleteTree::NodeAt(Ref ref) const {
  return *reinterpret_cast<const Node*>(arena_.Resolve(ref));
}

const RangeDeleteTree::State& RangeDeleteTree::StateAt(Ref ref) const {
  return *reinterpret_cast<const State*>(arena_.Resolve(ref));
}

uint32_t RangeDeleteTree::HeightOf(Ref tree) const {
  return tree == Arena::kNull ? 0 : NodeAt(tree).height;
}

// Returns the lowest sequence in a subtree. An empty one has none, so the
// result is larger than the sequence of any range delete.
SequenceNumber RangeDeleteTree::LowestOf(Ref tree) const {
  return tree == Arena::kNull ? kAnySequence : NodeAt(tree).lowest;
}

// ---- Questions

// Returns the root of the tree that has the range deletes up to `sequence`.
Arena::Ref RangeDeleteTree::RootAt(SequenceNumber sequence) const {
  const Ref newest = newest_.load(std::memory_order_acquire);
  if (newest == Arena::kNull) return Arena::kNull;
  const State* state = &StateAt(newest);
  while (state->sequence > sequence) {
    const State* const earlier = &StateAt(state->earlier);
    state = earlier->sequence > sequence ? earlier : &StateAt(state->previous);
  }
  return state->root;
}

// Returns the boundary nearest to `key` that has a sequence of at most `limit`;
// nullptr: there is none. It is after `key` for kAfter, and equal to `key` or
// before it for kBefore.
const RangeDeleteTree::Node* RangeDeleteTree::Nearest(
    Ref tree, std::string_view key, uint32_t side, SequenceNumber limit) const {
  // Go down to `key`. The last node on the way that fits, or has a fitting one
  // on its outer side, is the nearest of these nodes.
  const Node* best = nullptr;
  while (tree != Arena::kNull) {
    const Node& node = NodeAt(tree);
    const uint32_t node_side =
        order_.CompareUser(KeyAt(node.key), key) > 0 ? kAfter : kBefore;
    if (node_side == side &&
        (node.sequence <= limit || LowestOf(node.child[side]) <= limit)) {
      best = &node;
    }
    tree = node.child[node_side ^ 1];
  }
  if (best == nullptr || best->sequence <= limit) return best;
  // It is on the outer side of `best`: the first one there, seen from `key`.
  const uint32_t inner = side ^ 1;
  const Node* node = &NodeAt(best->child[side]);
  for (;;) {
    if (LowestOf(node->child[inner]) <= limit) {
      node = &NodeAt(node->child[inner]);
    } else if (node->sequence <= limit) {
      return node;
    } else {
      node = &NodeAt(node->child[side]);
    }
  }
}

SequenceNumber RangeDeleteTree::Newest(std::string_view key,
                                       SequenceNumber sequence) const {
  const Node* const piece =
      Nearest(RootAt(sequence), key, kBefore, kAnySequence);
  return piece == nullptr ? 0 : piece->sequence;
}

RangeDeletePiece RangeDeleteTree::PieceAt(std::string_view key,
                                          SequenceNumber sequence) const {
  const Ref root = RootAt(sequence);
  const Node* const before = Nearest(root, key, kBefore, kAnySequence);
  const Node* const after = Nearest(root, key, kAfter, kAnySequence);
  RangeDeletePiece piece;
  if (before != nullptr) {
    piece.begin = KeyAt(before->key);
    piece.newest = before->sequence;
  }
  if (after != nullptr) piece.end = KeyAt(after->key);
  return piece;
}

std::optional<KeyRange> RangeDeleteTree::CoveredAround(
    std::string_view key, const SequenceWindow& window) const {
  const Ref root = RootAt(window.up_to);
  const Node* const piece = Nearest(root, key, kBefore, kAnySequence);
  if (piece == nullptr || piece->sequence <= window.above) return std::nullopt;
  // A boundary whose sequence is not in the window begins a gap.
  const Node* const gap = Nearest(root, key, kBefore, window.above);
  const Node* begin = nullptr;
  if (gap != nullptr) {
    begin = Nearest(root, KeyAt(gap->key), kAfter, kAnySequence);
  } else {
    begin = &NodeAt(root);
    while (begin->child[kBefore] != Arena::kNull) {
      begin = &NodeAt(begin->child[kBefore]);
    }
  }
  const Node* const end = Nearest(root, key, kAfter, window.above);
  // Both exist, unless the comparator is not a total order.
  if (begin == nullptr || end == nullptr) return std::nullopt;
  return KeyRange{KeyAt(begin->key), KeyAt(end->key)};
}

void RangeDeleteTree::AppendTo(std::vector<RangeDelete>* ranges) const {
  const Ref newest = newest_.load(std::memory_order_acquire);
  if (newest == Arena::kNull) return;
  for (const State* state = &StateAt(newest); state->count > 0;
       state = &StateAt(state->previous)) {
    ranges->push_back(
        {{KeyAt(state->begin), KeyAt(state->end)}, state->sequence});
  }
}

// ---- Add

void RangeDeleteTree::Add(const RangeDelete& range) {
  if (order_.CompareUser(range.keys.begin, range.keys.end) >= 0) return;
  Ref last = newest_.load(std::memory_order_relaxed);
  if (last == Arena::kNull) last = MakeFirstState();
  LISSOM_DCHECK(range.sequence >= StateAt(last).sequence);
  const Added added = {.range = range,
                       .begin = WriteKey(range.keys.begin),
                       .end = WriteKey(range.keys.end)};
  const Ref root = Cover(StateAt(last).root, added, /*before=*/0);
  newest_.store(MakeState(last, added, root), std::memory_order_release);
}

Arena::Ref RangeDeleteTree::WriteKey(std::string_view key) {
  const Ref ref = arena_.Allocate(sizeof(uint32_t) + key.size());
  char* const to = arena_.Resolve(ref);
  EncodeFixed32(to, static_cast<uint32_t>(key.size()));
  if (!key.empty()) {
    std::memcpy(to + sizeof(uint32_t), key.data(), key.size());
  }
  return ref;
}

Arena::Ref RangeDeleteTree::MakeFirstState() {
  const Ref ref = arena_.Allocate(sizeof(State));
  auto* const state = new (arena_.Resolve(ref)) State();
  state->previous = ref;
  state->earlier = ref;
  return ref;
}

Arena::Ref RangeDeleteTree::MakeState(Ref last, const Added& added, Ref root) {
  const Ref ref = arena_.Allocate(sizeof(State));
  const State& before = StateAt(last);
  const State& earlier = StateAt(before.earlier);
  // After two steps of the same length, the next state gets one step over both.
  const bool joins_steps = before.count - earlier.count ==
                           earlier.count - StateAt(earlier.earlier).count;
  new (arena_.Resolve(ref)) State{
      .sequence = added.range.sequence,
      .root = root,
      .begin = added.begin,
      .end = added.end,
      .count = before.count + 1,
      .previous = last,
      .earlier = joins_steps ? earlier.earlier : last,
  };
  return ref;
}

// Makes a node whose child on `side` is `a`. The other child is `b`.
Arena::Ref RangeDeleteTree::MakeNode(uint32_t side, Ref a,
                                     const Boundary& boundary, Ref b) {
  static_assert(sizeof(Node) == 32);
  const Ref ref = arena_.Allocate(sizeof(Node), alignof(Node));
  auto* const node = new (arena_.Resolve(ref)) Node;
  node->sequence = boundary.sequence;
  node->lowest = std::min({boundary.sequence, LowestOf(a), LowestOf(b)});
  node->key = boundary.key;
  node->child[side] = a;
  node->child[side ^ 1] = b;
  node->height = 1 + std::max(HeightOf(a), HeightOf(b));
  return ref;
}

// Returns a balanced tree of `a`, a boundary and `b`. The boundaries of `a` are
// on `side` of that boundary, those of `b` on the other side. The result is as
// high as the higher one of the two trees, or higher by 1. Cost: the difference
// of their heights.
Arena::Ref RangeDeleteTree::Join(uint32_t side, Ref a, const Boundary& boundary,
                                 Ref b) {
  constexpr uint32_t kMaxDifference = 2;
  if (HeightOf(a) < HeightOf(b)) {
    std::swap(a, b);
    side ^= 1;
  }
  if (HeightOf(a) <= HeightOf(b) + kMaxDifference) {
    return MakeNode(side, a, boundary, b);
  }
  // Join `b` with the inner child of `a`, which becomes higher by at most 1.
  const Node& top = NodeAt(a);
  const Ref outer = top.child[side];
  const Ref inner = Join(side, top.child[side ^ 1], boundary, b);
  if (HeightOf(inner) <= HeightOf(outer) + kMaxDifference) {
    return MakeNode(side, outer, top.boundary(), inner);
  }
  // It is now too high by 1. Rotate it, or its own higher child, to the top.
  const Node& middle = NodeAt(inner);
  const Ref near = middle.child[side];
  const Ref far = middle.child[side ^ 1];
  if (HeightOf(near) <= HeightOf(far)) {
    return MakeNode(side, MakeNode(side, outer, top.boundary(), near),
                    middle.boundary(), far);
  }
  const Node& centre = NodeAt(near);
  const Ref first = MakeNode(side, outer, top.boundary(), centre.child[side]);
  const Ref second =
      MakeNode(side, centre.child[side ^ 1], middle.boundary(), far);
  return MakeNode(side, first, centre.boundary(), second);
}

// Returns `tree` with the new range delete. `before` is the sequence over the
// keys before the first boundary of `tree`.
Arena::Ref RangeDeleteTree::Cover(Ref tree, const Added& added,
                                  SequenceNumber before) {
  const KeyRange& keys = added.range.keys;
  if (tree != Arena::kNull) {
    // As long as the whole range is on one side of a node, the other side stays
    // as it is.
    const Node& node = NodeAt(tree);
    const std::string_view key = KeyAt(node.key);
    if (order_.CompareUser(key, keys.begin) < 0) {
      return Join(kBefore, node.child[kBefore], node.boundary(),
                  Cover(node.child[kAfter], added, node.sequence));
    }
    if (order_.CompareUser(key, keys.end) > 0) {
      return Join(kBefore, Cover(node.child[kBefore], added, before),
                  node.boundary(), node.child[kAfter]);
    }
  }
  return Join(kBefore, KeepBefore(tree, keys.begin),
              {.key = added.begin, .sequence = added.range.sequence},
              KeepFrom(tree, added, before));
}

// Returns the boundaries of `tree` that are before `begin`.
Arena::Ref RangeDeleteTree::KeepBefore(Ref tree, std::string_view begin) {
  if (tree == Arena::kNull) return Arena::kNull;
  const Node& node = NodeAt(tree);
  if (order_.CompareUser(KeyAt(node.key), begin) >= 0) {
    return KeepBefore(node.child[kBefore], begin);
  }
  return Join(kBefore, node.child[kBefore], node.boundary(),
              KeepBefore(node.child[kAfter], begin));
}

// Returns a boundary at the end of the new range, and those of `tree` after it.
// The keys from there on keep their sequence. `before` is the same as in Cover.
Arena::Ref RangeDeleteTree::KeepFrom(Ref tree, const Added& added,
                                     SequenceNumber before) {
  if (tree == Arena::kNull) {
    return MakeNode(kBefore, Arena::kNull,
                    {.key = added.end, .sequence = before}, Arena::kNull);
  }
  const Node& node = NodeAt(tree);
  const int order = order_.CompareUser(KeyAt(node.key), added.range.keys.end);
  if (order < 0) return KeepFrom(node.child[kAfter], added, node.sequence);
  const Ref first =
      order == 0 ? Arena::kNull : KeepFrom(node.child[kBefore], added, before);
  return Join(kBefore, first, node.boundary(), node.child[kAfter]);
}

}  // namespace lissom
