#include "table/table_range_deletes.h"

#include <algorithm>

#include "table/block/table_in_cache.h"
#include "table/block_fetcher.h"
#include "table/range_delete/range_deletes_builder.h"
#include "table/table_layout.h"
#include "table/table_reader.h"
#include "util/coding.h"
#include "util/status_macros.h"
#include "util/threads/epoch.h"

namespace lissom {

bool TableRangeDeletes::FitIntoTail(const RangeDeletes& set) {
  constexpr size_t kMaxBytes = size_t{16} << 10;
  return set.key_bytes() + set.count() * sizeof(SequenceNumber) <= kMaxBytes;
}

absl::StatusOr<std::string> TableRangeDeletes::WriteBlocks(
    const RangeDeletes& set, uint64_t offset,
    absl::FunctionRef<absl::Status(std::string_view block)> write) {
  // A read that misses the cache decodes a whole block. But the index must stay
  // small, even if keys are long.
  constexpr size_t kBlockBytes = 2048;
  constexpr size_t kMinKeysInBlock = 16;
  std::string index;
  AppendVarint64(&index, kIsRangeDeleteIndex);
  AppendVarint64(&index, offset);
  RangeDeletesBuilder builder(set.order());
  std::string block;
  for (size_t i = 0; i < set.boundaries(); ++i) {
    const std::string_view key = set.boundary(i);
    builder.AddBoundary(set, i);
    if (i + 1 < set.boundaries() &&
        !builder.IsFull(std::max(kBlockBytes, kMinKeysInBlock * key.size()))) {
      continue;
    }
    const RangeDeletes part = builder.Cut(key);
    if (part.empty()) continue;
    block.clear();
    part.EncodeEdgesTo(&block);
    LISSOM_RETURN_IF_ERROR(write(block));
    AppendLengthPrefixed(&index, part.extent().begin);
    AppendVarint64(&index, block.size());
  }
  return index;
}

Flaw TableRangeDeletes::Parse(std::string_view block, uint64_t offset) {
  if (Flaw flaw = ParseIndex(block, offset); flaw || is_divided()) return flaw;
  RangeDeletes set(fetcher_.order());
  if (Flaw flaw = set.Decode(block, fetcher_.sequence_shift())) return flaw;
  in_tail_ = MakeRef<const RangeDeleteBlock>(Trimmed(std::move(set)));
  return {};
}

RangeDeletes TableRangeDeletes::Trimmed(RangeDeletes set) const {
  if (!first_key_.has_value()) return set;
  RangeDeletesBuilder builder(set.order());
  size_t i = 0;
  while (i < set.boundaries() &&
         set.order().CompareUser(set.boundary(i), *first_key_) <= 0) {
    builder.AddBoundary(set, i++);
  }
  builder.Cut(*first_key_);
  while (i < set.boundaries()) builder.AddBoundary(set, i++);
  return builder.Finish();
}

// The blocks must end at or before the offset `limit`.
Flaw TableRangeDeletes::ParseIndex(std::string_view index, uint64_t limit) {
  return ParseRangeDeleteIndex(
      index, limit, [this](std::string_view key, const BlockHandle& block) {
        if (is_divided() && fetcher_.order().CompareUser(
                                FirstKeyOf(handles_.size() - 1), key) >= 0) {
          return Flaw{.what = "index of range deletes out of order"};
        }
        handles_.push_back(block);
        keys_.append(key);
        key_ends_.push_back(keys_.size());
        return Flaw{};
      });
}

size_t TableRangeDeletes::memory_bytes() const {
  return (in_tail_ ? in_tail_->charge() : 0) +
         handles_.capacity() * sizeof(BlockHandle) +
         key_ends_.capacity() * sizeof(size_t) +
         (is_divided() ? keys_.capacity() : 0);
}

std::string_view TableRangeDeletes::FirstKeyOf(size_t block) const {
  const size_t begin = block == 0 ? 0 : key_ends_[block - 1];
  return {keys_.data() + begin, key_ends_[block] - begin};
}

size_t TableRangeDeletes::BlockFor(std::string_view key) const {
  // The last block that does not begin after the key, or else the first one.
  size_t low = 0;
  size_t high = handles_.size();
  while (high - low > 1) {
    const size_t middle = low + (high - low) / 2;
    if (fetcher_.order().CompareUser(FirstKeyOf(middle), key) <= 0) {
      low = middle;
    } else {
      high = middle;
    }
  }
  return low;
}

RangeDeletePiece TableRangeDeletes::KeysOf(size_t block) const {
  RangeDeletePiece keys;
  if (block > 0) keys.begin = FirstKeyOf(block);
  if (block + 1 < handles_.size()) keys.end = FirstKeyOf(block + 1);
  return keys;
}

absl::StatusOr<RangeDeletes> TableRangeDeletes::Read(
    size_t block, const TableReadOptions& options) const {
  LISSOM_RETURN_IF_ERROR(CheckMayRead(options));
  const BlockHandle& handle = handles_[block];
  std::string bytes(handle.stored_size + kBlockTrailerSize, '\0');
  LISSOM_RETURN_IF_ERROR(
      fetcher_.Read(handle.offset, bytes.size(), options.io, bytes.data()));
  std::string_view content;
  LISSOM_RETURN_IF_ERROR(fetcher_.OpenBlock(handle, bytes, &content));
  // A block may stay in a shared cache after its database is gone, and must not
  // keep the user's comparator alive. It compares keys only for readers of its
  // table.
  RangeDeletes set(fetcher_.order().Borrowed(),
                   options.fill_cache ? &fetcher_.memory() : nullptr);
  if (Flaw flaw = set.DecodeEdges(content, fetcher_.sequence_shift())) {
    return fetcher_.Error(handle.offset, flaw);
  }
  if (set.empty() || set.extent().begin != FirstKeyOf(block) ||
      (block + 1 < handles_.size() &&
       set.order().CompareUser(set.extent().end, FirstKeyOf(block + 1)) > 0)) {
    return fetcher_.Error(
        handle.offset,
        {.what = "range deletes are not where their index says"});
  }
  return Trimmed(std::move(set));
}

// Returns the block if it is in the cache. Only a hit is counted here.
const RangeDeleteBlock* TableRangeDeletes::Find(
    size_t block, const TableReadOptions& options) const {
  BlockCache& cache = fetcher_.cache();
  const BlockKey key = RangeDeletesKey(fetcher_.cache_key(), handles_[block]);
  // A read that does not fill the cache does not count as a use either.
  const CachedBlock* const found =
      options.fill_cache ? cache.Find(key) : cache.Peek(key);
  if (found != nullptr && options.fill_cache) {
    fetcher_.counters().AddHit(BlockCache::Rank::kData);
  }
  return static_cast<const RangeDeleteBlock*>(found);
}

absl::StatusOr<Ref<const RangeDeleteBlock>> TableRangeDeletes::Fetch(
    size_t block, const TableReadOptions& options) const {
  if (in_tail_) return in_tail_;
  {
    const EpochGuard guard;
    if (const RangeDeleteBlock* const found = Find(block, options)) {
      return Ref<const RangeDeleteBlock>(found);
    }
  }
  if (options.fill_cache)
    fetcher_.counters().Count(BlockCache::Rank::kData, nullptr);
  LISSOM_ASSIGN_OR_RETURN(RangeDeletes set, Read(block, options));
  Ref<const CachedBlock> loaded =
      MakeRef<const RangeDeleteBlock>(std::move(set));
  if (options.fill_cache) {
    loaded = fetcher_.cache().Insert(
        RangeDeletesKey(fetcher_.cache_key(), handles_[block]), loaded);
  }
  return Ref<const RangeDeleteBlock>(
      static_cast<const RangeDeleteBlock*>(loaded.get()));
}

absl::StatusOr<Ref<const RangeDeleteBlock>> TableRangeDeletes::FetchAll(
    const TableReadOptions& options) const {
  if (in_tail_) return in_tail_;
  RangeDeletesBuilder all(fetcher_.order());
  for (size_t block = 0; block < handles_.size(); ++block) {
    LISSOM_ASSIGN_OR_RETURN(const RangeDeletes set, Read(block, options));
    for (size_t i = 0; i < set.boundaries(); ++i) all.AddBoundary(set, i);
  }
  return MakeRef<const RangeDeleteBlock>(all.Finish());
}

bool TableRangeDeletes::NewestInCache(const LookupKey& key,
                                      const TableReadOptions& options,
                                      SequenceNumber* newest) const {
  const RangeDeleteBlock* const block = Find(BlockFor(key.user_key), options);
  if (block == nullptr) return false;
  *newest = block->set.Newest(key.user_key, key.sequence);
  return true;
}

absl::Status TableRangeDeletes::Newest(const LookupKey& key,
                                       const TableReadOptions& options,
                                       SequenceNumber* newest) const {
  *newest = 0;
  if (blocks() == 0) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const Ref<const RangeDeleteBlock> block,
                          Fetch(BlockFor(key.user_key), options));
  *newest = block->set.Newest(key.user_key, key.sequence);
  return absl::OkStatus();
}

void TableRangeDeletes::EraseBlocks() const {
  for (const BlockHandle& handle : handles_) {
    fetcher_.cache().Erase(RangeDeletesKey(fetcher_.cache_key(), handle));
  }
}

}  // namespace lissom
