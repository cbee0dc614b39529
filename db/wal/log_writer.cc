#include "db/wal/log_writer.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <span>
#include <string_view>
#include <utility>

#include "util/check.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Larger payloads are not copied into the buffer. A copy would cost more than
// one more piece in the append.
constexpr size_t kMaxCopiedPayload = size_t{64} << 10;
// If the mark has not changed, it is written again only after this many bytes.
// Recovery does not need more marks: the distance limits how many synced bytes
// could be lost unnoticed.
constexpr uint64_t kMarkDistance = uint64_t{32} << 10;
// Disk space is reserved in steps. A step is as long as the log, but at least
// this long, and at most a quarter of the expected length. So a small database
// uses little disk space, and a long log has few steps. After each step the
// next sync must write a new length.
constexpr uint64_t kMinAllocationStep = uint64_t{16} << 10;
// The maximum size of a record header, a mark field, two counts and the
// beginning of a payload field, together.
constexpr size_t kMaxRecordHead =
    kLogRecordHeaderBytes + (2 + 2 * kMaxVarint64Bytes) +
    2 * (2 + kMaxVarint64Bytes) + (1 + 2 * kMaxVarint64Bytes);

char* EncodeCount(char* to, LogField field, uint64_t count) {
  *to++ = static_cast<char>(field);
  *to++ = static_cast<char>(VarintLength(count));
  return EncodeVarint64(to, count);
}

// The same as VarintLength, without a loop: 37 / 256 is a little above 1 / 7.
size_t QuickVarintLength(uint64_t value) {
  return (static_cast<size_t>(std::bit_width(value | 1)) + 6) * 37 / 256;
}

}  // namespace

LogWriter::LogWriter(const LogHeader& header,
                     std::unique_ptr<WritableFile> file)
    : header_(header), file_(std::move(file)) {}

inline bool LogWriter::HasRoomFor(size_t copied) const {
  return kMaxRecordHead + copied <= capacity_ - buffered_;
}

// Must the next record have the mark?
inline bool LogWriter::IsDue(const SyncMark& mark) const {
  return mark != last_mark_ ||
         collected_size() - last_mark_offset_ >= kMarkDistance;
}

// Completes the record at `head` up to its payload, and returns where that
// begins. The other fields end at `to`. The checksum comes later.
inline char* LogWriter::EncodeHead(char* head, char* to, uint64_t ordinal,
                                   uint64_t payload_bytes) const {
  const uint64_t above_base = ordinal - header_.base_sequence;
  *to++ = static_cast<char>(kLogFieldPayload);
  to = EncodeVarint64(to, QuickVarintLength(above_base) + payload_bytes);
  to = EncodeVarint64(to, above_base);
  const auto fields = static_cast<size_t>(to - head) - kLogRecordHeaderBytes;
  EncodeFixed32(head + 4, static_cast<uint32_t>(fields + payload_bytes));
  EncodeFixed32(head + kLogTagOffset, tag_word_);
  return to;
}

// The checksum covers everything that follows it.
inline void LogWriter::SetChecksum(char* head, uint64_t checksum) {
  EncodeFixed32(head, static_cast<uint32_t>(checksum));
  chain_ = ExtendLogChain(chain_, checksum);
}

absl::Status LogWriter::WriteHeader() {
  const EncodedLogHeader encoded = EncodeLogHeader(header_);
  const std::string_view piece(encoded.bytes.data(), encoded.bytes.size());
  if (expected_size_ > 0) AllocateFor(piece.size());
  LISSOM_RETURN_IF_ERROR(file_->Append({&piece, 1}, context_));
  size_ = piece.size();
  chain_ = written_chain_ = encoded.checksum;
  return absl::OkStatus();
}

// Reserves disk space for the bytes up to `end` and for later ones.
[[gnu::noinline]] void LogWriter::AllocateFor(uint64_t end) {
  if (is_exact_ != nullptr && is_exact_()) return;
  has_reserved_ = true;
  uint64_t target =
      end + std::clamp(end, kMinAllocationStep,
                       std::max(expected_size_ / 4, kMinAllocationStep));
  if (end < expected_size_) target = std::min(target, expected_size_);
  // This may fail: if the disk is full, the append itself returns the error.
  // A failed step is not repeated before the next step, so it does not cost a
  // call for each write.
  file_->Allocate(target, context_).IgnoreError();
  allocated_ = target;
}

void LogWriter::GrowBuffer(size_t more) {
  const size_t wanted = std::max(buffered_ + more, 2 * capacity_);
  auto larger = std::make_unique_for_overwrite<char[]>(wanted);
  std::copy_n(buffer_.get(), buffered_, larger.get());
  buffer_ = std::move(larger);
  capacity_ = wanted;
}

char* LogWriter::EncodeMark(char* to, const SyncMark& mark, uint64_t offset) {
  // {0, 0} means that nothing is known to be durable. It is not written.
  if (mark == SyncMark{}) return to;
  last_mark_ = mark;
  last_mark_offset_ = offset;
  const uint64_t numbers_back = header_.number - mark.log_number;
  *to++ = static_cast<char>(kLogFieldMark);
  *to++ =
      static_cast<char>(VarintLength(numbers_back) + VarintLength(mark.offset));
  return EncodeVarint64(EncodeVarint64(to, numbers_back), mark.offset);
}

char* LogWriter::EncodeSkipped(char* to, const LogRecord& record) const {
  if (record.skipped == 0) return to;
  to = EncodeCount(to, kLogFieldSkipped, record.skipped);
  if (record.ordinal != keyless_end_ || keyless_begin_ == keyless_end_)
    return to;
  return EncodeCount(to, kLogFieldKeyless,
                     std::min(record.skipped, keyless_end_ - keyless_begin_));
}

// Appends the buffer with the borrowed payloads in their places.
[[gnu::noinline]] absl::Status LogWriter::AppendPieces() {
  const std::string_view own(buffer_.get(), buffered_);
  pieces_.clear();
  size_t from = 0;
  for (const Borrowed& b : borrowed_) {
    pieces_.push_back(own.substr(from, b.position - from));
    pieces_.push_back(b.payload);
    from = b.position;
  }
  if (from < own.size()) pieces_.push_back(own.substr(from));
  LISSOM_RETURN_IF_ERROR(file_->Append(pieces_, context_));
  borrowed_.clear();
  borrowed_bytes_ = 0;
  return absl::OkStatus();
}

uint64_t LogWriter::Borrow(std::string_view own, std::string_view a,
                           std::string_view b, uint64_t offset) {
  for (const std::string_view piece : {a, b}) {
    if (piece.empty()) continue;
    borrowed_.push_back({buffered_, piece});
    borrowed_bytes_ += piece.size();
  }
  const std::string_view all[] = {own, a, b};
  return FileChecksum(header_.id, offset, std::span(all));
}

[[gnu::noinline]] void LogWriter::CollectAny(const LogRecord& record,
                                             const SyncMark& mark) {
  const uint64_t payload_bytes =
      record.payload.size() + record.payload_end.size();
  const size_t copied =
      record.payload.size() <= kMaxCopiedPayload ? record.payload.size() : 0;
  if (!HasRoomFor(copied)) GrowBuffer(kMaxRecordHead + copied);
  const uint64_t offset = collected_size();
  char* const head = buffer_.get() + buffered_;
  char* to = head + kLogRecordHeaderBytes;
  if (IsDue(mark)) to = EncodeMark(to, mark, offset);
  to = EncodeSkipped(to, record);
  to = EncodeHead(head, to, record.ordinal, payload_bytes);
  const size_t head_bytes = static_cast<size_t>(to - head);
  if (payload_bytes > kMaxLogBodyBytes - (head_bytes - kLogRecordHeaderBytes)) {
    status_ =
        absl::InvalidArgumentError("a log record must be smaller than 4 GiB");
    return;
  }
  buffered_ += head_bytes + copied;
  record.payload.copy(to, copied);
  const std::string_view own(head + 4, head_bytes - 4 + copied);
  SetChecksum(head, copied == payload_bytes
                        ? FileChecksum(header_.id, offset, own)
                        : Borrow(own, record.payload.substr(copied),
                                 record.payload_end, offset));
}

absl::Status LogWriter::CloseFile() {
  if (has_reserved_) LISSOM_RETURN_IF_ERROR(file_->TrimToSize(context_));
  if (has_reserved_ || synced_size_ != size_) {
    LISSOM_RETURN_IF_ERROR(file_->Sync(context_));
  }
  if (synced_size_ != size_) synced_size_ = size_;  // Others may be reading it.
  LISSOM_RETURN_IF_ERROR(file_->Close());
  file_.reset();
  buffer_.reset();
  capacity_ = 0;
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<LogWriter>> LogWriter::Create(
    FileSystem& file_system, const std::string& path, const LogHeader& header,
    uint64_t expected_size, IsExact is_exact) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                          file_system.Create(path, LogIoContext(header.kind)));
  std::unique_ptr<LogWriter> log(new LogWriter(header, std::move(file)));
  log->expected_size_ = expected_size;
  log->is_exact_ = std::move(is_exact);
  if (absl::Status s = log->WriteHeader(); !s.ok()) {
    log.reset();  // Closes the file.
    // Ignore an error here: the first one is returned, and recovery deletes a
    // log that the manifest does not know.
    file_system.RemoveFile(path, LogIoContext(header.kind)).IgnoreError();
    return s;
  }
  return log;
}

absl::Status LogWriter::Trim() {
  if (!status_.ok() || allocated_ <= size_) return status_;
  allocated_ = 0;
  return file_->TrimToSize(context_);
}

void LogWriter::WriteBackEvery(uint64_t bytes) {
  write_back_bytes_ = bytes;
  next_write_back_ = bytes == 0 ? UINT64_MAX : bytes;
}

void LogWriter::NoteKeyless(SequenceNumber sequence) {
  if (sequence != keyless_end_) keyless_begin_ = sequence;
  keyless_end_ = sequence + 1;
}

void LogWriter::Add(const LogRecord& record, const SyncMark& mark) {
  if (!status_.ok()) return;
  const size_t bytes = record.payload.size();
  if (bytes == 0 || bytes > kMaxCopiedPayload || !record.payload_end.empty() ||
      record.skipped != 0 || !HasRoomFor(bytes) || IsDue(mark)) [[unlikely]] {
    return CollectAny(record, mark);
  }
  char* const head = buffer_.get() + buffered_;
  const uint64_t offset = collected_size();
  char* const to =
      EncodeHead(head, head + kLogRecordHeaderBytes, record.ordinal, bytes);
  const size_t size = static_cast<size_t>(to - head) + bytes;
  buffered_ += size;
  std::memcpy(to, record.payload.data(), bytes);
  SetChecksum(head, FileChecksum(header_.id, offset,
                                 std::string_view(head + 4, size - 4)));
}

absl::Status LogWriter::Write() {
  if (!status_.ok()) return status_;
  const uint64_t end = collected_size();
  if (end == size_) return absl::OkStatus();
  if (end > allocated_ && expected_size_ > 0) AllocateFor(end);
  const std::string_view own(buffer_.get(), buffered_);
  absl::Status status = borrowed_bytes_ == 0
                            ? file_->Append({&own, 1}, context_)
                            : AppendPieces();
  if (!status.ok()) [[unlikely]] {
    return status_ = std::move(status);
  }
  size_ = end;
  written_chain_ = chain_;
  buffered_ = 0;
  if (end >= next_write_back_) [[unlikely]] {
    file_->StartWriteBack();
    next_write_back_ = end + write_back_bytes_;
  }
  return absl::OkStatus();
}

absl::Status LogWriter::Sync() {
  if (!status_.ok()) return status_;
  return status_ = SyncUpTo(size_);
}

absl::Status LogWriter::SyncUpTo(uint64_t size) {
  LISSOM_RETURN_IF_ERROR(file_->Sync(context_));
  synced_size_ = size;
  return absl::OkStatus();
}

absl::Status LogWriter::Close() {
  if (!status_.ok()) return status_;
  LISSOM_DCHECK(collected_size() == size_);
  absl::Status result = CloseFile();
  status_ = result.ok()
                ? absl::FailedPreconditionError("the log has been closed")
                : result;
  return result;
}

}  // namespace lissom
