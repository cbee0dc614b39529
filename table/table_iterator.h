// TableIterator iterates over the entries of one table. It finds them through
// the top index, the partitions and the data blocks.
//
// Invariant: the iterator is Valid() exactly if the cursor is at an entry. Then
// partition_, block_ and their two indexes say where it is. After an error it
// is not Valid() until the next Seek, so it never skips a block.
// Threads: thread-compatible. The table reader must outlive it.
#ifndef LISSOM_TABLE_TABLE_ITERATOR_H_
#define LISSOM_TABLE_TABLE_ITERATOR_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "table/block/data_block.h"
#include "table/block/data_block_cursor.h"
#include "table/block/entry_estimate.h"
#include "table/block/index_block.h"
#include "table/block_fetcher.h"
#include "table/internal_iterator.h"
#include "table/table_reader.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// The top index of an open table, and access to the partitions.
struct TableIndex {
  const BlockFetcher* fetcher = nullptr;
  const IndexBlock* top = nullptr;
  // The only partition, which stays in memory. Null: there are several.
  Ref<const IndexBlock> single;
  FilterId filter = FilterId::kNone;
  bool has_packed_blocks = false;
  uint32_t entries_per_block = 0;  // The mean.

  EntryEstimate EstimateFor(const IndexBlock& partition) const {
    return {partition.mean_block_bytes(), entries_per_block};
  }

  // Requires: i < top->count().
  absl::Status Partition(uint32_t i, const TableReadOptions& options,
                         Ref<const IndexBlock>* partition) const {
    if (single) {
      *partition = single;
      return absl::OkStatus();
    }
    return fetcher->Fetch(*top, i, filter, options, partition);
  }
};

class TableIterator final : public InternalIterator {
 public:
  TableIterator(const TableIndex& index, const TableReadOptions& options);

  void SeekToFirst() override;
  void SeekToLast() override;
  void Seek(const InternalKeyView& target) override { SeekInSteps(target); }
  bool PrepareSeek(const InternalKeyView& target, int step) override;
  void EndSeek(const InternalKeyView& target) override;
  void SeekForPrev(const InternalKeyView& target) override;
  void Next() override;
  void Prev() override;

  bool Valid() const override { return cursor_.Valid(); }
  InternalKeyView key() const override { return cursor_.key(); }
  std::string_view value() const override { return cursor_.value(); }
  absl::Status status() const override { return status_; }
  absl::Status LoadValue(std::string_view* value) override;
  const CompressedValue* compressed_value() const override {
    if (!has_only_keys_) return nullptr;
    const CompressedValue& value = packed_->block.values()[cursor_.index()];
    return value.size != 0 ? &value : nullptr;
  }

  bool Current(InternalEntry* entry) const override {
    if (!cursor_.Valid()) return false;
    *entry = {cursor_.key(), cursor_.value()};
    return true;
  }
  bool NextEntry(InternalEntry* entry) override {
    TableIterator::Next();
    return TableIterator::Current(entry);
  }
  bool PrevEntry(InternalEntry* entry) override {
    TableIterator::Prev();
    return TableIterator::Current(entry);
  }
  LentCursor Lend(bool forward) override {
    // The first call after a seek tells that a scan begins.
    if (!std::exchange(scans_, true)) BeginScan(forward);
    return {.cursor = &cursor_, .next_block = BlockAhead(1, forward)};
  }

 private:
  // Steps of PrepareSeek, with its result.
  bool ChoosePartition(const InternalKeyView& target);
  bool EnterPartition(const InternalKeyView& target);
  bool ChooseBlock(const InternalKeyView& target);
  bool EnterBlock(const InternalKeyView& target);

  // The functions that return bool load a partition or a block, and return
  // true. If there is none, or after an error, they return false, and the
  // iterator is not Valid().
  bool LoadPartition(uint32_t p);
  void FetchPartitionsAhead(uint32_t p) const;
  // With `seek`, block_ may be only a part of the block.
  bool LoadBlock(uint32_t b, const BlockSeek* seek = nullptr);
  bool LoadRest(bool forward);
  bool NextBlock();
  bool PrevBlock();
  // Like LoadBlock, but also prefetches what a scan in this direction needs
  // next.
  bool ScanBlock(uint32_t b, bool forward);
  void BeginScan(bool forward) const;
  // Returns the address of the block that is `distance` blocks from the current
  // one. Null: it is not cached, or not in this partition.
  const void* BlockAhead(uint32_t distance, bool forward) const {
    // Before the first block this wraps around, to a number that is too large.
    const uint32_t b =
        forward ? block_index_ + distance : block_index_ - distance;
    return b < partition_->count() ? partition_->AddressOf(b) : nullptr;
  }
  void FetchBlockAhead(uint32_t distance, bool forward) const;
  void LeaveLargeValue();
  bool LoadKeys(uint32_t b);

  // These ask the file to begin reading what will be needed soon.
  void RequestNextWindow(bool forward);
  void RequestNextPartition(bool forward) const;
  void RequestPartition(uint32_t p) const;
  void RequestBlock(uint32_t b) const;
  uint64_t EndOfScan(bool forward) const;

  void Reset();
  bool Fail(absl::Status status);

  const TableIndex& index_;
  const TableReadOptions options_;
  Ref<const IndexBlock> partition_;
  Ref<const DataBlock> block_;
  std::unique_ptr<BlockParts> parts_;  // Null: block_ is a whole block.
  bool value_left_ = false;            // block_ is without its large value.
  bool has_only_keys_ = false;         // block_ is the key block of packed_.
  struct Packed {
    PackedBlock block;  // In readahead_.
    std::string value;  // The result of LoadValue.
  };
  std::unique_ptr<Packed> packed_;  // Null until it is needed.
  // The block with its large value, if LoadValue has read it.
  Ref<const DataBlock> with_value_;
  uint32_t partition_index_ = 0;  // Of partition_, if not null.
  uint32_t block_index_ = 0;      // Of block_ in partition_.
  // During a seek: the partition, and then the block in it, where the target
  // belongs. nullopt: there is none, or there was an error.
  std::optional<uint32_t> sought_;
  IndexBlock::Search search_ = {};  // For the block.
  bool scans_ = false;              // Was the cursor lent since the last seek?
  DataBlockCursor cursor_;
  ReadaheadBuffer readahead_;
  // The results of EndOfScan backwards and forwards, once they were needed.
  std::array<std::optional<uint64_t>, 2> ends_;
  absl::Status status_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_TABLE_ITERATOR_H_
