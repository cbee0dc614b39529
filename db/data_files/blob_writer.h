// BlobWriter writes one blob file (blob_format.h).
//
// Each value is compressed by itself. After a value that did not shrink, the
// next few are not tried, because large values are often compressed already.
//
// Errors: those of the file. After an error the writer must be destroyed, and
//   the caller removes the file.
// Threads: thread-compatible.
#ifndef LISSOM_DB_DATA_FILES_BLOB_WRITER_H_
#define LISSOM_DB_DATA_FILES_BLOB_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "lissom/options.h"
#include "table/format/blob_reference.h"
#include "util/memory/page_buffer.h"

namespace lissom {

class BlobWriter {
 public:
  // It appends to the file in pieces of about this size.
  static constexpr size_t kWriteBytes = size_t{256} << 10;

  // `file` is empty.
  BlobWriter(std::unique_ptr<WritableFile> file, uint64_t number,
             const FileId& id, const Compression& compression,
             const IoContext& io, BlobKind kind = BlobKind::kRequested);

  // Appends a value, and returns its reference, without an expiry. Requires: it
  // has 1 to WriteBatch::kMaxValueBytes bytes.
  absl::StatusOr<BlobReference> Add(std::string_view value);
  // The same for the stored bytes of a value of `size` bytes, from another
  // blob file.
  absl::StatusOr<BlobReference> AddStored(std::string_view stored,
                                          uint32_t size);
  // Makes the bytes durable, but not the name, and closes the file.
  absl::Status Finish();

  // The size includes bytes that are not written yet.
  const BlobFileInfo& info() const { return info_; }

 private:
  // Returns the bytes to store: `value`, compressed_ or *large.
  std::string_view Shrink(std::string_view value, PageBuffer* large);

  const std::unique_ptr<WritableFile> file_;
  const Compression compression_;
  const IoContext io_;
  BlobFileInfo info_;
  std::string out_;         // Bytes that are not written yet.
  std::string compressed_;  // Scratch.
  uint32_t pause_ = 0;      // How many values are left out after a failure.
  uint32_t untried_ = 0;    // Values since the last attempt.
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_BLOB_WRITER_H_
