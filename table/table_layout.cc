#include "table/table_layout.h"

#include <utility>
#include <vector>

#include "lissom/comparator.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {

Flaw ParseRangeDeleteIndex(
    std::string_view block, uint64_t limit,
    absl::FunctionRef<Flaw(std::string_view, const BlockHandle&)> add) {
  constexpr Flaw kShort = {.what = "index of range deletes is truncated"};
  Decoder in(block);
  uint64_t flags, offset;
  if (!in.ReadVarint64(&flags) || flags != kIsRangeDeleteIndex) return {};
  if (!in.ReadVarint64(&offset)) return kShort;
  do {
    std::string_view key;
    uint64_t size;
    if (!in.ReadLengthPrefixed(&key) || !in.ReadVarint64(&size)) return kShort;
    if (size > kMaxRangeDeletesSize || offset > limit ||
        size + kBlockTrailerSize > limit - offset) {
      return {.what = "index of range deletes has an invalid block handle"};
    }
    const auto stored = static_cast<uint32_t>(size);
    if (Flaw flaw = add(key, {offset, stored, stored})) return flaw;
    offset += size + kBlockTrailerSize;
  } while (!in.empty());
  return {};
}

absl::StatusOr<TableLayout> TableLayout::Open(const RandomAccessFile& file,
                                              const std::string& path,
                                              const IoContext& io,
                                              const std::optional<FileId>& id) {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file.Size());
  if (size < Footer::kSize) {
    return CorruptionError(path, 0, "too short for a table");
  }
  TableLayout layout(file, path, io);
  const uint64_t at = layout.footer_at_ = size - Footer::kSize;
  std::string& end = layout.footer_bytes_;
  LISSOM_RETURN_IF_ERROR(layout.ReadBytes(at, Footer::kSize, &end));
  if (Flaw flaw =
          layout.footer_.Decode(id.value_or(Footer::IdIn(end)), at, end)) {
    return FlawError(path, at, flaw);
  }
  const BlockHandle& block = layout.footer_.properties;
  if (block.stored_size > kMaxBlockSize) {
    return CorruptionError(path, at, "footer has an invalid block handle");
  }
  std::string bytes;
  LISSOM_RETURN_IF_ERROR(layout.Read(block, &bytes));
  if (Flaw flaw =
          layout.properties_.Decode({bytes.data(), block.stored_size})) {
    return FlawError(path, block.offset, flaw);
  }
  return layout;
}

absl::Status TableLayout::ForEachBlock(Visit visit,
                                       OnBadIndex on_bad_index) const {
  LISSOM_ASSIGN_OR_RETURN(const Ref<const IndexBlock> top,
                          ReadIndex(footer_.top, on_bad_index));
  const uint32_t partitions = top ? top->count() : 0;
  // A spare dictionary comes right before the blocks of some partition.
  const std::vector<BlockHandle> spares = properties_.SpareDictionaries();
  auto spare = spares.begin();
  const auto visit_spares_before = [&](uint64_t offset) -> absl::Status {
    for (; spare != spares.end() && spare->offset <= offset; ++spare) {
      LISSOM_RETURN_IF_ERROR(visit({"dictionary", *spare}));
    }
    return absl::OkStatus();
  };
  for (uint32_t p = 0; p < partitions; ++p) {
    LISSOM_ASSIGN_OR_RETURN(const Ref<const IndexBlock> partition,
                            ReadIndex(top->handle(p), on_bad_index));
    if (!partition) continue;
    LISSOM_RETURN_IF_ERROR(visit_spares_before(partition->handle(0).offset));
    LISSOM_RETURN_IF_ERROR(VisitListed(*partition, "data", visit));
  }
  LISSOM_RETURN_IF_ERROR(visit_spares_before(UINT64_MAX));
  LISSOM_RETURN_IF_ERROR(VisitRangeDeletes(visit, on_bad_index));
  if (top) LISSOM_RETURN_IF_ERROR(VisitListed(*top, "partition", visit));
  for (const BlockHandle& block : properties_.TailDictionaries()) {
    LISSOM_RETURN_IF_ERROR(visit({"dictionary", block}));
  }
  if (properties_.range_deletes.has_value()) {
    LISSOM_RETURN_IF_ERROR(visit({"ranges", *properties_.range_deletes}));
  }
  LISSOM_RETURN_IF_ERROR(visit({"top index", footer_.top}));
  return visit({"properties", footer_.properties});
}

absl::Status TableLayout::ForEachBlockFrom(uint64_t begin, Visit visit) const {
  uint64_t next = begin;
  const auto expect = [&](uint64_t offset) {
    if (offset == next) return absl::OkStatus();
    return offset > next
               ? CorruptionError(path_, next, "bytes that no block covers")
               : CorruptionError(path_, offset,
                                 "block does not follow the one before it");
  };
  LISSOM_RETURN_IF_ERROR(ForEachBlock(
      [&](const TableBlock& block) -> absl::Status {
        if (block.handle.offset < begin) return absl::OkStatus();
        LISSOM_RETURN_IF_ERROR(CheckPlace(block.handle));
        LISSOM_RETURN_IF_ERROR(expect(block.handle.offset));
        next = EndOfBlock(block.handle);
        return visit(block);
      },
      [](const BlockHandle&, const absl::Status& error) { return error; }));
  return expect(footer_at_);
}

absl::Status TableLayout::Read(const BlockHandle& block,
                               std::string* bytes) const {
  LISSOM_RETURN_IF_ERROR(CheckPlace(block));
  LISSOM_RETURN_IF_ERROR(
      ReadBytes(block.offset, block.stored_size + kBlockTrailerSize, bytes));
  if (BlockChecksumHolds(footer_.id, block.offset, *bytes)) {
    return absl::OkStatus();
  }
  return CorruptionError(path_, block.offset, "block checksum mismatch");
}

absl::Status TableLayout::ReadBytes(uint64_t offset, size_t size,
                                    std::string* to) const {
  std::string scratch(size, '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view got,
                          file_.Read(offset, size, scratch.data(), io_));
  if (got.size() != size) {
    return CorruptionError(path_, offset, "file is truncated");
  }
  // The file may return bytes that are not in `scratch`.
  *to = got.data() == scratch.data() ? std::move(scratch) : std::string(got);
  return absl::OkStatus();
}

absl::Status TableLayout::CheckPlace(const BlockHandle& block) const {
  if (block.offset <= footer_at_ && EndOfBlock(block) <= footer_at_) {
    return absl::OkStatus();
  }
  return CorruptionError(path_, footer_at_,
                         "a block is beyond the end of the table");
}

absl::StatusOr<Ref<const IndexBlock>> TableLayout::ReadIndex(
    const BlockHandle& block, OnBadIndex on_bad_index) const {
  std::string bytes;
  absl::Status status = Read(block, &bytes);
  if (status.ok()) {
    // The index is not searched, so any order will do.
    Ref<IndexBlock> index = IndexBlock::Create();
    const Flaw flaw = index->Parse({bytes.data(), block.stored_size},
                                   KeyOrder(BytewiseComparator()),
                                   FilterId::kNone, block.offset);
    if (!flaw) return Ref<const IndexBlock>(std::move(index));
    status = FlawError(path_, block.offset, flaw);
  }
  LISSOM_RETURN_IF_ERROR(on_bad_index(block, status));
  return Ref<const IndexBlock>();
}

absl::Status TableLayout::VisitListed(const IndexBlock& index, const char* kind,
                                      Visit visit) {
  for (uint32_t i = 0; i < index.count(); ++i) {
    LISSOM_RETURN_IF_ERROR(
        visit({kind, index.handle(i), index.separator(i).user_key}));
  }
  return absl::OkStatus();
}

// Visits the blocks into which the range deletes are divided, if they are.
absl::Status TableLayout::VisitRangeDeletes(Visit visit,
                                            OnBadIndex on_bad_index) const {
  if (!properties_.range_deletes.has_value()) return absl::OkStatus();
  const BlockHandle& index = *properties_.range_deletes;
  std::string bytes;
  absl::Status status = Read(index, &bytes);
  if (!status.ok()) return on_bad_index(index, status);
  const Flaw flaw =
      ParseRangeDeleteIndex({bytes.data(), index.stored_size}, index.offset,
                            [&](std::string_view, const BlockHandle& block) {
                              if (status.ok())
                                status = visit({"ranges", block});
                              return Flaw{};
                            });
  if (!flaw || !status.ok()) return status;
  return on_bad_index(index, FlawError(path_, index.offset, flaw));
}

}  // namespace lissom
