#include "db/transaction/change_set.h"

#include <algorithm>
#include <new>

#include "util/hash.h"
#include "util/merge_operator.h"
#include "util/random.h"

namespace lissom {
namespace {

// A hash of a counter is random enough. Its seed is secret, or chosen keys
// could make a list of the tree. With checks it is fixed, so that tests repeat.
uint32_t PriorityOf(uint64_t count) {
  static const uint64_t seed = kChecksOn ? 0 : SystemSeed();
  return static_cast<uint32_t>(Hash64("", seed + count));
}

using ChangeTree = Ref<ChangeSet::Node>;

// How much longer two combined operands may be than the newer one. The history
// keeps each result, so results that grow would need quadratic memory.
constexpr size_t kMaxOperandGrowth = 32;

bool IsDeletion(EntryKind kind) {
  return kind == EntryKind::kDelete || kind == EntryKind::kRangeDelete;
}

// Returns the root of `tree` for changing it. Requires: the caller does not
// share the nodes above it.
[[gnu::noinline]] ChangeSet::Node& OwnRoot(ChangeTree& tree) {
  if (!tree->HasOneOwner()) {
    ChangeTree copy = MakeRef<ChangeSet::Node>();
    copy->priority = tree->priority;
    copy->span = tree->span;
    std::copy_n(tree->child, 2, copy->child);
    tree = std::move(copy);
  }
  return *tree;
}

// Adds `after`, whose keys come after all those of `tree`.
void AppendTree(ChangeTree& tree, ChangeTree after) {
  ChangeTree* place = &tree;
  // The keys of `after` are on this side of those at `place`.
  size_t side = 1;
  while (*place && after) {
    if ((*place)->priority < after->priority) {
      std::swap(*place, after);
      side ^= 1;
    }
    place = &OwnRoot(*place).child[side];
  }
  if (after) *place = std::move(after);
}

// Includes its node.
size_t BytesOfChange(const IndexedChange& change) {
  constexpr size_t kAllocatorBytes = 32;
  return sizeof(ChangeSet::Node) + sizeof(IndexedChange) + kAllocatorBytes +
         change.key().size() + change.value().size();
}

}  // namespace

Ref<IndexedChange> IndexedChange::Create(EntryKind kind, std::string_view key,
                                         std::string_view value,
                                         Ref<IndexedChange> older) {
  void* const memory =
      ::operator new(sizeof(IndexedChange) + key.size() + value.size());
  char* const bytes = static_cast<char*>(memory) + sizeof(IndexedChange);
  key.copy(bytes, key.size());
  value.copy(bytes + key.size(), value.size());
  Ref<IndexedChange> change(::new (memory) IndexedChange());
  change->kind_ = kind;
  change->key_size_ = static_cast<uint32_t>(key.size());
  change->value_size_ = static_cast<uint32_t>(value.size());
  change->older_ = std::move(older);
  return change;
}

// With recursion a long list of operands would overflow the stack.
IndexedChange::~IndexedChange() {
  while (older_ && older_->HasOneOwner()) older_ = std::move(older_->older_);
}

const ChangeSet::Span* ChangeSet::Nearest(const Ref<Node>& tree,
                                          std::optional<std::string_view> from,
                                          bool forward, bool inclusive) const {
  const Span* nearest = nullptr;
  for (const Node* node = tree.get(); node != nullptr;) {
    bool is_ahead = true;
    if (from.has_value()) {
      const int c = order_.CompareUser(node->span.begin(), *from);
      if (c == 0 && inclusive) return &node->span;
      is_ahead = forward ? c > 0 : c < 0;
    }
    if (is_ahead) nearest = &node->span;
    node = node->child[is_ahead == forward ? 0 : 1].get();
  }
  return nearest;
}

const IndexedChange* ChangeSet::Seek(std::optional<std::string_view> from,
                                     bool forward, bool inclusive) const {
  const Span* const span = Nearest(values_, from, forward, inclusive);
  return span == nullptr ? nullptr : span->change.get();
}

const IndexedChange* ChangeSet::Find(std::string_view key) const {
  const IndexedChange* const change = Seek(key, true, true);
  return change != nullptr && order_.IsSameKey(change->key(), key) ? change
                                                                   : nullptr;
}

const ChangeSet::Span* ChangeSet::DeletedAround(std::string_view key) const {
  const Span* const span = Nearest(deleted_, key, false, true);
  if (span == nullptr) return nullptr;
  const bool contains = span->last ? order_.CompareUser(key, span->end()) < 0
                                   : order_.IsSameKey(span->begin(), key);
  return contains ? span : nullptr;
}

// Does the node begin before the span (-1), in it (0) or after it (1)?
int ChangeSet::SideOf(const Node& node, const Span& span) const {
  const std::string_view key = node.span.begin();
  const int c = order_.CompareUser(key, span.begin());
  if (c <= 0) return c < 0 ? -1 : 0;
  return span.last && order_.CompareUser(key, span.end()) < 0 ? 0 : 1;
}

// Leaves the nodes up to this side of the span in `tree`, and returns the rest.
Ref<ChangeSet::Node> ChangeSet::Split(Ref<Node>& tree, const Span& span,
                                      int max_side) const {
  Ref<Node> rest;
  Ref<Node>* ends[2] = {&tree, &rest};
  Ref<Node> next(std::exchange(tree, nullptr));
  while (next) {
    const size_t half = SideOf(*next, span) <= max_side ? 0 : 1;
    Ref<Node>& inner = OwnRoot(next).child[half ^ 1];
    *ends[half] = std::exchange(next, std::exchange(inner, nullptr));
    ends[half] = &inner;
  }
  return rest;
}

// Puts `nodes`, which begin in the span, in the place of those of `tree` that
// do so. Returns these.
Ref<ChangeSet::Node> ChangeSet::Exchange(Ref<Node>& tree, const Span& span,
                                         Ref<Node> nodes) const {
  Ref<Node>* place = &tree;
  while (*place && (!nodes || (*place)->priority > nodes->priority)) {
    const int side = SideOf(**place, span);
    if (side == 0) break;
    place = &OwnRoot(*place).child[side < 0 ? 1 : 0];
  }
  Ref<Node> replaced = Split(*place, span, -1);
  AppendTree(nodes, Split(replaced, span, 0));
  AppendTree(*place, std::move(nodes));
  return replaced;
}

// Empties the span in `tree`, and with `inserts` gives it one node.
void ChangeSet::Replace(Ref<Node>& tree, Span span, bool inserts,
                        History& history) {
  Ref<Node> node;
  if (inserts) {
    node = MakeRef<Node>();
    node->priority = PriorityOf(++history.nodes_made);
    node->span = span;
  }
  Ref<Node> replaced = Exchange(tree, span, std::move(node));
  history.steps.push_back({std::move(span), std::move(replaced)});
}

Ref<IndexedChange> ChangeSet::NewMerge(
    std::string_view key, std::string_view operand,
    const MergeOperator* merge_operator) const {
  const Span* const found = Nearest(values_, key, true, true);
  Ref<IndexedChange> older;
  if (found != nullptr && order_.IsSameKey(found->begin(), key)) {
    older = found->change;
  }
  if (merge_operator != nullptr && older &&
      older->kind() == EntryKind::kMerge) {
    const std::string_view both[] = {older->value(), operand};
    // After an error the operands stay apart, and a read of the key decides.
    const auto folded = FoldOperands(*merge_operator, key, both,
                                     operand.size() + kMaxOperandGrowth);
    if (folded.ok() && folded->has_value()) {
      return IndexedChange::Create(EntryKind::kMerge, key, **folded,
                                   older->older());
    }
  }
  return IndexedChange::Create(EntryKind::kMerge, key, operand,
                               std::move(older));
}

// Extends the span over the deleted ranges that overlap or touch it.
ChangeSet::Span ChangeSet::UniteWithDeleted(Span span) const {
  if (!span.last) {
    const Span* const around = DeletedAround(span.begin());
    return around != nullptr ? *around : span;
  }
  const auto range_at = [this](std::string_view key, bool inclusive) {
    const Span* const at = Nearest(deleted_, key, false, inclusive);
    return at != nullptr && at->last && order_.CompareUser(key, at->end()) <= 0
               ? at
               : nullptr;
  };
  if (const Span* at = range_at(span.begin(), false)) span.change = at->change;
  if (const Span* at = range_at(span.end(), true)) span.last = at->last;
  return span;
}

// A put or merge is one step. A deletion is one step in each tree, and an empty
// range is a step without a span.
void ChangeSet::Add(EntryKind kind, std::string_view key,
                    std::string_view value, const MergeOperator* merge_operator,
                    History& history) {
  const bool is_range = kind == EntryKind::kRangeDelete;
  if (is_range && order_.CompareUser(key, value) >= 0) {
    history.steps.push_back({});
    return;
  }
  Span span = {kind == EntryKind::kMerge
                   ? NewMerge(key, value, merge_operator)
                   : IndexedChange::Create(kind, key, value, nullptr)};
  if (is_range) span.last = span.change;
  history.step_bytes += BytesOfChange(*span.change);
  if (IsDeletion(kind))
    Replace(deleted_, UniteWithDeleted(span), true, history);
  Replace(values_, std::move(span), !IsDeletion(kind), history);
}

bool ChangeSet::Undo(History& history) {
  const auto undo_step = [&](Ref<Node>& tree) {
    History::Step& step = history.steps.back();
    Exchange(tree, step.span, std::move(step.replaced));
    history.steps.pop_back();
  };
  const IndexedChange* const change = history.steps.back().span.change.get();
  if (change == nullptr) {
    history.steps.pop_back();
    return false;
  }
  history.step_bytes -= BytesOfChange(*change);
  const bool is_deletion = IsDeletion(change->kind());
  undo_step(values_);
  if (is_deletion) undo_step(deleted_);
  return is_deletion;
}

}  // namespace lissom
