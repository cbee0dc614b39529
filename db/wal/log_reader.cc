#include "db/wal/log_reader.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// The window starts small, because a reader that follows a writer usually finds
// few new records. It doubles with each read, up to kWindowBytes.
constexpr size_t kMinWindowBytes = size_t{4} << 10;
constexpr size_t kWindowBytes = size_t{256} << 10;
// ScanForMark gives up when the records that it has checked are together this
// many times as long as the file. A normal file has almost no false tag words.
constexpr uint64_t kMaxScanFactor = 16;
// The smallest unit in which a disk loses writes.
constexpr uint64_t kSectorBytes = 512;
// A disk may read a page while it changes, and does so in cache lines. Zeros up
// to the end of a line count as such a hole if there are at least kMinHoleBytes
// of them, or if they begin with a record.
constexpr uint64_t kLineBytes = 64;
constexpr uint64_t kMinHoleBytes = 8;
// MayBeTorn tries all values for at most so many bytes that may be missing from
// a record, if that needs checksums over at most kMaxGuessCost bytes.
constexpr size_t kMaxGuessedBytes = 2;
constexpr uint64_t kMaxGuessCost = uint64_t{256} << 20;

}  // namespace

// Reads ranges of a file. Small ranges come from a window that moves forward.
// Large ones have a buffer of their own.
class LogReader::FileView {
 public:
  FileView(std::unique_ptr<RandomAccessFile> file, std::string path,
           uint64_t size, const IoContext& context)
      : file_(std::move(file)),
        path_(std::move(path)),
        size_(size),
        context_(context) {}

  uint64_t size() const { return size_; }
  const std::string& path() const { return path_; }
  bool has_window() const { return window_size_ > 0; }

  // Takes the present size of the file, but at least `least`.
  absl::Status Extend(uint64_t least) {
    LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file_->Size());
    size_ = std::max(size, least);
    return absl::OkStatus();
  }

  // Makes the next call read the file again.
  void Forget() {
    window_size_ = large_capacity_ = 0;
    next_window_bytes_ = kMinWindowBytes;
    large_.reset();
  }

  // Returns the `n` bytes at `offset`, or fewer if the file ends before. A
  // writer may have cut off preallocated space since the size was taken. The
  // bytes are valid until the next call. Requires: offset <= size().
  absl::StatusOr<std::string_view> GetUpTo(uint64_t offset, uint64_t n) {
    n = std::min(n, size_ - offset);
    if (n == 0) return std::string_view();
    if (InWindow(offset, n)) return FromWindow(offset, n);
    if (n > kWindowBytes) return GetLarge(offset, n);
    window_size_ = 0;  // In case the read fails.
    const size_t want =
        std::clamp<uint64_t>(next_window_bytes_, n, size_ - offset);
    next_window_bytes_ = std::min(2 * next_window_bytes_, kWindowBytes);
    if (window_.size() < want) window_ = std::vector<char>(want);
    LISSOM_ASSIGN_OR_RETURN(window_size_, Read(offset, want, window_.data()));
    window_offset_ = offset;
    return FromWindow(offset, std::min<uint64_t>(n, window_size_));
  }

  // Like GetUpTo, but fewer bytes are an error. Requires: size() covers them.
  absl::StatusOr<std::string_view> Get(uint64_t offset, size_t n) {
    LISSOM_DCHECK(n <= size_ && offset <= size_ - n);
    return RequireAll(GetUpTo(offset, n), offset, n);
  }

  // Like Get, but does not move the window, so views into the window stay
  // valid.
  absl::StatusOr<std::string_view> GetAside(uint64_t offset, size_t n) {
    if (InWindow(offset, n)) return FromWindow(offset, n);
    return RequireAll(GetLarge(offset, n), offset, n);
  }

 private:
  bool InWindow(uint64_t offset, size_t n) const {
    return offset >= window_offset_ &&
           offset - window_offset_ <= window_size_ &&
           n <= window_size_ - (offset - window_offset_);
  }
  std::string_view FromWindow(uint64_t offset, size_t n) const {
    return {window_.data() + (offset - window_offset_), n};
  }

  absl::StatusOr<std::string_view> GetLarge(uint64_t offset, size_t n) {
    if (large_capacity_ < n) {
      large_.reset();
      large_capacity_ = 0;
      // The file has `n` bytes, but there may be less memory. Return an error
      // then, and do not throw.
      large_.reset(new (std::nothrow) char[n]);
      if (large_ == nullptr) {
        return WithDetail(
            absl::ResourceExhaustedError(absl::StrCat(
                path_, ": out of memory for a record of ", n, " bytes")),
            {.kind = ErrorKind::kNoResources, .file = path_, .offset = offset});
      }
      large_capacity_ = n;
    }
    size_t have = 0;  // Bytes that are already in the window.
    if (offset >= window_offset_ && offset - window_offset_ < window_size_) {
      have = std::min(
          n, window_size_ - static_cast<size_t>(offset - window_offset_));
      std::memcpy(large_.get(), FromWindow(offset, have).data(), have);
    }
    LISSOM_ASSIGN_OR_RETURN(const size_t got,
                            Read(offset + have, n - have, large_.get() + have));
    return std::string_view(large_.get(), have + got);
  }

  // Returns how many bytes it has read. They are fewer than `n` only if the
  // file has become shorter.
  absl::StatusOr<size_t> Read(uint64_t offset, size_t n, char* to) {
    LISSOM_ASSIGN_OR_RETURN(const std::string_view got,
                            file_->Read(offset, n, to, context_));
    if (got.size() != n) {
      LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file_->Size());
      if (size >= offset + n) {
        return CorruptionError(path_, offset + got.size(), "a read was short");
      }
    }
    if (!got.empty() && got.data() != to) {
      std::memmove(to, got.data(), got.size());
    }
    return got.size();
  }

  absl::StatusOr<std::string_view> RequireAll(
      absl::StatusOr<std::string_view> got, uint64_t offset, size_t n) const {
    if (!got.ok() || got->size() == n) return got;
    return CorruptionError(path_, offset + got->size(),
                           "the file shrank while it was read");
  }

  std::unique_ptr<RandomAccessFile> file_;
  std::string path_;
  uint64_t size_;
  IoContext context_;
  std::vector<char> window_;
  uint64_t window_offset_ = 0;
  size_t window_size_ = 0;
  size_t next_window_bytes_ = kMinWindowBytes;
  std::unique_ptr<char[]> large_;
  size_t large_capacity_ = 0;
};

// What ScanForMark has found, and how many bytes it has checked.
struct LogReader::Scan {
  uint64_t cost = 0;
  std::optional<SyncMark> mark = {};
  uint64_t largest_ordinal = 0;
  bool any_record = false;
  bool stops = false;  // At the first record, whose offset is the result.
};

LogReader::LogReader(std::unique_ptr<FileView> file,
                     const DecodedLogHeader& decoded)
    : file_(std::move(file)),
      header_(decoded.header),
      offset_(decoded.length),
      chain_(decoded.checksum) {}
LogReader::~LogReader() = default;

// Returns the size of the record whose header is at `at`; nullopt if the bytes
// there cannot be a complete record of this file.
absl::StatusOr<std::optional<uint64_t>> LogReader::RecordSizeAt(uint64_t at) {
  const uint64_t left = file_->size() - at;
  if (left <= kLogRecordHeaderBytes) return std::nullopt;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view head,
                          file_->GetAside(at, kLogRecordHeaderBytes));
  const uint64_t body_bytes = DecodeFixed32(head.data() + 4);
  if (DecodeFixed32(head.data() + kLogTagOffset) != tag_word_ ||
      body_bytes == 0 || body_bytes > left - kLogRecordHeaderBytes) {
    return std::nullopt;
  }
  return kLogRecordHeaderBytes + body_bytes;
}

bool LogReader::Verify(uint64_t at, std::string_view record,
                       uint64_t* checksum) const {
  *checksum = FileChecksum(header_.id, at, record.substr(4));
  return static_cast<uint32_t>(*checksum) == DecodeFixed32(record.data());
}

// Decodes a record with a valid checksum. The record was written with exactly
// these bytes. So if it cannot be decoded, that is an error: the record is not
// skipped, and it is not the end of the log.
absl::Status LogReader::Parse(uint64_t at, std::string_view record,
                              LogBody* body) const {
  const LogBodyVerdict verdict =
      ParseLogBody(record.substr(kLogRecordHeaderBytes), header_, body);
  if (verdict == LogBodyVerdict::kOk) return absl::OkStatus();
  if (verdict == LogBodyVerdict::kMalformed) {
    return CorruptionError(file_->path(), at, "malformed log record");
  }
  return WithDetail(
      absl::UnimplementedError(absl::StrCat(
          file_->path(), ": log record of a newer lissom at offset ", at)),
      {.file = file_->path(), .offset = at});
}

// Returns whether there is a valid record at offset_, and if so makes it the
// last one.
absl::StatusOr<bool> LogReader::Decode() {
  LISSOM_ASSIGN_OR_RETURN(const std::string_view head,
                          file_->GetUpTo(offset_, kLogRecordHeaderBytes));
  has_rest_ = head.find_first_not_of('\0') != std::string_view::npos;
  if (head.size() < kLogRecordHeaderBytes) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::optional<uint64_t> size,
                          RecordSizeAt(offset_));
  if (!size.has_value()) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          file_->GetUpTo(offset_, *size));
  if (bytes.size() < *size || !Verify(offset_, bytes, &last_checksum_)) {
    return false;
  }
  LISSOM_RETURN_IF_ERROR(Parse(offset_, bytes, &last_body_));
  last_size_ = *size;
  has_rest_ = false;
  return true;
}

// Returns the end of the last byte that is not zero, at or after `from`; `from`
// if there are only zeros.
absl::StatusOr<uint64_t> LogReader::EndOfNonZeros(uint64_t from) {
  uint64_t end = file_->size();
  while (end > from) {
    const uint64_t begin =
        std::max(from, end - std::min<uint64_t>(end, kWindowBytes));
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view bytes,
        file_->Get(begin, static_cast<size_t>(end - begin)));
    const size_t last = bytes.find_last_not_of('\0');
    if (last != std::string_view::npos) return begin + last + 1;
    end = begin;
  }
  return from;
}

absl::Status LogReader::Judge() {
  end_.offset = offset_;
  LISSOM_ASSIGN_OR_RETURN(end_.kind, JudgeTail());
  ended_ = true;
  return absl::OkStatus();
}

// Finds out what follows the last record. Requires: there is no valid record at
// offset_.
absl::StatusOr<LogReader::End::Kind> LogReader::JudgeTail() {
  using Kind = End::Kind;
  if (offset_ == file_->size()) return Kind::kClean;
  LISSOM_ASSIGN_OR_RETURN(const uint64_t written_end, EndOfNonZeros(offset_));
  if (written_end == offset_) return Kind::kZeros;
  const size_t head_bytes = static_cast<size_t>(
      std::min<uint64_t>(written_end - offset_, kLogRecordHeaderBytes));
  LISSOM_ASSIGN_OR_RETURN(const std::string_view head,
                          file_->Get(offset_, head_bytes));
  // Compare the part of the tag word that was written. The word has no zero
  // bytes, so the zeros after `written_end` are not a part of it.
  const size_t tag_begin = std::min(head_bytes, kLogTagOffset);
  const std::string_view tag = head.substr(tag_begin);
  if (tag != tag_bytes().substr(0, tag.size())) return Kind::kBad;
  if (head_bytes < kLogRecordHeaderBytes) return Kind::kIncomplete;
  const uint64_t body_bytes = DecodeFixed32(head.data() + 4);
  return written_end - offset_ - kLogRecordHeaderBytes < body_bytes
             ? Kind::kIncomplete
             : Kind::kBad;
}

[[gnu::cold]] absl::StatusOr<std::unique_ptr<LogReader>> LogReader::Open(
    FileSystem& file_system, const std::string& path, LogKind kind,
    uint64_t number, std::string_view header) {
  const IoContext context = LogIoContext(kind);
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                          file_system.OpenForRead(path, context));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  auto view = std::make_unique<FileView>(std::move(file), path, size, context);
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          view->GetUpTo(0, kMaxLogHeaderBytes));
  header = header.empty() ? bytes : header.substr(0, bytes.size());
  LISSOM_ASSIGN_OR_RETURN(const DecodedLogHeader decoded,
                          DecodeLogHeader(header, path, kind, number));
  return std::unique_ptr<LogReader>(new LogReader(std::move(view), decoded));
}

bool LogReader::MoveTo(uint64_t offset) {
  if (offset > file_->size()) return false;
  offset_ = offset;
  return true;
}

absl::Status LogReader::Extend() { return file_->Extend(offset_); }

absl::StatusOr<bool> LogReader::Peek(LogRecord* record) {
  // A valid record never changes. Other bytes in the window may be out of date,
  // so they are read once more.
  for (bool is_fresh = !file_->has_window();; is_fresh = true) {
    LISSOM_ASSIGN_OR_RETURN(const bool found, Decode());
    if (found) break;
    file_->Forget();
    if (is_fresh) return false;
  }
  *record = last_body_.record;
  return true;
}

void LogReader::Advance() {
  offset_ += last_size_;
  chain_ = ExtendLogChain(chain_, last_checksum_);
  if (last_body_.mark > mark_) mark_ = last_body_.mark;
}

absl::StatusOr<bool> LogReader::Next(LogRecord* record) {
  if (ended_) return false;
  LISSOM_ASSIGN_OR_RETURN(const bool found, Peek(record));
  if (found) {
    Advance();
  } else {
    LISSOM_RETURN_IF_ERROR(Judge());
  }
  return found;
}

// Checks whether there is a record at `at`, where a tag word was found. Returns
// where to continue the search: after the record, or at the next byte.
absl::StatusOr<uint64_t> LogReader::TryRecord(uint64_t at, Scan* scan) {
  LISSOM_ASSIGN_OR_RETURN(const std::optional<uint64_t> size, RecordSizeAt(at));
  if (!size.has_value()) return at + 1;
  scan->cost += *size;
  if ((scan->cost - 1) / kMaxScanFactor >= file_->size()) {
    return CorruptionError(file_->path(), at,
                           "gave up looking for synced records after the "
                           "corruption: too many fragments look like records");
  }
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                          file_->GetAside(at, static_cast<size_t>(*size)));
  uint64_t checksum;
  if (!Verify(at, bytes, &checksum)) return at + 1;
  LogBody body;
  LISSOM_RETURN_IF_ERROR(Parse(at, bytes, &body));
  scan->any_record = true;
  if (!scan->stops) ++scanned_records_;
  scan->largest_ordinal = std::max(scan->largest_ordinal, body.record.ordinal);
  if (body.mark > scan->mark) scan->mark = body.mark;
  return scan->stops ? at : at + *size;
}

// Checks every tag word in the window that begins at `at`. Returns where the
// next window begins.
absl::StatusOr<uint64_t> LogReader::ScanWindow(uint64_t at, Scan* scan) {
  const size_t n =
      static_cast<size_t>(std::min<uint64_t>(kWindowBytes, file_->size() - at));
  LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes, file_->Get(at, n));
  const uint64_t begin = at;
  while (true) {
    const size_t found = bytes.find(
        tag_bytes(), static_cast<size_t>(at - begin) + kLogTagOffset);
    if (found == std::string_view::npos) break;
    LISSOM_ASSIGN_OR_RETURN(at, TryRecord(begin + found - kLogTagOffset, scan));
    if (scan->stops && scan->any_record) return at;
    // A record may end after the window.
    if (at - begin + kLogRecordHeaderBytes > n) return at;
  }
  // The end of the window may cut a tag word. The next window has all of it.
  return std::max(at, begin + n - (kLogRecordHeaderBytes - 1));
}

// Searches the bytes after the last record. Returns where it has stopped.
absl::StatusOr<uint64_t> LogReader::ScanRest(Scan* scan) {
  LISSOM_DCHECK(ended_);
  uint64_t at = end_.offset;
  // A body has at least one byte, so no record begins in the last twelve bytes.
  while (!(scan->stops && scan->any_record) &&
         file_->size() - at > kLogRecordHeaderBytes) {
    LISSOM_ASSIGN_OR_RETURN(at, ScanWindow(at, scan));
  }
  return at;
}

absl::StatusOr<std::optional<SyncMark>> LogReader::ScanForMark(
    uint64_t* largest_ordinal, bool* any_record) {
  Scan scan;
  LISSOM_RETURN_IF_ERROR(ScanRest(&scan).status());
  *largest_ordinal = std::max(*largest_ordinal, scan.largest_ordinal);
  if (scan.any_record) *any_record = true;
  return scan.mark;
}

// Returns the offset of the first valid record after end_.offset, if any.
absl::StatusOr<std::optional<uint64_t>> LogReader::FindNextRecord() {
  Scan scan = {.cost = skip_cost_, .stops = true};
  LISSOM_ASSIGN_OR_RETURN(const uint64_t at, ScanRest(&scan));
  skip_cost_ = scan.cost;
  return scan.any_record ? std::optional(at) : std::nullopt;
}

absl::StatusOr<bool> LogReader::SkipDamage() {
  LISSOM_ASSIGN_OR_RETURN(const std::optional<uint64_t> next, FindNextRecord());
  if (!next.has_value()) return false;
  offset_ = *next;
  ended_ = false;
  return true;
}

// Returns the offsets in [begin, limit) of the bytes of the first invalid
// record that may never have been written: zeros that reach the end of their
// sector or of the file, and with `holes` also those of a hole. It stops when
// it has found more than kMaxGuessedBytes.
absl::StatusOr<LogReader::Offsets> LogReader::FindUnwritten(uint64_t begin,
                                                            uint64_t limit,
                                                            bool holes) {
  Offsets found;
  for (uint64_t sector = begin - begin % kSectorBytes;
       sector < limit && found.size() <= kMaxGuessedBytes;
       sector += kSectorBytes) {
    const uint64_t from = std::max(sector, end_.offset);
    const uint64_t to = std::min(file_->size(), sector + kSectorBytes);
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                            file_->Get(from, to - from));
    for (uint64_t end = to; end > from;) {
      // If all bytes are zeros, npos + 1 is 0.
      const uint64_t run =
          from + (bytes.find_last_not_of('\0', end - from - 1) + 1);
      if (end == to || end - run >= kMinHoleBytes || run == end_.offset) {
        for (uint64_t at = std::max(run, begin); at < std::min(end, limit);
             ++at) {
          found.push_back(at);
        }
      }
      end = holes ? (run - 1) / kLineBytes * kLineBytes : from;
    }
  }
  return found;
}

// Would the record at `at` be valid if its header had this length?
absl::StatusOr<bool> LogReader::IsValidWithLength(uint64_t at,
                                                  uint64_t body_bytes) {
  const uint64_t size = kLogRecordHeaderBytes + body_bytes;
  if (size > file_->size() - at) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view record, file_->Get(at, size));
  char length[sizeof(uint32_t)];
  EncodeFixed32(length, static_cast<uint32_t>(body_bytes));
  const std::string_view pieces[] = {{length, sizeof length},
                                     record.substr(kLogTagOffset)};
  return static_cast<uint32_t>(FileChecksum(header_.id, at, pieces)) ==
         DecodeFixed32(record.data());
}

// Can unwritten bytes explain the wrong checksum of the record at `at`, whose
// length and tag word are right? One or two zeros at the end of a sector are
// common in complete records too, so all other values are tried in their place.
absl::StatusOr<bool> LogReader::MayLackBytes(uint64_t at, uint64_t size,
                                             bool holes) {
  LISSOM_ASSIGN_OR_RETURN(Offsets zeros, FindUnwritten(at, at + 4, holes));
  LISSOM_ASSIGN_OR_RETURN(
      const Offsets in_body,
      FindUnwritten(at + kLogRecordHeaderBytes, at + size, holes));
  zeros.insert(zeros.end(), in_body.begin(), in_body.end());
  if (zeros.empty()) return false;
  if (zeros.size() > kMaxGuessedBytes) return true;
  const uint64_t guesses = uint64_t{1} << (8 * zeros.size());
  if (guesses * size > kMaxGuessCost) return true;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view stored, file_->Get(at, size));
  std::string record(stored);
  for (uint64_t guess = 0; guess < guesses; ++guess) {
    for (size_t i = 0; i < zeros.size(); ++i) {
      record[zeros[i] - at] = static_cast<char>(guess >> (8 * i));
    }
    if (uint64_t checksum; Verify(at, record, &checksum)) return true;
  }
  return false;
}

// Would the record at `at` be valid if one bit were flipped? Zero bytes are not
// tried, because they may be unwritten. False if the search costs too much.
absl::StatusOr<bool> LogReader::HasFlippedBit(uint64_t at, uint64_t size) {
  if (size > kMaxGuessCost / (8 * size)) return false;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view stored, file_->Get(at, size));
  std::string record(stored);
  for (size_t i = 0; i < size; ++i) {
    for (int bit = 0; bit < 8 && stored[i] != '\0'; ++bit) {
      record[i] = static_cast<char>(stored[i] ^ (1 << bit));
      if (uint64_t checksum; Verify(at, record, &checksum)) return true;
    }
    record[i] = stored[i];
  }
  return false;
}

absl::StatusOr<bool> LogReader::MayBeTorn() {
  // Enough for the header and for all fields before the payload.
  constexpr uint64_t kHeadBytes = 128;
  const uint64_t at = end().offset;
  const uint64_t left = file_->size() - at;
  if (left <= kLogRecordHeaderBytes) return true;
  LISSOM_ASSIGN_OR_RETURN(const std::optional<uint64_t> next, FindNextRecord());
  LISSOM_ASSIGN_OR_RETURN(const std::string_view head,
                          file_->Get(at, std::min(left, kHeadBytes)));
  const uint64_t body_bytes = DecodeFixed32(head.data() + 4);
  const std::optional<uint64_t> by_fields =
      LengthOfLogBody(head.substr(kLogRecordHeaderBytes));
  int wrong_tag_bytes = 0;
  for (size_t i = 0; i < sizeof tag_word_; ++i) {
    if (head[kLogTagOffset + i] != tag_bytes()[i]) ++wrong_tag_bytes;
  }
  if (wrong_tag_bytes != 0 || by_fields != body_bytes) {
    LISSOM_ASSIGN_OR_RETURN(
        const Offsets zeros,
        FindUnwritten(at + 4, at + kLogRecordHeaderBytes, /*holes=*/true));
    if (!zeros.empty()) return true;
    // What does not resemble a record may be a stale block of the disk.
    if (wrong_tag_bytes != 0) return wrong_tag_bytes > 1 && !next.has_value();
    if (by_fields.has_value()) {
      LISSOM_ASSIGN_OR_RETURN(const bool has_wrong_length,
                              IsValidWithLength(at, *by_fields));
      if (has_wrong_length) return false;
    }
  }
  const uint64_t size = kLogRecordHeaderBytes + body_bytes;
  if (next.has_value() && *next - at < size) return false;
  if (size > left) return true;
  LISSOM_ASSIGN_OR_RETURN(const bool lacks_end_of_sector,
                          MayLackBytes(at, size, /*holes=*/false));
  if (lacks_end_of_sector) return true;
  LISSOM_ASSIGN_OR_RETURN(const bool has_hole,
                          MayLackBytes(at, size, /*holes=*/true));
  if (!has_hole) return false;
  // Many intact values have zeros that look like a hole.
  LISSOM_ASSIGN_OR_RETURN(const bool has_flipped_bit, HasFlippedBit(at, size));
  return !has_flipped_bit;
}

absl::StatusOr<bool> LogReader::IsCompleteNow() {
  LISSOM_RETURN_IF_ERROR(Extend());
  LogRecord record;
  return Peek(&record);
}

absl::Status LogReader::CheckRest(Proof proof) {
  if (!has_rest()) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const bool complete, IsCompleteNow());
  if (complete) return absl::OkStatus();
  absl::Status status = SearchRest(proof);
  if (status.ok()) return status;
  // The writer may have finished this record and later ones during the search.
  LISSOM_ASSIGN_OR_RETURN(const bool finished, IsCompleteNow());
  return finished ? absl::OkStatus() : status;
}

absl::Status LogReader::SearchRest(Proof proof) {
  LISSOM_RETURN_IF_ERROR(Judge());
  uint64_t largest_ordinal = 0;
  bool any_record = false;
  LISSOM_ASSIGN_OR_RETURN(const std::optional<SyncMark> later_mark,
                          ScanForMark(&largest_ordinal, &any_record));
  if (proof == Proof::kLaterRecord
          ? any_record
          : later_mark > SyncMark{header().number, offset()}) {
    return CorruptionError(path(), offset(),
                           "a record is corrupt, and there are later ones");
  }
  if (proof == Proof::kLaterRecord) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const bool may_be_torn, MayBeTorn());
  return may_be_torn ? absl::OkStatus()
                     : CorruptionError(path(), offset(), "a record is corrupt");
}

const std::string& LogReader::path() const { return file_->path(); }

}  // namespace lissom
