#include "table/table_verifier.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "lissom/write_batch.h"
#include "table/block/data_block.h"
#include "table/block/data_block_cursor.h"
#include "table/block/index_block.h"
#include "table/block_fetcher.h"
#include "table/format/table_ends.h"
#include "table/key_prefix.h"
#include "table/table_layout.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Unlike an assignment of a new InternalKey, this uses the memory of *to.
void CopyKey(const InternalKeyView& key, InternalKey* to) {
  to->user_key.resize(key.user_key.size());
  key.user_key.copy(to->user_key.data(), key.user_key.size());
  to->trailer = key.trailer;
}

bool IsWithinKeyLimit(std::string_view user_key) {
  return user_key.size() <= WriteBatch::kMaxKeyBytes;
}

// Could SstFileWriter have written this entry? An ingestion may add an expiry.
bool IsExternalEntry(const TableProperties& properties,
                     const InternalKeyView& key, std::string_view value) {
  const bool expires = key.kind() == EntryKind::kPutWithExpiry;
  if (expires) value = WithoutExpiry(value);
  const bool fits = key.kind() == EntryKind::kPut || expires
                        ? value.size() <= WriteBatch::kMaxValueBytes
                        : key.kind() == EntryKind::kDelete && value.empty();
  return fits && IsWithinKeyLimit(key.user_key) &&
         key.sequence() == properties.largest_sequence;
}

// The same for the rest of a table whose properties are true.
bool IsExternalTable(const TableProperties& properties,
                     const RangeDeletes& ranges) {
  if (properties.family != 0 ||
      ranges.MaxBoundaryBytes() > WriteBatch::kMaxKeyBytes ||
      !IsWithinKeyLimit(properties.smallest.user_key) ||
      !IsWithinKeyLimit(properties.largest.user_key)) {
    return false;
  }
  if (ranges.empty()) return true;
  const bool has_only_ranges =
      properties.entries == 1 && properties.tombstones == 1;
  return ranges.oldest() == ranges.newest() &&
         (ranges.newest() + 1 == properties.largest_sequence ||
          (has_only_ranges && ranges.newest() == properties.largest_sequence &&
           ranges.newest() == properties.smallest_sequence));
}

class Verifier {
 public:
  Verifier(const OpenedTable& table, const TableReadOptions& options)
      : table_(table),
        index_(table.index),
        fetcher_(*table.index.fetcher),
        order_(fetcher_.order()),
        options_(options),
        cursor_(order_) {
    readahead_.window = options.readahead_bytes;
  }

  absl::Status Run(absl::FunctionRef<absl::Status()> may_go_on) {
    LISSOM_ASSIGN_OR_RETURN(const TableLayout layout,
                            TableLayout::Open(fetcher_.file(), fetcher_.path(),
                                              options_.io, table_.footer.id));
    LISSOM_RETURN_IF_ERROR(layout.ForEachBlockFrom(
        table_.trimmed_bytes, [&](const TableBlock&) { return may_go_on(); }));
    LISSOM_RETURN_IF_ERROR(VisitDictionaries());
    const IndexBlock& top = *index_.top;
    for (uint32_t p = 0; p < top.count(); ++p) {
      Ref<const IndexBlock> partition;
      LISSOM_RETURN_IF_ERROR(index_.Partition(p, options_, &partition));
      LISSOM_RETURN_IF_ERROR(VisitPartition(*partition, may_go_on));
      // Keys after the last separator of a partition belong to the next one. So
      // this separator must be the same as the one in the top index.
      if (order_.Compare(partition->separator(partition->count() - 1),
                         top.separator(p)) != 0) {
        return Flawed(
            top.handle(p),
            "index partition does not end where the top-level index says");
      }
    }
    return is_trimmed() || table_.is_partial
               ? table_.range_deletes.FetchAll(options_).status()
               : CheckProperties();
  }

  const EntryCounts& counts() const { return counts_; }

 private:
  bool is_trimmed() const { return table_.trimmed_bytes != 0; }

  [[gnu::cold]] absl::Status Flawed(const BlockHandle& block,
                                    const char* what) const {
    return fetcher_.Error(block.offset, {.what = what});
  }

  // The reader takes the spare copy of a dictionary if the other is corrupt.
  [[gnu::cold]] absl::Status VisitDictionaries() const {
    const TableProperties& properties = table_.properties;
    for (const DictionaryCopies& copies : properties.value_dictionaries) {
      LISSOM_RETURN_IF_ERROR(VisitDictionary(copies.in_tail, copies.spare));
    }
    if (!properties.dictionary.has_value()) return absl::OkStatus();
    return VisitDictionary(*properties.dictionary,
                           properties.SpareDictionary());
  }

  // Without `spare`, a copy may be embedded in the first data block.
  [[gnu::cold]] absl::Status VisitDictionary(
      const BlockHandle& in_tail,
      const std::optional<BlockHandle>& spare) const {
    LISSOM_ASSIGN_OR_RETURN(const std::string used,
                            fetcher_.ReadBlock(in_tail, options_.io));
    if (is_trimmed()) return absl::OkStatus();
    std::optional<std::string> copy;
    if (spare.has_value()) {
      LISSOM_ASSIGN_OR_RETURN(copy, fetcher_.ReadBlock(*spare, options_.io));
    } else {
      // If this copy is corrupt, the checksum of the first block will say so.
      Ref<const IndexBlock> first;
      LISSOM_RETURN_IF_ERROR(index_.Partition(0, options_, &first));
      LISSOM_ASSIGN_OR_RETURN(
          copy, fetcher_.ReadSpareZstdDictionary(EndOfBlock(first->handle(0)),
                                                 options_.io));
    }
    if (!copy.has_value() || *copy == used) return absl::OkStatus();
    return Flawed(spare.value_or(BlockHandle{}), "the two dictionaries differ");
  }

  absl::Status VisitPartition(const IndexBlock& partition,
                              absl::FunctionRef<absl::Status()> may_go_on) {
    for (uint32_t b = 0; b < partition.count(); ++b) {
      LISSOM_RETURN_IF_ERROR(may_go_on());
      const BlockHandle& handle = partition.handle(b);
      data_end_ = EndOfBlock(handle);
      ++blocks_;
      Ref<const DataBlock> block;
      LISSOM_RETURN_IF_ERROR(
          fetcher_.Fetch(partition, b, options_, &readahead_, &block));
      LISSOM_RETURN_IF_ERROR(VisitBlock(handle, *block, partition.filter()));
      CopyKey(last_.view(), &largest_);
      if (order_.Compare(largest_.view(), partition.separator(b)) > 0) {
        return Flawed(handle, "block has entries after its separator key");
      }
      // Such a trailer would not move with the sequences of the entries.
      if (table_.properties.external && partition.separator(b).trailer != 0) {
        return Flawed(handle, "duplicate key in a file to ingest");
      }
      CopyKey(partition.separator(b), &last_);
    }
    return absl::OkStatus();
  }

  absl::Status VisitBlock(const BlockHandle& handle, const DataBlock& block,
                          const BloomFilterView& filter) {
    cursor_.Attach(&block);
    absl::Status status;
    cursor_.SeekToFirst();
    for (uint32_t i = 0; cursor_.Valid() && status.ok(); ++i) {
      status = VisitEntry(handle, block, i, filter);
      cursor_.Next();
    }
    cursor_.Detach();
    return status;
  }

  // The cursor is at entry `i` of `block`.
  absl::Status VisitEntry(const BlockHandle& handle, const DataBlock& block,
                          uint32_t i, const BloomFilterView& filter) {
    // Field by field: one wide load would wait for the cursor's two stores.
    const InternalKeyView key{
        {cursor_.key().user_key.data(), cursor_.key().user_key.size()},
        block.trailer(i)};
    const TableProperties& properties = table_.properties;
    const int c =
        entries_ == 0 ? -1 : order_.CompareUser(last_.user_key, key.user_key);
    if (c > 0 ||
        (c == 0 && (properties.external || last_.trailer <= key.trailer))) {
      return Flawed(handle, "keys out of order");
    }
    // A point read, which uses filter and tags, must find the same as a scan.
    // The keys are in order, so for the first version of a key its tag decides.
    const LookupKey lookup(key.user_key, key.sequence());
    const bool found = c < 0 || !order_.has_equal_bytes()
                           ? block.HasTag(i, lookup.hash)
                           : block.Find(lookup) == i;
    if (!found || !filter.MayContain(lookup.hash)) {
      return Flawed(handle, "a key that point reads do not find");
    }
    const uint64_t length = properties.prefix_length;
    if (length != 0 && length <= key.user_key.size() &&
        !filter.MayContain(PrefixHash(key.user_key.substr(0, length)))) {
      return Flawed(handle, "a key that prefix reads do not find");
    }
    const std::string_view value = cursor_.value();
    if (key.kind() == EntryKind::kPutWithExpiry && ExpiryOf(value) == 0) {
      return Flawed(handle, "a put with expiry has no expiry time");
    }
    if (key.kind() == EntryKind::kBlobReference && !blob_uses_.Add(value)) {
      return Flawed(handle,
                    "a blob reference that the properties do not cover");
    }
    if (properties.external && !IsExternalEntry(properties, key, value)) {
      return Flawed(handle, "an entry that is not allowed in a file to ingest");
    }
    if (entries_ == 0) smallest_ = InternalKey(key);
    CopyKey(key, &last_);
    oldest_ = std::min(oldest_, key.sequence());
    newest_ = std::max(newest_, key.sequence());
    counts_.Add(key.kind(), value);
    ++entries_;
    if (key.kind() == EntryKind::kDelete) ++tombstones_;
    key_bytes_ += key.user_key.size();
    max_key_bytes_ = std::max(max_key_bytes_, key.user_key.size());
    value_bytes_ += value.size();
    return absl::OkStatus();
  }

  [[gnu::cold]] absl::Status CheckProperties() const {
    const TableProperties& properties = table_.properties;
    LISSOM_ASSIGN_OR_RETURN(const Ref<const RangeDeleteBlock> ranges,
                            table_.range_deletes.FetchAll(options_));
    std::optional<KeyRange> extent;
    SequenceNumber oldest = oldest_;
    SequenceNumber newest = newest_;
    if (!ranges->set.empty()) {
      extent = ranges->set.extent();
      oldest = std::min(oldest, ranges->set.oldest());
      newest = std::max(newest, ranges->set.newest());
    }
    const bool has_long_keys =
        std::max(max_key_bytes_, ranges->set.MaxBoundaryBytes()) >
        kMaxShortKeyBytes;
    if (properties.entries == entries_ &&
        properties.has_long_keys == has_long_keys &&
        properties.smallest_sequence == oldest &&
        properties.largest_sequence == newest &&
        (!properties.external || IsExternalTable(properties, ranges->set)) &&
        properties.tombstones == tombstones_ &&
        properties.raw_key_bytes == key_bytes_ &&
        properties.raw_value_bytes == value_bytes_ &&
        properties.data_blocks == blocks_ &&
        properties.data_bytes == data_end_ && blob_uses_.IsComplete() &&
        AreEndsOf(order_, properties.smallest, properties.largest, smallest_,
                  largest_, extent)) {
      return absl::OkStatus();
    }
    return Flawed(table_.footer.properties,
                  "properties do not match the contents of the table");
  }

  const OpenedTable& table_;
  const TableIndex& index_;
  const BlockFetcher& fetcher_;
  const KeyOrder& order_;
  const TableReadOptions& options_;
  ReadaheadBuffer readahead_;
  DataBlockCursor cursor_;
  uint64_t data_end_ = 0;  // Of the last data block so far.
  // The next key must come after this: the last key, or the separator after it.
  InternalKey last_;
  InternalKey smallest_;
  InternalKey largest_;
  uint64_t entries_ = 0;
  uint64_t tombstones_ = 0;
  uint64_t blocks_ = 0;
  uint64_t key_bytes_ = 0;
  uint64_t value_bytes_ = 0;
  size_t max_key_bytes_ = 0;
  SequenceNumber oldest_ = kMaxSequence;
  SequenceNumber newest_ = 0;
  EntryCounts counts_;
  BlobUseCheck blob_uses_{table_.properties.blob_files};
};

}  // namespace

absl::StatusOr<EntryCounts> VerifyTable(
    const OpenedTable& table, const TableReadOptions& options,
    absl::FunctionRef<absl::Status()> may_go_on) {
  Verifier verifier(table, options);
  LISSOM_RETURN_IF_ERROR(verifier.Run(may_go_on));
  return verifier.counts();
}

}  // namespace lissom
