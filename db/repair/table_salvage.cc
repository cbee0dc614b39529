#include "db/repair/table_salvage.h"

#include <zstd.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "db/data_files/blob_set.h"
#include "db/data_files/table_check.h"
#include "db/filename.h"
#include "db/output/flush_job.h"
#include "table/block/data_block_cursor.h"
#include "table/block/spare_dictionary.h"
#include "table/block_fetcher.h"
#include "table/frames/framed_block.h"
#include "table/packed/packed_block.h"
#include "table/range_delete/range_delete_stream.h"
#include "table/table_iterator.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Returns the place of the data block that begins at `offset` and ends by
// `limit`, if its first bytes are right (table/FORMAT.md). kDataLoss: they
// cannot be.
absl::StatusOr<BlockHandle> GuessBlockAt(const BlockFetcher& file,
                                         uint64_t offset, uint64_t limit) {
  constexpr size_t kHeaderBytes = 24;
  absl::Status none = file.Error(offset, {.what = "no block begins"});
  if (limit < offset + kHeaderBytes + kBlockTrailerSize) return none;
  const uint64_t room =
      std::min(limit - offset - kBlockTrailerSize, kMaxBlockSize);
  char header[kHeaderBytes];
  LISSOM_RETURN_IF_ERROR(
      file.Read(offset, sizeof header, kWholeTable.io, header));
  uint64_t stored = 0;
  uint64_t raw = 0;
  if (DecodeFixed32(header) == ZSTD_MAGICNUMBER) {
    raw = ZSTD_getFrameContentSize(header, sizeof header);
    if (raw > MaxRawSize(room)) return none;
    // Only a spare dictionary makes a compressed block larger than its content.
    const uint64_t max_stored =
        offset == 0 ? ZSTD_compressBound(raw) + kMaxSpareDictionaryBytes : raw;
    std::string frame(std::min(max_stored, room), '\0');
    LISSOM_RETURN_IF_ERROR(
        file.Read(offset, frame.size(), kWholeTable.io, frame.data()));
    stored = ZSTD_findFrameCompressedSize(frame.data(), frame.size());
  } else if (const auto size = FramedBlock::SizeAt({header, sizeof header})) {
    stored = *size;
    if (stored > room) return none;
    std::string bytes(stored + kBlockTrailerSize, '\0');
    LISSOM_RETURN_IF_ERROR(
        file.Read(offset, bytes.size(), kWholeTable.io, bytes.data()));
    FramedBlock block;
    if (block.Parse({bytes.data(), stored})) return none;
    raw = block.RawSize();
  } else if (const auto head = PackedBlock::HeadOf({header, sizeof header})) {
    stored = head->stored_size;
    raw = head->raw_size;
  } else {
    const uint64_t entries = DecodeFixed32(header + 4);
    const size_t offset_bytes = (header[0] & 1) != 0 ? 4 : 2;
    const uint64_t last_at = kHeaderBytes + entries * (1 + offset_bytes);
    if (last_at + offset_bytes > room) return none;
    char last[4] = {};
    LISSOM_RETURN_IF_ERROR(
        file.Read(offset + last_at, offset_bytes, kWholeTable.io, last));
    stored = raw = last_at + offset_bytes +
                   entries * static_cast<uint8_t>(header[1]) +
                   DecodeFixed32(header + 16) + DecodeFixed32(last);
  }
  if (stored > room || raw > MaxRawSize(stored)) return none;
  return BlockHandle{.offset = offset,
                     .stored_size = static_cast<uint32_t>(stored),
                     .raw_size = static_cast<uint32_t>(raw)};
}

class TableSalvager {
 public:
  TableSalvager(RepairJob& job, BlobSalvage& blobs, const SavedTable& table)
      : job_(job),
        blobs_(blobs),
        table_(table.meta),
        level_(table.level),
        compacted_through_(table.compacted_through),
        source_(*job.SourceOf(table)),
        last_key_(table_.smallest.user_key) {}

  absl::StatusOr<std::vector<TableMetadata>> Run() {
    absl::StatusOr<std::unique_ptr<TableReader>> reader = OpenTableReader(
        source_, table_, source_.cache, /*cache_key=*/0, kWholeTable.io);
    if (!absl::IsDataLoss(reader.status())) {
      LISSOM_RETURN_IF_ERROR(reader.status());
    }
    std::vector<RangeDeleteStream::Source> sources;
    if (reader.ok()) {
      sources.emplace_back([&] { return NextRangeDeletes(**reader); });
    }
    RangeDeleteStream range_deletes(source_.order, std::move(sources), {});
    const TableMetadata* const tables[] = {&table_};
    LISSOM_ASSIGN_OR_RETURN(
        blob_files_,
        BlobSet().With(job_.sources().at(table_.family), {}, tables));
    const OutputDeps deps = job_.OutputsOf(table_.family);
    TableOutput output(deps, OptionsWith(range_deletes));
    output_ = &output;
    const absl::Status status =
        reader.ok() ? SaveIndexed(**reader) : SaveWithoutTail(reader.status());
    output_ = nullptr;
    LISSOM_RETURN_IF_ERROR(status);
    if (saved_ < table_.entries && !(loss_.ok() && has_reported_)) {
      ReportLoss(table_.largest.user_key);
    }
    return output.Finish(saved_);
  }

 private:
  OutputOptions OptionsWith(RangeDeleteStream& range_deletes) const {
    OutputOptions options =
        OutputOptionsFor(job_.OptionsOf(table_.family), level_);
    options.target_bytes = UINT64_MAX;
    options.max_range_bytes = kMaxRangeBytes;
    options.range_deletes = &range_deletes;
    options.smallest_limit =
        EndLimit{.user_key = table_.smallest.user_key, .inclusive = true};
    options.largest_limit = EndLimit{.user_key = table_.largest.user_key,
                                     .inclusive = !table_.largest_exclusive};
    options.creation_time = table_.creation_time;
    options.blobs.files = &blob_files_;
    return options;
  }

  // A source of RangeDeleteStream that leaves out damaged blocks.
  absl::StatusOr<const RangeDeletes*> NextRangeDeletes(
      const TableReader& reader) {
    const TableRangeDeletes& all = reader.range_deletes();
    while (next_ranges_ < all.blocks()) {
      const size_t i = next_ranges_++;
      absl::StatusOr<Ref<const RangeDeleteBlock>> block =
          all.Fetch(i, kWholeTable);
      if (block.ok()) {
        ranges_ = *std::move(block);
        return &ranges_->set;
      }
      if (!absl::IsDataLoss(block.status())) return block.status();
      const RangeDeletePiece keys = all.KeysOf(i);
      Report(keys.begin.value_or(table_.smallest.user_key),
             keys.end.value_or(table_.largest.user_key), block.status());
    }
    return nullptr;
  }

  absl::Status SaveIndexed(const TableReader& reader) {
    const TableIndex& index = reader.index();
    const std::vector<BlockHandle> spares =
        reader.properties().SpareDictionaries();
    const auto pass_dictionary = [&] {
      const auto spare = std::ranges::find(spares, next_, &BlockHandle::offset);
      if (spare != spares.end())
        next_ += spare->stored_size + kBlockTrailerSize;
      return absl::OkStatus();
    };
    for (uint32_t p = 0; p < index.top->count(); ++p) {
      Ref<const IndexBlock> partition;
      absl::Status status = index.Partition(p, kWholeTable, &partition);
      if (absl::IsDataLoss(status)) continue;
      LISSOM_RETURN_IF_ERROR(status);
      LISSOM_RETURN_IF_ERROR(SaveUnindexed(
          *index.fetcher, partition->handle(0).offset, pass_dictionary));
      for (uint32_t b = 0; b < partition->count(); ++b) {
        LISSOM_RETURN_IF_ERROR(SaveBlock(*index.fetcher, partition->handle(b)));
      }
    }
    return SaveUnindexed(*index.fetcher, reader.properties().data_bytes,
                         pass_dictionary);
  }

  absl::Status SaveWithoutTail(const absl::Status& damage) {
    const std::string path = TableFileName(source_.directory, table_.number);
    absl::StatusOr<std::unique_ptr<RandomAccessFile>> file =
        source_.file_system->OpenForRead(path, kWholeTable.io);
    if (absl::IsDataLoss(file.status())) return NoteLoss(file.status());
    LISSOM_RETURN_IF_ERROR(file.status());
    if (table_.range_deletes > 0) {
      Report(table_.smallest.user_key, table_.largest.user_key, damage);
    }
    LISSOM_ASSIGN_OR_RETURN(const uint64_t size, (*file)->Size());
    BlockFetcher fetcher({.path = path,
                          .file = *std::move(file),
                          .id = table_.id,
                          .file_size = size,
                          .order = source_.order,
                          .cache = source_.cache});
    LISSOM_RETURN_IF_ERROR(NoteLoss(UseSpareDictionary(fetcher)));
    LISSOM_RETURN_IF_ERROR(SaveUnindexed(
        fetcher, size, [&] { return UseSpareDictionary(fetcher); }));
    return NoteLoss(damage);
  }

  // Each dictionary in the tail has a copy before the blocks that use it. Takes
  // the one at next_, if there is one.
  absl::Status UseSpareDictionary(BlockFetcher& file) {
    char header[FrameDictionary::kHeaderBytes];
    if (file.file_size() < next_ + sizeof header) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(
        file.Read(next_, sizeof header, kWholeTable.io, header));
    const std::optional<uint32_t> size = FrameDictionary::SizeAt(header);
    if (!size.has_value()) {
      if (next_ != 0) return absl::OkStatus();
      LISSOM_ASSIGN_OR_RETURN(
          const std::optional<std::string> for_zstd,
          file.ReadSpareZstdDictionary(file.file_size(), kWholeTable.io));
      return for_zstd.has_value() ? file.SetZstdDictionary(*for_zstd, 0)
                                  : absl::OkStatus();
    }
    const uint64_t offset =
        std::exchange(next_, next_ + *size + kBlockTrailerSize);
    LISSOM_ASSIGN_OR_RETURN(
        const std::string bytes,
        file.ReadBlock(
            {.offset = offset, .stored_size = *size, .raw_size = *size},
            kWholeTable.io));
    const auto dictionary = FrameDictionary::Decode(bytes);
    // The first one may be for frames or for packed values.
    if (offset == 0 && dictionary.has_value()) file.SetDictionary(*dictionary);
    file.AddValueDictionary(bytes, /*pool=*/nullptr);
    return absl::OkStatus();
  }

  // Saves the blocks after the last one up to `limit`, as far as they are good.
  // `pass_dictionary` moves next_ on if a dictionary is there.
  absl::Status SaveUnindexed(
      const BlockFetcher& file, uint64_t limit,
      absl::FunctionRef<absl::Status()> pass_dictionary) {
    next_ = std::max(next_, table_.trimmed_bytes);
    while (next_ < limit && saved_ < table_.entries) {
      const uint64_t at = next_;
      LISSOM_RETURN_IF_ERROR(NoteLoss(pass_dictionary()));
      if (next_ != at) continue;
      const absl::StatusOr<BlockHandle> block =
          GuessBlockAt(file, next_, limit);
      if (!block.ok()) return NoteLoss(block.status());
      LISSOM_RETURN_IF_ERROR(SaveBlock(file, *block));
    }
    return absl::OkStatus();
  }

  absl::Status SaveBlock(const BlockFetcher& file, const BlockHandle& handle) {
    next_ = handle.offset + handle.stored_size + kBlockTrailerSize;
    BlockLoad load;
    LISSOM_RETURN_IF_ERROR(file.BeginData(handle, &load));
    BlockLoad* const loads[] = {&load};
    file.ReadBatch(loads, kWholeTable.io);
    Ref<const DataBlock> block;
    const absl::Status read = load.status.ok()
                                  ? file.FinishData(kWholeTable, load, &block)
                                  : load.status;
    if (!read.ok()) return NoteLoss(read);
    DataBlockCursor cursor(source_.order);
    cursor.Attach(block.get());
    for (cursor.SeekToFirst(); cursor.Valid(); cursor.Next()) {
      InternalKeyView key = cursor.key();
      if (WasCompacted(key.user_key)) {
        loss_ =
            absl::OkStatus();  // The blocks before it are not needed either.
        continue;
      }
      // Without the tail the fetcher does not move the sequences.
      if (table_.global_sequence != 0) {
        key.trailer = PackTrailer(table_.global_sequence, key.kind());
      }
      if (!loss_.ok()) ReportLoss(key.user_key);
      const bool may_cut = saved_ == 0 || source_.order.CompareUser(
                                              key.user_key, last_key_) != 0;
      LISSOM_RETURN_IF_ERROR(SaveEntry(key, cursor.value(), may_cut));
      last_key_.assign(key.user_key);
      ++saved_;
    }
    return absl::OkStatus();
  }

  bool WasCompacted(std::string_view key) const {
    const KeyOrder& order = source_.order;
    return (table_.is_partial() &&
            order.CompareUser(key, table_.smallest.user_key) < 0) ||
           (compacted_through_.has_value() &&
            order.CompareUser(key, *compacted_through_) <= 0);
  }

  absl::Status SaveEntry(InternalKeyView key, std::string_view value,
                         bool may_cut) {
    const absl::Status rescued = key.kind() == EntryKind::kBlobReference
                                     ? blobs_.Rescue(table_, key, value)
                                     : absl::OkStatus();
    if (absl::IsDataLoss(rescued)) {
      ReportLostValue(key.user_key, rescued);
      job_.NoteLostValue(table_.family, key);
      key.trailer = PackTrailer(key.sequence(), EntryKind::kDelete);
      value = {};
    } else {
      LISSOM_RETURN_IF_ERROR(rescued);
    }
    return output_->Add(key, value, may_cut);
  }

  // Neighbours share a range. To limit its memory, a long report gets only one
  // more range for each table.
  void ReportLostValue(std::string_view key, const absl::Status& why) {
    constexpr size_t kMaxRanges = 10000;
    std::vector<HurtRange>& hurt = job_.hurt();
    if (lost_values_.has_value() &&
        (hurt[*lost_values_].last == last_key_ || hurt.size() >= kMaxRanges)) {
      hurt[*lost_values_].last = key;
      return;
    }
    lost_values_ = hurt.size();
    Report(key, key, why);
  }

  // Entries after the last one are lost. Returns `status` if it is no damage.
  absl::Status NoteLoss(const absl::Status& status) {
    if (!absl::IsDataLoss(status)) return status;
    loss_.Update(status);
    return absl::OkStatus();
  }

  // The versions of a key can be in two blocks, so both ends are in doubt.
  void ReportLoss(std::string_view up_to) {
    loss_.Update(
        absl::DataLossError(TableFileName(source_.directory, table_.number) +
                            ": some entries are missing"));
    has_reported_ = true;
    Report(last_key_, up_to, std::exchange(loss_, absl::OkStatus()));
  }

  void Report(std::string_view first, std::string_view last,
              const absl::Status& why) {
    job_.Hurt({.family = job_.NameOf(table_.family),
               .first = std::string(first),
               .last = std::string(last),
               .reason = std::string(why.message())});
  }

  RepairJob& job_;
  BlobSalvage& blobs_;
  const TableMetadata& table_;
  const int level_;
  const std::optional<std::string>& compacted_through_;
  const TableSource& source_;
  TableOutput* output_ = nullptr;
  uint64_t next_ = 0;     // Where the next data block begins.
  uint64_t saved_ = 0;    // Entries.
  std::string last_key_;  // Of the last one; at first the table's smallest.
  absl::Status loss_;     // Not OK: entries after that one are missing.
  bool has_reported_ = false;  // Of missing entries.
  BlobSet blob_files_;
  std::optional<size_t> lost_values_;  // The index of their last HurtRange.
  size_t next_ranges_ = 0;
  Ref<const RangeDeleteBlock> ranges_;
};

}  // namespace

absl::Status CheckSavedTable(const RepairJob& job, const SavedTable& table) {
  const TableSource& source = *job.SourceOf(table);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<TableReader> reader,
                          OpenTableReader(source, table.meta, source.cache,
                                          /*cache_key=*/0, kWholeTable.io));
  return reader->Verify(kWholeTable, [] { return absl::OkStatus(); });
}

absl::StatusOr<std::vector<TableMetadata>> SalvageTable(
    RepairJob& job, BlobSalvage& blobs, const SavedTable& table) {
  return TableSalvager(job, blobs, table).Run();
}

}  // namespace lissom
