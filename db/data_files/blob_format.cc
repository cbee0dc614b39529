#include "db/data_files/blob_format.h"

#include <algorithm>
#include <cstring>

#include "db/wal/log_format.h"
#include "table/format/format.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/memory/compression.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

constexpr uint32_t kBlobVersion = 0;
constexpr size_t kBlobChecksumBytes = kBlobFramingBytes - kBlobSizesBytes;

absl::Status ReadBlobBytes(const BlobSource& source, uint64_t offset,
                           size_t size, char* to) {
  LISSOM_ASSIGN_OR_RETURN(const std::string_view got,
                          source.file.Read(offset, size, to, source.io));
  if (got.size() != size) {
    return CorruptionError(source.path, offset, "file is truncated");
  }
  if (got.data() != to) std::memcpy(to, got.data(), size);
  return absl::OkStatus();
}

// Do `bytes`, which are at `offset`, end with the checksum of the others?
bool EndsWithChecksum(const FileId& id, uint64_t offset,
                      std::string_view bytes) {
  const size_t covered = bytes.size() - kBlobChecksumBytes;
  return FileChecksum(id, offset, bytes.substr(0, covered)) ==
         DecodeFixed64(bytes.data() + covered);
}

// Reads the header into `header`. Ignores source.info.
absl::StatusOr<BlobFileInfo> ReadBlobHeader(const BlobSource& source,
                                            std::string& header) {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, source.file.Size());
  header.resize(kBlobHeaderBytes);
  LISSOM_RETURN_IF_ERROR(
      ReadBlobBytes(source, 0, header.size(), header.data()));
  if (header.starts_with(kWalMagic)) {
    header.resize(std::min<uint64_t>(size, kMaxLogHeaderBytes));
    LISSOM_RETURN_IF_ERROR(
        ReadBlobBytes(source, 0, header.size(), header.data()));
    // The header has the number that the file had as a WAL.
    LISSOM_ASSIGN_OR_RETURN(
        const DecodedLogHeader log,
        DecodeLogHeader(header, source.path, LogKind::kWal,
                        DecodeFixed64(header.data() + kLogNumberOffset)));
    header.resize(log.length);
    return BlobFileInfo{
        .size = size, .id = log.header.id, .kind = BlobKind::kAdopted};
  }
  const std::string_view bytes = header;
  const FileId id = {.high = DecodeFixed64(header.data() + 8),
                     .low = DecodeFixed64(header.data() + 16)};
  Flaw flaw;
  if (!bytes.starts_with(kBlobMagic)) {
    flaw = {.what = "not a blob file: bad magic number"};
  } else if (!EndsWithChecksum(id, 0, bytes)) {
    flaw = {.what = "header checksum mismatch"};
  } else if (DecodeFixed32(header.data() + 28) > kBlobVersion) {
    flaw = {.what = "blob file of a newer format", .newer = true};
  }
  if (flaw) return FlawError(source.path, 0, flaw);
  return BlobFileInfo{.size = size, .id = id};
}

absl::Status CheckBlobInfo(const BlobSource& source, const FileId& id,
                           uint64_t size) {
  if (id != source.info.id) {
    return CorruptionError(
        source.path, 0,
        "file is a different blob file than expected: wrong id");
  }
  if (size == source.info.size) return absl::OkStatus();
  return CorruptionError(source.path, std::min(size, source.info.size),
                         size < source.info.size
                             ? "file is truncated"
                             : "bytes after the last record");
}

absl::Status CheckBlobHeader(const BlobSource& source, std::string& header) {
  LISSOM_ASSIGN_OR_RETURN(const BlobFileInfo found,
                          ReadBlobHeader(source, header));
  return CheckBlobInfo(source, found.id, found.size);
}

// Visits the records that are completely in `window`, which begins with one at
// `offset`. Returns their bytes, and sets *next_bytes to those of the record
// after them if the window has its sizes.
absl::StatusOr<size_t> VisitBlobs(const BlobSource& source, uint64_t offset,
                                  std::string_view window, VisitBlob visit,
                                  uint64_t* next_bytes) {
  size_t used = 0;
  while (window.size() - used >= kBlobSizesBytes) {
    const char* const sizes = window.data() + used;
    const BlobReference record = {.file = source.info.number,
                                  .offset = offset + used,
                                  .stored_size = DecodeFixed32(sizes),
                                  .size = DecodeFixed32(sizes + 4)};
    if (!record.HasValidSizes() || !source.info.Holds(record)) {
      return CorruptionError(source.path, record.offset,
                             "record has an invalid size");
    }
    if (record.record_bytes() > window.size() - used) {
      *next_bytes = record.record_bytes();
      break;
    }
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view stored,
        OpenBlobRecord(source.path, source.info.id, record,
                       {sizes, record.record_bytes()}, true));
    LISSOM_RETURN_IF_ERROR(visit(record, stored));
    used += record.record_bytes();
  }
  return used;
}

// The same for an adopted WAL, which was synced and so has no torn tail.
absl::StatusOr<size_t> VisitLogRecords(const BlobSource& source,
                                       uint64_t offset, std::string_view window,
                                       VisitBlob visit, uint64_t* next_bytes) {
  size_t used = 0;
  while (window.size() - used >= kLogRecordHeaderBytes) {
    const char* const head = window.data() + used;
    const uint64_t at = offset + used;
    const uint64_t bytes = kLogRecordHeaderBytes + DecodeFixed32(head + 4);
    if (bytes > source.info.size - at)
      return CorruptionError(source.path, at, "record has an invalid size");
    if (bytes > window.size() - used) {
      *next_bytes = bytes;
      break;
    }
    const std::string_view record(head, bytes);
    if (DecodeFixed32(head) != static_cast<uint32_t>(FileChecksum(
                                   source.info.id, at, record.substr(4)))) {
      return CorruptionError(source.path, at, "record checksum mismatch");
    }
    LISSOM_RETURN_IF_ERROR(visit({.file = source.info.number, .offset = at},
                                 record.substr(kLogRecordHeaderBytes)));
    used += bytes;
  }
  return used;
}

}  // namespace

bool BeginsLikeBlobFile(std::string_view start) {
  return start.starts_with(kBlobMagic) || start.starts_with(kWalMagic);
}

void AppendBlobHeader(const FileId& id, std::string* to) {
  const size_t start = to->size();
  to->append(kBlobMagic);
  AppendFixed64(to, id.high);
  AppendFixed64(to, id.low);
  AppendFixed32(to, kBlobVersion);
  AppendFixed32(to, kBlobVersion);
  AppendFixed64(to, FileChecksum(id, 0, std::string_view(*to).substr(start)));
}

absl::StatusOr<BlobFileInfo> ReadBlobFileInfo(const RandomAccessFile& file,
                                              const std::string& path,
                                              const IoContext& io) {
  std::string header;
  return ReadBlobHeader({.file = file, .path = path, .info = {}, .io = io},
                        header);
}

absl::Status CheckBlobIdentity(const BlobSource& source) {
  std::string header;
  return CheckBlobHeader(source, header);
}

absl::Status CheckBlobFileForReads(const BlobSource& source) {
  std::string header;
  const absl::StatusOr<BlobFileInfo> found = ReadBlobHeader(source, header);
  if (found.ok()) return CheckBlobInfo(source, found->id, found->size);
  if (absl::IsUnimplemented(found.status())) return found.status();
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, source.file.Size());
  return CheckBlobInfo(source, source.info.id, size);
}

absl::StatusOr<std::string_view> OpenBlobRecord(const std::string& path,
                                                const FileId& id,
                                                const BlobReference& reference,
                                                std::string_view record,
                                                bool verify) {
  const char* flaw = nullptr;
  if (record.size() != reference.record_bytes()) {
    flaw = "file is truncated";
  } else if (reference.checksum.has_value()) {
    if (!verify ||
        reference.checksum == FileChecksum(id, reference.offset, record)) {
      return record;
    }
    flaw = "value checksum mismatch";
  } else if (verify && !EndsWithChecksum(id, reference.offset, record)) {
    flaw = "record checksum mismatch";
  } else if (DecodeFixed32(record.data()) != reference.stored_size ||
             DecodeFixed32(record.data() + 4) != reference.size) {
    flaw = "record does not match its reference";
  }
  if (flaw != nullptr) {
    return CorruptionError(path, reference.offset, flaw);
  }
  return record.substr(kBlobSizesBytes, reference.stored_size);
}

absl::StatusOr<std::string_view> ReadBlobRecord(const BlobSource& source,
                                                const BlobReference& reference,
                                                PageBuffer* buffer) {
  buffer->Resize(reference.record_bytes());
  LISSOM_RETURN_IF_ERROR(
      ReadBlobBytes(source, reference.offset, buffer->size(), buffer->data()));
  return OpenBlobRecord(source.path, source.info.id, reference,
                        {buffer->data(), buffer->size()},
                        /*verify=*/true);
}

absl::Status InflateBlob(const std::string& path,
                         const BlobReference& reference,
                         std::string_view stored, char* to) {
  absl::Status status = Decompress(stored, reference.size, to);
  if (!absl::IsDataLoss(status)) return status;
  return CorruptionError(path, reference.offset, "record does not decompress");
}

absl::Status CheckBlobFile(const BlobSource& source, WritableFile* copy,
                           VisitBlob visit) {
  constexpr uint64_t kWindowBytes = uint64_t{1} << 20;
  const auto append = [&](std::string_view bytes) {
    return copy == nullptr || bytes.empty()
               ? absl::OkStatus()
               : copy->Append({&bytes, 1}, source.io);
  };
  std::string header;
  LISSOM_RETURN_IF_ERROR(CheckBlobHeader(source, header));
  LISSOM_RETURN_IF_ERROR(append(header));
  const auto visit_all =
      header.starts_with(kWalMagic) ? VisitLogRecords : VisitBlobs;
  PageBuffer buffer;
  uint64_t next_bytes = 0;
  for (uint64_t offset = header.size(); offset < source.info.size;) {
    const uint64_t left = source.info.size - offset;
    if (left < kBlobFramingBytes) {
      return CorruptionError(source.path, offset, "record is truncated");
    }
    buffer.Resize(std::min(left, std::max(kWindowBytes, next_bytes)));
    LISSOM_RETURN_IF_ERROR(
        ReadBlobBytes(source, offset, buffer.size(), buffer.data()));
    const std::string_view window(buffer.data(), buffer.size());
    LISSOM_ASSIGN_OR_RETURN(const size_t used, visit_all(source, offset, window,
                                                         visit, &next_bytes));
    LISSOM_RETURN_IF_ERROR(append(window.substr(0, used)));
    offset += used;
  }
  return absl::OkStatus();
}

}  // namespace lissom
