#include "table/table_builder.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "table/block/block_dictionary.h"
#include "table/block/bloom_filter.h"
#include "table/block/cache_filler.h"
#include "table/block/data_block_builder.h"
#include "table/block/index_block.h"
#include "table/block/lone_entry.h"
#include "table/block_compressor.h"
#include "table/compression_queue.h"
#include "table/format/entry_counts.h"
#include "table/format/format.h"
#include "table/format/table_ends.h"
#include "table/key_prefix.h"
#include "table/properties.h"
#include "table/table_range_deletes.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/memory/compression.h"
#include "util/memory/page_buffer.h"
#include "util/search.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// A partition ends when its index and filter reach this size. Partitions are
// small because a point read that does not find one in the cache reads and
// parses all of it. The top index, which stays in memory, then has an entry for
// each 500 KiB of data.
constexpr size_t kPartitionSize = 8 << 10;
// A partition has at least this many blocks, unless it reaches
// kMaxPartitionSize. If separators are long, this makes fewer and larger
// partitions, so the top index stays small.
constexpr size_t kLeastBlocks = 8;
constexpr size_t kMaxPartitionSize = 32 << 10;

// The builder appends to the file in pieces of about this size.
constexpr size_t kWriteSize = 512 << 10;

// The maximum size of a key and its value together. The other parts of the
// block need the rest of kMaxBlockSize.
constexpr size_t kMaxEntrySize = kMaxBlockSize - 1024;

// A key of at least this length is long. If the last key of the table is not
// long, it is the last separator itself. A shorter separator might not begin
// with the common prefix of the others, and that prefix makes searches fast.
constexpr size_t kLongKey = 256;

constexpr size_t kMinBlockSize = 64;
constexpr size_t kMaxTargetBlockSize = 16 << 20;

class TableBuilderImpl final : public TableBuilder {
 public:
  TableBuilderImpl(TableBuilderOptions options, std::string path,
                   std::unique_ptr<WritableFile> file);

  absl::Status Add(const InternalKeyView& key, std::string_view value) override;
  bool TakesCompressed(const CompressedValue& value) override {
    return compressor_.packer() != nullptr &&
           compressor_.packer()->TakesCopy(value);
  }
  absl::Status AddCompressed(const InternalKeyView& key,
                             const CompressedValue& value) override;
  [[gnu::cold]] void SetRangeDeletes(RangeDeletes range_deletes) override {
    range_deletes_ = std::move(range_deletes);
  }
  void SetBlobFiles(std::span<const BlobUse> uses) override {
    properties_.blob_files.assign(uses.begin(), uses.end());
  }
  absl::StatusOr<TableSummary> Finish(
      const std::optional<EndLimit>& largest_limit) override;
  uint64_t EstimatedFileSize() const override;
  uint64_t entries() const override { return properties_.entries; }

 private:
  using Block = CompressionQueue::Block;

  bool filtered() const { return bits_per_key_ > 0; }
  // May the next key be the first of a partition?
  bool may_begin_partition() const { return hashes_.size() == queue_end_; }
  absl::Status Fail(absl::Status status) { return status_ = std::move(status); }
  absl::Status CheckEntry(const InternalKeyView& key, std::string_view value,
                          int order);
  void Count(const InternalKeyView& key, std::string_view value);
  void NoteKey(std::string_view user_key, size_t shared, bool is_new);
  bool fills_cache() const {
    return options_.filler != nullptr && options_.filler->takes_data();
  }
  // Must a new block begin with such an entry?
  bool EndsBlock(size_t key_size, size_t value_size) const {
    return large_.has_value() ||
           (!block_.empty() &&
            block_.SizeWith(key_size, value_size) > block_room_);
  }
  bool SkipsBuffers(std::string_view value);
  void PrepareForPacked(std::string_view stored);
  std::string_view last_key() const {
    return block_.empty() ? last_key_ : block_.last_key();
  }

  // Ends the block of the entries before `next`, and writes all that wait, so
  // that this entry can have a block of its own.
  absl::Status PlaceAllBefore(const InternalKeyView& next);
  // Ends the data block. `next` is the first key after it; null: there is none.
  absl::Status CutBlock(const InternalKeyView* next);
  InternalKeyView Separator(const InternalKeyView* next);
  // Appends a data block to the file and adds it to the open partition. The
  // hashes of its keys must already be in hashes_.
  absl::Status PlaceBlock(const Block& block);
  absl::Status CompressBlock(Block block);
  absl::Status PlaceQueued(bool all);
  void IndexBlockAt(const BlockHandle& handle, const InternalKeyView& separator,
                    bool is_last);
  absl::Status WriteDirectly(const BlockHandle& handle, Codec codec,
                             std::span<std::string_view> pieces);
  absl::Status WriteLargeEntry(const InternalKeyView& key,
                               std::string_view value);
  bool SeemsWorthCompressing(std::string_view value);
  void CutPartition();
  // While blocks are collected for a dictionary, HoldBlock keeps each finished
  // one in memory. ReleaseBlocks then makes the dictionary and writes them.
  void HoldBlock(const InternalKeyView& separator);
  absl::Status ReleaseBlocks(bool is_last);
  // Appends `raw` to the file as a block, and returns its handle. With a codec,
  // `compressed` is stored instead.
  BlockHandle WriteBlock(std::string_view raw, Codec codec = Codec::kNone,
                         std::string_view compressed = {});
  absl::Status DivideRangeDeletes();
  absl::Status WriteRangeDeletes(const std::optional<EndLimit>& largest_limit);
  absl::Status WriteOut();
  void ReportFrameCheckFailures() const;
  TableSummary Summary(uint64_t tail_at) const;

  uint64_t offset() const { return written_ + out_.size(); }

  const TableBuilderOptions options_;
  const std::string path_;
  const size_t block_size_;
  const double bits_per_key_;  // 0: no filter.
  const int probes_;
  std::unique_ptr<WritableFile> file_;
  absl::Status status_;  // The first error. It stays.
  bool finished_ = false;

  TableProperties properties_;
  EntryCounts counts_;
  RangeDeletes range_deletes_{options_.order};
  std::string range_delete_index_;  // Empty: they are not divided into blocks.
  uint64_t range_delete_bytes_ = 0;
  DataBlockBuilder block_;
  PackedBlockBuilder copies_;  // The values of block_ that came compressed.
  size_t block_room_ = block_size_;  // What they leave of its size.
  std::vector<SharedDictionary> value_dictionaries_;  // As in properties_.
  // The block of a lone entry that is in the file, but not yet in the index.
  std::optional<BlockHandle> large_;
  std::string last_key_;  // Of the last entry before block_.
  uint64_t last_trailer_ = 0;
  uint64_t last_hash_ = 0;
  std::string separator_;

  IndexBlockBuilder partition_;
  // Of the keys in the open partition, in queue_, and in block_.
  std::vector<uint64_t> hashes_;
  size_t queued_hashes_ = 0;  // They count when their blocks leave the queue.
  size_t queue_end_ = 0;      // In hashes_. 0: the queue is empty.

  // Finished partitions stay in memory until all data blocks are written, so
  // that they are together in the file. They are about a fiftieth of the table.
  struct Partition {
    std::string bytes;
    InternalKey last;
  };
  std::vector<Partition> partitions_;
  uint64_t partition_bytes_ = 0;

  // Data blocks that stay in memory until there are enough for a dictionary.
  struct HeldBlock {
    std::string raw;
    InternalKey separator;
    std::vector<uint64_t> hashes;
  };
  // When the held blocks have this many bytes, the dictionary is made. 0: no
  // blocks are held (any more).
  size_t hold_up_to_;
  std::vector<HeldBlock> held_;
  size_t held_bytes_ = 0;
  uint64_t held_stored_bytes_ = 0;  // An estimate.
  size_t held_percent_ = 100;       // What zstd leaves of the last few.
  uint64_t held_hashes_ = 0;
  BlockCompressor compressor_{options_.compression, options_.packing};
  CompressionQueue queue_{compressor_, options_.spare_thread, block_size_};
  uint64_t placed_raw_bytes_ = 0;

  // Bytes that are not written to the file yet.
  std::string out_;
  uint64_t written_ = 0;
  std::string raw_;         // Scratch: an uncompressed block.
  std::string compressed_;  // Scratch: a compressed block.
};

double FilterBits(const FilterPolicy& policy) {
  const double bits = policy.bits_per_key();
  return bits > 0 ? std::clamp(bits, 1.0, 64.0) : 0;
}

[[gnu::cold]] TableBuilderImpl::TableBuilderImpl(
    TableBuilderOptions options, std::string path,
    std::unique_ptr<WritableFile> file)
    : options_(std::move(options)),
      path_(std::move(path)),
      block_size_(
          std::clamp(options_.block_size, kMinBlockSize, kMaxTargetBlockSize)),
      bits_per_key_(FilterBits(options_.filter_policy)),
      probes_(filtered() ? BloomProbes(bits_per_key_) : 0),
      file_(std::move(file)),
      hold_up_to_(DictionarySampleBytes(options_.compression)) {
  properties_.comparator = options_.order.comparator().Name();
  properties_.has_heads = options_.order.has_heads();
  properties_.family = options_.family;
  properties_.family_name = options_.family_name;
  properties_.codec =
      options_.compression.enabled() ? Codec::kZstd : Codec::kNone;
  properties_.filter = filtered() ? FilterId::kBlockedBloom : FilterId::kNone;
  if (filtered() && options_.order.is_stock()) {
    properties_.prefix_length = options_.prefix_extractor.length();
  }
  properties_.replaces = options_.replaces;
  properties_.external = options_.external;
  properties_.is_bottommost = options_.is_bottommost;
  properties_.second_half = options_.second_half;
}

// `order` compares the last user key with this one.
[[gnu::noinline]] absl::Status TableBuilderImpl::CheckEntry(
    const InternalKeyView& key, std::string_view value, int order) {
  if (finished_) return absl::InternalError("Add after Finish");
  if (!IsStoredKind(key.kind()) || key.sequence() > kMaxSequence ||
      (key.kind() == EntryKind::kPutWithExpiry && ExpiryOf(value) == 0) ||
      (key.kind() == EntryKind::kBlobReference &&
       !BlobReference().Decode(value))) {
    return absl::InternalError(
        absl::StrCat(path_, ": a table cannot hold ", DebugString(key)));
  }
  if (key.user_key.size() > kMaxShortKeyBytes) [[unlikely]] {
    properties_.has_long_keys = true;
  }
  if (key.user_key.size() + value.size() > kMaxEntrySize) {
    return absl::InvalidArgumentError(
        absl::StrCat(path_, ": entry too large: ", key.user_key.size(), " + ",
                     value.size(), " bytes"));
  }
  if (order > 0 || (order == 0 && last_trailer_ <= key.trailer)) {
    return absl::InternalError(
        absl::StrCat(path_, ": ", DebugString(key), " added after ",
                     DebugString({last_key(), last_trailer_})));
  }
  return absl::OkStatus();
}

absl::Status TableBuilderImpl::Add(const InternalKeyView& key,
                                   std::string_view value) {
  if (!status_.ok()) return status_;
  const std::string_view last = last_key();
  const size_t shared = SharedPrefix(last, key.user_key);
  const int order = properties_.entries == 0 ? -1
                                             : options_.order.CompareUser(
                                                   last, key.user_key, shared);
  const bool new_key = order != 0 || last != key.user_key;
  const size_t bytes = key.user_key.size() + value.size();
  // Most entries are small puts and deletes of new keys, and need no more
  // check.
  static_assert(kLargeEntryBytes <= kMaxShortKeyBytes);
  if (order >= 0 || key.kind() > EntryKind::kPut ||
      key.sequence() > kMaxSequence || bytes >= kLargeEntryBytes || finished_) {
    if (absl::Status status = CheckEntry(key, value, order); !status.ok()) {
      return Fail(std::move(status));
    }
  }
  const bool large =
      bytes >= kUncopiedBlockBytes &&
      (bytes >= std::max(kLargeEntryBytes, block_size_) || SkipsBuffers(value));
  if (large) {
    LISSOM_RETURN_IF_ERROR(PlaceAllBefore(key));
  } else if (EndsBlock(key.user_key.size(), value.size())) {
    LISSOM_RETURN_IF_ERROR(CutBlock(&key));
  }
  NoteKey(key.user_key, shared, new_key);
  if (large) {
    absl::Status status = WriteLargeEntry(key, value);
    if (!status.ok()) return status;
    last_key_ = key.user_key;
  } else {
    block_.Add(key, last_hash_, value, shared);
  }
  Count(key, value);
  last_trailer_ = key.trailer;
  return absl::OkStatus();
}

absl::Status TableBuilderImpl::AddCompressed(const InternalKeyView& key,
                                             const CompressedValue& value) {
  if (!status_.ok()) return status_;
  // Checks and counts need only the time of the value.
  std::array<char, kExpiryBytes> expiry;
  EncodeFixed64(expiry.data(), value.expiry);
  const std::string_view time(expiry.data(), value.raw_size() - value.size);
  const std::string_view last = last_key();
  const size_t shared = SharedPrefix(last, key.user_key);
  const int order = properties_.entries == 0 ? -1
                                             : options_.order.CompareUser(
                                                   last, key.user_key, shared);
  const bool new_key = order != 0 || last != key.user_key;
  if (absl::Status status = CheckEntry(key, time, order); !status.ok())
    return Fail(std::move(status));
  if (EndsBlock(key.user_key.size(), value.raw_size()))
    LISSOM_RETURN_IF_ERROR(CutBlock(&key));
  NoteKey(key.user_key, shared, new_key);
  copies_.Add(block_.count(), value);
  block_room_ -= std::min(block_room_, value.raw_size());
  block_.Add(key, last_hash_, {}, shared);
  Count(key, time);
  properties_.raw_value_bytes += value.size;
  last_trailer_ = key.trailer;
  return absl::OkStatus();
}

// Should a value that is not large skip the buffers for blocks, too?
[[gnu::noinline]] bool TableBuilderImpl::SkipsBuffers(std::string_view value) {
  return value.size() >= std::max(kUncopiedBlockBytes, block_size_) &&
         hold_up_to_ == 0 && !fills_cache() && compressor_.LeavesAsItIs(value);
}

absl::Status TableBuilderImpl::PlaceAllBefore(const InternalKeyView& next) {
  if (large_.has_value() || !block_.empty())
    LISSOM_RETURN_IF_ERROR(CutBlock(&next));
  return hold_up_to_ != 0 ? ReleaseBlocks(/*is_last=*/false)
                          : PlaceQueued(/*all=*/true);
}

// Sets last_hash_, and adds the key to the filter. Also adds the prefix, unless
// the key before has done so, with which this one shares so many bytes.
[[gnu::always_inline]] inline void TableBuilderImpl::NoteKey(
    std::string_view user_key, size_t shared, bool is_new) {
  if (is_new) last_hash_ = KeyHash(user_key);
  // A key whose versions continue in the next partition is in both filters.
  if (!filtered() || !(is_new || may_begin_partition())) return;
  const size_t length = properties_.prefix_length;
  if (length != 0 && length <= user_key.size() &&
      (shared < length || may_begin_partition())) {
    hashes_.push_back(PrefixHash(user_key.substr(0, length)));
  }
  hashes_.push_back(last_hash_);
}

[[gnu::always_inline]] inline void TableBuilderImpl::Count(
    const InternalKeyView& key, std::string_view value) {
  if (properties_.entries == 0) {
    properties_.smallest =
        SmallestEnd(options_.order, key, options_.smallest_limit);
  }
  ++properties_.entries;
  properties_.tombstones += key.kind() == EntryKind::kDelete ? 1 : 0;
  counts_.Add(key.kind(), value);
  properties_.raw_key_bytes += key.user_key.size();
  properties_.raw_value_bytes += value.size();
  properties_.smallest_sequence =
      std::min(properties_.smallest_sequence, key.sequence());
  properties_.largest_sequence =
      std::max(properties_.largest_sequence, key.sequence());
}

// Returns a separator between the last key and `next` (null: there is none), as
// index_block.h defines it. The result is valid until the next call.
InternalKeyView TableBuilderImpl::Separator(const InternalKeyView* next) {
  const KeyOrder& order = options_.order;
  const std::string_view last = last_key_;
  const bool is_long = last.size() >= kLongKey;
  // The built-in comparators shorten a key soon after the prefix that it shares
  // with the next key. So the rest of a long key is not copied.
  const size_t enough = order.is_stock() ? kLongKey : last.size();
  if (next == nullptr ? !is_long : next->user_key == last) {
    separator_.assign(last);
    return {separator_, next == nullptr ? 0 : last_trailer_};
  }
  if (next == nullptr) {
    // Keep the prefix that all keys of the table share, and shorten only the
    // rest: searches are fast if all separators have this prefix. Only the
    // built-in comparators can shorten a part of a key.
    size_t shared = order.is_stock()
                        ? SharedPrefix(properties_.smallest.user_key, last)
                        : 0;
    if (shared == last.size()) shared = 0;
    std::string rest(last.substr(shared, enough));
    order.comparator().FindShortSuccessor(&rest);
    separator_.assign(last.substr(0, shared));
    separator_ += rest;
  } else {
    separator_.assign(
        is_long ? last.substr(0, SharedPrefix(last, next->user_key) + enough)
                : last);
    order.comparator().FindShortestSeparator(&separator_, next->user_key);
  }
  // Use the whole last key if the result is not a valid separator. This happens
  // if no shorter key was found, or if a comparator breaks its contract.
  if (order.CompareUser(last, separator_) > 0 ||
      (next != nullptr && order.CompareUser(separator_, next->user_key) >= 0)) {
    separator_.assign(last);
  }
  return {separator_, 0};
}

absl::Status TableBuilderImpl::CutBlock(const InternalKeyView* next) {
  if (large_.has_value()) {
    IndexBlockAt(*std::exchange(large_, std::nullopt), Separator(next),
                 next == nullptr);
    return absl::OkStatus();
  }
  last_key_ = block_.last_key();
  raw_.clear();
  block_.Finish(&raw_);
  if (!copies_.empty()) {
    copies_.Finish(raw_, &compressed_);
    raw_.swap(compressed_);
    block_room_ = block_size_;
  }
  if (hold_up_to_ == 0) {
    return CompressBlock({.raw = raw_,
                          .separator = Separator(next),
                          .is_last = next == nullptr});
  }
  HoldBlock(Separator(next));
  if (held_bytes_ < hold_up_to_ && next != nullptr) return absl::OkStatus();
  return ReleaseBlocks(next == nullptr);
}

absl::Status TableBuilderImpl::CompressBlock(Block block) {
  if (queue_.Takes(block.raw.size())) {
    block.hashes = hashes_.size() - queue_end_;
    queued_hashes_ += block.hashes;
    queue_.Add(block);
    return PlaceQueued(/*all=*/block.is_last);
  }
  block.codec = compressor_.Compress(block.raw, &compressed_);
  block.compressed = compressed_;
  return PlaceBlock(block);
}

// Requires: block_ is empty.
absl::Status TableBuilderImpl::PlaceQueued(bool all) {
  LISSOM_RETURN_IF_ERROR(queue_.Deliver(all, [this](const Block& block) {
    queued_hashes_ -= block.hashes;
    return PlaceBlock(block);
  }));
  queue_end_ = queue_.raw_bytes() == 0 ? 0 : hashes_.size();
  return absl::OkStatus();
}

absl::Status TableBuilderImpl::PlaceBlock(const Block& block) {
  std::optional<std::string_view> raw = block.raw;
  if (block.codec == Codec::kNone || fills_cache())
    raw = compressor_.RawOf(block.raw);
  if (!raw.has_value()) {
    return Fail(absl::InternalError(
        absl::StrCat(path_, ": a copied value does not decompress")));
  }
  if (block.codec == Codec::kPacked) PrepareForPacked(block.compressed);
  BlockHandle handle = WriteBlock(*raw, block.codec, block.compressed);
  handle.raw_size = static_cast<uint32_t>(RawSizeOfDraft(block.raw));
  if (fills_cache()) options_.filler->AddData(handle, *raw);
  IndexBlockAt(handle, block.separator, block.is_last);
  return out_.size() >= kWriteSize && !block.is_last ? WriteOut()
                                                     : absl::OkStatus();
}

// Writes the dictionaries of the block that the file does not have yet. With
// these copies a repair can read the blocks if the tail is lost.
void TableBuilderImpl::PrepareForPacked(std::string_view stored) {
  properties_.codec = Codec::kPacked;
  for (const SharedDictionary& one : compressor_.packer()->dictionaries()) {
    if (std::ranges::count(value_dictionaries_, one) != 0 ||
        !PackedBlock::Uses(stored, *one))
      continue;
    // The blocks of a partition have no gaps. It is not known which hashes are
    // those of this block, so both filters get all.
    if (!partition_.empty()) {
      std::vector<uint64_t> hashes = hashes_;
      CutPartition();
      hashes_ = std::move(hashes);
    }
    value_dictionaries_.push_back(one);
    properties_.value_dictionaries.push_back(
        {.spare = WriteBlock(one->bytes())});
  }
}

void TableBuilderImpl::IndexBlockAt(const BlockHandle& handle,
                                    const InternalKeyView& separator,
                                    bool is_last) {
  ++properties_.data_blocks;
  placed_raw_bytes_ += handle.raw_size;
  partition_.Add(separator, handle);
  const size_t filter_size =
      filtered()
          ? BloomFilterSize(hashes_.size() - queued_hashes_, bits_per_key_)
          : 0;
  const size_t size = partition_.size() + filter_size;
  const bool full =
      size >= kPartitionSize && partition_.count() >= kLeastBlocks;
  if (is_last || full || size >= kMaxPartitionSize) {
    CutPartition();
  }
}

// Compresses some pieces of the value to find out. Most large values are
// compressed already, and compressing all of one takes as much memory again.
bool TableBuilderImpl::SeemsWorthCompressing(std::string_view value) {
  if (value.size() < kLargeEntryBytes) return true;
  constexpr size_t kPieces = 8;
  constexpr size_t kPieceBytes = kLargeEntryBytes / kPieces;
  size_t shrunk = 0;
  for (size_t i = 0; i < kPieces; ++i) {
    const std::string_view piece =
        value.substr(value.size() / kPieces * i, kPieceBytes);
    if (!Compress(options_.compression.level(), piece, &compressed_)) {
      return false;
    }
    shrunk += compressed_.size();
  }
  return IsWorthStoring(kLargeEntryBytes, shrunk);
}

// Writes a large block directly from its pieces. Otherwise the builder would
// hold another copy of it. The last piece must be empty, and becomes the
// trailer.
absl::Status TableBuilderImpl::WriteDirectly(
    const BlockHandle& handle, Codec codec,
    std::span<std::string_view> pieces) {
  if (absl::Status status = WriteOut(); !status.ok()) return status;
  std::string trailer(1, static_cast<char>(codec));
  pieces.back() = trailer;
  AppendFixed64(&trailer, FileChecksum(options_.id, handle.offset, pieces));
  pieces.back() = trailer;
  absl::Status status = file_->Append(pieces, options_.io);
  if (!status.ok()) return Fail(std::move(status));
  written_ += handle.stored_size + kBlockTrailerSize;
  return absl::OkStatus();
}

// Writes the entry as a block of its own.
absl::Status TableBuilderImpl::WriteLargeEntry(const InternalKeyView& key,
                                               std::string_view value) {
  raw_.clear();
  AppendLoneEntry(key, last_hash_, value.size(), &raw_);
  const size_t raw_size = raw_.size() + key.user_key.size() + value.size();
  std::array<std::string_view, 4> pieces = {raw_, key.user_key, value};
  PageBuffer shrunk;
  Codec codec = Codec::kNone;
  if (options_.compression.enabled() &&
      key.user_key.size() + value.size() >= kLargeEntryBytes &&
      SeemsWorthCompressing(value) &&
      Compress(options_.compression.level(), std::span(pieces).first(3),
               raw_size - raw_size / 8, &shrunk) &&
      raw_size <= MaxRawSize(shrunk.size())) {
    pieces = {std::string_view(shrunk.data(), shrunk.size())};
    codec = Codec::kZstd;
  }
  const BlockHandle handle = {
      .offset = offset(),
      .stored_size = static_cast<uint32_t>(
          codec == Codec::kNone ? raw_size : shrunk.size()),
      .raw_size = static_cast<uint32_t>(raw_size)};
  // Copying so few bytes takes less time than a write of their own.
  if (raw_size < 4 * kUncopiedBlockBytes) {
    const size_t start = out_.size();
    for (const std::string_view piece : pieces) out_ += piece;
    SealBlock(options_.id, handle.offset, codec, start, &out_);
    large_ = handle;
    return out_.size() >= kWriteSize ? WriteOut() : absl::OkStatus();
  }
  absl::Status status = WriteDirectly(handle, codec, pieces);
  if (status.ok()) large_ = handle;
  return status;
}

// Keeps the block in raw_, with the hashes of its keys in hashes_.
void TableBuilderImpl::HoldBlock(const InternalKeyView& separator) {
  HeldBlock& block = held_.emplace_back();
  block.raw = raw_;
  block.separator = InternalKey(separator);
  block.hashes = hashes_;
  const size_t raw_size = RawSizeOfDraft(raw_);
  const bool has_copies = raw_size != raw_.size();
  constexpr size_t kMeasuredOneIn = 16;
  if (options_.compression.automatic() && !has_copies &&
      held_.size() % kMeasuredOneIn == 1 &&
      Compress(options_.compression.level(), raw_, &compressed_)) {
    held_percent_ = std::min<size_t>(100 * compressed_.size() / raw_size, 100);
  }
  held_bytes_ += raw_size;
  held_stored_bytes_ +=
      kBlockTrailerSize +
      (has_copies ? raw_.size() : raw_size * held_percent_ / 100);
  held_hashes_ += hashes_.size();
  hashes_.clear();
}

[[gnu::cold]] absl::Status TableBuilderImpl::ReleaseBlocks(bool is_last) {
  std::vector<std::string_view> blocks;
  blocks.reserve(held_.size());
  for (const HeldBlock& block : held_) blocks.push_back(block.raw);
  compressor_.Train(blocks, is_last);
  if (compressor_.has_frames()) {
    properties_.codec = Codec::kFrames;
    // With this copy a repair can read the blocks if the tail is lost.
    WriteBlock(compressor_.dictionary());
  }
  std::vector<HeldBlock> held = std::exchange(held_, {});
  hold_up_to_ = held_bytes_ = held_stored_bytes_ = held_hashes_ = 0;
  for (size_t i = 0; i < held.size(); ++i) {
    // If the versions of a key continue from the block before, its hash may be
    // in the lists of both blocks. It is added only once.
    const std::vector<uint64_t>& hashes = held[i].hashes;
    const bool goes_on =
        !hashes.empty() && !hashes_.empty() && hashes.front() == hashes_.back();
    hashes_.insert(hashes_.end(), hashes.begin() + (goes_on ? 1 : 0),
                   hashes.end());
    const HeldBlock block = std::move(held[i]);
    const Codec codec =
        i == 0 ? compressor_.CompressFirst(options_.id, block.raw, &compressed_)
               : compressor_.Compress(block.raw, &compressed_);
    absl::Status status =
        PlaceBlock({.raw = block.raw,
                    .codec = codec,
                    .compressed = compressed_,
                    .separator = block.separator.view(),
                    .is_last = is_last && i + 1 == held.size()});
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

void TableBuilderImpl::CutPartition() {
  Partition& done = partitions_.emplace_back();
  done.last = InternalKey(partition_.last());
  std::string filter;
  if (filtered()) {
    const auto end = hashes_.end() - static_cast<ptrdiff_t>(queued_hashes_);
    AppendBloomFilter({hashes_.begin(), end}, bits_per_key_, probes_, &filter);
    hashes_.erase(hashes_.begin(), end);
  }
  partition_.Finish(filter, &done.bytes);
  partition_bytes_ += done.bytes.size() + kBlockTrailerSize;
}

BlockHandle TableBuilderImpl::WriteBlock(std::string_view raw, Codec codec,
                                         std::string_view compressed) {
  const std::string_view stored = codec != Codec::kNone ? compressed : raw;
  const BlockHandle handle = {
      .offset = offset(),
      .stored_size = static_cast<uint32_t>(stored.size()),
      .raw_size = static_cast<uint32_t>(raw.size())};
  const size_t start = out_.size();
  out_.append(stored);
  SealBlock(options_.id, handle.offset, codec, start, &out_);
  return handle;
}

// If there are many range deletes, writes their blocks and makes their index.
[[gnu::cold]] absl::Status TableBuilderImpl::DivideRangeDeletes() {
  if (TableRangeDeletes::FitIntoTail(range_deletes_)) return absl::OkStatus();
  const uint64_t begin = offset();
  const auto write = [this](std::string_view block) {
    WriteBlock(block);
    return out_.size() >= kWriteSize ? WriteOut() : absl::OkStatus();
  };
  LISSOM_ASSIGN_OR_RETURN(
      range_delete_index_,
      TableRangeDeletes::WriteBlocks(range_deletes_, begin, write));
  range_delete_bytes_ = offset() - begin;
  return absl::OkStatus();
}

// Writes the range deletes, or the index of their blocks. The ends and the
// sequences of the table include them.
[[gnu::cold]] absl::Status TableBuilderImpl::WriteRangeDeletes(
    const std::optional<EndLimit>& largest_limit) {
  if (range_deletes_.empty()) return absl::OkStatus();
  raw_ = std::move(range_delete_index_);
  if (raw_.empty()) range_deletes_.EncodeTo(&raw_);
  if (raw_.size() > kMaxRangeDeletesSize) {
    // Jobs begin another table long before (db/output), and a replay flushes
    // its memtables early enough (db/open).
    return Fail(absl::InternalError(absl::StrCat(
        path_, ": range deletes of ", raw_.size(), " bytes are too large")));
  }
  if (range_deletes_.MaxBoundaryBytes() > kMaxShortKeyBytes) {
    properties_.has_long_keys = true;
  }
  const KeyRange extent = range_deletes_.extent();
  ExtendSmallestEnd(options_.order, extent.begin, options_.smallest_limit,
                    &properties_.smallest);
  ExtendLargestEnd(options_.order, extent.end, largest_limit,
                   &properties_.largest);
  properties_.smallest_sequence =
      std::min(properties_.smallest_sequence, range_deletes_.oldest());
  properties_.largest_sequence =
      std::max(properties_.largest_sequence, range_deletes_.newest());
  const auto size = static_cast<uint32_t>(raw_.size());
  properties_.range_deletes = {
      .offset = offset(), .stored_size = size, .raw_size = size};
  std::array<std::string_view, 2> pieces = {raw_};
  return WriteDirectly(*properties_.range_deletes, Codec::kNone, pieces);
}

absl::Status TableBuilderImpl::WriteOut() {
  if (out_.empty()) return absl::OkStatus();
  const std::string_view pieces[] = {out_};
  absl::Status status = file_->Append(pieces, options_.io);
  if (!status.ok()) return Fail(std::move(status));
  written_ += out_.size();
  out_.clear();
  return absl::OkStatus();
}

[[gnu::cold]] void TableBuilderImpl::ReportFrameCheckFailures() const {
  const uint64_t blocks =
      compressor_.frame_check_failures() + queue_.frame_check_failures();
  if (blocks == 0 || options_.on_frame_check_failure == nullptr) return;
  options_.on_frame_check_failure(
      blocks,
      absl::StrCat(path_, ": the frames of ", blocks,
                   blocks == 1 ? " block" : " blocks",
                   " did not decode to what was written. The table has these "
                   "entries without frames, so nothing is lost. The cause is "
                   "faulty hardware or a bug in lissom"));
}

[[gnu::cold]] absl::StatusOr<TableSummary> TableBuilderImpl::Finish(
    const std::optional<EndLimit>& largest_limit) {
  if (!status_.ok()) return status_;
  if (properties_.entries == 0 || finished_) {
    return Fail(absl::InternalError(
        absl::StrCat(path_, ": a table is finished once, with entries")));
  }
  if (absl::Status status = CutBlock(nullptr); !status.ok()) return status;
  ReportFrameCheckFailures();
  properties_.largest =
      LargestEnd(options_.order, {last_key_, last_trailer_}, largest_limit);
  properties_.data_bytes = offset();
  LISSOM_RETURN_IF_ERROR(DivideRangeDeletes());

  // A single partition belongs to the tail, because readers keep it in memory.
  uint64_t tail_at = offset();
  IndexBlockBuilder top;
  for (const Partition& partition : partitions_) {
    if (out_.size() >= kWriteSize) LISSOM_RETURN_IF_ERROR(WriteOut());
    const BlockHandle handle = WriteBlock(partition.bytes);
    top.Add(partition.last.view(), handle);
    if (options_.filler == nullptr) continue;
    options_.filler->AddPartition(handle, partition.bytes, options_.order,
                                  properties_.filter);
  }
  if (partitions_.size() > 1) tail_at = offset();
  if (!compressor_.dictionary().empty()) {
    properties_.dictionary = WriteBlock(compressor_.dictionary());
  }
  for (size_t i = 0; i < value_dictionaries_.size(); ++i) {
    properties_.value_dictionaries[i].in_tail =
        WriteBlock(value_dictionaries_[i]->bytes());
  }
  LISSOM_RETURN_IF_ERROR(WriteRangeDeletes(largest_limit));
  Footer footer;
  footer.id = options_.id;
  raw_.clear();
  top.Finish({}, &raw_);
  footer.top = WriteBlock(raw_);
  raw_.clear();
  properties_.AppendTo(&raw_);
  footer.properties = WriteBlock(raw_);
  footer.AppendTo(offset(), &out_);

  absl::Status status = WriteOut();
  if (status.ok()) status = file_->Sync(options_.io);
  if (status.ok()) status = file_->Close();
  if (!status.ok()) return Fail(std::move(status));
  finished_ = true;
  return Summary(tail_at);
}

TableSummary TableBuilderImpl::Summary(uint64_t tail_at) const {
  return {.file_size = written_,
          .tail_size = written_ - tail_at,
          .smallest = properties_.smallest,
          .largest = properties_.largest,
          .smallest_sequence = properties_.smallest_sequence,
          .largest_sequence = properties_.largest_sequence,
          .entries = properties_.entries,
          .tombstones = properties_.tombstones,
          .merge_operands = counts_.merge_operands(),
          .range_deletes = TableRangeDeletes::CountOf(range_deletes_,
                                                      range_delete_bytes_ > 0),
          .range_delete_bytes = range_delete_bytes_,
          .raw_key_bytes = properties_.raw_key_bytes,
          .raw_value_bytes = properties_.raw_value_bytes,
          .codec = static_cast<uint8_t>(properties_.codec),
          .filter_id = static_cast<uint8_t>(properties_.filter),
          .has_long_keys = properties_.has_long_keys,
          .has_value_dictionaries = !properties_.value_dictionaries.empty(),
          .first_expiry = counts_.first_expiry(),
          .last_expiry = counts_.last_expiry(),
          .blob_files = properties_.blob_files};
}

uint64_t TableBuilderImpl::EstimatedFileSize() const {
  if (finished_) return written_;
  const auto filter = static_cast<uint64_t>(
      static_cast<double>(hashes_.size() + held_hashes_) * bits_per_key_ / 8);
  const uint64_t queued =
      queue_.raw_bytes() * offset() / (placed_raw_bytes_ + 1);
  return offset() + queued + held_stored_bytes_ + block_.size() +
         copies_.stored_bytes() +
         value_dictionaries_.size() * kMaxHistoryBytes + partition_.size() +
         filter + partition_bytes_ + compressor_.dictionary().size() +
         Footer::kSize;
}

}  // namespace

[[gnu::cold]] std::unique_ptr<TableBuilder> TableBuilder::Create(
    TableBuilderOptions options, std::string path,
    std::unique_ptr<WritableFile> file) {
  return std::make_unique<TableBuilderImpl>(std::move(options), std::move(path),
                                            std::move(file));
}

}  // namespace lissom
