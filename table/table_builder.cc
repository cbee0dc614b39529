#include "table/table_builder.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "table/block/bloom_filter.h"
#include "table/block/cache_filler.h"
#include "table/block/data_block_builder.h"
#include "table/block/index_block.h"
#include "table/block/single_entry.h"
#include "table/block_appender.h"
#include "table/data_block_writer.h"
#include "table/format/entry_counts.h"
#include "table/format/format.h"
#include "table/format/table_ends.h"
#include "table/packed/packed_block.h"
#include "table/partition_builder.h"
#include "table/properties.h"
#include "table/table_range_deletes.h"
#include "util/coding.h"
#include "util/search.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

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
    return data_.TakesCopy(value);
  }
  absl::Status AddCompressed(const InternalKeyView& key,
                             const CompressedValue& value) override;
  [[gnu::cold]] void SetRangeDeletes(RangeDeletes range_deletes) override {
    range_deletes_ = std::move(range_deletes);
  }
  void SetBlobFiles(std::span<const BlobUse> uses) override {
    properties_.blob_files.assign(uses.begin(), uses.end());
  }
  void SetHasWriteTimes() override { properties_.has_write_times = true; }
  void SetStepNotes(const StepNotes& notes) override {
    properties_.step = notes;
  }
  absl::StatusOr<TableSummary> Finish(
      const std::optional<EndLimit>& largest_limit) override;
  uint64_t EstimatedFileSize() const override;
  uint64_t entries() const override { return properties_.entries; }

 private:
  // How a user key relates to the last one.
  struct KeyStep {
    int order;      // Negative: it comes later.
    size_t shared;  // First bytes.
    bool is_new;    // Its bytes differ, and so does its hash.
  };

  absl::Status Fail(absl::Status status) { return status_ = std::move(status); }
  absl::Status KeepIfError(absl::Status status) {
    if (!status.ok()) status_ = status;
    return status;
  }
  KeyStep StepTo(std::string_view user_key) const;
  absl::Status CheckEntry(const InternalKeyView& key, std::string_view value,
                          int order);
  void Count(const InternalKeyView& key, std::string_view value);
  void NoteKey(std::string_view user_key, size_t shared, bool is_new);
  absl::Status BeginEntry(const InternalKeyView& key, size_t value_size,
                          const KeyStep& step);
  std::string_view last_key() const {
    return block_.empty() ? last_key_ : block_.last_key();
  }

  absl::Status AddLarge(const InternalKeyView& key, std::string_view value,
                        size_t shared, bool is_new);
  // Ends the data block. `next` is the first key after it; null: there is none.
  absl::Status CutBlock(const InternalKeyView* next);
  InternalKeyView Separator(const InternalKeyView* next);

  absl::Status DivideRangeDeletes();
  absl::Status WriteRangeDeletes(const std::optional<EndLimit>& largest_limit);
  // Writes all after the data blocks, and returns where the tail begins.
  absl::StatusOr<uint64_t> WriteRest(
      const std::optional<EndLimit>& largest_limit);

  const TableBuilderOptions options_;
  const std::string path_;
  const size_t block_size_;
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
  // The block of a single entry that is in the file, but not yet in the index.
  std::optional<BlockHandle> large_;
  std::string last_key_;  // Of the last entry before block_.
  uint64_t last_trailer_ = 0;
  uint64_t last_hash_ = 0;
  std::string separator_;
  std::string raw_;          // Scratch: an uncompressed block.
  std::string with_copies_;  // Scratch.

  BlockAppender file_;
  PartitionBuilder partitions_;
  DataBlockWriter data_;
};

[[gnu::cold]] TableBuilderImpl::TableBuilderImpl(
    TableBuilderOptions options, std::string path,
    std::unique_ptr<WritableFile> file)
    : options_(std::move(options)),
      path_(std::move(path)),
      block_size_(
          std::clamp(options_.block_size, kMinBlockSize, kMaxTargetBlockSize)),
      file_(options_.id, options_.io, std::move(file)),
      partitions_(options_),
      data_({options_, path_, file_, partitions_, properties_}, block_size_) {
  properties_.comparator = options_.order.comparator().Name();
  properties_.has_heads = options_.order.has_heads();
  properties_.family = options_.family;
  properties_.family_name = options_.family_name;
  properties_.codec =
      options_.compression.enabled() ? Codec::kZstd : Codec::kNone;
  properties_.filter =
      partitions_.filtered() ? FilterId::kBlockedBloom : FilterId::kNone;
  properties_.prefix_length = partitions_.prefix_length();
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
  const KeyStep step = StepTo(key.user_key);
  const size_t bytes = key.user_key.size() + value.size();
  // Most entries are small puts and deletes of new keys, and need no more
  // check.
  static_assert(kLargeEntryBytes <= kMaxShortKeyBytes);
  if (step.order >= 0 || key.kind() > EntryKind::kPut ||
      key.sequence() > kMaxSequence || bytes >= kLargeEntryBytes || finished_) {
    if (absl::Status status = CheckEntry(key, value, step.order);
        !status.ok()) {
      return Fail(std::move(status));
    }
  }
  if (bytes >= kLargeEntryBytes && bytes >= block_size_)
    return AddLarge(key, value, step.shared, step.is_new);
  LISSOM_RETURN_IF_ERROR(BeginEntry(key, value.size(), step));
  block_.Add(key, last_hash_, value, step.shared);
  Count(key, value);
  return absl::OkStatus();
}

absl::Status TableBuilderImpl::AddCompressed(const InternalKeyView& key,
                                             const CompressedValue& value) {
  if (!status_.ok()) return status_;
  // Checks and counts need only the time of the value.
  std::array<char, kExpiryBytes> expiry;
  EncodeFixed64(expiry.data(), value.expiry);
  const std::string_view time(expiry.data(), value.raw_size() - value.size);
  const KeyStep step = StepTo(key.user_key);
  if (absl::Status status = CheckEntry(key, time, step.order); !status.ok())
    return Fail(std::move(status));
  LISSOM_RETURN_IF_ERROR(BeginEntry(key, value.raw_size(), step));
  copies_.Add(block_.count(), value);
  block_room_ -= std::min(block_room_, value.raw_size());
  block_.Add(key, last_hash_, {}, step.shared);
  Count(key, time);
  properties_.raw_value_bytes += value.size;
  return absl::OkStatus();
}

// Gives the entry a block of its own, behind all that wait.
[[gnu::noinline]] absl::Status TableBuilderImpl::AddLarge(
    const InternalKeyView& key, std::string_view value, size_t shared,
    bool is_new) {
  if (large_.has_value() || !block_.empty())
    LISSOM_RETURN_IF_ERROR(CutBlock(&key));
  LISSOM_RETURN_IF_ERROR(KeepIfError(data_.PlaceAll()));
  NoteKey(key.user_key, shared, is_new);
  const absl::StatusOr<BlockHandle> handle =
      data_.WriteSingleEntry(key, last_hash_, value);
  if (!handle.ok()) return Fail(handle.status());
  large_ = *handle;
  last_key_ = key.user_key;
  Count(key, value);
  return absl::OkStatus();
}

[[gnu::always_inline]] inline TableBuilderImpl::KeyStep
TableBuilderImpl::StepTo(std::string_view user_key) const {
  const std::string_view last = last_key();
  const size_t shared = SharedPrefix(last, user_key);
  const int order = properties_.entries == 0
                        ? -1
                        : options_.order.CompareUser(last, user_key, shared);
  return {order, shared, order != 0 || last != user_key};
}

// Makes room for the entry in block_, and notes its key.
[[gnu::always_inline]] inline absl::Status TableBuilderImpl::BeginEntry(
    const InternalKeyView& key, size_t value_size, const KeyStep& step) {
  if (large_.has_value() ||
      (!block_.empty() &&
       block_.SizeWith(key.user_key.size(), value_size) > block_room_)) {
    LISSOM_RETURN_IF_ERROR(CutBlock(&key));
  }
  NoteKey(key.user_key, step.shared, step.is_new);
  return absl::OkStatus();
}

// Sets last_hash_, and adds the key to the filter.
[[gnu::always_inline]] inline void TableBuilderImpl::NoteKey(
    std::string_view user_key, size_t shared, bool is_new) {
  if (is_new) last_hash_ = KeyHash(user_key);
  partitions_.AddKey(user_key, last_hash_, shared, is_new);
}

// Adds the entry to the properties, and makes it the last one.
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
  last_trailer_ = key.trailer;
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
  if (next == nullptr ? !is_long : order.IsSameKey(next->user_key, last)) {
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
    partitions_.AddBlock(*std::exchange(large_, std::nullopt), Separator(next),
                         next == nullptr);
    return absl::OkStatus();
  }
  last_key_ = block_.last_key();
  raw_.clear();
  block_.Finish(&raw_);
  if (!copies_.empty()) {
    copies_.Finish(raw_, &with_copies_);
    raw_.swap(with_copies_);
    block_room_ = block_size_;
  }
  return KeepIfError(data_.Add(
      {.raw = raw_, .separator = Separator(next), .is_last = next == nullptr}));
}

// If there are many range deletes, writes their blocks and makes their index.
[[gnu::cold]] absl::Status TableBuilderImpl::DivideRangeDeletes() {
  if (TableRangeDeletes::FitIntoTail(range_deletes_)) return absl::OkStatus();
  const uint64_t begin = file_.offset();
  const auto write = [this](std::string_view block) {
    file_.Add(block);
    return file_.WriteIfFull();
  };
  LISSOM_ASSIGN_OR_RETURN(
      range_delete_index_,
      TableRangeDeletes::WriteBlocks(range_deletes_, begin, write));
  range_delete_bytes_ = file_.offset() - begin;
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
    return absl::InternalError(absl::StrCat(
        path_, ": range deletes of ", raw_.size(), " bytes are too large"));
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
      .offset = file_.offset(), .stored_size = size, .raw_size = size};
  std::array<std::string_view, 2> pieces = {raw_};
  return file_.WriteDirectly(*properties_.range_deletes, Codec::kNone, pieces);
}

[[gnu::cold]] absl::StatusOr<uint64_t> TableBuilderImpl::WriteRest(
    const std::optional<EndLimit>& largest_limit) {
  LISSOM_RETURN_IF_ERROR(DivideRangeDeletes());

  // A single partition belongs to the tail, because readers keep it in memory.
  uint64_t tail_at = file_.offset();
  IndexBlockBuilder top;
  for (const PartitionBuilder::Partition& partition : partitions_.finished()) {
    LISSOM_RETURN_IF_ERROR(file_.WriteIfFull());
    const BlockHandle handle = file_.Add(partition.bytes);
    top.Add(partition.last.view(), handle);
    if (options_.filler == nullptr) continue;
    options_.filler->AddPartition(handle, partition.bytes, options_.order,
                                  properties_.filter);
  }
  if (partitions_.finished().size() > 1) tail_at = file_.offset();
  data_.AddDictionariesToTail();
  LISSOM_RETURN_IF_ERROR(WriteRangeDeletes(largest_limit));
  Footer footer;
  footer.id = options_.id;
  raw_.clear();
  top.Finish({}, &raw_);
  footer.top = file_.Add(raw_);
  raw_.clear();
  properties_.AppendTo(&raw_);
  footer.properties = file_.Add(raw_);
  LISSOM_RETURN_IF_ERROR(file_.Finish(footer));
  return tail_at;
}

[[gnu::cold]] absl::StatusOr<TableSummary> TableBuilderImpl::Finish(
    const std::optional<EndLimit>& largest_limit) {
  if (!status_.ok()) return status_;
  if (properties_.entries == 0 || finished_) {
    return Fail(absl::InternalError(absl::StrCat(
        path_, ": Finish was called twice, or on a table without entries")));
  }
  if (absl::Status status = CutBlock(nullptr); !status.ok()) return status;
  data_.ReportFrameCheckFailures();
  properties_.largest =
      LargestEnd(options_.order, {last_key_, last_trailer_}, largest_limit);
  properties_.data_bytes = file_.offset();
  properties_.data_blocks = partitions_.blocks();
  const absl::StatusOr<uint64_t> tail_at = WriteRest(largest_limit);
  if (!tail_at.ok()) return Fail(tail_at.status());
  finished_ = true;
  return TableSummary{.file_size = file_.offset(),
                      .tail_size = file_.offset() - *tail_at,
                      .range_deletes = TableRangeDeletes::CountOf(
                          range_deletes_, range_delete_bytes_ > 0),
                      .range_delete_bytes = range_delete_bytes_,
                      .properties = std::move(properties_),
                      .counts = counts_};
}

uint64_t TableBuilderImpl::EstimatedFileSize() const {
  if (finished_) return file_.offset();
  return file_.offset() + block_.size() + copies_.stored_bytes() +
         data_.EstimatedBytes(partitions_.raw_block_bytes(), file_.offset()) +
         partitions_.EstimatedBytes() + Footer::kSize;
}

}  // namespace

[[gnu::cold]] std::unique_ptr<TableBuilder> TableBuilder::Create(
    TableBuilderOptions options, std::string path,
    std::unique_ptr<WritableFile> file) {
  return std::make_unique<TableBuilderImpl>(std::move(options), std::move(path),
                                            std::move(file));
}

}  // namespace lissom
