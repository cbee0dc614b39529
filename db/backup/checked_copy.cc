#include "db/backup/checked_copy.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "db/data_files/blob_format.h"
#include "table/format/format.h"
#include "table/table_layout.h"
#include "util/error.h"
#include "util/hash.h"
#include "util/status_macros.h"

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

absl::StatusOr<TableLayout> LayoutOf(const TableToCopy& from) {
  LISSOM_RETURN_IF_ERROR(CheckSizeOf(from));
  return TableLayout::Open(from.file, from.path, kCheckpointIo, from.table.id);
}

BlobSource BlobSourceOf(const TableToCopy& from) {
  const DataFile& data = from.table;
  return {.file = from.file,
          .path = from.path,
          .info = {.number = data.number, .size = data.size, .id = data.id},
          .io = kCheckpointIo};
}

// Reads the file from start to end, including the blocks that TableLayout has
// already read. So the bytes that are written are the ones that were checked.
class CheckedCopier {
 public:
  CheckedCopier(const TableToCopy& from, WritableFile* copy,
                absl::FunctionRef<absl::Status()> may_go_on)
      : from_(from), copy_(copy), may_go_on_(may_go_on) {}

  absl::Status Run() {
    LISSOM_ASSIGN_OR_RETURN(const TableLayout layout, LayoutOf(from_));
    LISSOM_RETURN_IF_ERROR(PassTrimmedBytes());
    LISSOM_RETURN_IF_ERROR(layout.ForEachBlockFrom(
        from_.table.trimmed_bytes, [this](const TableBlock& block) {
          ends_.push_back(EndOfBlock(block.handle));
          return ends_.back() - done_ < kCopyStepBytes ? absl::OkStatus()
                                                       : Drain();
        }));
    LISSOM_RETURN_IF_ERROR(Drain());
    return Append(layout.footer_bytes());
  }

 private:
  absl::Status Append(std::string_view bytes) {
    return copy_ == nullptr ? absl::OkStatus()
                            : copy_->Append({&bytes, 1}, kCheckpointIo);
  }

  // The copy gets zeros, because checksums depend on the offsets.
  absl::Status PassTrimmedBytes() {
    if (copy_ == nullptr) return absl::OkStatus();
    const std::string zeros(std::min(done_, kCopyStepBytes), '\0');
    for (uint64_t at = 0; at < done_; at += zeros.size()) {
      LISSOM_RETURN_IF_ERROR(may_go_on_());
      LISSOM_RETURN_IF_ERROR(
          Append(std::string_view(zeros).substr(0, done_ - at)));
    }
    return absl::OkStatus();
  }

  // Reads, checks and writes the blocks in ends_.
  absl::Status Drain() {
    if (ends_.empty()) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(may_go_on_());
    const uint64_t begin = done_;
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view bytes,
        ReadExactly(from_, begin, ends_.back() - begin, buffer_));
    for (const uint64_t end : ends_) {
      if (!BlockChecksumHolds(from_.table.id, done_,
                              bytes.substr(done_ - begin, end - done_))) {
        return CorruptionError(from_.path, done_, "block checksum mismatch");
      }
      done_ = end;
    }
    ends_.clear();
    return Append(bytes);
  }

  const TableToCopy& from_;
  WritableFile* const copy_;
  const absl::FunctionRef<absl::Status()> may_go_on_;
  uint64_t done_ = from_.table.trimmed_bytes;  // Where the next read begins.
  std::vector<uint64_t> ends_;  // Of the blocks that the next read covers.
  std::string buffer_;
};

absl::Status CopyBlobFile(const TableToCopy& from, WritableFile* copy,
                          absl::FunctionRef<absl::Status()> may_go_on) {
  uint64_t next_step = 0;
  return CheckBlobFile(BlobSourceOf(from), copy,
                       [&](const BlobReference& record, std::string_view) {
                         if (record.offset < next_step) return absl::OkStatus();
                         next_step = record.offset + kCopyStepBytes;
                         return may_go_on();
                       });
}

}  // namespace

absl::Status CopyChecked(const TableToCopy& from, WritableFile* copy,
                         absl::FunctionRef<absl::Status()> may_go_on) {
  LISSOM_RETURN_IF_ERROR(from.table.is_blob
                             ? CopyBlobFile(from, copy, may_go_on)
                             : CheckedCopier(from, copy, may_go_on).Run());
  if (copy == nullptr) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(copy->Sync(kCheckpointIo));
  return copy->Close();
}

absl::Status CopyUnchecked(const RandomAccessFile& file,
                           const std::string& from, uint64_t size,
                           FileSystem& files, const std::string& to,
                           absl::FunctionRef<absl::Status()> may_go_on) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> copy,
                          files.Create(to, kCheckpointIo));
  std::string buffer(std::min(size, kCopyStepBytes), '\0');
  while (copy->size() < size) {
    LISSOM_RETURN_IF_ERROR(may_go_on());
    const uint64_t at = copy->size();
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view bytes,
        file.Read(at, std::min<uint64_t>(size - at, buffer.size()),
                  buffer.data(), kCheckpointIo));
    if (bytes.empty()) return CorruptionError(from, at, "file is truncated");
    LISSOM_RETURN_IF_ERROR(copy->Append({&bytes, 1}, kCheckpointIo));
  }
  LISSOM_RETURN_IF_ERROR(copy->Sync(kCheckpointIo));
  return copy->Close();
}

absl::Status CheckIdentity(FileSystem& files, const std::string& path,
                           const DataFile& data) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(path, kCheckpointIo));
  const TableToCopy found = {.file = *file, .path = path, .table = data};
  return data.is_blob ? CheckBlobIdentity(BlobSourceOf(found))
                      : LayoutOf(found).status();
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
