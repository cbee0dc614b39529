#include "db/data_files/table_file.h"

#include <utility>

#include "db/data_files/reopened_file.h"
#include "db/filename.h"
#include "lissom/status.h"
#include "table/block/cache_filler.h"
#include "table/table_builder.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// The approximate memory for a table that is not open, including its pointers
// in the lists of a few versions.
size_t MetadataBytes(const TableMetadata& table) {
  constexpr size_t kInLists = 128;
  size_t bytes = sizeof(TableFile) + kInLists +
                 table.smallest.user_key.capacity() +
                 table.largest.user_key.capacity() +
                 table.blob_files.capacity() * sizeof(BlobUse);
  for (const Cover& cover : table.covers) {
    bytes += sizeof(Cover) + cover.begin.capacity() + cover.end.capacity();
  }
  return bytes;
}

// More than the index and the filter of most tables take in a cache. 0 if they
// must count for its capacity.
size_t MaxIndexBytes(const TableSource* source, const TableMetadata& table) {
  if (source != nullptr && source->family_caches != nullptr &&
      source->family_caches->CountsIndexes(FamilyNameOf(*source))) {
    return 0;
  }
  return (size_t{16} << 10) + table.size / 8 + table.entries * 4;
}

std::shared_ptr<BlockCache> CacheOf(const TableSource* source) {
  return source == nullptr ? nullptr : source->cache;
}

uint64_t CacheKeyOf(const TableSource* source, const CacheFiller* filler) {
  if (filler != nullptr) return filler->cache_key();
  const std::shared_ptr<BlockCache> cache = CacheOf(source);
  return cache == nullptr ? 0 : cache->NewFileKey();
}

TableReaderOptions ReaderOptionsOf(const TableSource& source,
                                   const TableMetadata& table,
                                   std::shared_ptr<BlockCache> cache,
                                   uint64_t cache_key, const IoContext& io) {
  const bool counts = cache == source.cache;
  return {.order = source.order,
          .cache = std::move(cache),
          .cache_key = cache_key,
          .id = table.id,
          .file_size = table.file_size(),
          .tail_size = table.tail_size,
          .io = io,
          .global_sequence = table.global_sequence,
          .trimmed_bytes = table.trimmed_bytes,
          .compacted_bytes = table.compacted_bytes,
          .first_key = table.smallest.user_key,
          .counters = counts ? source.counters : nullptr,
          .dictionaries =
              counts && static_cast<Codec>(table.codec) == Codec::kPacked
                  ? &DictionariesOf(source).pool()
                  : nullptr};
}

// `slot` must outlive the reader.
[[gnu::cold]] absl::StatusOr<std::unique_ptr<TableReader>>
OpenWithoutDescriptor(const TableSource& source, const TableMetadata& table,
                      uint64_t cache_key, const IoContext& io,
                      TableSlot& slot) {
  const std::string path = TableFileName(source.directory, table.number);
  const auto make_room =
      [weak = std::weak_ptr(source.open_tables)](const absl::Status& failure) {
        const std::shared_ptr<OpenTables> tables = weak.lock();
        if (!LacksResources(failure) || tables == nullptr) return false;
        tables->CloseSome();  // It also frees those that were closed before.
        return true;
      };
  const auto may_keep = [weak = std::weak_ptr(source.open_tables), &slot] {
    const std::shared_ptr<OpenTables> tables = weak.lock();
    return tables != nullptr && !slot.has_descriptor() &&
           tables->GrantDescriptor(slot);
  };
  return TableReader::Open(
      ReaderOptionsOf(source, table, source.cache, cache_key, io), path,
      std::make_unique<ReopenedFile>(source.file_system, path, make_room,
                                     may_keep));
}

}  // namespace

bool LacksResources(const absl::Status& status) {
  return KindOf(status) == ErrorKind::kNoResources;
}

[[gnu::cold]] TableMetadata TableMetadataOf(uint64_t number, const FileId& id,
                                            TableSummary summary) {
  TableProperties& properties = summary.properties;
  TableMetadata table;
  table.number = number;
  table.size = summary.file_size;
  table.tail_size = summary.tail_size;
  table.id = id;
  table.smallest = std::move(properties.smallest);
  table.largest = std::move(properties.largest);
  table.largest_exclusive = table.largest.trailer == kRangeEnd;
  table.smallest_sequence = properties.smallest_sequence;
  table.largest_sequence = properties.largest_sequence;
  table.entries = properties.entries;
  table.tombstones = properties.tombstones;
  table.merge_operands = summary.counts.merge_operands();
  table.range_deletes = summary.range_deletes;
  table.range_delete_bytes = summary.range_delete_bytes;
  table.raw_key_bytes = properties.raw_key_bytes;
  table.raw_value_bytes = properties.raw_value_bytes;
  table.codec = static_cast<uint8_t>(properties.codec);
  table.filter_id = static_cast<uint8_t>(properties.filter);
  table.has_value_dictionaries = !properties.value_dictionaries.empty();
  table.first_expiry = summary.counts.first_expiry();
  table.last_expiry = summary.counts.last_expiry();
  table.blob_files = std::move(properties.blob_files);
  table.blob_bytes = BlobBytesOf(table.blob_files);
  return table;
}

TableFile::TableFile(std::shared_ptr<const TableSource> source,
                     TableMetadata metadata,
                     const std::shared_ptr<const TableFile>& before)
    : source_(std::move(source)),
      filler_(std::move(metadata.filled.filler)),
      origin_(before != nullptr && before->origin_ != nullptr ? before->origin_
                                                              : before),
      // The cached blocks stay usable, unless they include range deletes, which
      // each reader cuts at its own first key.
      cache_key_(origin_ != nullptr && metadata.range_delete_bytes == 0
                     ? origin_->cache_key_
                     : CacheKeyOf(source_.get(), filler_.get())),
      metadata_(std::move(metadata)),
      share_(CacheOf(source_.get()), MetadataBytes(metadata_),
             MaxIndexBytes(source_.get(), metadata_)) {
  if (source_ == nullptr) return;
  source_->open_tables->AddMetadata(share_.bytes());
  if (metadata_.Hides() > 0) set_hidden_bytes(kNotMeasured);
}

TableFile::~TableFile() {
  if (source_ == nullptr) return;
  // No version has this table any more, and its cache_key_ is not used again.
  // So remove its blocks, which would only take up space in the cache. (If
  // there is no memory for the thread's first epoch, they stay until they are
  // evicted.)
  Quietly([this] {
    if (origin_ != nullptr && origin_->cache_key_ == cache_key_) return;
    if (const TablePin pin = PinOpen(); pin.get() != nullptr) {
      pin->EraseBlocks();
    } else if (source_->cache != nullptr) {
      source_->cache->ForgetIndexes(cache_key_, share_.index_bytes());
    }
  });
  source_->open_tables->Forget(place_);
  source_->open_tables->SubtractMetadata(share_.bytes());
}

const MergeSpeed& TableFile::merge_speed() const {
  if (source_ != nullptr) return *source_->merge_speed;
  static const auto* const unmeasured = new MergeSpeed;
  return *unmeasured;
}

ViewAges& TableFile::view_ages() const {
  if (source_ != nullptr) return *source_->view_ages;
  static auto* const none = new ViewAges;
  return *none;
}

[[gnu::cold]] std::shared_ptr<const TableSource> SourceForFamily(
    const TableSource& source, uint32_t family, std::string name,
    KeyOrder order) {
  const std::shared_ptr<BlockCache> own =
      source.family_caches == nullptr ? nullptr
                                      : source.family_caches->CacheOf(name);
  if (own != nullptr && own != source.cache)
    source.open_tables->NoteOtherCache(*own);
  return std::make_shared<const TableSource>(
      TableSource{.file_system = source.file_system,
                  .directory = source.directory,
                  .order = std::move(order),
                  .cache = own != nullptr ? own : source.cache,
                  .open_tables = source.open_tables,
                  .family = family,
                  .family_name = std::move(name),
                  .family_caches = source.family_caches,
                  .counters = source.counters});
}

absl::StatusOr<std::unique_ptr<TableReader>> OpenTableReader(
    const TableSource& source, const TableMetadata& table,
    std::shared_ptr<BlockCache> cache, uint64_t cache_key,
    const IoContext& io) {
  std::string path = TableFileName(source.directory, table.number);
  // All readers of the table share the file. So it is always opened as for a
  // read in the foreground, even if a compaction is the first to need it.
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<RandomAccessFile> file,
      source.file_system->OpenForRead(
          path, {.kind = IoContext::Kind::kTable, .deadline = io.deadline}));
  return TableReader::Open(
      ReaderOptionsOf(source, table, std::move(cache), cache_key, io),
      std::move(path), std::move(file));
}

TablePin TableFile::PinOpen() const {
  const EpochGuard guard;
  const OpenTable* table = place_.table.load(std::memory_order_acquire);
  if (table == nullptr) return {};
  place_.Touch();
  // Copies for all threads take 5 KiB, which is much beside a small table.
  constexpr uint64_t kMinBytesForCopies = uint64_t{256} << 10;
  return TablePin(metadata_.size < kMinBytesForCopies
                      ? Ref<const OpenTable>(table)
                      : table->ForThread());
}

absl::StatusOr<TablePin> TableFile::Pin(const TableReadOptions& options) const {
  TablePin pin = PinOpen();
  if (pin.get() != nullptr) return pin;
  LISSOM_RETURN_IF_ERROR(CheckMayRead(options));
  // The file is read under the lock. Other threads that need the table must
  // wait for its tail anyway, and so it is read only once.
  MutexLock lock(mu_);
  return Open(options);
}

absl::StatusOr<TablePin> TableFile::PinWithDescriptor(
    const TableReadOptions& options) const {
  MutexLock lock(mu_);
  source_->open_tables->CloseIfWithoutDescriptor(place_);
  was_open_ = false;
  return Open(options);
}

absl::StatusOr<TablePin> TableFile::PinForIterator(
    const TableReadOptions& options) const {
  if (TablePin pin = PinOpen(); pin.has_descriptor()) return pin;
  const bool needs_descriptor =
      source_->open_tables->limits().others_remove_files &&
      CheckMayRead(options).ok();
  return needs_descriptor ? PinWithDescriptor(options) : Pin(options);
}

absl::StatusOr<TablePin> TableFile::Open(
    const TableReadOptions& options) const {
  TablePin pin = PinOpen();
  if (pin.get() != nullptr) return pin;
  OpenTables& open_tables = *source_->open_tables;
  std::unique_ptr<TableSlot> slot = open_tables.MakeRoom(metadata_.tail_size);
  const bool stays =
      open_tables.SparesDescriptors(std::exchange(was_open_, true));
  if (stays) slot->SetHasDescriptor(false);
  const bool reopens = stays || open_tables.LacksDescriptors();
  const auto open = [&] {
    if (reopens) {
      return OpenWithoutDescriptor(*source_, metadata_, cache_key_, options.io,
                                   *slot);
    }
    return OpenTableReader(*source_, metadata_, source_->cache, cache_key_,
                           options.io);
  };
  absl::StatusOr<std::unique_ptr<TableReader>> reader = open();
  if (LacksResources(reader.status()) && open_tables.CloseSome()) {
    reader = open();
  }
  if (!reader.ok()) {
    source_->counters->AddFailedOpen();
    return std::move(reader).status();
  }
  slot->SetBytes((*reader)->memory_bytes());
  CacheReservation share(source_->cache, slot->bytes());
  const auto table = MakeRef<const OpenTable>(std::move(slot), std::move(share),
                                              *std::move(reader));
  if (stays || !reopens) open_tables.Show(place_, table);
  return TablePin(table);
}

}  // namespace lissom
