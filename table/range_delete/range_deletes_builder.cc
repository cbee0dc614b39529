#include "table/range_delete/range_deletes_builder.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <new>

namespace lissom {
namespace {

// Calls visit(node) for the nodes of a segment tree whose leaves together are
// those from `begin` on and before `end`.
template <typename Visit>
void ForEachTreeNode(size_t begin, size_t end, Visit visit) {
  for (; begin < end; begin /= 2, end /= 2) {
    if (begin % 2 == 1) visit(begin++);
    if (end % 2 == 1) visit(--end);
  }
}

}  // namespace

bool RangeDeletesBuilder::Add(std::string_view key, RangeEdge edge) {
  MoveTo(key);
  const Recent fresh = {.begin = settled_.boundaries.size()};
  Recent& range = recent_.try_emplace(edge.sequence(), fresh).first->second;
  changed_.push_back(edge.sequence());
  if (range.is_open == edge.begins()) return false;
  range.is_open = edge.begins();
  range.is_open ? ++open_count_ : --open_count_;
  return true;
}

void RangeDeletesBuilder::AddBoundary(const RangeDeletes& set, size_t i) {
  for (const RangeEdge edge : set.edges(i)) Add(set.boundary(i), edge);
}

bool RangeDeletesBuilder::IsFull(size_t max_bytes) const {
  const size_t bytes =
      settled_.keys.size() + settled_.begun * sizeof(SequenceNumber);
  return bytes >= max_bytes &&
         bytes >= 3 * open_count_ * sizeof(SequenceNumber);
}

void RangeDeletesBuilder::MoveTo(std::string_view key) {
  // Before the first edge, key_ is not a key that the comparator may get.
  if (!changed_.empty() && order_.IsSameKey(key, key_)) return;
  Settle();
  key_.assign(key);
}

// Makes the last key a boundary, unless all its edges cancel each other.
void RangeDeletesBuilder::Settle() {
  const size_t here = settled_.boundaries.size();
  const size_t edges_at = settled_.edges.size();
  std::sort(changed_.begin(), changed_.end(), std::greater<>());
  changed_.erase(std::unique(changed_.begin(), changed_.end()), changed_.end());
  for (const SequenceNumber sequence : changed_) {
    const auto it = recent_.find(sequence);
    const Recent range = it->second;
    const bool was_open = range.begin < here;
    if (range.is_open && !was_open) {
      settled_.edges.push_back(RangeEdge::Begin(sequence));
      ++settled_.begun;
    } else if (was_open && !range.is_open) {
      settled_.edges.push_back(RangeEdge::End(sequence));
      settled_.ended.push_back({range.begin, here, sequence});
    }
    if (!range.is_open) recent_.erase(it);
  }
  changed_.clear();
  if (settled_.edges.size() == edges_at) return;
  Summarise();
  settled_.boundaries.push_back(
      {.key_at = settled_.keys.size(), .edges_at = edges_at});
  settled_.keys.append(key_);
  settled_.count += recent_.size();
}

// Notes the sequences over the next piece in the last summary.
void RangeDeletesBuilder::Summarise() {
  if (settled_.boundaries.size() % RangeDeletes::kSummarised == 0) {
    settled_.summaries.emplace_back();
  }
  const SequenceNumber newest = recent_.empty() ? 0 : recent_.rbegin()->first;
  const SequenceNumber oldest = recent_.empty() ? 0 : recent_.begin()->first;
  RangeDeletes::Summary& pieces = settled_.summaries.back();
  pieces.lowest_newest = std::min(pieces.lowest_newest, newest);
  pieces.lowest_oldest = std::min(pieces.lowest_oldest, oldest);
  pieces.highest_oldest = std::max(pieces.highest_oldest, oldest);
}

RangeDeletes RangeDeletesBuilder::Cut(std::string_view key) {
  MoveTo(key);
  std::vector<SequenceNumber> open;
  for (const auto& [sequence, range] : recent_) {
    if (range.is_open) open.push_back(sequence);
  }
  RangeDeletes set = Finish();
  for (const SequenceNumber sequence : open) {
    Add(key_, RangeEdge::Begin(sequence));
  }
  return set;
}

RangeDeletes RangeDeletesBuilder::Finish() {
  for (auto& [sequence, range] : recent_) {
    range.is_open = false;
    changed_.push_back(sequence);
  }
  open_count_ = 0;
  Settle();
  Settled all = std::exchange(settled_, {});
  RangeDeletes set(order_, memory_);
  if (all.ended.empty()) return set;
  set.boundaries_.assign(all.boundaries.begin(), all.boundaries.end());
  set.keys_.assign(all.keys.begin(), all.keys.end());
  set.edges_.assign(all.edges.begin(), all.edges.end());
  set.summaries_.assign(all.summaries.begin(), all.summaries.end());
  set.count_ = all.count;
  BuildTree(all.ended, set);
  return set;
}

// Counts the sequences of each node, and then fills each node from its end,
// beginning with the oldest range delete.
void RangeDeletesBuilder::BuildTree(std::vector<Ended>& ranges,
                                    RangeDeletes& set) {
  std::sort(ranges.begin(), ranges.end(), [](const Ended& a, const Ended& b) {
    return a.sequence < b.sequence;
  });
  set.oldest_ = ranges.front().sequence;
  set.newest_ = ranges.back().sequence;
  const size_t leaves = set.boundaries_.size();
  set.node_at_.assign(2 * leaves + 1, 0);
  size_t total = 0;
  for (const Ended& range : ranges) {
    ForEachTreeNode(leaves + range.begin, leaves + range.end, [&](size_t node) {
      ++set.node_at_[node];
      ++total;
    });
  }
  // So many sequences would need 32 GiB.
  if (total > std::numeric_limits<uint32_t>::max()) throw std::bad_alloc();
  uint32_t end = 0;
  for (uint32_t& at : set.node_at_) at = end += at;
  set.sequences_.assign(total, 0);
  for (const Ended& range : ranges) {
    ForEachTreeNode(leaves + range.begin, leaves + range.end, [&](size_t node) {
      set.sequences_[--set.node_at_[node]] = range.sequence;
    });
  }
}

}  // namespace lissom
