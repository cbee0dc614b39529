// IndexBlock is a sorted list of separators, each with the handle of a block.
// There are two kinds of index blocks. The top index of a table lists the
// partitions. A partition lists data blocks, and also has the filter of their
// keys.
//
//   separator[i] is equal to or after the last entry of block i, and before the
//   first entry of block i + 1. Its trailer is 0, which sorts after all
//   versions of its user key. There is one exception: if the versions of one
//   user key continue in block i + 1, separator[i] is exactly the last key of
//   block i.
//
// A seek key is a user key and the sequence at which it is read. Because of the
// rule above, only one block can contain the answer of a point read: the first
// block whose separator is not before the seek key.
//
// On disk (varints, except where noted; in the file each block follows the one
// before it):
//   flags, count, offset of the first block, filter size, filter,
//   count x [key size, key, stored size, raw size or 0 if equal,
//            and with kHasTrailers the trailer as a fixed64]
//
// In memory the filter and the arrays of the entries are in one allocation,
// because a read that misses the cache waits for Parse.
//
// Find searches 8-byte heads, which are taken after the prefix that all
// separators share. Heads form groups of a cache line or more. The last heads
// of the groups are in the object itself. So Find waits for memory twice, as
// long as a group is one cache line (192 blocks): for the object and for one
// group. A binary search of all heads would wait up to five times.
//
// Keys such as URLs have several parts, and many separators may have the same
// head. These have second heads, which are taken after their own common prefix.
//
// Threads: immutable after Parse, thread-safe.
#ifndef LISSOM_TABLE_BLOCK_INDEX_BLOCK_H_
#define LISSOM_TABLE_BLOCK_INDEX_BLOCK_H_

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "table/block/bloom_filter.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "util/memory/block_cache.h"
#include "util/memory/block_memory.h"
#include "util/memory/prefetch.h"
#include "util/search.h"

namespace lissom {

class IndexBlock final : public CachedBlock {
 public:
  // A flag on disk: the separators have trailers.
  static constexpr uint64_t kHasTrailers = 1;

  // The object and its arrays are allocated from `memory`, if that is not null.
  static Ref<IndexBlock> Create(BlockMemory* memory = nullptr);
  static void operator delete(IndexBlock* block, std::destroying_delete_t);

  // Reads an index block from `bytes`, which it does not need afterwards.
  // `filter` is the kind of the filter in it; kNone: ignore the filter. The
  // listed blocks must end at or before the offset `limit` of the file.
  Flaw Parse(std::string_view bytes, const KeyOrder& order, FilterId filter,
             uint64_t limit);

  uint32_t count() const { return count_; }
  const BlockHandle& handle(uint32_t i) const { return handles_[i]; }
  InternalKeyView separator(uint32_t i) const {
    return {{keys_ + key_at_[i], key_at_[i + 1] - key_at_[i]},
            trailers_ == nullptr ? 0 : trailers_[i]};
  }
  const BloomFilterView& filter() const { return filter_; }
  // Pointers to those of the listed blocks that are in the cache. Null: there
  // was no memory for them.
  const Ref<BlockSlots>& slots() const { return slots_; }
  // Prefetches block `i` itself, if it is in the cache.
  void FetchBlock(uint32_t i) const {
    if (slots_) slots_->FetchBlock(i);
  }
  // The address of block `i`, for prefetches. Null: it is not in the cache.
  const void* AddressOf(uint32_t i) const {
    return slots_ ? slots_->AddressIn(i) : nullptr;
  }
  // The mean size of the listed blocks, after decompression.
  uint32_t mean_block_bytes() const { return mean_block_bytes_; }
  // Prefetches only what a reader of the filter of partition `i` needs: the
  // members of the partition up to filter_.
  void FetchFilterOf(uint32_t i) const {
    if (slots_) slots_->FetchMembers(i);
  }

  // Returns the first block that may contain an entry not before `target`, or
  // count() if there is none. Requires: `order` is the same as in Parse.
  // It prefetches nothing, so it is for an index that is read often.
  [[gnu::always_inline]] uint32_t Find(const InternalKeyView& target,
                                       const KeyOrder& order) const {
    return EndFind(FindGroup(target, order), target, order);
  }

  // The two steps of Find. The first one prefetches what the second one reads,
  // and the slots of the blocks that may be the result. Do other work between
  // them if there is any.
  struct Search {
    uint64_t head;
    uint32_t begin;  // Of the group.
    bool by_head;    // False: `target` can only be compared in full.
  };
  Search BeginFind(const InternalKeyView& target, const KeyOrder& order) const;
  uint32_t EndFind(const Search& search, const InternalKeyView& target,
                   const KeyOrder& order) const;

  // Prefetches the handles of the blocks that `search` probably ends at. Only a
  // read that misses the cache needs one.
  void FetchHandles(const Search& search) const {
    constexpr size_t kBytes = kMinGroupSize * sizeof(BlockHandle);
    for (const size_t at : {size_t{0}, kBytes / 2, kBytes - 1}) {
      PrefetchLine(handles_ + search.begin, at);
    }
  }

  // Estimates which share of the keys of block `i`, from 0 to 1, is before the
  // target of `search`. It assumes that keys are evenly spaced between the two
  // separators. nullopt: the heads do not tell. Requires: EndFind has returned
  // `i`, and i < count().
  std::optional<float> ShareBefore(const Search& search, uint32_t i) const {
    if (!search.by_head || i == 0) return std::nullopt;
    // The head before the group is in another cache line, but it is also here.
    const uint64_t low =
        i == search.begin
            ? group_ends_[(i >> std::countr_zero(group_size_)) - 1]
            : heads_[i - 1];
    if (search.head <= low || search.head > heads_[i]) return std::nullopt;
    // Signed numbers are converted with one instruction.
    const auto half = [](uint64_t n) {
      return static_cast<float>(static_cast<int64_t>(n / 2));
    };
    return half(search.head - low) / (half(heads_[i] - low) + 1);
  }

  size_t charge() const override;

 private:
  // What Parse reads at the beginning of a block.
  struct Header {
    uint64_t count;
    uint64_t offset;  // Of the first block.
    bool has_trailers;
    std::string_view filter;
    std::string_view entries;

    // The minimum size of an entry without its key.
    size_t frame() const { return has_trailers ? 3 + sizeof(uint64_t) : 3; }
    size_t max_key_bytes() const { return entries.size() - count * frame(); }
  };
  // For a separator in a run of separators that have the same head.
  struct Tie {
    uint64_t head = 0;         // The second head.
    uint32_t end = 0;          // Of the run. 0: there are no second heads.
    uint32_t prefix_size = 0;  // What all separators of the run share.
  };
  struct alignas(kBloomLineSize) Line {
    Line() {}  // With "= default" a vector would zero the bytes.
    char bytes[kBloomLineSize];
  };

  // Room after the last key: 16 bytes are copied even for a shorter one.
  static constexpr size_t kSlack = 16;
  // A partition of 8 KiB has about 130 blocks of 4 KiB, so most groups have
  // the minimum size, which is a cache line.
  static constexpr uint32_t kMaxGroups = 24;
  static constexpr uint32_t kMinGroupSize = kBloomLineSize / sizeof(uint64_t);
  static constexpr uint64_t kMaxHead = ~uint64_t{0};

  explicit IndexBlock(BlockAllocator<IndexBlock> in) : room_(in), ties_(in) {}
  void MakeRoom(const Header& header, bool has_heads);
  Flaw ParseEntries(const Header& header, uint64_t limit);
  void MakeHeads(const KeyOrder& order);
  void MakeTies(const KeyOrder& order);
  std::string_view CommonPrefix(const KeyOrder& order, uint32_t begin,
                                uint32_t end) const;

  Search FindGroup(const InternalKeyView& target, const KeyOrder& order) const;
  void FetchSeparators() const;
  // Requires: `low` is the first separator with the head of the target.
  uint32_t FindAmongEqualHeads(uint32_t low, const InternalKeyView& target,
                               const KeyOrder& order) const;
  // Compares whole keys. Requires: the result is in [low, high].
  uint32_t FindByKeys(uint32_t low, uint32_t high,
                      const InternalKeyView& target,
                      const KeyOrder& order) const;

  // Point reads use the members up to group_ends_. They are next to each other,
  // so that they are in few cache lines. The filter belongs to the first line
  // (FetchFilterOf).
  uint32_t group_size_ = kMinGroupSize;
  // These arrays are in room_, after the filter. The last group of heads is
  // filled up with kMaxHead.
  uint64_t* heads_ = nullptr;  // Null: the order has none.
  Ref<BlockSlots> slots_;
  BloomFilterView filter_;
  uint32_t count_ = 0;
  uint32_t mean_block_bytes_ = 0;
  BlockHandle* handles_ = nullptr;
  // The prefix of all separators. It is usually so short that the string
  // allocates no memory.
  std::string prefix_;
  uint64_t* trailers_ = nullptr;  // Null: all are 0.
  uint32_t* key_at_ = nullptr;    // Where keys begin in keys_, and the end.
  char* keys_ = nullptr;
  // The last head of each group. For the last group, and behind it, this is
  // kMaxHead: then a search never goes beyond the last group.
  alignas(kBloomLineSize) uint64_t group_ends_[kMaxGroups];
  std::vector<Line, BlockAllocator<Line>> room_;
  std::vector<Tie, BlockAllocator<Tie>> ties_;  // Empty: there are no runs.
};

[[gnu::always_inline]] inline IndexBlock::Search IndexBlock::FindGroup(
    const InternalKeyView& target, const KeyOrder& order) const {
  // Heads can be compared only if the target has the common prefix, too.
  if (heads_ == nullptr || !HasPrefix(target.user_key, prefix_)) [[unlikely]] {
    return {.head = 0, .begin = 0, .by_head = false};
  }
  std::string_view suffix = target.user_key;
  suffix.remove_prefix(prefix_.size());
  const uint64_t head = order.Head(suffix);
  const auto group =
      static_cast<uint32_t>(CountLess(group_ends_, kMaxGroups, head));
  return {.head = head, .begin = group * group_size_, .by_head = true};
}

inline IndexBlock::Search IndexBlock::BeginFind(const InternalKeyView& target,
                                                const KeyOrder& order) const {
  const Search search = FindGroup(target, order);
  if (!search.by_head) {
    FetchSeparators();
    return search;
  }
  // A group has more than one line if the blocks have few, large entries.
  const uint32_t end = search.begin + std::min(group_size_, 4 * kMinGroupSize);
  uint32_t i = search.begin;
  do {
    PrefetchLine(&heads_[i]);
    if (slots_) slots_->FetchAhead(i);
    i += kMinGroupSize;
  } while (i < end);
  return search;
}

[[gnu::always_inline]] inline uint32_t IndexBlock::EndFind(
    const Search& search, const InternalKeyView& target,
    const KeyOrder& order) const {
  if (!search.by_head) return FindByKeys(0, count_, target, order);
  const uint32_t i =
      search.begin + static_cast<uint32_t>(CountLess(heads_ + search.begin,
                                                     group_size_, search.head));
  if (i == count_ || heads_[i] != search.head) [[likely]]
    return i;
  return FindAmongEqualHeads(i, target, order);
}

// Collects the entries of one index block. Thread-compatible.
class IndexBlockBuilder {
 public:
  // Requires: in the file, this block comes right after that of the last Add.
  void Add(const InternalKeyView& separator, const BlockHandle& handle);

  uint64_t count() const { return count_; }
  bool empty() const { return count_ == 0; }
  // The approximate size of the block so far, without a filter.
  size_t size() const { return entries_.size() + 24; }

  // Appends the block to *to and starts the next one. Requires: !empty().
  void Finish(std::string_view filter, std::string* to);

  // The last separator that was added. Valid until the next Add.
  InternalKeyView last() const { return last_.view(); }

 private:
  uint64_t count_ = 0;
  uint64_t first_offset_ = 0;
  std::string entries_;  // As on disk, without trailers.
  bool has_trailers_ = false;
  std::vector<size_t> ends_;  // Where entries end in entries_.
  std::vector<uint64_t> trailers_;
  InternalKey last_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_INDEX_BLOCK_H_
