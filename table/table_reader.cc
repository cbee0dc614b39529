#include "table/table_reader.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "table/block/block_dictionary.h"
#include "table/block/data_block.h"
#include "table/block/filter_places.h"
#include "table/block/index_block.h"
#include "table/block_fetcher.h"
#include "table/bounded_iterator.h"
#include "table/format/format.h"
#include "table/indexed_table.h"
#include "table/properties.h"
#include "table/table_iterator.h"
#include "table/table_verifier.h"
#include "util/check.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/memory/prefetch.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

// How many bytes to read at the end of a file if the size of its tail is not
// known. This is enough for most tails.
constexpr uint64_t kTailGuess = 16 << 10;

// A hint for the size of the tail is ignored if it is larger than this.
constexpr uint64_t kMaxTail = 16 << 20;

class TableReaderImpl final : public IndexedTable {
 public:
  TableReaderImpl(BlockFetcher::Source source, const IoContext& io)
      : IndexedTable(std::move(source)), io_(io), range_deletes_(fetcher_) {}
  ~TableReaderImpl() override {
    LISSOM_DCHECK(!EpochGuard::IsActive());  // The file is closed.
    // Release needs memory if this thread never had an EpochGuard. If there is
    // none, cached blocks keep the slots of the index in memory.
    Quietly([this] {
      if (top_) fetcher_.Release(*top_);
      if (index_.single) fetcher_.Release(*index_.single);
    });
  }

  absl::Status Load(const TableReaderOptions& options);

  absl::StatusOr<bool> Get(const LookupKey& key,
                           const TableReadOptions& options,
                           PointResult* result) const override;
  absl::StatusOr<bool> GetFromBlock(const BlockHandle& block,
                                    const LookupKey& key,
                                    const TableReadOptions& options,
                                    PointResult* result) const override;
  // The steps of a point read. BeginGet returns the index of the only partition
  // that may have the key, and prefetches what the next steps read first.
  // Cached returns that partition, or null if it is not in memory. MayContain
  // asks its filter. SearchPartition looks for a key that the filter has not
  // ruled out. If the data block is not in the cache, it sets *missing and
  // returns false. Cached and SearchPartition require an EpochGuard.
  uint32_t BeginGet(const LookupKey& key) const;
  const IndexBlock* Cached(uint32_t partition_at) const;
  bool MayContain(uint32_t partition_at, const IndexBlock& partition,
                  const LookupKey& key) const;
  absl::StatusOr<bool> SearchPartition(
      uint32_t partition_at, const IndexBlock& partition, const LookupKey& key,
      PointResult* result, std::optional<BlockHandle>* missing) const;
  std::unique_ptr<InternalIterator> NewIterator(
      const TableReadOptions& options) const override {
    if (compacted_bytes_ != 0) [[unlikely]]
      return std::make_unique<BoundedIterator>(index_, options, first_key_);
    return std::make_unique<TableIterator>(index_, options);
  }
  absl::StatusOr<uint64_t> ApproximateOffset(
      const InternalKeyView& target,
      const TableReadOptions& options) const override;
  absl::StatusOr<EntryCounts> VerifyAndCount(
      const TableReadOptions& options,
      absl::FunctionRef<absl::Status()> may_go_on) const override {
    return VerifyTable({.index = index_,
                        .properties = properties_,
                        .footer = footer_,
                        .range_deletes = range_deletes_,
                        .trimmed_bytes = trimmed_bytes_,
                        .is_partial = compacted_bytes_ != 0},
                       options, may_go_on);
  }
  void EraseBlocks() const override {
    range_deletes_.EraseBlocks();
    if (index_.single) {
      fetcher_.Erase(*index_.single);
    } else {
      fetcher_.EraseAll(*top_);
    }
  }
  bool IsCachedAt(uint64_t offset) const override;
  const TableRangeDeletes& range_deletes() const override {
    return range_deletes_;
  }
  const TableProperties& properties() const override { return properties_; }
  size_t memory_bytes() const override {
    constexpr size_t kFileBytes = 512;  // Estimate for descriptor and path.
    return sizeof(*this) + kFileBytes + range_deletes_.memory_bytes() +
           properties_.blob_files.capacity() * sizeof(BlobUse) +
           top_->charge() + FilterPlaces::BytesFor(top_->count()) +
           (index_.single ? index_.single->charge() : 0) +
           fetcher_.dictionary_memory_bytes();
  }

 private:
  // The end of the file. `other` is the last block that was read separately.
  struct Tail {
    uint64_t offset = 0;
    std::string bytes;
    std::string other;
  };

  void FetchLikelyEntry(const Walk& walk) const;

  // Returns OK if there is no flaw in the block at `offset`.
  absl::Status CheckFlaw(uint64_t offset, const Flaw& flaw) const {
    return flaw ? fetcher_.Error(offset, flaw) : absl::OkStatus();
  }
  absl::Status CheckHandle(const BlockHandle& handle, uint64_t named_at,
                           const char* flaw) const;
  absl::Status TailBlock(const BlockHandle& handle, Tail* tail,
                         std::string_view* content) const;
  absl::Status LoadProperties(Tail* tail);
  absl::Status LoadDictionary(Tail* tail);
  absl::Status LoadValueDictionaries(Tail* tail, DictionaryPool* pool);
  absl::StatusOr<std::optional<std::string>> ReadSpareDictionary() const;
  absl::Status LoadRangeDeletes(Tail* tail);
  absl::Status LoadIndex(Tail* tail, std::string_view first_key);
  Flaw DropPartitionsBefore(std::string_view first_key);
  uint64_t used_bytes() const { return fetcher_.file_size() - trimmed_bytes_; }

  FilterPlaces filter_places_;  // First, because each Get reads it.
  const IoContext io_;          // Of Load.
  Footer footer_;
  TableProperties properties_;
  TableRangeDeletes range_deletes_;
  uint64_t trimmed_bytes_ = 0;
  uint64_t compacted_bytes_ = 0;
  std::string first_key_;  // Only with compacted_bytes_.
};

// Checks that an uncompressed block can be where `handle` says. If not, the
// error says `flaw`, for the block at `named_at`, which contains the handle.
absl::Status TableReaderImpl::CheckHandle(const BlockHandle& handle,
                                          uint64_t named_at,
                                          const char* flaw) const {
  const uint64_t end = fetcher_.file_size() - Footer::kSize;
  if (handle.offset <= end && end - handle.offset >= kBlockTrailerSize &&
      handle.stored_size <= end - handle.offset - kBlockTrailerSize &&
      handle.raw_size == handle.stored_size) {
    return absl::OkStatus();
  }
  return fetcher_.Error(named_at, {.what = flaw});
}

// Sets *content to the content of an uncompressed block. It is valid until the
// next call. If the block begins before the tail, it is read from the file.
absl::Status TableReaderImpl::TailBlock(const BlockHandle& handle, Tail* tail,
                                        std::string_view* content) const {
  LISSOM_RETURN_IF_ERROR(CheckHandle(handle,
                                     fetcher_.file_size() - Footer::kSize,
                                     "footer has an invalid block handle"));
  const size_t size = handle.stored_size + kBlockTrailerSize;
  if (handle.offset >= tail->offset) {
    return fetcher_.OpenBlock(handle,
                              std::string_view(tail->bytes)
                                  .substr(handle.offset - tail->offset, size),
                              content);
  }
  tail->other.resize(size);
  LISSOM_RETURN_IF_ERROR(
      fetcher_.Read(handle.offset, size, io_, tail->other.data()));
  return fetcher_.OpenBlock(handle, tail->other, content);
}

absl::Status TableReaderImpl::LoadProperties(Tail* tail) {
  std::string_view content;
  LISSOM_RETURN_IF_ERROR(TailBlock(footer_.properties, tail, &content));
  LISSOM_RETURN_IF_ERROR(
      CheckFlaw(footer_.properties.offset, properties_.Decode(content)));
  properties_.replaces = std::vector<ReplacedTable>();  // Frees their memory.
  properties_.step = {};
  const std::string_view ours = fetcher_.order().comparator().Name();
  if (properties_.comparator == ours) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(fetcher_.path(), ": written with comparator \"",
                   ToAbsl(Escape(properties_.comparator)), "\", opened with \"",
                   ToAbsl(ours), "\""));
}

absl::Status TableReaderImpl::LoadDictionary(Tail* tail) {
  if (!properties_.dictionary.has_value()) return absl::OkStatus();
  const BlockHandle& handle = *properties_.dictionary;
  constexpr char kFlaw[] = "properties have an invalid dictionary handle";
  if (handle.stored_size > kMaxDictionaryBytes) {
    return fetcher_.Error(footer_.properties.offset, {.what = kFlaw});
  }
  LISSOM_RETURN_IF_ERROR(CheckHandle(handle, footer_.properties.offset, kFlaw));
  std::string_view content;
  absl::Status status = TailBlock(handle, tail, &content);
  std::optional<std::string> spare;
  if (absl::IsDataLoss(status)) {  // Verify still reports the damage.
    LISSOM_ASSIGN_OR_RETURN(spare, ReadSpareDictionary());
  }
  if (spare.has_value()) {
    content = *spare;
  } else if (!status.ok()) {
    return status;
  }
  if (!properties_.may_have_frames()) {
    return fetcher_.SetZstdDictionary(content, handle.offset);
  }
  const std::optional<FrameDictionary> read = FrameDictionary::Decode(content);
  if (!read.has_value()) {
    return fetcher_.Error(handle.offset, {.what = "malformed dictionary"});
  }
  fetcher_.SetDictionary(*read);
  return absl::OkStatus();
}

// If both copies of one are damaged, only the blocks that use it are lost.
[[gnu::cold]] absl::Status TableReaderImpl::LoadValueDictionaries(
    Tail* tail, DictionaryPool* pool) {
  index_.has_packed_blocks = properties_.codec == Codec::kPacked;
  for (const DictionaryCopies& copies : properties_.value_dictionaries) {
    for (const BlockHandle& handle : {copies.in_tail, copies.spare}) {
      std::string_view content;
      const absl::Status status = TailBlock(handle, tail, &content);
      if (absl::IsDataLoss(status)) continue;  // Verify reports the damage.
      LISSOM_RETURN_IF_ERROR(status);
      fetcher_.AddValueDictionary(content, pool);
      break;
    }
  }
  return absl::OkStatus();
}

// nullopt: the table has none, or it is damaged, too.
[[gnu::cold]] absl::StatusOr<std::optional<std::string>>
TableReaderImpl::ReadSpareDictionary() const {
  const std::optional<BlockHandle> block = properties_.SpareDictionary();
  if (!block.has_value()) {
    return fetcher_.ReadSpareZstdDictionary(properties_.data_bytes, io_);
  }
  absl::StatusOr<std::string> bytes = fetcher_.ReadBlock(*block, io_);
  if (absl::IsDataLoss(bytes.status())) return std::optional<std::string>();
  LISSOM_RETURN_IF_ERROR(bytes.status());
  return std::optional(*std::move(bytes));
}

absl::Status TableReaderImpl::LoadRangeDeletes(Tail* tail) {
  if (!properties_.range_deletes.has_value()) return absl::OkStatus();
  const BlockHandle& handle = *properties_.range_deletes;
  LISSOM_RETURN_IF_ERROR(
      CheckHandle(handle, footer_.properties.offset,
                  "properties have an invalid block handle for range deletes"));
  std::string_view content;
  LISSOM_RETURN_IF_ERROR(TailBlock(handle, tail, &content));
  return CheckFlaw(handle.offset, range_deletes_.Parse(content, handle.offset));
}

// Replaces the top index, so that no read needs to know of the trim.
[[gnu::cold]] Flaw TableReaderImpl::DropPartitionsBefore(
    std::string_view first_key) {
  IndexBlockBuilder rest;
  uint32_t p = top_->Find({first_key, kBeforeAllVersions}, fetcher_.order());
  // A partial table may have only range deletes left.
  if (compacted_bytes_ != 0) p = std::min(p, top_->count() - 1);
  for (; p < top_->count(); ++p) rest.Add(top_->separator(p), top_->handle(p));
  if (rest.empty()) return {.what = "table trimmed beyond its last key"};
  std::string bytes;
  rest.Finish({}, &bytes);
  top_ = IndexBlock::Create();
  return top_->Parse(bytes, fetcher_.order(), FilterId::kNone,
                     footer_.top.offset);
}

absl::Status TableReaderImpl::LoadIndex(Tail* tail,
                                        std::string_view first_key) {
  std::string_view content;
  LISSOM_RETURN_IF_ERROR(TailBlock(footer_.top, tail, &content));
  top_ = IndexBlock::Create();
  LISSOM_RETURN_IF_ERROR(CheckFlaw(
      footer_.top.offset, top_->Parse(content, fetcher_.order(),
                                      FilterId::kNone, footer_.top.offset)));
  if (trimmed_bytes_ != 0) {
    LISSOM_RETURN_IF_ERROR(
        CheckFlaw(footer_.top.offset, DropPartitionsBefore(first_key)));
  }
  filter_places_ = FilterPlaces(top_->count());
  index_.fetcher = &fetcher_;
  index_.top = top_.get();
  index_.filter = properties_.filter;
  const uint64_t blocks = std::max<uint64_t>(properties_.data_blocks, 1);
  index_.entries_per_block =
      static_cast<uint32_t>((properties_.entries + blocks / 2) / blocks);
  if (top_->count() != 1) return absl::OkStatus();
  const BlockHandle handle = top_->handle(0);
  LISSOM_RETURN_IF_ERROR(TailBlock(handle, tail, &content));
  Ref<IndexBlock> single = IndexBlock::Create();
  LISSOM_RETURN_IF_ERROR(CheckFlaw(
      handle.offset, single->Parse(content, fetcher_.order(),
                                   properties_.filter, handle.offset)));
  index_.single = std::move(single);
  return absl::OkStatus();
}

absl::Status TableReaderImpl::Load(const TableReaderOptions& options) {
  const uint64_t file_size = fetcher_.file_size();
  if (file_size < Footer::kSize) {
    return fetcher_.Error(0, {.what = "too short for a table"});
  }
  // The size of the tail is only a hint. If it is wrong, more reads are needed.
  uint64_t tail_size = options.tail_size;
  if (tail_size == 0 || tail_size > kMaxTail) tail_size = kTailGuess;
  tail_size = std::max<uint64_t>(tail_size, Footer::kSize);
  tail_size = std::min(tail_size, file_size);
  Tail tail = {file_size - tail_size, std::string(tail_size, '\0'), {}};
  LISSOM_RETURN_IF_ERROR(
      fetcher_.Read(tail.offset, tail_size, io_, tail.bytes.data()));

  const uint64_t footer_at = file_size - Footer::kSize;
  LISSOM_RETURN_IF_ERROR(CheckFlaw(
      footer_at,
      footer_.Decode(
          options.id, footer_at,
          std::string_view(tail.bytes).substr(footer_at - tail.offset))));
  LISSOM_RETURN_IF_ERROR(LoadProperties(&tail));
  trimmed_bytes_ = options.trimmed_bytes;
  compacted_bytes_ = options.compacted_bytes;
  if (compacted_bytes_ != 0) first_key_ = options.first_key;
  if ((trimmed_bytes_ | compacted_bytes_) != 0)
    range_deletes_.IgnoreBefore(options.first_key);
  if (options.global_sequence != 0) {
    fetcher_.SetSequenceShift(options.global_sequence -
                              properties_.largest_sequence);
    properties_.ShiftSequences(fetcher_.sequence_shift());
  }
  LISSOM_RETURN_IF_ERROR(LoadDictionary(&tail));
  LISSOM_RETURN_IF_ERROR(LoadValueDictionaries(&tail, options.dictionaries));
  LISSOM_RETURN_IF_ERROR(LoadRangeDeletes(&tail));
  return LoadIndex(&tail, options.first_key);
}

[[gnu::cold]] absl::StatusOr<uint64_t> TableReaderImpl::ApproximateOffset(
    const InternalKeyView& target, const TableReadOptions& options) const {
  const uint32_t p = top_->Find(target, fetcher_.order());
  if (p == top_->count()) return used_bytes() - compacted_bytes_;
  Ref<const IndexBlock> partition;
  LISSOM_RETURN_IF_ERROR(index_.Partition(p, options, &partition));
  const uint32_t b = partition->Find(target, fetcher_.order());
  // Data blocks fill the file up to the first partition.
  const uint64_t data_end = top_->handle(0).offset;
  const uint64_t offset =
      b < partition->count() ? partition->handle(b).offset : data_end;
  if (offset > data_end || offset < trimmed_bytes_ ||
      data_end == trimmed_bytes_) {
    return fetcher_.Error(
        top_->handle(p).offset,
        {.what = "index partition points to a block outside the data"});
  }
  const double share = static_cast<double>(offset - trimmed_bytes_) /
                       static_cast<double>(data_end - trimmed_bytes_);
  return Excess(
      static_cast<uint64_t>(share * static_cast<double>(used_bytes())),
      compacted_bytes_);
}

bool TableReaderImpl::IsCachedAt(uint64_t offset) const {
  // Assumes that all partitions have the same size, and all their blocks, too.
  double place = static_cast<double>(offset + compacted_bytes_) /
                 static_cast<double>(used_bytes());
  const auto choose = [&place](const IndexBlock& index) {
    place *= index.count();
    const uint32_t i =
        std::min(static_cast<uint32_t>(place), index.count() - 1);
    place -= i;
    return index.handle(i);
  };
  const IndexBlock* partition = index_.single.get();
  if (partition == nullptr) partition = fetcher_.PeekPartition(choose(*top_));
  return partition != nullptr &&
         fetcher_.PeekData(choose(*partition)) != nullptr;
}

// Prefetches the lines of the block where the key probably is. Batches and
// seeks do without this, because they have other work while they wait.
inline void TableReaderImpl::FetchLikelyEntry(const Walk& walk) const {
  const IndexBlock& partition = *walk.partition;
  const void* const block = partition.AddressOf(walk.block_at);
  const std::optional<float> share =
      partition.ShareBefore(walk.search, walk.block_at);
  if (block == nullptr || !share.has_value()) return;
  index_.EstimateFor(partition).ForEntry(
      *share, [block](size_t offset) { DataBlock::FetchByte(block, offset); });
}

[[gnu::always_inline]] inline uint32_t TableReaderImpl::BeginGet(
    const LookupKey& key) const {
  const uint32_t at = top_->Find(key.seek_key(), fetcher_.order());
  if (at == top_->count()) return at;
  PrefetchLine(filter_places_.LineOf(at, key.hash));
  if (!index_.single) top_->FetchFilterOf(at);
  return at;
}

inline const IndexBlock* TableReaderImpl::Cached(uint32_t partition_at) const {
  if (index_.single) return index_.single.get();
  return fetcher_.FindPartition(*top_, partition_at);
}

inline bool TableReaderImpl::MayContain(uint32_t partition_at,
                                        const IndexBlock& partition,
                                        const LookupKey& key) const {
  filter_places_.Note(partition_at, partition.filter());
  return partition.filter().MayContain(key.hash);
}

[[gnu::noinline]] absl::StatusOr<bool> TableReaderImpl::SearchPartition(
    uint32_t partition_at, const IndexBlock& partition, const LookupKey& key,
    PointResult* result, std::optional<BlockHandle>* missing) const {
  Walk walk;
  walk.partition_at = partition_at;
  walk.partition = &partition;
  walk.search = fetcher_.BeginFind(partition, key.seek_key());
  walk.block_at =
      partition.EndFind(walk.search, key.seek_key(), fetcher_.order());
  LISSOM_RETURN_IF_ERROR(CheckBlockAt(walk));
  FetchLikelyEntry(walk);
  const DataBlock* const block = fetcher_.Find(partition, walk.block_at);
  if (block == nullptr) {
    *missing = partition.handle(walk.block_at);
    return false;
  }
  return ReadEntry(key, *block, block->BeginFind(key), result);
}

absl::StatusOr<bool> TableReaderImpl::Get(const LookupKey& key,
                                          const TableReadOptions& options,
                                          PointResult* result) const {
  const uint32_t at = BeginGet(key);
  if (at == top_->count()) return false;
  Ref<const IndexBlock> partition;
  LISSOM_RETURN_IF_ERROR(index_.Partition(at, options, &partition));
  result->ruled_out = !MayContain(at, *partition, key);
  if (result->ruled_out) return false;
  std::optional<BlockHandle> missing;
  {
    const EpochGuard guard;
    LISSOM_ASSIGN_OR_RETURN(
        const bool found,
        SearchPartition(at, *partition, key, result, &missing));
    if (found) result->pin = Ref<const RefCounted>(result->owner);
    if (!missing.has_value()) return found;
  }
  return GetFromBlock(*missing, key, options, result);
}

absl::StatusOr<bool> TableReaderImpl::GetFromBlock(
    const BlockHandle& block, const LookupKey& key,
    const TableReadOptions& options, PointResult* result) const {
  Ref<const DataBlock> loaded = HeldBlock(block, *result);
  if (!loaded)
    LISSOM_RETURN_IF_ERROR(fetcher_.LoadForKey(block, key, options, &loaded));
  if (!ReadEntry(key, *loaded, loaded->BeginFind(key), result)) return false;
  result->pin = std::move(loaded);
  return true;
}

}  // namespace

absl::Status TableReader::GetFirst(std::span<const TableReader* const> tables,
                                   const LookupKey& key, PointResult* result,
                                   TablesAsked* asked) {
  LISSOM_DCHECK(tables.size() <= kMaxTables);
  constexpr size_t kAhead = 3;  // So many tables are begun together.
  const auto table_at = [tables](size_t i) -> const TableReaderImpl& {
    return static_cast<const TableReaderImpl&>(*tables[i]);
  };
  std::array<uint32_t, kMaxTables> partitions;
  size_t begun = 0;
  for (size_t n = 0; n < tables.size(); ++n) {
    for (; begun < std::min(n + kAhead, tables.size()); ++begun) {
      partitions[begun] = table_at(begun).BeginGet(key);
    }
    const TableReaderImpl& table = table_at(n);
    if (partitions[n] == table.top().count()) {
      ++asked->in_vain;
      continue;
    }
    const IndexBlock* const partition = table.Cached(partitions[n]);
    if (partition != nullptr &&
        !table.MayContain(partitions[n], *partition, key)) {
      continue;
    }
    asked->answered = n;
    if (partition != nullptr) {
      LISSOM_ASSIGN_OR_RETURN(
          const bool found, table.SearchPartition(partitions[n], *partition,
                                                  key, result, &asked->block));
      if (found) return absl::OkStatus();
    }
    if (partition == nullptr || asked->block.has_value()) {
      asked->needs_read = true;
      return absl::OkStatus();
    }
    ++asked->in_vain;
  }
  asked->answered = tables.size();
  return absl::OkStatus();
}

[[gnu::cold]] absl::StatusOr<std::unique_ptr<TableReader>> TableReader::Open(
    TableReaderOptions options, std::string path,
    std::unique_ptr<RandomAccessFile> file) {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  if (size != options.file_size) {
    return CorruptionError(path, std::min(size, options.file_size),
                           absl::StrCat("table of ", size, " bytes, expected ",
                                        options.file_size));
  }
  auto reader = std::make_unique<TableReaderImpl>(
      BlockFetcher::Source{.path = std::move(path),
                           .file = std::move(file),
                           .id = options.id,
                           .file_size = size,
                           .order = std::move(options.order),
                           .cache = std::move(options.cache),
                           .cache_key = options.cache_key,
                           .counters = options.counters != nullptr
                                           ? options.counters
                                           : std::make_shared<TableCounters>()},
      options.io);
  LISSOM_RETURN_IF_ERROR(reader->Load(options));
  return reader;
}

}  // namespace lissom
