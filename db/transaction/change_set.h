// ChangeSet is what a batch has made of one column family at one moment. It has
// two search trees: the puts and merges that are still in effect, and the keys
// of the database that deletes hide, as keys and ranges that do not overlap. A
// delete takes the puts and merges of its keys out of the first tree, so no
// read visits them.
//
// The trees are treaps. A copy of a set shares all nodes with it, and a change
// copies the shared nodes on its way. So a copy costs O(1) and stays as it is.
// Every other call costs O(log n) on average, however wide a range is.
//
// Calls throw what allocations and comparators throw. If Add or Undo throws,
// the set may only be destroyed; its copies are intact.
// Threads: thread-compatible. Copies may be used in different threads.
#ifndef LISSOM_DB_TRANSACTION_CHANGE_SET_H_
#define LISSOM_DB_TRANSACTION_CHANGE_SET_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "lissom/merge_operator.h"
#include "table/format/internal_key.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// A change of a batch, with a copy of its bytes. Immutable.
class IndexedChange final : public RefCounted {
 public:
  static Ref<IndexedChange> Create(EntryKind kind, std::string_view key,
                                   std::string_view value,
                                   Ref<IndexedChange> older);
  // The bytes are in the same allocation, behind the object.
  static void operator delete(void* memory) { ::operator delete(memory); }

  EntryKind kind() const { return kind_; }
  std::string_view key() const { return {bytes(), key_size_}; }
  std::string_view value() const { return {bytes() + key_size_, value_size_}; }
  // Of a merge: the put or merge before it. Null: there is none.
  const Ref<IndexedChange>& older() const { return older_; }

 private:
  IndexedChange() = default;
  ~IndexedChange() override;

  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }

  EntryKind kind_ = EntryKind::kPut;
  uint32_t key_size_ = 0;
  uint32_t value_size_ = 0;
  Ref<IndexedChange> older_;
};

class ChangeSet {
 public:
  // One key, or a range from the key of `change` to the end of the range delete
  // `last`. So ranges are united without a copy of their keys.
  struct Span {
    Ref<IndexedChange> change = nullptr;
    Ref<IndexedChange> last = nullptr;  // Null: one key.

    std::string_view begin() const { return change->key(); }
    std::string_view end() const { return last->value(); }
  };
  struct Node final : RefCounted {
    uint32_t priority = 0;  // At least that of its children.
    Span span;
    Ref<Node> child[2];  // The keys before it, and those after it.
  };
  // What Undo needs to know of the calls of Add.
  struct History {
    struct Step {
      Span span = {};
      Ref<Node> replaced = nullptr;  // What a tree had in this span.
    };
    std::vector<Step> steps = {};
    size_t step_bytes =
        0;  // Of the nodes and changes that the steps have made.
    uint64_t nodes_made = 0;

    // Includes the memory of the set.
    size_t memory_bytes() const {
      return steps.capacity() * sizeof(Step) + step_bytes;
    }
  };

  explicit ChangeSet(KeyOrder order) : order_(std::move(order)) {}

  // `merge_operator` may be null. It combines an operand with the one before it
  // if the result is hardly longer, so a read of a counter has one operand.
  void Add(EntryKind kind, std::string_view key, std::string_view value,
           const MergeOperator* merge_operator, History& history);
  // Removes the last change that was added with this history. True: it has
  // deleted keys.
  bool Undo(History& history);
  bool has_deletes() const { return static_cast<bool>(deleted_); }

  // The results are null if there is none. They live until the set changes.

  // Returns the newest put or merge of the key.
  const IndexedChange* Find(std::string_view key) const;
  // The same for the first such key in a direction. nullopt: from the very end.
  const IndexedChange* Seek(std::optional<std::string_view> from, bool forward,
                            bool inclusive) const;
  // Returns the deleted key or range that contains `key`.
  const Span* DeletedAround(std::string_view key) const;

 private:
  const Span* Nearest(const Ref<Node>& tree,
                      std::optional<std::string_view> from, bool forward,
                      bool inclusive) const;
  int SideOf(const Node& node, const Span& span) const;
  Ref<Node> Split(Ref<Node>& tree, const Span& span, int max_side) const;
  Ref<Node> Exchange(Ref<Node>& tree, const Span& span, Ref<Node> nodes) const;
  void Replace(Ref<Node>& tree, Span span, bool inserts, History& history);
  Ref<IndexedChange> NewMerge(std::string_view key, std::string_view operand,
                              const MergeOperator* merge_operator) const;
  Span UniteWithDeleted(Span span) const;

  KeyOrder order_;
  Ref<Node> values_;
  Ref<Node> deleted_;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_CHANGE_SET_H_
