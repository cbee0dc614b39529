#include "db/wal/log_writer.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "lissom/status.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/error.h"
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
// The maximum size of a record header, a mark field, a skipped field and the
// beginning of a payload field, together.
constexpr size_t kMaxRecordHead =
    kLogRecordHeaderBytes + (2 + 2 * kMaxVarint64Bytes) +
    (2 + kMaxVarint64Bytes) + (1 + 2 * kMaxVarint64Bytes);

char* EncodeSkipped(char* to, uint64_t skipped) {
  if (skipped == 0) return to;
  *to++ = static_cast<char>(kLogFieldSkipped);
  *to++ = static_cast<char>(VarintLength(skipped));
  return EncodeVarint64(to, skipped);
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

  absl::Status status;  // The first error; every later call returns it.
  uint64_t size = 0;
  uint64_t synced_size = 0;
  uint64_t chain = 0;  // Of the written and the collected records.
  uint64_t written_chain = 0;

  // The size of the file with the reserved space. Appends beyond it make the
  // file longer.
  uint64_t allocated = 0;
  uint64_t expected_size = 0;  // 0: no space is reserved.
  FreeSpace free_space;

  // The collected records. The buffer and the vectors keep their capacity.
  std::string buffer;
  std::vector<Borrowed> borrowed;
  uint64_t borrowed_bytes = 0;
  std::vector<std::string_view> pieces;

  SyncMark last_mark;
  uint64_t last_mark_offset = 0;

  Rep(const LogHeader& h, std::unique_ptr<WritableFile> f)
      : header(h),
        tag_word(LogTagWord(h.id)),
        context(LogIoContext(h.kind)),
        file(std::move(f)) {}

  uint64_t end_of_collected() const {
    return size + buffer.size() + borrowed_bytes;
  }

  absl::Status WriteHeader();
  void AllocateFor(uint64_t end);
  char* EncodeMark(char* to, const SyncMark& mark, uint64_t offset);
  // Collects a payload without copying it: `a` and `b`, which may be empty,
  // follow `own`, the end of the buffer. Returns the checksum of all three.
  uint64_t Borrow(std::string_view own, std::string_view a, std::string_view b,
                  uint64_t offset);
  void FillPieces();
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
void LogWriter::Rep::AllocateFor(uint64_t end) {
  uint64_t target =
      end + std::clamp(end, kMinAllocationStep,
                       std::max(expected_size / 4, kMinAllocationStep));
  if (end < expected_size) target = std::min(target, expected_size);
  // This may fail: if the disk is full, the append itself returns the error.
  // Without `free_space` a failed step is not repeated before the next step, so
  // it does not cost a call for each write.
  absl::Status status = file->Allocate(target, context);
  if (absl::IsResourceExhausted(status) && free_space) {
    target = end + kMinAllocationStep;
    const auto take = [&] { return file->Allocate(target, context); };
    status = take();
    if (absl::IsResourceExhausted(status)) {
      status = free_space(target - size, take);
    }
  }
  allocated = absl::IsResourceExhausted(status) && free_space ? end : target;
}

char* LogWriter::Rep::EncodeMark(char* to, const SyncMark& mark,
                                 uint64_t offset) {
  // {0, 0} means that nothing is known to be durable. It is not written.
  if (mark == SyncMark{} ||
      (mark == last_mark && offset - last_mark_offset < kMarkDistance)) {
    return to;
  }
  last_mark = mark;
  last_mark_offset = offset;
  const uint64_t numbers_back = header.number - mark.log_number;
  *to++ = static_cast<char>(kLogFieldMark);
  *to++ =
      static_cast<char>(VarintLength(numbers_back) + VarintLength(mark.offset));
  return EncodeVarint64(EncodeVarint64(to, numbers_back), mark.offset);
}

void LogWriter::Rep::FillPieces() {
  pieces.clear();
  size_t from = 0;
  for (const Borrowed& b : borrowed) {
    pieces.push_back(std::string_view(buffer).substr(from, b.position - from));
    pieces.push_back(b.payload);
    from = b.position;
  }
  if (from < buffer.size()) {
    pieces.push_back(std::string_view(buffer).substr(from));
  }
}

uint64_t LogWriter::Rep::Borrow(std::string_view own, std::string_view a,
                                std::string_view b, uint64_t offset) {
  for (const std::string_view piece : {a, b}) {
    if (piece.empty()) continue;
    borrowed.push_back({buffer.size(), piece});
    borrowed_bytes += piece.size();
  }
  const std::string_view all[] = {own, a, b};
  return FileChecksum(header.id, offset, std::span(all));
}

absl::Status LogWriter::Rep::CloseFile() {
  if (expected_size > 0) {
    LISSOM_RETURN_IF_ERROR(file->TrimToSize(context));
  }
  LISSOM_RETURN_IF_ERROR(file->Sync(context));
  if (synced_size != size) synced_size = size;  // Others may be reading it.
  LISSOM_RETURN_IF_ERROR(file->Close());
  file.reset();
  std::string().swap(buffer);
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

void LogWriter::AllowMapping() { rep_->file->AllowMapping(); }

void LogWriter::OnFullDisk(FreeSpace free_space) {
  rep_->free_space = std::move(free_space);
  // Create may have failed to reserve space. Try again at the next write.
  rep_->allocated = rep_->size;
}

void LogWriter::Add(const LogRecord& record, const SyncMark& mark) {
  Rep& rep = *rep_;
  if (!rep.status.ok()) return;
  const uint64_t offset = rep.end_of_collected();
  const uint64_t above_base = record.ordinal - rep.header.base_sequence;
  const uint64_t payload_bytes =
      record.payload.size() + record.payload_end.size();
  const uint64_t field_bytes = VarintLength(above_base) + payload_bytes;

  char head[kMaxRecordHead];
  char* to = head + kLogRecordHeaderBytes;
  to = EncodeSkipped(rep.EncodeMark(to, mark, offset), record.skipped);
  *to++ = static_cast<char>(kLogFieldPayload);
  to = EncodeVarint64(EncodeVarint64(to, field_bytes), above_base);
  const size_t head_bytes = static_cast<size_t>(to - head);
  const uint64_t body_bytes =
      head_bytes - kLogRecordHeaderBytes + payload_bytes;
  if (payload_bytes > kMaxLogBodyBytes || body_bytes > kMaxLogBodyBytes) {
    rep.status =
        absl::InvalidArgumentError("a log record holds less than four GiB");
    return;
  }
  EncodeFixed32(head + 4, static_cast<uint32_t>(body_bytes));
  EncodeFixed32(head + kLogTagOffset, rep.tag_word);

  const bool copy = record.payload.size() <= kMaxCopiedPayload;
  const size_t start = rep.buffer.size();
  rep.buffer.append(head, head_bytes);
  if (copy) rep.buffer.append(record.payload);
  // The checksum covers everything that follows it.
  const auto own = std::string_view(rep.buffer).substr(start + 4);
  const uint64_t checksum =
      copy && record.payload_end.empty()
          ? FileChecksum(rep.header.id, offset, own)
          : rep.Borrow(own, copy ? std::string_view() : record.payload,
                       record.payload_end, offset);
  EncodeFixed32(rep.buffer.data() + start, static_cast<uint32_t>(checksum));
  rep.chain = ExtendLogChain(rep.chain, checksum);
}

absl::Status LogWriter::Write() {
  Rep& rep = *rep_;
  if (!rep.status.ok()) return rep.status;
  const uint64_t end = rep.end_of_collected();
  if (end == rep.size) return absl::OkStatus();
  if (rep.expected_size > 0 && end > rep.allocated) rep.AllocateFor(end);
  rep.FillPieces();
  rep.status = rep.file->Append(rep.pieces, rep.context);
  if (!rep.status.ok()) return rep.status;
  rep.size = end;
  rep.written_chain = rep.chain;
  rep.buffer.clear();
  rep.borrowed.clear();
  rep.borrowed_bytes = 0;
  return absl::OkStatus();
}

absl::Status LogWriter::Sync() {
  Rep& rep = *rep_;
  if (!rep.status.ok()) return rep.status;
  rep.status = rep.file->Sync(rep.context);
  if (rep.status.ok()) rep.synced_size = rep.size;
  return rep.status;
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
uint64_t LogWriter::synced_size() const { return rep_->synced_size; }
uint64_t LogWriter::chain_hash() const { return rep_->written_chain; }
const LogHeader& LogWriter::header() const { return rep_->header; }

}  // namespace lissom
