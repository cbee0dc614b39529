#include "db/backup/checked_copy.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "db/backup/checkpoint.h"
#include "db/data_files/blob_format.h"
#include "lissom/comparator.h"
#include "table/block/index_block.h"
#include "table/format/format.h"
#include "table/properties.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/hash.h"
#include "util/status_macros.h"
#include "util/threads/ref_counted.h"

namespace lissom {
namespace {

absl::Status CheckSizeOf(const TableToCopy& from) {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, from.file.Size());
  const uint64_t min_size =
      from.table.is_blob ? kBlobHeaderBytes : Footer::kSize;
  if (size == from.table.size && size >= min_size) return absl::OkStatus();
  return from.table.SizeError(from.path, size);
}

// The result is valid until `buffer` changes.
absl::StatusOr<std::string_view> ReadExactly(const TableToCopy& from,
                                             uint64_t offset, size_t size,
                                             std::string& buffer) {
  if (buffer.size() < size) buffer.resize(size);
  LISSOM_ASSIGN_OR_RETURN(
      const std::string_view bytes,
      from.file.Read(offset, size, buffer.data(), kCheckpointIo));
  if (bytes.size() == size) return bytes;
  return CorruptionError(from.path, offset + bytes.size(), "file is truncated");
}

constexpr uint64_t kCopyStepBytes = uint64_t{1} << 20;

// Reads the indexes to learn where the blocks are. Then it passes all blocks in
// the order of the file, the indexes again: what is written is what was
// checked.
class CheckedCopier {
 public:
  CheckedCopier(const TableToCopy& from, WritableFile* copy,
                absl::FunctionRef<absl::Status()> may_go_on)
      : from_(from), copy_(copy), may_go_on_(may_go_on) {}

  absl::Status Run() {
    LISSOM_RETURN_IF_ERROR(CheckSizeOf(from_));
    std::string scratch;
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view end,
        ReadExactly(from_, footer_at(), Footer::kSize, scratch));
    Footer footer;
    if (Flaw flaw = footer.Decode(from_.table.id, footer_at(), end)) {
      return FlawError(from_.path, footer_at(), flaw);
    }
    LISSOM_RETURN_IF_ERROR(PassTrimmedBytes());
    LISSOM_RETURN_IF_ERROR(PassBlocks(footer));
    if (next_ != footer_at()) {
      return CorruptionError(from_.path, next_, "bytes that no block covers");
    }
    LISSOM_RETURN_IF_ERROR(Drain());
    if (copy_ == nullptr) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(copy_->Append({&end, 1}, kCheckpointIo));
    LISSOM_RETURN_IF_ERROR(copy_->Sync(kCheckpointIo));
    return copy_->Close();
  }

 private:
  uint64_t footer_at() const { return from_.table.size - Footer::kSize; }

  // The copy gets zeros, because checksums depend on the offsets.
  absl::Status PassTrimmedBytes() {
    done_ = next_ = from_.table.trimmed_bytes;
    if (copy_ == nullptr) return absl::OkStatus();
    const std::string zeros(std::min(next_, kCopyStepBytes), '\0');
    for (uint64_t at = 0; at < next_; at += zeros.size()) {
      LISSOM_RETURN_IF_ERROR(may_go_on_());
      const auto piece = std::string_view(zeros).substr(0, next_ - at);
      LISSOM_RETURN_IF_ERROR(copy_->Append({&piece, 1}, kCheckpointIo));
    }
    return absl::OkStatus();
  }

  absl::Status PassBlocks(const Footer& footer) {
    LISSOM_ASSIGN_OR_RETURN(const std::string_view fields,
                            ReadBlock(footer.properties));
    TableProperties properties;
    if (Flaw flaw = properties.Decode(fields)) {
      return FlawError(from_.path, footer.properties.offset, flaw);
    }
    LISSOM_ASSIGN_OR_RETURN(const std::vector<BlockHandle> partitions,
                            ReadIndex(footer.top));
    if (const std::optional<BlockHandle> spare = properties.SpareDictionary()) {
      LISSOM_RETURN_IF_ERROR(Pass(*spare));
    }
    for (const BlockHandle& partition : partitions) {
      LISSOM_ASSIGN_OR_RETURN(const std::vector<BlockHandle> blocks,
                              ReadIndex(partition));
      for (const DictionaryCopies& copies : properties.value_dictionaries) {
        if (copies.spare.offset == next_)
          LISSOM_RETURN_IF_ERROR(Pass(copies.spare));
      }
      for (const BlockHandle& block : blocks) {
        LISSOM_RETURN_IF_ERROR(Pass(block));
      }
    }
    if (properties.range_deletes.has_value() &&
        next_ < partitions.front().offset) {
      LISSOM_RETURN_IF_ERROR(PassRangeDeletes(*properties.range_deletes));
    }
    for (const BlockHandle& partition : partitions) {
      LISSOM_RETURN_IF_ERROR(Pass(partition));
    }
    for (const BlockHandle& block : properties.TailDictionaries()) {
      LISSOM_RETURN_IF_ERROR(Pass(block));
    }
    for (const std::optional<BlockHandle>& block :
         {properties.range_deletes, std::optional(footer.top),
          std::optional(footer.properties)}) {
      if (block.has_value()) LISSOM_RETURN_IF_ERROR(Pass(*block));
    }
    return absl::OkStatus();
  }

  // Passes the blocks of divided range deletes. TableRangeDeletes cannot read
  // their index without the comparator.
  absl::Status PassRangeDeletes(const BlockHandle& index) {
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes, ReadBlock(index));
    Decoder in(bytes);
    uint64_t flags = 0;
    uint64_t offset = 0;
    bool is_valid = in.ReadVarint64(&flags) && in.ReadVarint64(&offset);
    while (is_valid && !in.empty()) {
      std::string_view key;
      uint32_t size = 0;
      is_valid = in.ReadLengthPrefixed(&key) && in.ReadVarint32(&size);
      if (!is_valid) break;
      LISSOM_RETURN_IF_ERROR(Pass({.offset = offset, .stored_size = size}));
      offset = next_;
    }
    if (is_valid) return absl::OkStatus();
    return CorruptionError(from_.path, index.offset,
                           "index of range deletes is truncated");
  }

  absl::Status CheckPlace(const BlockHandle& block) const {
    if (block.offset <= footer_at() &&
        block.stored_size + kBlockTrailerSize <= footer_at() - block.offset) {
      return absl::OkStatus();
    }
    return CorruptionError(from_.path, footer_at(),
                           "a block is beyond the end of the table");
  }

  absl::Status CheckBlock(uint64_t offset, std::string_view bytes) const {
    if (BlockChecksumHolds(from_.table.id, offset, bytes)) {
      return absl::OkStatus();
    }
    return CorruptionError(from_.path, offset, "block checksum mismatch");
  }

  // The result is valid until the next call.
  absl::StatusOr<std::string_view> ReadBlock(const BlockHandle& block) {
    LISSOM_RETURN_IF_ERROR(CheckPlace(block));
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view bytes,
        ReadExactly(from_, block.offset, block.stored_size + kBlockTrailerSize,
                    index_bytes_));
    LISSOM_RETURN_IF_ERROR(CheckBlock(block.offset, bytes));
    return bytes.substr(0, block.stored_size);
  }

  absl::StatusOr<std::vector<BlockHandle>> ReadIndex(const BlockHandle& block) {
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes, ReadBlock(block));
    // The index is not searched, so any order will do.
    const Ref<IndexBlock> index = MakeRef<IndexBlock>();
    if (Flaw flaw = index->Parse(bytes, KeyOrder(BytewiseComparator()),
                                 FilterId::kNone, block.offset)) {
      return FlawError(from_.path, block.offset, flaw);
    }
    std::vector<BlockHandle> handles(index->count());
    for (uint32_t i = 0; i < index->count(); ++i) handles[i] = index->handle(i);
    return handles;
  }

  absl::Status Pass(const BlockHandle& block) {
    if (block.offset < from_.table.trimmed_bytes) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(CheckPlace(block));
    if (block.offset != next_) {
      return CorruptionError(from_.path, block.offset,
                             "block does not follow the one before it");
    }
    next_ += block.stored_size + kBlockTrailerSize;
    ends_.push_back(next_);
    return next_ - done_ < kCopyStepBytes ? absl::OkStatus() : Drain();
  }

  // Reads, checks and writes the blocks that were passed.
  absl::Status Drain() {
    if (ends_.empty()) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(may_go_on_());
    const uint64_t begin = done_;
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                            ReadExactly(from_, begin, next_ - begin, buffer_));
    for (const uint64_t end : ends_) {
      LISSOM_RETURN_IF_ERROR(
          CheckBlock(done_, bytes.substr(done_ - begin, end - done_)));
      done_ = end;
    }
    ends_.clear();
    return copy_ == nullptr ? absl::OkStatus()
                            : copy_->Append({&bytes, 1}, kCheckpointIo);
  }

  const TableToCopy& from_;
  WritableFile* const copy_;
  const absl::FunctionRef<absl::Status()> may_go_on_;
  uint64_t done_ = 0;           // The bytes before it are copied.
  uint64_t next_ = 0;           // Where the next block must begin.
  std::vector<uint64_t> ends_;  // Of the blocks between the two.
  std::string buffer_;
  std::string index_bytes_;
};

absl::Status CopyBlobFile(const TableToCopy& from, WritableFile* copy,
                          absl::FunctionRef<absl::Status()> may_go_on) {
  const DataFile& data = from.table;
  uint64_t next_step = 0;
  LISSOM_RETURN_IF_ERROR(CheckBlobFile(
      {.file = from.file,
       .path = from.path,
       .info = {.number = data.number, .size = data.size, .id = data.id},
       .io = kCheckpointIo},
      copy, [&](const BlobReference& record, std::string_view) {
        if (record.offset < next_step) return absl::OkStatus();
        next_step = record.offset + kCopyStepBytes;
        return may_go_on();
      }));
  if (copy == nullptr) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(copy->Sync(kCheckpointIo));
  return copy->Close();
}

}  // namespace

absl::Status CopyChecked(const TableToCopy& from, WritableFile* copy,
                         absl::FunctionRef<absl::Status()> may_go_on) {
  if (from.table.is_blob) return CopyBlobFile(from, copy, may_go_on);
  return CheckedCopier(from, copy, may_go_on).Run();
}

absl::StatusOr<uint64_t> HashOfEnds(const TableToCopy& from) {
  constexpr uint64_t kEndBytes = 4096;
  LISSOM_RETURN_IF_ERROR(CheckSizeOf(from));
  const uint64_t first = from.table.trimmed_bytes;
  const uint64_t size = std::min(from.table.size - first, kEndBytes);
  std::string buffer;
  uint64_t hash = first;
  for (const uint64_t offset : {first, from.table.size - size}) {
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                            ReadExactly(from, offset, size, buffer));
    hash = Hash64(bytes, hash);
  }
  return hash;
}

}  // namespace lissom
