#include "db/wal/log_writer.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "db/wal/retrying_file.h"
#include "lissom/status.h"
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

struct LogWriter::Rep {
  // A payload that was not copied. In the file it follows the first `position`
  // bytes of `buffer`.
  struct Borrowed {
    size_t position;
    std::string_view payload;
  };

  const LogHeader header;
  const uint32_t tag_word;
  const IoContext context;
  std::unique_ptr<WritableFile> file;
  WritableFile* direct = file.get();  // See RetryingFile.

  absl::Status status;  // The first error; every later call returns it.
  uint64_t size = 0;
  uint64_t synced_size = 0;
  uint64_t chain = 0;  // Of the written and the collected records.
  uint64_t written_chain = 0;

  // The size of the file with the reserved space. Appends beyond it make the
  // file longer.
  uint64_t allocated = 0;
  uint64_t expected_size = 0;  // 0: no space is reserved.
  bool has_reserved = false;   // Or has tried to.
  uint64_t write_back_bytes = 0;
  uint64_t next_write_back = UINT64_MAX;  // The size at which it is due.

  // The collected records. The buffer and the vectors keep their capacity.
  std::unique_ptr<char[]> buffer;
  size_t capacity = 0;
  size_t buffered = 0;
  std::vector<Borrowed> borrowed;
  uint64_t borrowed_bytes = 0;
  std::vector<std::string_view> pieces;

  SyncMark last_mark;
  uint64_t last_mark_offset = 0;

  // The last run of sequences that NoteKeyless got. The end is not in it.
  SequenceNumber keyless_begin = 0;
  SequenceNumber keyless_end = 0;

  Rep(const LogHeader& h, std::unique_ptr<WritableFile> f)
      : header(h),
        tag_word(LogTagWord(h.id)),
        context(LogIoContext(h.kind)),
        file(std::move(f)) {
    if (h.kind != LogKind::kWal) return;
    if (auto* const layer = dynamic_cast<RetryingFile*>(direct))
      direct = layer->ForFirstAttempt();
  }

  uint64_t end_of_collected() const { return size + buffered + borrowed_bytes; }
  bool HasRoomFor(size_t copied) const {
    return kMaxRecordHead + copied <= capacity - buffered;
  }
  // Must the next record have the mark?
  bool IsDue(const SyncMark& mark) const {
    return mark != last_mark ||
           end_of_collected() - last_mark_offset >= kMarkDistance;
  }
  // Completes the record at `head` up to its payload, and returns where that
  // begins. The other fields end at `to`. The checksum comes later.
  char* EncodeHead(char* head, char* to, uint64_t ordinal,
                   uint64_t payload_bytes) const {
    const uint64_t above_base = ordinal - header.base_sequence;
    *to++ = static_cast<char>(kLogFieldPayload);
    to = EncodeVarint64(to, QuickVarintLength(above_base) + payload_bytes);
    to = EncodeVarint64(to, above_base);
    const auto fields = static_cast<size_t>(to - head) - kLogRecordHeaderBytes;
    EncodeFixed32(head + 4, static_cast<uint32_t>(fields + payload_bytes));
    EncodeFixed32(head + kLogTagOffset, tag_word);
    return to;
  }
  // The checksum covers everything that follows it.
  void SetChecksum(char* head, uint64_t checksum) {
    EncodeFixed32(head, static_cast<uint32_t>(checksum));
    chain = ExtendLogChain(chain, checksum);
  }

  absl::Status WriteHeader();
  // Add itself collects the usual record, which is small and has only a
  // payload. This function collects all others.
  void CollectAny(const LogRecord& record, const SyncMark& mark);
  void AllocateFor(uint64_t end);
  void GrowBuffer(size_t more);
  char* EncodeMark(char* to, const SyncMark& mark, uint64_t offset);
  char* EncodeSkipped(char* to, const LogRecord& record) const;
  // Collects a payload without copying it: `a` and `b`, which may be empty,
  // follow `own`, the end of the buffer. Returns the checksum of all three.
  uint64_t Borrow(std::string_view own, std::string_view a, std::string_view b,
                  uint64_t offset);
  absl::Status AppendPieces();
  bool Repeat(const absl::Status& failure);
  absl::Status CloseFile();
};

absl::Status LogWriter::Rep::WriteHeader() {
  const EncodedLogHeader encoded = EncodeLogHeader(header);
  const std::string_view piece(encoded.bytes.data(), encoded.bytes.size());
  if (expected_size > 0) AllocateFor(piece.size());
  LISSOM_RETURN_IF_ERROR(file->Append({&piece, 1}, context));
  size = piece.size();
  chain = written_chain = encoded.checksum;
  return absl::OkStatus();
}

// Reserves disk space for the bytes up to `end` and for later ones.
[[gnu::noinline]] void LogWriter::Rep::AllocateFor(uint64_t end) {
  has_reserved = true;
  uint64_t target =
      end + std::clamp(end, kMinAllocationStep,
                       std::max(expected_size / 4, kMinAllocationStep));
  if (end < expected_size) target = std::min(target, expected_size);
  // This may fail: if the disk is full, the append itself returns the error.
  // A failed step is not repeated before the next step, so it does not cost a
  // call for each write.
  file->Allocate(target, context).IgnoreError();
  allocated = target;
}

void LogWriter::Rep::GrowBuffer(size_t more) {
  const size_t wanted = std::max(buffered + more, 2 * capacity);
  auto larger = std::make_unique_for_overwrite<char[]>(wanted);
  std::copy_n(buffer.get(), buffered, larger.get());
  buffer = std::move(larger);
  capacity = wanted;
}

char* LogWriter::Rep::EncodeMark(char* to, const SyncMark& mark,
                                 uint64_t offset) {
  // {0, 0} means that nothing is known to be durable. It is not written.
  if (mark == SyncMark{}) return to;
  last_mark = mark;
  last_mark_offset = offset;
  const uint64_t numbers_back = header.number - mark.log_number;
  *to++ = static_cast<char>(kLogFieldMark);
  *to++ =
      static_cast<char>(VarintLength(numbers_back) + VarintLength(mark.offset));
  return EncodeVarint64(EncodeVarint64(to, numbers_back), mark.offset);
}

char* LogWriter::Rep::EncodeSkipped(char* to, const LogRecord& record) const {
  if (record.skipped == 0) return to;
  to = EncodeCount(to, kLogFieldSkipped, record.skipped);
  if (record.ordinal != keyless_end || keyless_begin == keyless_end) return to;
  return EncodeCount(to, kLogFieldKeyless,
                     std::min(record.skipped, keyless_end - keyless_begin));
}

// Appends the buffer with the borrowed payloads in their places.
[[gnu::noinline]] absl::Status LogWriter::Rep::AppendPieces() {
  const std::string_view own(buffer.get(), buffered);
  pieces.clear();
  size_t from = 0;
  for (const Borrowed& b : borrowed) {
    pieces.push_back(own.substr(from, b.position - from));
    pieces.push_back(b.payload);
    from = b.position;
  }
  if (from < own.size()) pieces.push_back(own.substr(from));
  LISSOM_RETURN_IF_ERROR(file->Append(pieces, context));
  borrowed.clear();
  borrowed_bytes = 0;
  return absl::OkStatus();
}

// Returns whether the records are written now. Otherwise it sets `status`.
[[gnu::noinline]] bool LogWriter::Rep::Repeat(const absl::Status& failure) {
  status = failure;
  if (direct != file.get() && borrowed_bytes == 0 &&
      KindOf(failure) == ErrorKind::kNoSpace) {
    status = AppendPieces();
  }
  return status.ok();
}

uint64_t LogWriter::Rep::Borrow(std::string_view own, std::string_view a,
                                std::string_view b, uint64_t offset) {
  for (const std::string_view piece : {a, b}) {
    if (piece.empty()) continue;
    borrowed.push_back({buffered, piece});
    borrowed_bytes += piece.size();
  }
  const std::string_view all[] = {own, a, b};
  return FileChecksum(header.id, offset, std::span(all));
}

[[gnu::noinline]] void LogWriter::Rep::CollectAny(const LogRecord& record,
                                                  const SyncMark& mark) {
  const uint64_t payload_bytes =
      record.payload.size() + record.payload_end.size();
  const size_t copied =
      record.payload.size() <= kMaxCopiedPayload ? record.payload.size() : 0;
  if (!HasRoomFor(copied)) GrowBuffer(kMaxRecordHead + copied);
  const uint64_t offset = end_of_collected();
  char* const head = buffer.get() + buffered;
  char* to = head + kLogRecordHeaderBytes;
  if (IsDue(mark)) to = EncodeMark(to, mark, offset);
  to = EncodeSkipped(to, record);
  to = EncodeHead(head, to, record.ordinal, payload_bytes);
  const size_t head_bytes = static_cast<size_t>(to - head);
  if (payload_bytes > kMaxLogBodyBytes - (head_bytes - kLogRecordHeaderBytes)) {
    status =
        absl::InvalidArgumentError("a log record must be smaller than 4 GiB");
    return;
  }
  buffered += head_bytes + copied;
  record.payload.copy(to, copied);
  const std::string_view own(head + 4, head_bytes - 4 + copied);
  SetChecksum(head, copied == payload_bytes
                        ? FileChecksum(header.id, offset, own)
                        : Borrow(own, record.payload.substr(copied),
                                 record.payload_end, offset));
}

absl::Status LogWriter::Rep::CloseFile() {
  if (has_reserved) LISSOM_RETURN_IF_ERROR(file->TrimToSize(context));
  if (has_reserved || synced_size != size) {
    LISSOM_RETURN_IF_ERROR(file->Sync(context));
  }
  if (synced_size != size) synced_size = size;  // Others may be reading it.
  LISSOM_RETURN_IF_ERROR(file->Close());
  file.reset();
  buffer.reset();
  capacity = 0;
  return absl::OkStatus();
}

LogWriter::LogWriter(std::unique_ptr<Rep> rep) : rep_(std::move(rep)) {}
LogWriter::~LogWriter() = default;

absl::StatusOr<std::unique_ptr<LogWriter>> LogWriter::Create(
    FileSystem& file_system, const std::string& path, const LogHeader& header,
    uint64_t expected_size) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                          file_system.Create(path, LogIoContext(header.kind)));
  auto rep = std::make_unique<Rep>(header, std::move(file));
  rep->expected_size = expected_size;
  if (absl::Status s = rep->WriteHeader(); !s.ok()) {
    rep.reset();  // Closes the file.
    // Ignore an error here: the first one is returned, and recovery deletes a
    // log that the manifest does not know.
    file_system.RemoveFile(path, LogIoContext(header.kind)).IgnoreError();
    return s;
  }
  return std::unique_ptr<LogWriter>(new LogWriter(std::move(rep)));
}

void LogWriter::ExpectSize(uint64_t bytes) { rep_->expected_size = bytes; }

void LogWriter::AllowMapping() { rep_->file->AllowMapping(); }

void LogWriter::WriteBackEvery(uint64_t bytes) {
  rep_->write_back_bytes = bytes;
  rep_->next_write_back = bytes == 0 ? UINT64_MAX : bytes;
}

void LogWriter::NoteKeyless(SequenceNumber sequence) {
  if (sequence != rep_->keyless_end) rep_->keyless_begin = sequence;
  rep_->keyless_end = sequence + 1;
}

void LogWriter::Add(const LogRecord& record, const SyncMark& mark) {
  Rep& rep = *rep_;
  if (!rep.status.ok()) return;
  const size_t bytes = record.payload.size();
  if (bytes == 0 || bytes > kMaxCopiedPayload || !record.payload_end.empty() ||
      record.skipped != 0 || !rep.HasRoomFor(bytes) || rep.IsDue(mark))
      [[unlikely]] {
    return rep.CollectAny(record, mark);
  }
  char* const head = rep.buffer.get() + rep.buffered;
  const uint64_t offset = rep.end_of_collected();
  char* const to =
      rep.EncodeHead(head, head + kLogRecordHeaderBytes, record.ordinal, bytes);
  const size_t size = static_cast<size_t>(to - head) + bytes;
  rep.buffered += size;
  std::memcpy(to, record.payload.data(), bytes);
  rep.SetChecksum(head, FileChecksum(rep.header.id, offset,
                                     std::string_view(head + 4, size - 4)));
}

absl::Status LogWriter::Write() {
  Rep& rep = *rep_;
  if (!rep.status.ok()) return rep.status;
  const uint64_t end = rep.end_of_collected();
  if (end == rep.size) return absl::OkStatus();
  if (end > rep.allocated && rep.expected_size > 0) rep.AllocateFor(end);
  const std::string_view own(rep.buffer.get(), rep.buffered);
  absl::Status status = rep.borrowed_bytes == 0
                            ? rep.direct->Append({&own, 1}, rep.context)
                            : rep.AppendPieces();
  if (!status.ok() && !rep.Repeat(status)) [[unlikely]] {
    return rep.status;
  }
  rep.size = end;
  rep.written_chain = rep.chain;
  rep.buffered = 0;
  if (end >= rep.next_write_back) [[unlikely]] {
    rep.file->StartWriteBack();
    rep.next_write_back = end + rep.write_back_bytes;
  }
  return absl::OkStatus();
}

absl::Status LogWriter::Sync() {
  Rep& rep = *rep_;
  if (!rep.status.ok()) return rep.status;
  return rep.status = SyncUpTo(rep.size);
}

absl::Status LogWriter::SyncUpTo(uint64_t size) {
  LISSOM_RETURN_IF_ERROR(rep_->file->Sync(rep_->context));
  rep_->synced_size = size;
  return absl::OkStatus();
}

bool LogWriter::MayAppendDuringSync() const {
  return rep_->file->MayAppendDuringSync();
}

absl::Status LogWriter::Close() {
  Rep& rep = *rep_;
  if (!rep.status.ok()) return rep.status;
  LISSOM_DCHECK(rep.end_of_collected() == rep.size);
  absl::Status result = rep.CloseFile();
  rep.status = result.ok()
                   ? absl::FailedPreconditionError("the log has been closed")
                   : result;
  return result;
}

bool LogWriter::closed() const { return rep_->file == nullptr; }
uint64_t LogWriter::size() const { return rep_->size; }
uint64_t LogWriter::collected_size() const { return rep_->end_of_collected(); }
uint64_t LogWriter::synced_size() const { return rep_->synced_size; }
uint64_t LogWriter::chain_hash() const { return rep_->written_chain; }
const LogHeader& LogWriter::header() const { return rep_->header; }

}  // namespace lissom
