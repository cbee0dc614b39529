#include "db/data_files/blob_writer.h"

#include <algorithm>
#include <span>
#include <utility>

#include "db/data_files/blob_format.h"
#include "table/block/block_dictionary.h"
#include "table/format/format.h"
#include "util/coding.h"
#include "util/memory/compression.h"
#include "util/status_macros.h"

namespace lissom {

BlobWriter::BlobWriter(std::unique_ptr<WritableFile> file, uint64_t number,
                       const FileId& id, const Compression& compression,
                       const IoContext& io, BlobKind kind)
    : file_(std::move(file)),
      compression_(compression),
      io_(io),
      info_{
          .number = number, .size = kBlobHeaderBytes, .id = id, .kind = kind} {
  AppendBlobHeader(id, &out_);
}

std::string_view BlobWriter::Shrink(std::string_view value, PageBuffer* large) {
  constexpr uint32_t kMaxPause = 31;
  if (!compression_.enabled() || untried_++ < pause_) return value;
  untried_ = 0;
  const int level = compression_.level();
  std::string_view stored = value;
  if (value.size() < kWriteBytes) {
    if (Compress(level, value, &compressed_)) stored = compressed_;
  } else if (Compress(level, std::span(&value, 1),
                      value.size() - value.size() / 8, large)) {
    stored = {large->data(), large->size()};
  }
  const bool shrinks = IsWorthStoring(value.size(), stored.size());
  pause_ = shrinks ? 0 : std::min(pause_ + 1, kMaxPause);
  return shrinks && value.size() <= MaxRawSize(stored.size()) ? stored : value;
}

absl::StatusOr<BlobReference> BlobWriter::Add(std::string_view value) {
  PageBuffer large;
  return AddStored(Shrink(value, &large), static_cast<uint32_t>(value.size()));
}

absl::StatusOr<BlobReference> BlobWriter::AddStored(std::string_view stored,
                                                    uint32_t size) {
  const BlobReference reference = {
      .file = info_.number,
      .offset = info_.size,
      .stored_size = static_cast<uint32_t>(stored.size()),
      .size = size};
  info_.size += reference.record_bytes();
  const size_t start = out_.size();
  AppendFixed32(&out_, reference.stored_size);
  AppendFixed32(&out_, size);
  if (start + reference.record_bytes() < kWriteBytes) {
    out_.append(stored);
    AppendFixed64(&out_, FileChecksum(info_.id, reference.offset,
                                      std::string_view(out_).substr(start)));
    return reference;
  }
  // The value that fills the buffer is not copied into it. It may be large.
  const std::string_view record[] = {std::string_view(out_).substr(start),
                                     stored};
  char checksum[sizeof(uint64_t)];
  EncodeFixed64(checksum, FileChecksum(info_.id, reference.offset, record));
  const std::string_view pieces[] = {out_, stored, {checksum, sizeof checksum}};
  LISSOM_RETURN_IF_ERROR(file_->Append(pieces, io_));
  out_.clear();
  return reference;
}

absl::Status BlobWriter::Finish() {
  const std::string_view pieces[] = {out_};
  if (!out_.empty()) LISSOM_RETURN_IF_ERROR(file_->Append(pieces, io_));
  LISSOM_RETURN_IF_ERROR(file_->Sync(io_));
  return file_->Close();
}

}  // namespace lissom
