#include "table/range_delete/range_deletes.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "table/range_delete/range_deletes_builder.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr Flaw kCutShort = {.what = "range deletes are truncated"};
constexpr Flaw kImpossibleSequence = {
    .what = "range delete with an invalid sequence number"};

// Reads the key of boundary `i`. *key has that of the boundary before it.
Flaw ReadBoundary(Decoder& in, const KeyOrder& order, uint64_t i,
                  std::string_view* key) {
  const std::string_view last = *key;
  if (!in.ReadLengthPrefixed(key)) return kCutShort;
  if (i > 0 && order.CompareUser(last, *key) >= 0) {
    return {.what = "range deletes out of order"};
  }
  return {};
}

// Makes *set of all boundaries of a block.
Flaw EndBlock(const Decoder& in, RangeDeletesBuilder& builder,
              RangeDeletes* set) {
  if (builder.HasOpen()) return {.what = "range delete without an end"};
  if (!in.empty()) return {.what = "extra bytes after the last range delete"};
  *set = builder.Finish();
  return {};
}

bool ListHas(const std::vector<SequenceNumber>& list, SequenceNumber sequence) {
  return std::binary_search(list.begin(), list.end(), sequence,
                            std::greater<>());
}

// Reads the list of sequences after a boundary.
Flaw ReadSequences(Decoder& in, uint64_t shift,
                   std::vector<SequenceNumber>* sequences) {
  sequences->clear();
  uint64_t count;
  if (!in.ReadVarint64(&count)) return kCutShort;
  for (; count > 0; --count) {
    SequenceNumber sequence;
    if (!in.ReadVarint64(&sequence)) return kCutShort;
    sequence += shift;
    const SequenceNumber last =
        sequences->empty() ? kMaxSequence + 1 : sequences->back();
    if (sequence == 0 || sequence >= last) return kImpossibleSequence;
    sequences->push_back(sequence);
  }
  return {};
}

}  // namespace

RangeDeletes::RangeDeletes(KeyOrder order, BlockMemory* memory)
    : order_(std::move(order)),
      boundaries_(BlockAllocator<Boundary>(memory)),
      keys_(BlockAllocator<char>(memory)),
      edges_(BlockAllocator<RangeEdge>(memory)),
      node_at_(BlockAllocator<uint32_t>(memory)),
      sequences_(BlockAllocator<SequenceNumber>(memory)),
      summaries_(BlockAllocator<Summary>(memory)) {}

std::string_view RangeDeletes::KeyOf(size_t i) const {
  const size_t begin = boundaries_[i].key_at;
  const size_t end =
      i + 1 < boundaries_.size() ? boundaries_[i + 1].key_at : keys_.size();
  return {keys_.data() + begin, end - begin};
}

std::span<const RangeEdge> RangeDeletes::edges(size_t i) const {
  const size_t begin = boundaries_[i].edges_at;
  const size_t end =
      i + 1 < boundaries_.size() ? boundaries_[i + 1].edges_at : edges_.size();
  return {edges_.data() + begin, end - begin};
}

std::span<const SequenceNumber> RangeDeletes::SequencesOf(size_t node) const {
  return {sequences_.data() + node_at_[node],
          sequences_.data() + node_at_[node + 1]};
}

// Sets *list to the sequences over the piece that begins at boundary `i`,
// newest first.
void RangeDeletes::ListOf(size_t i, std::vector<SequenceNumber>* list) const {
  list->clear();
  for (size_t node = boundaries_.size() + i; node > 0; node /= 2) {
    for (const SequenceNumber each : SequencesOf(node)) list->push_back(each);
  }
  std::sort(list->begin(), list->end(), std::greater<>());
}

SequenceNumber RangeDeletes::NewestOf(size_t i, SequenceNumber sequence) const {
  SequenceNumber newest = 0;
  for (size_t node = boundaries_.size() + i; node > 0; node /= 2) {
    const std::span<const SequenceNumber> list = SequencesOf(node);
    const auto seen =
        std::lower_bound(list.begin(), list.end(), sequence, std::greater<>());
    if (seen != list.end()) newest = std::max(newest, *seen);
  }
  return newest;
}

// Returns the first boundary after `key`. So `key` is in the piece before it.
size_t RangeDeletes::FirstAfter(std::string_view key) const {
  size_t low = 0;
  size_t high = boundaries_.size();
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    if (order_.CompareUser(KeyOf(middle), key) <= 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

SequenceNumber RangeDeletes::Newest(std::string_view key,
                                    SequenceNumber sequence) const {
  const size_t after = FirstAfter(key);
  return after == 0 ? 0 : NewestOf(after - 1, sequence);
}

size_t RangeDeletes::MaxBoundaryBytes() const {
  size_t bytes = 0;
  for (size_t i = 0; i < boundaries(); ++i) {
    bytes = std::max(bytes, KeyOf(i).size());
  }
  return bytes;
}

size_t RangeDeletes::memory_bytes() const {
  return keys_.capacity() + boundaries_.capacity() * sizeof(Boundary) +
         edges_.capacity() * sizeof(RangeEdge) +
         node_at_.capacity() * sizeof(uint32_t) +
         sequences_.capacity() * sizeof(SequenceNumber) +
         summaries_.capacity() * sizeof(Summary);
}

RangeDeletePiece RangeDeletes::PieceAt(std::string_view key,
                                       SequenceNumber sequence) const {
  const size_t after = FirstAfter(key);
  RangeDeletePiece piece;
  if (after > 0) {
    piece.begin = KeyOf(after - 1);
    piece.newest = NewestOf(after - 1, sequence);
  }
  if (after < boundaries_.size()) piece.end = KeyOf(after);
  return piece;
}

SequenceNumber RangeDeletes::LowestOver(const KeyRange& keys) const {
  size_t i = FirstAfter(keys.begin);
  if (i == 0) return 0;
  SequenceNumber lowest = NewestOf(i - 1, kMaxSequence);
  for (; i < boundaries_.size() && lowest > 0 &&
         order_.CompareUser(KeyOf(i), keys.end) < 0;
       ++i) {
    lowest = std::min(lowest, NewestOf(i, kMaxSequence));
  }
  return lowest;
}

// Do range deletes in the window cover all these pieces? False: perhaps. True
// if the window contains the newest sequence over each piece, or the oldest.
bool RangeDeletes::CoversAll(const Summary& pieces,
                             const SequenceWindow& window) const {
  return (pieces.lowest_newest > window.above && newest_ <= window.up_to) ||
         (pieces.lowest_oldest > window.above &&
          pieces.highest_oldest <= window.up_to);
}

std::optional<KeyRange> RangeDeletes::CoveredAround(
    std::string_view key, const SequenceWindow& window) const {
  const auto covers = [&](size_t i) {
    LISSOM_SYNC_POINT("RangeDeletes:VisitPiece");  // Tests count the visits.
    return NewestOf(i, window.up_to) > window.above;
  };
  const auto covers_all = [&](size_t summary) {
    return CoversAll(summaries_[summary], window);
  };
  size_t end = FirstAfter(key);
  if (end == 0 || !covers(end - 1)) return std::nullopt;
  size_t begin = end - 1;
  while (begin > 0) {
    if (begin % kSummarised == 0 && covers_all(begin / kSummarised - 1)) {
      begin -= kSummarised;
    } else if (covers(begin - 1)) {
      --begin;
    } else {
      break;
    }
  }
  // Nothing is covered after the last boundary, so there is always a gap after
  // a piece that is covered.
  while (true) {
    if (end % kSummarised == 0 && covers_all(end / kSummarised)) {
      end += kSummarised;
    } else if (covers(end)) {
      ++end;
    } else {
      break;
    }
  }
  return KeyRange{KeyOf(begin), KeyOf(end)};
}

void RangeDeletes::AppendTo(std::vector<RangeDelete>* ranges) const {
  std::vector<SequenceNumber> list;
  for (size_t i = 0; i < boundaries_.size(); ++i) {
    ListOf(i, &list);
    for (const SequenceNumber sequence : list) {
      ranges->push_back({{KeyOf(i), KeyOf(i + 1)}, sequence});
    }
  }
}

[[gnu::cold]] void RangeDeletes::EncodeTo(std::string* block) const {
  AppendVarint64(block, 0);  // No flags.
  AppendVarint64(block, boundaries_.size());
  std::vector<SequenceNumber> list;
  for (size_t i = 0; i < boundaries_.size(); ++i) {
    AppendLengthPrefixed(block, KeyOf(i));
    ListOf(i, &list);
    AppendVarint64(block, list.size());
    for (const SequenceNumber sequence : list) AppendVarint64(block, sequence);
  }
}

[[gnu::cold]] void RangeDeletes::EncodeEdgesTo(std::string* block) const {
  AppendVarint64(block, boundaries_.size());
  for (size_t i = 0; i < boundaries_.size(); ++i) {
    AppendLengthPrefixed(block, KeyOf(i));
    AppendVarint64(block, edges(i).size());
    for (const RangeEdge edge : edges(i)) AppendVarint64(block, edge.bits);
  }
}

Flaw RangeDeletes::Decode(std::string_view block, uint64_t shift) {
  LISSOM_DCHECK(empty());
  Decoder in(block);
  uint64_t flags, count;
  if (!in.ReadVarint64(&flags)) return kCutShort;
  if (flags != 0) {
    return {.what = "range deletes with unknown flags", .newer = true};
  }
  if (!in.ReadVarint64(&count)) return kCutShort;
  RangeDeletesBuilder builder(order_, keys_.get_allocator().memory());
  std::string_view key;
  std::vector<SequenceNumber> last;
  std::vector<SequenceNumber> list;
  for (uint64_t i = 0; i < count; ++i) {
    if (Flaw flaw = ReadBoundary(in, order_, i, &key)) return flaw;
    last.swap(list);
    if (Flaw flaw = ReadSequences(in, shift, &list)) return flaw;
    for (const SequenceNumber s : last) {
      if (!ListHas(list, s)) builder.Add(key, RangeEdge::End(s));
    }
    for (const SequenceNumber s : list) {
      if (!ListHas(last, s)) builder.Add(key, RangeEdge::Begin(s));
    }
  }
  return EndBlock(in, builder, this);
}

Flaw RangeDeletes::DecodeEdges(std::string_view block, uint64_t shift) {
  LISSOM_DCHECK(empty());
  Decoder in(block);
  uint64_t count;
  if (!in.ReadVarint64(&count)) return kCutShort;
  RangeDeletesBuilder builder(order_, keys_.get_allocator().memory());
  std::string_view key;
  for (uint64_t i = 0; i < count; ++i) {
    if (Flaw flaw = ReadBoundary(in, order_, i, &key)) return flaw;
    uint64_t edge_count;
    if (!in.ReadVarint64(&edge_count)) return kCutShort;
    for (; edge_count > 0; --edge_count) {
      RangeEdge edge;
      if (!in.ReadVarint64(&edge.bits)) return kCutShort;
      edge.bits += 2 * shift;
      if (edge.sequence() == 0 || edge.sequence() > kMaxSequence ||
          !builder.Add(key, edge)) {
        return kImpossibleSequence;
      }
    }
  }
  return EndBlock(in, builder, this);
}

}  // namespace lissom
