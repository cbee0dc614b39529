#include "table/range_delete/range_delete_stream.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "util/check.h"

namespace lissom {
namespace {

// Tells the builder that from `key` on `after` takes the place of `before`. 0:
// no range delete.
void ReplaceRangeDelete(std::string_view key, SequenceNumber before,
                        SequenceNumber after, RangeDeletesBuilder& builder) {
  if (before == after) return;
  if (before != 0) builder.Add(key, RangeEdge::End(before));
  if (after != 0) builder.Add(key, RangeEdge::Begin(after));
}

struct EdgeAtKey {
  std::string_view key;
  RangeEdge edge;
};

std::vector<EdgeAtKey> SortedEdges(const KeyOrder& order,
                                   std::span<const RangeDelete> ranges) {
  std::vector<EdgeAtKey> edges;
  edges.reserve(2 * ranges.size());
  for (const RangeDelete& range : ranges) {
    // No entry has a smaller sequence than 0.
    if (range.sequence == 0 ||
        order.CompareUser(range.keys.begin, range.keys.end) >= 0) {
      continue;
    }
    edges.push_back({range.keys.begin, RangeEdge::Begin(range.sequence)});
    edges.push_back({range.keys.end, RangeEdge::End(range.sequence)});
  }
  // If a user's comparator is not a total order, std::sort may access memory
  // outside of the vector.
  std::stable_sort(edges.begin(), edges.end(),
                   [&](const EdgeAtKey& a, const EdgeAtKey& b) {
                     return order.CompareUser(a.key, b.key) < 0;
                   });
  return edges;
}

}  // namespace

RangeDeletes RangeDeletes::Build(const KeyOrder& order,
                                 std::span<const RangeDelete> ranges,
                                 std::span<const SequenceNumber> snapshots) {
  RangeDeletesBuilder builder(order);
  OpenRangeDeletes open(snapshots);
  for (const auto& [key, edge] : SortedEdges(order, ranges)) {
    open.Pass(key, edge, &builder);
  }
  return builder.Finish();
}

// ---- OpenRangeDeletes

void OpenRangeDeletes::Pass(std::string_view key, RangeEdge edge,
                            RangeDeletesBuilder* needed) {
  // No reader sees only some of the sequences in this window. After the last
  // snapshot there may be a reader at each sequence.
  const SequenceNumber sequence = edge.sequence();
  SequenceWindow window = {.above = sequence - 1, .up_to = sequence};
  const auto reader =
      std::lower_bound(snapshots_.begin(), snapshots_.end(), sequence);
  if (reader != snapshots_.end()) {
    window = {.above = reader == snapshots_.begin() ? 0 : *std::prev(reader),
              .up_to = *reader};
  }
  const auto newest_in_window = [&] {
    const SequenceNumber newest = Newest(window.up_to);
    return newest > window.above ? newest : 0;
  };
  const SequenceNumber before = newest_in_window();
  if (edge.begins()) {
    open_.insert(sequence);
  } else if (const auto it = open_.find(sequence); it != open_.end()) {
    open_.erase(it);  // It is there, unless the comparator is no total order.
  }
  if (needed != nullptr) {
    ReplaceRangeDelete(key, before, newest_in_window(), *needed);
  }
}

SequenceNumber OpenRangeDeletes::Newest(SequenceNumber sequence) const {
  const auto it = open_.lower_bound(sequence);
  return it == open_.end() ? 0 : *it;
}

// ---- RangeDeleteStream

struct RangeDeleteStream::IsLater {
  const KeyOrder& order;
  bool operator()(const Cursor* a, const Cursor* b) const {
    return order.CompareUser(a->key(), b->key()) > 0;
  }
};

RangeDeleteStream::RangeDeleteStream(KeyOrder order,
                                     std::vector<Source> sources,
                                     Options options)
    : order_(std::move(order)),
      options_(std::move(options)),
      cursors_(sources.size()),
      open_(options_.snapshots) {
  LISSOM_DCHECK(options_.may_lie_deeper == nullptr ||
                !options_.snapshots.empty());
  for (size_t i = 0; i < sources.size(); ++i) {
    cursors_[i].source = std::move(sources[i]);
    Enqueue(cursors_[i]);
  }
  FindNext();
  // All boundaries before the limit are passed together, as if they were there.
  if (Valid() && options_.begin.has_value() &&
      order_.CompareUser(key(), *options_.begin) < 0) {
    next_ = options_.begin;
  }
}

RangeDeleteStream::RangeDeleteStream(const RangeDeletes& set)
    : RangeDeleteStream(set.order(), {[next = &set]() mutable {
                          return std::exchange(next, nullptr);
                        }},
                        Options()) {}

// Puts the cursor into the heap, if its source has another boundary.
void RangeDeleteStream::Enqueue(Cursor& cursor) {
  while (cursor.set == nullptr || cursor.boundary == cursor.set->boundaries()) {
    const absl::StatusOr<const RangeDeletes*> set = cursor.source();
    status_.Update(set.status());
    if (!set.ok() || *set == nullptr) return;
    cursor.set = *set;
    cursor.boundary = 0;
  }
  heap_.push_back(&cursor);
  std::push_heap(heap_.begin(), heap_.end(), IsLater{order_});
}

// Sets next_. If the sources have no more boundaries before the limit, it
// empties the heap, and the limit is the last boundary.
void RangeDeleteStream::FindNext() {
  next_.reset();
  if (!status_.ok()) return;
  if (!heap_.empty() && options_.end.has_value() &&
      order_.CompareUser(heap_.front()->key(), *options_.end) >= 0) {
    heap_.clear();
  }
  if (!heap_.empty()) {
    next_ = heap_.front()->key();
  } else if (open_.Newest(kMaxSequence) != 0) {
    next_ = options_.end;
  }
}

void RangeDeleteStream::Next(RangeDeletesBuilder* needed) {
  LISSOM_DCHECK(Valid());
  passed_.assign(key());
  if (heap_.empty()) {
    while (const SequenceNumber sequence = open_.Newest(kMaxSequence)) {
      Pass(RangeEdge::End(sequence), needed);
    }
  } else {
    do {
      PassFirstCursor(needed);
    } while (!heap_.empty() &&
             order_.CompareUser(heap_.front()->key(), passed_) <= 0);
  }
  FindNext();
  if (needed != nullptr && options_.may_lie_deeper != nullptr) {
    KeepOldestIfNeeded(*needed);
  }
}

void RangeDeleteStream::PassFirstCursor(RangeDeletesBuilder* needed) {
  std::pop_heap(heap_.begin(), heap_.end(), IsLater{order_});
  Cursor& cursor = *heap_.back();
  heap_.pop_back();
  for (const RangeEdge edge : cursor.set->edges(cursor.boundary)) {
    Pass(edge, needed);
  }
  ++cursor.boundary;
  Enqueue(cursor);
}

void RangeDeleteStream::Pass(RangeEdge edge, RangeDeletesBuilder* needed) {
  const bool may_be_obsolete = options_.may_lie_deeper != nullptr &&
                               edge.sequence() <= options_.snapshots.front();
  open_.Pass(passed_, edge, may_be_obsolete ? nullptr : needed);
}

// Decides about the range delete that all snapshots see, for the piece that has
// just begun.
void RangeDeleteStream::KeepOldestIfNeeded(RangeDeletesBuilder& needed) {
  SequenceNumber oldest = open_.Newest(options_.snapshots.front());
  if (oldest != 0 && Valid() && !options_.may_lie_deeper({passed_, key()})) {
    oldest = 0;
  }
  ReplaceRangeDelete(passed_, std::exchange(kept_oldest_, oldest), oldest,
                     needed);
}

SequenceNumber RangeDeleteStream::Newest(std::string_view key,
                                         SequenceNumber sequence) {
  while (Valid() && order_.CompareUser(this->key(), key) <= 0) Next(nullptr);
  return open_.Newest(sequence);
}

}  // namespace lissom
