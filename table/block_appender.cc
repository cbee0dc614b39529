#include "table/block_appender.h"

#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom {

BlockHandle BlockAppender::Add(std::string_view raw, Codec codec,
                               std::string_view compressed) {
  const std::string_view stored = codec != Codec::kNone ? compressed : raw;
  const BlockHandle handle = {
      .offset = offset(),
      .stored_size = static_cast<uint32_t>(stored.size()),
      .raw_size = static_cast<uint32_t>(raw.size())};
  const size_t start = out_.size();
  out_.append(stored);
  SealBlock(id_, handle.offset, codec, start, &out_);
  return handle;
}

absl::Status BlockAppender::WriteDirectly(const BlockHandle& handle,
                                          Codec codec,
                                          std::span<std::string_view> pieces) {
  LISSOM_RETURN_IF_ERROR(WriteOut());
  std::string trailer(1, static_cast<char>(codec));
  pieces.back() = trailer;
  AppendFixed64(&trailer, FileChecksum(id_, handle.offset, pieces));
  pieces.back() = trailer;
  LISSOM_RETURN_IF_ERROR(file_->Append(pieces, io_));
  written_ += handle.stored_size + kBlockTrailerSize;
  return absl::OkStatus();
}

absl::Status BlockAppender::WriteOut() {
  if (out_.empty()) return absl::OkStatus();
  const std::string_view pieces[] = {out_};
  LISSOM_RETURN_IF_ERROR(file_->Append(pieces, io_));
  written_ += out_.size();
  out_.clear();
  return absl::OkStatus();
}

[[gnu::cold]] absl::Status BlockAppender::Finish(const Footer& footer) {
  footer.AppendTo(offset(), &out_);
  LISSOM_RETURN_IF_ERROR(WriteOut());
  LISSOM_RETURN_IF_ERROR(file_->Sync(io_));
  return file_->Close();
}

}  // namespace lissom
