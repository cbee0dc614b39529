// The bytes of a log. There are two kinds of logs: the WAL, and the manifest,
// which is a log of version edits. db/FORMAT.md describes the bytes and the
// reasons for them.
//
// A log is a header followed by records. Each record has an ordinal and a
// payload. In a WAL the ordinal is the sequence of the record's first change;
// in a manifest it is the number of the edit. Checksums depend on the file's id
// and on the record's offset. Some records have a SyncMark, which says what was
// durable when the record was written. Marks distinguish a torn tail, which is
// normal after a power cut, from damage (kDataLoss).
#ifndef LISSOM_DB_WAL_LOG_FORMAT_H_
#define LISSOM_DB_WAL_LOG_FORMAT_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "table/format/internal_key.h"
#include "util/file_id.h"

namespace lissom {

enum class LogKind : uint8_t { kWal = 1, kManifest = 2 };

// "Log `log_number` was durable up to `offset`."
struct SyncMark {
  uint64_t log_number = 0;
  uint64_t offset = 0;
  friend auto operator<=>(const SyncMark&, const SyncMark&) = default;
};

struct LogHeader {
  LogKind kind = LogKind::kWal;
  uint64_t number = 0;  // The number in the file's name.
  FileId id;
  // In a WAL: the last sequence that was in use when the log was created. All
  // its records have later sequences. The first record says where the log
  // really begins, which shows whether an older log has lost its end. In a
  // manifest: 0.
  SequenceNumber base_sequence = 0;
  // Only in the first WAL after an Open or a Resume: this many sequences up to
  // base_sequence belong to writes that failed or were lost, or to changes that
  // are in no log. Older WALs may have records with them, which do not count.
  uint64_t abandoned = 0;
};

// After records of unknown length were lost, this many sequences are skipped.
// That can happen 2^23 times before all sequences are used up.
inline constexpr SequenceNumber kLostRecordsGap = SequenceNumber{1} << 32;

struct LogRecord {
  uint64_t ordinal = 0;
  std::string_view payload;
  // Only in a WAL: how many sequences between the previous record and this one
  // belong to changes that are in no log.
  uint64_t skipped = 0;
  // Only for LogWriter: the rest of the payload, if it is not in memory right
  // after the first part. It must live until Write.
  std::string_view payload_end = {};

  // Is `flushed` one of the sequence numbers that the record skips? The first
  // record of a reused WAL may do that, and still continues the tables.
  bool Skips(uint64_t flushed) const {
    return flushed < ordinal && ordinal - flushed <= skipped;
  }
};

// The rest of this file is the encoding, which LogWriter and LogReader share.

// The minimum and maximum length of a file header. This version writes the
// minimum, and eight bytes more if there are abandoned sequences. A newer one
// may write more. The checksum is always at the end.
inline constexpr size_t kLogHeaderBytes = 56;
inline constexpr size_t kMaxLogHeaderBytes = 4096;
inline constexpr std::string_view kWalMagic = "lissomwl";
inline constexpr size_t kLogNumberOffset = 16;

struct EncodedLogHeader {
  std::string bytes;
  uint64_t checksum = 0;  // Of the header; the chain hash starts with it.
};
EncodedLogHeader EncodeLogHeader(const LogHeader& header);

struct DecodedLogHeader {
  LogHeader header;
  size_t length = 0;  // Where the first record begins.
  uint64_t checksum = 0;
};
// Decodes a header. `bytes` are the first kMaxLogHeaderBytes of the file, or
// the whole file if it is shorter. `path` is for error messages.
// kDataLoss: this is not a valid header of a log of this kind and number.
// kUnimplemented: a newer version wrote the log.
absl::StatusOr<DecodedLogHeader> DecodeLogHeader(std::string_view bytes,
                                                 const std::string& path,
                                                 LogKind kind, uint64_t number);

// A record is a checksum, the length of the body and a tag word, each a
// fixed32, and then the body.
inline constexpr size_t kLogRecordHeaderBytes = 12;
inline constexpr size_t kLogTagOffset = 8;
inline constexpr uint64_t kMaxLogBodyBytes = UINT32_MAX;

// Returns the tag word, which is in every record header of the file with this
// id. None of its bytes is zero, so zeros never look like a part of it.
uint32_t LogTagWord(const FileId& id);

// A body consists of fields. A field is a tag byte, a varint length and that
// many bytes.
enum LogField : uint8_t {
  // A bit of the tag: a reader that does not know the tag refuses the log.
  kLogFieldMustUnderstand = 0x80,
  kLogFieldMark = 0x81,
  kLogFieldPayload = 0x82,
  kLogFieldSkipped = 0x83,
  kLogFieldKeyless = 0x04,
};

// A decoded body.
struct LogBody {
  std::optional<SyncMark> mark;
  LogRecord record;  // Its views point into the encoded body.
  // So many of the skipped sequences, counted from the last one, are known to
  // have changed no key. It is not in LogRecord, which every write fills.
  uint64_t keyless = 0;
};
enum class LogBodyVerdict { kOk, kMalformed, kNewer };
LogBodyVerdict ParseLogBody(std::string_view body, const LogHeader& header,
                            LogBody* out);

// Returns the length of the body that begins with `bytes`, according to its
// fields, of which the payload is the last. nullopt: no payload begins there.
std::optional<uint64_t> LengthOfLogBody(std::string_view bytes);

// Returns the chain hash after one more record. `checksum` is the whole 64-bit
// checksum of that record.
constexpr uint64_t ExtendLogChain(uint64_t chain, uint64_t checksum) {
  const uint64_t h = (chain ^ checksum) * 0x9fb21c651e98df25u;
  return (h ^ (h >> 32)) + checksum;
}

IoContext LogIoContext(LogKind kind);

}  // namespace lissom

#endif  // LISSOM_DB_WAL_LOG_FORMAT_H_
