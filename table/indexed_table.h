// IndexedTable is the part of an open table that point reads use: its index,
// and the steps that Get (table_reader.cc) and MultiGet (multi_get.cc) share.
// Every TableReader is one. Only these two sources include this header.
//
// Threads: immutable after TableReader::Open, thread-safe.
#ifndef LISSOM_TABLE_INDEXED_TABLE_H_
#define LISSOM_TABLE_INDEXED_TABLE_H_

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "table/block/data_block.h"
#include "table/block/data_block_cursor.h"
#include "table/block/index_block.h"
#include "table/block_fetcher.h"
#include "table/format/internal_key.h"
#include "table/table_iterator.h"
#include "table/table_reader.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class IndexedTable : public TableReader {
 public:
  // The state of a point read. If a step finds that the key is not in the
  // table, the pointer that it should set is null.
  struct Walk {
    uint32_t partition_at = 0;
    uint32_t block_at = 0;
    const IndexBlock* partition = nullptr;
    const DataBlock* block = nullptr;
    IndexBlock::Search search;  // For the block, in the partition.
    uint32_t begun = 0;         // The result of DataBlock::BeginFind.
  };

  const BlockFetcher& fetcher() const { return fetcher_; }
  const IndexBlock& top() const { return *top_; }
  const TableIndex& index() const final { return index_; }

  absl::Status CheckBlockAt(const Walk& walk) const;
  bool ReadEntry(const LookupKey& key, const DataBlock& block, uint32_t begun,
                 PointResult* result) const;
  // Returns the block of `handle` if the caller has passed it in `result`
  // (PointResult::holds_block), otherwise null.
  Ref<const DataBlock> HeldBlock(const BlockHandle& handle,
                                 const PointResult& result) const {
    const auto* const held = static_cast<const DataBlock*>(result.pin.get());
    if (!result.holds_block || held == nullptr ||
        held->key() != DataKey(fetcher_.cache_key(), handle)) {
      return nullptr;
    }
    return Ref<const DataBlock>(held);
  }

 protected:
  explicit IndexedTable(BlockFetcher::Source&& source)
      : fetcher_(std::move(source)) {}

  // Each Get reads the end of fetcher_ and the members after it. So they are
  // next to each other, in few cache lines.
  BlockFetcher fetcher_;
  Ref<IndexBlock> top_;
  TableIndex index_;
};

// Checks that the search in the partition has found a block.
inline absl::Status IndexedTable::CheckBlockAt(const Walk& walk) const {
  if (walk.block_at < walk.partition->count()) return absl::OkStatus();
  return fetcher_.Error(
      top_->handle(walk.partition_at).offset,
      {.what = "index partition ends earlier than the top-level index says"});
}

// Reads the answer from the block. No other block can contain it: see
// index_block.h. `begun` is the result of DataBlock::BeginFind.
inline bool IndexedTable::ReadEntry(const LookupKey& key,
                                    const DataBlock& block, uint32_t begun,
                                    PointResult* result) const {
  const KeyOrder& order = fetcher_.order();
  const uint32_t i = order.has_equal_bytes()
                         ? block.EndFind(begun, key)
                         : DataBlockCursor::Find(order, block, key);
  if (i == block.count()) return false;
  const uint64_t trailer = block.trailer(i);
  result->kind = TrailerKind(trailer);
  result->sequence = TrailerSequence(trailer);
  result->value = block.entry(i).value;
  result->owner = &block;
  return true;
}

}  // namespace lissom

#endif  // LISSOM_TABLE_INDEXED_TABLE_H_
