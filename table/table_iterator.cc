#include "table/table_iterator.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "table/block/single_entry.h"
#include "util/check.h"
#include "util/status_macros.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

// A scan passes a block of a few large entries in less time than memory needs
// to answer. So it prefetches this many of them, not only the next one.
constexpr uint32_t kLargeBlocksAhead = 2;

// A scan that has not come to a window of this size is likely to end soon, so
// it does not request the next one.
constexpr size_t kWindowOfLongScan = 2 * ReadaheadBuffer::kFirstWindow;

// Returns a block with this key and an empty value. Null: there is no memory,
// or the key is invalid.
Ref<const DataBlock> BlockOfKey(const InternalKeyView& key,
                                BlockMemory& memory) {
  std::string front;
  AppendSingleEntry(key, /*hash=*/0, /*value_size=*/0, &front);
  const size_t size = front.size() + key.user_key.size();
  Ref<DataBlock> block = DataBlock::Allocate(size, &memory);
  if (!block) return nullptr;
  std::ranges::copy(key.user_key,
                    std::ranges::copy(front, block->mutable_data()).out);
  if (block->Parse(size)) return nullptr;
  return block;
}

}  // namespace

TableIterator::TableIterator(const TableIndex& index,
                             const TableReadOptions& options)
    : index_(index), options_(options), cursor_(index.fetcher->order()) {
  readahead_.window = options.readahead_bytes;
  readahead_.automatic = options.auto_readahead && options.readahead_bytes == 0;
}

void TableIterator::Reset() {
  cursor_.Detach();
  sought_.reset();
  scans_ = false;
  status_ = absl::OkStatus();
}

bool TableIterator::Fail(absl::Status status) {
  cursor_.Detach();
  sought_.reset();
  block_.reset();
  partition_.reset();
  status_ = std::move(status);
  return false;
}

bool TableIterator::LoadPartition(uint32_t p) {
  if (partition_ && partition_index_ == p) return true;
  cursor_.Detach();
  block_.reset();
  if (options_.readahead_bytes != 0 && !index_.single) FetchPartitionsAhead(p);
  absl::Status status = index_.Partition(p, options_, &partition_);
  if (!status.ok()) return Fail(std::move(status));
  partition_index_ = p;
  return true;
}

// Compactions need all partitions, so the file system reads four at once.
void TableIterator::FetchPartitionsAhead(uint32_t p) const {
  constexpr uint32_t kCount = 4;
  if (p % kCount != 0 || !CheckMayRead(options_).ok()) return;
  const uint32_t end = std::min(p + kCount, index_.top->count());
  const uint64_t from = index_.top->handle(p).offset;
  const BlockHandle last = index_.top->handle(end - 1);
  if (last.offset < from) return;
  index_.fetcher->Prefetch(from, last.offset - from + last.stored_size,
                           options_.io);
}

// Returns the offset in the file beyond which a scan in this direction needs no
// data block.
[[gnu::cold]] uint64_t TableIterator::EndOfScan(bool forward) const {
  // Data blocks fill the file up to the first partition.
  const uint64_t data_end = index_.top->handle(0).offset;
  const std::string* const bound =
      forward ? options_.upper_bound : options_.lower_bound;
  if (bound == nullptr) return forward ? data_end : 0;
  const InternalKeyView target = {*bound, kBeforeAllVersions};
  const uint32_t p = index_.top->Find(target, index_.fetcher->order());
  if (p == index_.top->count()) return data_end;
  Ref<const IndexBlock> partition = partition_;
  // After an error nothing is requested. The scan reports it if it gets there.
  if (p != partition_index_ &&
      !index_.Partition(p, options_, &partition).ok()) {
    return forward ? 0 : data_end;
  }
  const BlockHandle& last = partition->handle(
      std::min(partition->Find(target, index_.fetcher->order()),
               partition->count() - 1));
  return forward ? last.offset + last.stored_size + kBlockTrailerSize
                 : last.offset;
}

// Requests the window after the one that was just read, so that the disk works
// while the scan does.
[[gnu::cold]] void TableIterator::RequestNextWindow(bool forward) {
  readahead_.fresh = false;
  if (readahead_.bytes.size() < kWindowOfLongScan ||
      options_.io.priority != IoContext::Priority::kForeground ||
      !CheckMayRead(options_).ok()) {
    return;
  }
  std::optional<uint64_t>& end = ends_[forward ? 1 : 0];
  if (!end.has_value()) end = EndOfScan(forward);
  const uint64_t window = readahead_.window;
  uint64_t from = readahead_.offset + readahead_.bytes.size();
  uint64_t to = std::min(from + window, *end);
  if (!forward) {
    to = readahead_.offset;
    from = std::max(to - std::min(to, window), *end);
  }
  if (from < to) index_.fetcher->Prefetch(from, to - from, options_.io);
}

// Partitions are not in the windows. Without this a scan would wait for each.
[[gnu::cold]] void TableIterator::RequestNextPartition(bool forward) const {
  const std::optional<uint64_t>& end = ends_[forward ? 1 : 0];
  // Before the first partition this wraps around, to a number that is too
  // large.
  const uint32_t p = forward ? partition_index_ + 1 : partition_index_ - 1;
  if (!end.has_value() || p >= index_.top->count()) return;
  const BlockHandle& last =
      partition_->handle(forward ? partition_->count() - 1 : 0);
  if (forward ? last.offset + last.stored_size + kBlockTrailerSize < *end
              : last.offset > *end) {
    RequestPartition(p);
  }
}

[[gnu::noinline]] void TableIterator::RequestPartition(uint32_t p) const {
  const BlockHandle& handle = index_.top->handle(p);
  {
    const EpochGuard guard;
    if (index_.fetcher->PeekPartition(handle) != nullptr) return;
  }
  index_.fetcher->Prefetch(handle, options_);
}

[[gnu::noinline]] void TableIterator::RequestBlock(uint32_t b) const {
  const BlockHandle& handle = partition_->handle(b);
  // With a window of a given size, the block would be a second read of the
  // disk.
  if ((block_ && block_index_ == b) || options_.readahead_bytes != 0 ||
      readahead_.Holds(handle.offset, handle.stored_size)) {
    return;
  }
  {
    const EpochGuard guard;
    if (index_.fetcher->PeekData(handle) != nullptr) return;
  }
  index_.fetcher->Prefetch(handle, options_);
}

bool TableIterator::LoadBlock(uint32_t b, const BlockSeek* seek) {
  if (!block_ || block_index_ != b) {
    parts_.reset();
    cursor_.Detach();
    // Release the old block first, to have only one large block in memory.
    block_.reset();
    with_value_.reset();
    value_left_ = false;
    if (options_.keeps_compressed && LoadKeys(b)) return true;
    absl::Status status = index_.fetcher->Fetch(*partition_, b, options_,
                                                &readahead_, &block_, seek);
    if (!status.ok()) return Fail(std::move(status));
    block_index_ = b;
    if (options_.large_values_later &&
        partition_->handle(b).raw_size >= kLargeEntryBytes) {
      LeaveLargeValue();
    }
  } else if (parts_ != nullptr) {  // More seeks may come to this block.
    parts_->range = {};
    if (!LoadRest(/*forward=*/true)) return false;
    parts_.reset();
  }
  cursor_.Attach(block_.get());
  return true;
}

[[gnu::noinline]] bool TableIterator::LoadRest(bool forward) {
  cursor_.Detach();
  absl::Status status = index_.fetcher->FetchRest(*parts_, forward, &block_);
  if (!status.ok()) return Fail(std::move(status));
  cursor_.Attach(block_.get());
  return true;
}

// Replaces block_ by a block that has the key but not the large value. If there
// is no memory for that, block_ does not change.
void TableIterator::LeaveLargeValue() {
  if (block_->count() != 1) return;
  cursor_.Attach(block_.get());
  cursor_.SeekToFirst();
  if (cursor_.value().size() < kLargeEntryBytes) return;
  Ref<const DataBlock> rest =
      BlockOfKey(cursor_.key(), index_.fetcher->memory());
  if (!rest) return;
  cursor_.Detach();
  block_ = std::move(rest);
  value_left_ = true;
}

// Does the work of LoadBlock for a packed block. False: it must be read as any
// other, which also finds errors.
[[gnu::noinline]] bool TableIterator::LoadKeys(uint32_t b) {
  has_only_keys_ = false;
  if (!index_.has_packed_blocks) return false;
  if (packed_ == nullptr) packed_ = std::make_unique<Packed>();
  block_ = index_.fetcher->FetchKeys(partition_->handle(b), options_,
                                     readahead_, &packed_->block);
  if (!block_) return false;
  has_only_keys_ = true;
  block_index_ = b;
  cursor_.Attach(block_.get());
  return true;
}

absl::Status TableIterator::LoadValue(std::string_view* value) {
  if (const CompressedValue* compressed = TableIterator::compressed_value()) {
    std::string& to = packed_->value;
    to.resize(std::max(to.size(),
                       compressed->raw_size() + FrameDecoder::kOutputSlack));
    if (Flaw flaw = Unpack(*compressed, to.data())) {
      return index_.fetcher->Error(partition_->handle(block_index_).offset,
                                   flaw);
    }
    *value = {to.data(), compressed->raw_size()};
  }
  if (!value_left_) return absl::OkStatus();
  if (!with_value_) {
    LISSOM_RETURN_IF_ERROR(
        index_.fetcher->Fetch(*partition_, block_index_, options_,
                              /*readahead=*/nullptr, &with_value_));
  }
  *value = with_value_->entry(0).value;
  return absl::OkStatus();
}

// The next four functions are steps of a seek. They are not inline, because
// PrepareSeek would then save the registers of all steps in each of them. A
// block that is missing is requested one step before it is read, so that the
// tables of a merge wait for the disk together.

[[gnu::noinline]] bool TableIterator::ChoosePartition(
    const InternalKeyView& target) {
  Reset();
  const uint32_t p = index_.top->Find(target, index_.fetcher->order());
  if (p == index_.top->count()) return true;
  sought_ = p;
  if (const void* const cached = index_.top->AddressOf(p)) {
    CachedBlock::FetchAhead(cached);
  } else if (!index_.single && !(partition_ && partition_index_ == p)) {
    RequestPartition(p);
  }
  return true;
}

[[gnu::noinline]] bool TableIterator::EnterPartition(
    const InternalKeyView& target) {
  if (!LoadPartition(*sought_)) return false;
  search_ = index_.fetcher->BeginFind(*partition_, target);
  return true;
}

[[gnu::noinline]] bool TableIterator::ChooseBlock(
    const InternalKeyView& target) {
  const uint32_t b =
      partition_->EndFind(search_, target, index_.fetcher->order());
  if (b == partition_->count()) {
    return Fail(index_.fetcher->Error(
        index_.top->handle(partition_index_).offset,
        {.what =
             "index partition ends earlier than the top-level index says"}));
  }
  sought_ = b;
  if (const void* const cached = partition_->AddressOf(b)) {
    CachedBlock::FetchAhead(cached);
  } else {
    RequestBlock(b);
  }
  return true;
}

[[gnu::noinline]] bool TableIterator::EnterBlock(
    const InternalKeyView& target) {
  const BlockSeek seek = {target.user_key, parts_};
  if (!LoadBlock(*sought_, &seek)) return false;
  cursor_.BeginSeek(target);
  return true;
}

bool TableIterator::ScanBlock(uint32_t b, bool forward) {
  if (!LoadBlock(b)) return false;
  if (readahead_.fresh) [[unlikely]]
    RequestNextWindow(forward);
  const bool large =
      block_->FetchLargeEntries(forward ? 0 : block_->count() - 1, forward);
  FetchBlockAhead(large ? kLargeBlocksAhead : 1, forward);
  return true;
}

// Does for the block of a seek what NextBlock and PrevBlock do for the others.
// It does nothing if the entries are small: the scan may end in this block.
void TableIterator::BeginScan(bool forward) const {
  if (!block_->FetchLargeEntries(cursor_.index(), forward)) return;
  for (uint32_t distance = 1; distance <= kLargeBlocksAhead; ++distance) {
    FetchBlockAhead(distance, forward);
  }
}

void TableIterator::FetchBlockAhead(uint32_t distance, bool forward) const {
  const void* const block = BlockAhead(distance, forward);
  if (block == nullptr) return;
  const EntryEstimate estimate = index_.EstimateFor(*partition_);
  if (!estimate.large()) return CachedBlock::FetchAhead(block);
  DataBlock::FetchHeader(block);
  estimate.ForEachEntry(
      [block](size_t offset) { DataBlock::FetchByte(block, offset); });
}

bool TableIterator::NextBlock() {
  if (parts_ != nullptr && parts_->HasMore(true)) return LoadRest(true);
  if (block_index_ + 1 < partition_->count()) {
    return ScanBlock(block_index_ + 1, /*forward=*/true);
  }
  cursor_.Detach();
  const uint32_t next = partition_index_ + 1;
  if (next == index_.top->count() || !LoadPartition(next)) return false;
  if (readahead_.window != 0) RequestNextPartition(/*forward=*/true);
  return ScanBlock(0, /*forward=*/true);
}

bool TableIterator::PrevBlock() {
  if (parts_ != nullptr && parts_->HasMore(false)) return LoadRest(false);
  if (block_index_ > 0) {
    return ScanBlock(block_index_ - 1, /*forward=*/false);
  }
  cursor_.Detach();
  if (partition_index_ == 0 || !LoadPartition(partition_index_ - 1))
    return false;
  if (readahead_.window != 0) RequestNextPartition(/*forward=*/false);
  return ScanBlock(partition_->count() - 1, /*forward=*/false);
}

void TableIterator::SeekToFirst() {
  Reset();
  if (LoadPartition(0) && LoadBlock(0)) cursor_.SeekToFirst();
}

void TableIterator::SeekToLast() {
  Reset();
  if (LoadPartition(index_.top->count() - 1) &&
      LoadBlock(partition_->count() - 1)) {
    cursor_.SeekToLast();
  }
}

bool TableIterator::PrepareSeek(const InternalKeyView& target, int step) {
  if (step == 0) return ChoosePartition(target);
  if (!sought_.has_value()) return status_.ok();
  switch (step) {
    case 1:
      return EnterPartition(target);
    case 2:
      return ChooseBlock(target);
    case 3:
      return EnterBlock(target);
    default:
      cursor_.ChooseEntry(target);
      return true;
  }
}

void TableIterator::EndSeek(const InternalKeyView& /*target*/) {
  if (!sought_.has_value()) return;
  cursor_.EndSeek();
  // The target may be between the last key of the block and its separator.
  if (!cursor_.Valid() && NextBlock()) cursor_.SeekToFirst();
}

void TableIterator::SeekForPrev(const InternalKeyView& target) {
  for (int step = 0; step < kSeekSteps; ++step) {
    TableIterator::PrepareSeek(target, step);
  }
  if (!sought_.has_value()) {
    if (status_.ok()) SeekToLast();  // After the last entry.
    return;
  }
  cursor_.EndSeek();
  if (!cursor_.Valid()) {
    cursor_.SeekToLast();
  } else if (index_.fetcher->order().Compare(cursor_.key(), target) != 0) {
    Prev();
  }
}

void TableIterator::Next() {
  LISSOM_DCHECK(Valid());
  cursor_.Next();
  if (!cursor_.Valid() && NextBlock()) cursor_.SeekToFirst();
}

void TableIterator::Prev() {
  LISSOM_DCHECK(Valid());
  cursor_.Prev();
  if (!cursor_.Valid() && PrevBlock()) cursor_.SeekToLast();
}

}  // namespace lissom
