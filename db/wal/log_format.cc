#include "db/wal/log_format.h"

#include <algorithm>
#include <cstring>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/hash.h"

namespace lissom {
namespace {

constexpr uint8_t kLogVersion = 0;

// Offsets in the file header. The magic, min_reader_version and the header's
// length are at the same place in every version, and the checksum is always the
// last eight bytes. So a newer log is recognised, and not reported as damaged.
constexpr size_t kMagicBytes = 8;
constexpr size_t kVersionAt = 8;
constexpr size_t kMinReaderAt = 10;
constexpr size_t kLengthAt = 12;
constexpr size_t kIdHighAt = 24;
constexpr size_t kIdLowAt = 32;
constexpr size_t kBaseAt = 40;
constexpr size_t kChecksumBytes = 8;
constexpr size_t kAbandonedAt = 48;  // Only in a longer header.
constexpr size_t kLongHeaderBytes = kLogHeaderBytes + 8;

std::string_view Magic(LogKind kind) {
  return kind == LogKind::kWal ? kWalMagic
                               : std::string_view("lissommf", kMagicBytes);
}

void EncodeFixed16(char* to, uint16_t v) { std::memcpy(to, &v, sizeof v); }

bool ParseMark(std::string_view bytes, const LogHeader& header,
               SyncMark* mark) {
  Decoder in(bytes);
  uint64_t numbers_back;
  if (!in.ReadVarint64(&numbers_back) || !in.ReadVarint64(&mark->offset)) {
    return false;
  }
  mark->log_number = header.number - numbers_back;
  return in.empty();
}

// Parses a number of sequences. Only a WAL has such fields, each at most once.
bool ParseCount(std::string_view bytes, const LogHeader& header,
                uint64_t* count) {
  Decoder in(bytes);
  return header.kind == LogKind::kWal && *count == 0 &&
         in.ReadVarint64(count) && *count != 0 && *count <= kMaxSequence &&
         in.empty();
}

bool ParsePayload(std::string_view bytes, const LogHeader& header,
                  LogRecord* record) {
  Decoder in(bytes);
  uint64_t above_base;
  if (!in.ReadVarint64(&above_base)) return false;
  record->ordinal = header.base_sequence + above_base;
  record->payload = in.rest();
  return true;
}

}  // namespace

EncodedLogHeader EncodeLogHeader(const LogHeader& header) {
  EncodedLogHeader out;
  out.bytes.resize(header.abandoned == 0 ? kLogHeaderBytes : kLongHeaderBytes);
  const size_t checksum_at = out.bytes.size() - kChecksumBytes;
  char* to = out.bytes.data();
  std::memcpy(to, Magic(header.kind).data(), kMagicBytes);
  EncodeFixed16(to + kVersionAt, kLogVersion);
  EncodeFixed16(to + kMinReaderAt, kLogVersion);
  EncodeFixed32(to + kLengthAt, static_cast<uint32_t>(out.bytes.size()));
  EncodeFixed64(to + kLogNumberOffset, header.number);
  EncodeFixed64(to + kIdHighAt, header.id.high);
  EncodeFixed64(to + kIdLowAt, header.id.low);
  EncodeFixed64(to + kBaseAt, header.base_sequence);
  if (header.abandoned != 0) EncodeFixed64(to + kAbandonedAt, header.abandoned);
  out.checksum = FileChecksum(header.id, 0, std::string_view(to, checksum_at));
  EncodeFixed64(to + checksum_at, out.checksum);
  return out;
}

[[gnu::cold]] absl::StatusOr<DecodedLogHeader> DecodeLogHeader(
    std::string_view bytes, const std::string& path, LogKind kind,
    uint64_t number) {
  if (bytes.size() < kLogHeaderBytes) {
    return CorruptionError(path, bytes.size(),
                           "the file ends within its header");
  }
  if (bytes.substr(0, kMagicBytes) != Magic(kind)) {
    return CorruptionError(
        path, 0, kind == LogKind::kWal ? "not a WAL" : "not a manifest");
  }
  const char* from = bytes.data();
  DecodedLogHeader out;
  out.length = DecodeFixed32(from + kLengthAt);
  if (out.length < kLogHeaderBytes || out.length > bytes.size()) {
    return CorruptionError(path, kLengthAt, "bad header length");
  }
  const size_t checked_bytes = out.length - kChecksumBytes;
  out.header = {.kind = kind,
                .number = DecodeFixed64(from + kLogNumberOffset),
                .id = {.high = DecodeFixed64(from + kIdHighAt),
                       .low = DecodeFixed64(from + kIdLowAt)},
                .base_sequence = DecodeFixed64(from + kBaseAt)};
  out.checksum = FileChecksum(out.header.id, 0, bytes.substr(0, checked_bytes));
  if (out.checksum != DecodeFixed64(from + checked_bytes)) {
    return CorruptionError(path, 0, "bad header checksum");
  }
  if (DecodeFixed16(from + kMinReaderAt) > kLogVersion) {
    return WithDetail(
        absl::UnimplementedError(absl::StrCat(
            path, ": written by a newer lissom (log format version ",
            DecodeFixed16(from + kVersionAt), ")")),
        {.file = path, .offset = kMinReaderAt});
  }
  if (out.header.number != number) {
    return CorruptionError(
        path, kLogNumberOffset,
        absl::StrCat("the header has file number ", out.header.number,
                     ", which does not match the file name"));
  }
  if (out.length >= kLongHeaderBytes) {
    out.header.abandoned =
        std::min(DecodeFixed64(from + kAbandonedAt), out.header.base_sequence);
  }
  return out;
}

uint32_t LogTagWord(const FileId& id) {
  char bytes[sizeof id.high + sizeof id.low];
  EncodeFixed64(bytes, id.high);
  EncodeFixed64(bytes + sizeof id.high, id.low);
  uint32_t word = static_cast<uint32_t>(Hash64({bytes, sizeof bytes}));
  for (int shift = 0; shift < 32; shift += 8) {
    if ((word >> shift & 0xff) == 0) word |= 0xa5u << shift;
  }
  return word;
}

LogBodyVerdict ParseLogBody(std::string_view body, const LogHeader& header,
                            LogBody* out) {
  *out = LogBody();
  bool has_payload = false;
  bool newer = false;
  Decoder in(body);
  while (!in.empty()) {
    uint8_t tag;
    std::string_view bytes;
    if (!in.ReadByte(&tag) || !in.ReadLengthPrefixed(&bytes)) {
      return LogBodyVerdict::kMalformed;
    }
    if (tag == kLogFieldMark) {
      SyncMark mark;
      if (out->mark.has_value() || !ParseMark(bytes, header, &mark)) {
        return LogBodyVerdict::kMalformed;
      }
      out->mark = mark;
    } else if (tag == kLogFieldPayload) {
      if (has_payload || !ParsePayload(bytes, header, &out->record)) {
        return LogBodyVerdict::kMalformed;
      }
      has_payload = true;
    } else if (tag == kLogFieldSkipped || tag == kLogFieldKeyless) {
      uint64_t& count =
          tag == kLogFieldSkipped ? out->record.skipped : out->keyless;
      if (!ParseCount(bytes, header, &count)) return LogBodyVerdict::kMalformed;
    } else if (tag == 0 || tag == kLogFieldMustUnderstand) {
      return LogBodyVerdict::kMalformed;  // These tags are never used.
    } else if ((tag & kLogFieldMustUnderstand) != 0) {
      newer = true;
    }
  }
  if (newer) return LogBodyVerdict::kNewer;
  return has_payload && out->keyless <= out->record.skipped
             ? LogBodyVerdict::kOk
             : LogBodyVerdict::kMalformed;
}

[[gnu::cold]] std::optional<uint64_t> LengthOfLogBody(std::string_view bytes) {
  Decoder in(bytes);
  uint8_t tag;
  uint32_t length;
  for (std::string_view field; in.ReadByte(&tag) && in.ReadVarint32(&length);) {
    if (tag == kLogFieldPayload) {
      return uint64_t{length} + bytes.size() - in.rest().size();
    }
    if (!in.ReadBytes(length, &field)) break;
  }
  return std::nullopt;
}

IoContext LogIoContext(LogKind kind) {
  return {.kind = kind == LogKind::kWal ? IoContext::Kind::kWal
                                        : IoContext::Kind::kManifest};
}

}  // namespace lissom
