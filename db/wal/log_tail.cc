#include "db/wal/log_tail.h"

#include <algorithm>
#include <cstring>
#include <optional>

#include "db/wal/log_reader.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/file_id.h"
#include "util/status_macros.h"

namespace lissom {

absl::StatusOr<std::unique_ptr<LogTail>> LogTail::Open(FileSystem& file_system,
                                                       const std::string& path,
                                                       LogKind kind,
                                                       uint64_t number) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                          file_system.OpenForRead(path, LogIoContext(kind)));
  std::unique_ptr<LogTail> tail(
      new LogTail(file_system, path, std::move(file)));
  tail->header_.kind = kind;
  LISSOM_RETURN_IF_ERROR(tail->Extend());
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          tail->Read(kMaxLogHeaderBytes));
  LISSOM_ASSIGN_OR_RETURN(const DecodedLogHeader decoded,
                          DecodeLogHeader(bytes, path, kind, number));
  tail->header_ = decoded.header;
  tail->tag_word_ = LogTagWord(decoded.header.id);
  tail->offset_ = decoded.length;
  return tail;
}

bool LogTail::MoveTo(uint64_t offset) {
  if (offset > size_) return false;
  offset_ = offset;
  return true;
}

absl::Status LogTail::Extend() {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file_->Size());
  size_ = std::max(size, offset_);
  return absl::OkStatus();
}

// Returns the `bytes` at the position, or fewer if the file ends. The writer
// may have cut off reserved space since the size was taken.
absl::StatusOr<std::string_view> LogTail::Read(uint64_t bytes) {
  constexpr size_t kMaxWindowBytes = size_t{256} << 10;
  bytes = std::min(bytes, size_ - offset_);
  if (offset_ >= window_offset_ &&
      offset_ - window_offset_ + bytes <= window_.size()) {
    return window_.substr(offset_ - window_offset_, bytes);
  }
  const size_t wanted = std::max<uint64_t>(
      bytes, std::min<uint64_t>(next_window_bytes_, size_ - offset_));
  next_window_bytes_ = std::min(2 * next_window_bytes_, kMaxWindowBytes);
  window_ = {};
  if (buffer_.size() < wanted || buffer_.size() > kMaxWindowBytes) {
    std::string().swap(buffer_);
    buffer_.resize(wanted);
  }
  LISSOM_ASSIGN_OR_RETURN(
      const std::string_view got,
      file_->Read(offset_, wanted, buffer_.data(), LogIoContext(header_.kind)));
  if (got.size() < bytes) {
    LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file_->Size());
    if (size >= offset_ + bytes) {
      return CorruptionError(path_, offset_ + got.size(), "a read was short");
    }
  }
  if (!got.empty() && got.data() != buffer_.data()) {
    std::memmove(buffer_.data(), got.data(), got.size());
  }
  window_ = {buffer_.data(), got.size()};
  window_offset_ = offset_;
  return window_.substr(0, bytes);
}

absl::StatusOr<bool> LogTail::TryRecord(LogRecord* record) {
  LISSOM_ASSIGN_OR_RETURN(const std::string_view head,
                          Read(kLogRecordHeaderBytes));
  has_rest_ = head.find_first_not_of('\0') != std::string_view::npos;
  if (head.size() < kLogRecordHeaderBytes ||
      DecodeFixed32(head.data() + kLogTagOffset) != tag_word_) {
    return false;
  }
  const uint64_t size = kLogRecordHeaderBytes + DecodeFixed32(head.data() + 4);
  if (size > size_ - offset_) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes, Read(size));
  if (bytes.size() < size || static_cast<uint32_t>(FileChecksum(
                                 header_.id, offset_, bytes.substr(4))) !=
                                 DecodeFixed32(bytes.data())) {
    return false;
  }
  LogBody body;
  LISSOM_RETURN_IF_ERROR(LogBodyError(
      ParseLogBody(bytes.substr(kLogRecordHeaderBytes), header_, &body), path_,
      offset_));
  *record = body.record;
  record_bytes_ = size;
  record_keyless_ = body.keyless;
  has_rest_ = false;
  return true;
}

absl::StatusOr<bool> LogTail::Peek(LogRecord* record) {
  // A valid record never changes. Other bytes in the window may be out of date,
  // so they are read once more.
  for (bool is_fresh = window_.empty();; is_fresh = true) {
    absl::StatusOr<bool> found = TryRecord(record);
    if (!found.ok() || *found) return found;
    window_ = {};
    next_window_bytes_ = kMinWindowBytes;
    if (is_fresh) return false;
  }
}

absl::StatusOr<bool> LogTail::IsCompleteNow() {
  LISSOM_RETURN_IF_ERROR(Extend());
  LogRecord record;
  return Peek(&record);
}

absl::Status LogTail::CheckRest(Proof proof) {
  if (!has_rest_) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const bool complete, IsCompleteNow());
  if (complete) return absl::OkStatus();
  absl::Status status = SearchRest(proof);
  if (status.ok()) return status;
  // The writer may have finished this record and later ones during the search.
  LISSOM_ASSIGN_OR_RETURN(const bool finished, IsCompleteNow());
  return finished ? absl::OkStatus() : status;
}

absl::Status LogTail::SearchRest(Proof proof) const {
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<LogReader> reader,
      LogReader::Open(file_system_, path_, header_.kind, header_.number));
  reader->SkipTo(offset_);
  LogRecord record;
  LISSOM_ASSIGN_OR_RETURN(const bool more, reader->Next(&record));
  if (more) return absl::OkStatus();
  uint64_t largest_ordinal = 0;
  bool any_record = false;
  LISSOM_ASSIGN_OR_RETURN(const std::optional<SyncMark> mark,
                          reader->ScanForMark(&largest_ordinal, &any_record));
  if (proof == Proof::kLaterRecord ? any_record
                                   : mark > SyncMark{header_.number, offset_}) {
    return CorruptionError(path_, offset_,
                           "a record is corrupt, and there are later ones");
  }
  if (proof == Proof::kLaterRecord) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const bool may_be_torn, reader->MayBeTorn());
  return may_be_torn ? absl::OkStatus()
                     : CorruptionError(path_, offset_, "a record is corrupt");
}

}  // namespace lissom
