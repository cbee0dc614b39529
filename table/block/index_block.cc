#include "table/block/index_block.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "util/check.h"
#include "util/coding.h"
#include "util/memory/prefetch.h"
#include "util/search.h"

namespace lissom {
namespace {

// Like Decoder::ReadVarint32, but without a call for numbers below 2^14.
inline bool ReadSmallVarint32(Decoder& in, uint32_t* v) {
  const std::string_view rest = in.rest();
  if (rest.size() < 2) return in.ReadVarint32(v);
  const auto low = static_cast<uint8_t>(rest[0]);
  const auto high = static_cast<uint8_t>(rest[1]);
  if (low >= 0x80 && high >= 0x80) return in.ReadVarint32(v);
  *v = low < 0x80 ? low : (low & 0x7fu) | uint32_t{high} << 7;
  in = Decoder(rest.substr(low < 0x80 ? 1 : 2));
  return true;
}

}  // namespace

Ref<IndexBlock> IndexBlock::Create(BlockMemory* memory) {
  BlockAllocator<IndexBlock> allocator(memory);
  return Ref<IndexBlock>(::new (allocator.allocate(1)) IndexBlock(allocator));
}

void IndexBlock::operator delete(IndexBlock* block, std::destroying_delete_t) {
  BlockAllocator<IndexBlock> allocator = block->room_.get_allocator();
  block->~IndexBlock();
  allocator.deallocate(block, 1);
}

Flaw IndexBlock::Parse(std::string_view bytes, const KeyOrder& order,
                       FilterId filter, uint64_t limit) {
  Decoder in(bytes);
  Header header;
  uint64_t flags;
  if (!in.ReadVarint64(&flags) || !in.ReadVarint64(&header.count) ||
      !in.ReadVarint64(&header.offset) ||
      !in.ReadLengthPrefixed(&header.filter)) {
    return {.what = "index block is truncated"};
  }
  if ((flags & ~kHasTrailers) != 0) {
    return {.what = "index block with unknown flags", .newer = true};
  }
  header.has_trailers = (flags & kHasTrailers) != 0;
  header.entries = in.rest();
  // This limits the size of the arrays to a multiple of the size of the block.
  if (header.count == 0 ||
      header.count > header.entries.size() / header.frame()) {
    return {.what = "index block with a bad count"};
  }
  // Releases up to 0.7.0 wrote filters whatever the comparator was.
  if (filter != FilterId::kBlockedBloom || !order.uses_filters()) {
    header.filter = {};
  }
  MakeRoom(header, order.has_heads());
  if (!header.filter.empty()) {
    char* const to = room_.front().bytes;  // Aligned to a cache line.
    std::memcpy(to, header.filter.data(), header.filter.size());
    if (const char* what = filter_.Parse({to, header.filter.size()})) {
      return {.what = what};
    }
  }
  if (Flaw flaw = ParseEntries(header, limit)) return flaw;
  if (heads_ != nullptr) {
    MakeHeads(order);
    MakeTies(order);
  }
  // If there is no memory for the slots, the index works without them.
  slots_ = BlockSlots::Create(count_, room_.get_allocator().memory());
  return {};
}

void IndexBlock::MakeRoom(const Header& header, bool has_heads) {
  const size_t count = header.count;
  while (count > size_t{kMaxGroups} * group_size_) group_size_ *= 2;
  const size_t in_groups =
      (count + group_size_ - 1) / group_size_ * group_size_;
  // Heads begin at a cache line, because each group should be in one.
  size_t end =
      (header.filter.size() + sizeof(Line) - 1) / sizeof(Line) * sizeof(Line);
  // Returns where the next array begins. All arrays are aligned, because those
  // with the largest elements come first.
  const auto place = [&end](size_t bytes) {
    return std::exchange(end, end + bytes);
  };
  const size_t heads = place(has_heads ? in_groups * sizeof(uint64_t) : 0);
  const size_t handles = place(count * sizeof(BlockHandle));
  const size_t trailers =
      place(header.has_trailers ? count * sizeof(uint64_t) : 0);
  const size_t key_at = place((count + 1) * sizeof(uint32_t));
  const size_t keys = place(header.max_key_bytes() + kSlack);
  room_.resize((end + sizeof(Line) - 1) / sizeof(Line));
  char* const room = room_.front().bytes;
  if (has_heads) heads_ = reinterpret_cast<uint64_t*>(room + heads);
  handles_ = reinterpret_cast<BlockHandle*>(room + handles);
  if (header.has_trailers) {
    trailers_ = reinterpret_cast<uint64_t*>(room + trailers);
  }
  key_at_ = reinterpret_cast<uint32_t*>(room + key_at);
  keys_ = room + keys;
}

Flaw IndexBlock::ParseEntries(const Header& header, uint64_t limit) {
  constexpr Flaw kCutShort = {.what = "index entry is truncated"};
  Decoder in(header.entries);
  uint64_t offset = header.offset;
  size_t key_end = 0;
  uint64_t raw_bytes = 0;
  key_at_[0] = 0;
  for (uint64_t i = 0; i < header.count; ++i) {
    uint32_t key_size;
    std::string_view key;
    BlockHandle handle{.offset = offset};
    if (!ReadSmallVarint32(in, &key_size) || !in.ReadBytes(key_size, &key) ||
        key.size() > header.max_key_bytes() - key_end) {
      return kCutShort;
    }
    if (key.size() <= kSlack && in.rest().size() >= kSlack) {
      std::memcpy(keys_ + key_end, key.data(), kSlack);  // One instruction.
    } else {
      std::memcpy(keys_ + key_end, key.data(), key.size());
    }
    key_end += key.size();
    key_at_[i + 1] = static_cast<uint32_t>(key_end);
    if (!ReadSmallVarint32(in, &handle.stored_size) ||
        !ReadSmallVarint32(in, &handle.raw_size) ||
        (trailers_ != nullptr && !in.ReadFixed64(&trailers_[i]))) {
      return kCutShort;
    }
    if (handle.raw_size == 0) handle.raw_size = handle.stored_size;
    if (offset > limit || limit - offset < kBlockTrailerSize ||
        handle.stored_size > limit - offset - kBlockTrailerSize ||
        handle.stored_size == 0 ||
        handle.raw_size > MaxRawSize(handle.stored_size)) {
      return {.what = "index entry has an invalid block handle"};
    }
    offset += handle.stored_size + kBlockTrailerSize;
    raw_bytes += handle.raw_size;
    handles_[i] = handle;
  }
  if (!in.empty()) return {.what = "extra bytes after the last index entry"};
  count_ = static_cast<uint32_t>(header.count);
  mean_block_bytes_ = static_cast<uint32_t>(raw_bytes / count_);
  return {};
}

// Returns the prefix that the separators [begin, end) share.
std::string_view IndexBlock::CommonPrefix(const KeyOrder& order, uint32_t begin,
                                          uint32_t end) const {
  const std::string_view first = separator(begin).user_key;
  size_t prefix_size = first.size();
  // In the built-in orders all keys share what the first and last key share.
  for (uint32_t i = order.is_stock() ? end - 1 : begin; i < end; ++i) {
    const std::string_view key = separator(i).user_key;
    size_t same = 0;
    const size_t most = std::min(prefix_size, key.size());
    while (same < most && key[same] == first[same]) ++same;
    prefix_size = same;
  }
  return first.substr(0, prefix_size);
}

void IndexBlock::MakeHeads(const KeyOrder& order) {
  prefix_.assign(CommonPrefix(order, 0, count_));
  uint32_t i = 0;
  for (; i < count_; ++i) {
    const std::string_view key = separator(i).user_key;
    // A key can be without the prefix only if the block is out of order.
    heads_[i] = order.Head(key.substr(std::min(prefix_.size(), key.size())));
  }
  for (; i % group_size_ != 0; ++i) heads_[i] = kMaxHead;
  std::fill(std::begin(group_ends_), std::end(group_ends_), kMaxHead);
  for (uint32_t end = group_size_; end < count_; end += group_size_) {
    group_ends_[end / group_size_ - 1] = heads_[end - 1];
  }
}

// If three or more separators have the same head, they get second heads.
void IndexBlock::MakeTies(const KeyOrder& order) {
  constexpr uint32_t kMinRun = 3;
  for (uint32_t begin = 0, end = 0; begin < count_; begin = end) {
    while (end < count_ && heads_[end] == heads_[begin]) ++end;
    if (end - begin < kMinRun) continue;
    if (ties_.empty()) ties_.resize(count_);
    const size_t shared = CommonPrefix(order, begin, end).size();
    for (uint32_t i = begin; i < end; ++i) {
      // A key can be without the prefix only if the block is out of order.
      const std::string_view key = separator(i).user_key;
      ties_[i] = {.head = order.Head(key.substr(std::min(shared, key.size()))),
                  .end = end,
                  .prefix_size = static_cast<uint32_t>(shared)};
    }
  }
}

// A binary search of whole keys would wait for memory at each step.
void IndexBlock::FetchSeparators() const {
  constexpr size_t kMaxBytes = 2048;
  const char* const begin = reinterpret_cast<const char*>(key_at_);
  const auto* end = reinterpret_cast<const char*>(room_.data() + room_.size());
  PrefetchLines(begin, std::min(static_cast<size_t>(end - begin), kMaxBytes));
}

uint32_t IndexBlock::FindAmongEqualHeads(uint32_t low,
                                         const InternalKeyView& target,
                                         const KeyOrder& order) const {
  if (ties_.empty() || ties_[low].end == 0) {
    uint32_t high = low + 1;
    while (high < count_ && heads_[high] == heads_[low]) ++high;
    return FindByKeys(low, high, target, order);
  }
  uint32_t high = ties_[low].end;
  const std::string_view prefix =
      separator(low).user_key.substr(0, ties_[low].prefix_size);
  if (HasPrefix(target.user_key, prefix)) {
    const uint64_t head = order.Head(target.user_key.substr(prefix.size()));
    // No branches, which would be predicted wrongly half of the time.
    for (uint32_t count = high - low; count > 0; count /= 2) {
      low +=
          -uint32_t{ties_[low + count / 2].head < head} & (count - count / 2);
    }
    if (low == high || ties_[low].head != head) return low;
  }
  return FindByKeys(low, high, target, order);
}

uint32_t IndexBlock::FindByKeys(uint32_t low, uint32_t high,
                                const InternalKeyView& target,
                                const KeyOrder& order) const {
  while (low < high) {
    const uint32_t middle = low + (high - low) / 2;
    if (order.Compare(separator(middle), target) < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

size_t IndexBlock::charge() const {
  const auto taken = [](size_t bytes) {
    return BlockMemory::Suits(bytes) ? BlockMemory::TakenBy(bytes) : bytes;
  };
  return taken(sizeof(*this)) + taken(ties_.capacity() * sizeof(Tie)) +
         taken(room_.capacity() * sizeof(Line)) + prefix_.capacity() +
         (slots_ ? slots_->charge() : 0);
}

void IndexBlockBuilder::Add(const InternalKeyView& separator,
                            const BlockHandle& handle) {
  if (count_ == 0) first_offset_ = handle.offset;
  ++count_;
  AppendLengthPrefixed(&entries_, separator.user_key);
  AppendVarint64(&entries_, handle.stored_size);
  AppendVarint64(&entries_,
                 handle.raw_size == handle.stored_size ? 0 : handle.raw_size);
  ends_.push_back(entries_.size());
  trailers_.push_back(separator.trailer);
  has_trailers_ |= separator.trailer != 0;
  last_.user_key.assign(separator.user_key);
  last_.trailer = separator.trailer;
}

[[gnu::cold]] void IndexBlockBuilder::Finish(std::string_view filter,
                                             std::string* to) {
  LISSOM_DCHECK(!empty());
  AppendVarint64(to, has_trailers_ ? IndexBlock::kHasTrailers : 0);
  AppendVarint64(to, count_);
  AppendVarint64(to, first_offset_);
  AppendLengthPrefixed(to, filter);
  if (!has_trailers_) {
    to->append(entries_);
  } else {
    size_t start = 0;
    for (size_t i = 0; i < ends_.size(); ++i) {
      to->append(entries_, start, ends_[i] - start);
      AppendFixed64(to, trailers_[i]);
      start = ends_[i];
    }
  }
  count_ = 0;
  entries_.clear();
  ends_.clear();
  trailers_.clear();
  has_trailers_ = false;
}

}  // namespace lissom
