// The bytes of a blob file (db/FORMAT.md), and functions that check them. They
// need no database, so backups, repairs and tools use them, too.
//
//   header   "lissombl", id, version, min reader version, checksum
//   record   stored size, size (fixed32 each), stored bytes, checksum
//   record   ...
//
// The checksum of a record depends on the file's id and the record's offset. So
// a value can be read and trusted whatever has happened to the rest of the
// file.
//
// An adopted WAL keeps its own format (db/wal/log_format.h). The references to
// its values have their checksums.
//
// Errors: kDataLoss with the file and the offset if bytes are wrong or missing;
//   kUnimplemented for a newer format; I/O errors. Functions that allocate may
//   throw std::bad_alloc.
#ifndef LISSOM_DB_DATA_FILES_BLOB_FORMAT_H_
#define LISSOM_DB_DATA_FILES_BLOB_FORMAT_H_

#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/filename.h"
#include "lissom/file_system.h"
#include "table/format/blob_reference.h"
#include "util/file_id.h"
#include "util/memory/page_buffer.h"

namespace lissom {

inline constexpr std::string_view kBlobMagic = "lissombl";

// Returns the function of db/filename.h that names such a file.
inline auto& BlobNameFunction(bool is_automatic) {
  return is_automatic ? TableFileName : BlobFileName;
}
inline std::string BlobPath(const std::string& directory,
                            const BlobFileInfo& info) {
  return BlobNameFunction(info.is_automatic())(directory, info.number);
}

// Do these first bytes of a file say that it is a blob file, and not a table?
bool BeginsLikeBlobFile(std::string_view start);

void AppendBlobHeader(const FileId& id, std::string* to);

// An open blob file, and what it should be. Borrows its arguments.
struct BlobSource {
  const RandomAccessFile& file;
  const std::string& path;
  BlobFileInfo info;
  IoContext io = {.kind = IoContext::Kind::kTable};
};

// Returns the size of the file and the id in its header, which is verified. The
// number is 0, and the kind is kAdopted or kRequested.
absl::StatusOr<BlobFileInfo> ReadBlobFileInfo(const RandomAccessFile& file,
                                              const std::string& path,
                                              const IoContext& io);
// Checks that the file has the id and the size of `info`. Reads only the
// header.
absl::Status CheckBlobIdentity(const BlobSource& source);
// Like CheckBlobIdentity, but it accepts a header that is corrupt or cannot be
// read, because the checksum of each value also proves the file's id.
absl::Status CheckBlobFileForReads(const BlobSource& source);

// `record` is what was read at the place of the reference. Returns its stored
// bytes. Compares the checksum only with `verify`.
absl::StatusOr<std::string_view> OpenBlobRecord(const std::string& path,
                                                const FileId& id,
                                                const BlobReference& reference,
                                                std::string_view record,
                                                bool verify);
// Reads one record into *buffer, verifies it, and returns its stored bytes.
absl::StatusOr<std::string_view> ReadBlobRecord(const BlobSource& source,
                                                const BlobReference& reference,
                                                PageBuffer* buffer);
// Decompresses the stored bytes of a compressed record into the
// `reference.size` bytes at `to`.
absl::Status InflateBlob(const std::string& path,
                         const BlobReference& reference,
                         std::string_view stored, char* to);

// Checks the identity, then reads and verifies all records in order, and calls
// `visit` with the place and the stored bytes of each. Stops with its error. If
// `copy` is not null, all checked bytes are appended to it; the caller syncs
// it. Memory: 1 MiB, or the largest record. The records of an adopted WAL are
// not values but log records: `stored` is then their body.
using VisitBlob = absl::FunctionRef<absl::Status(const BlobReference& reference,
                                                 std::string_view stored)>;
absl::Status CheckBlobFile(const BlobSource& source, WritableFile* copy,
                           VisitBlob visit);

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_BLOB_FORMAT_H_
