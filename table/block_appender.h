// BlockAppender gives blocks their trailers, and appends them to the file of a
// table through a buffer. After an error it may only be destroyed.
//
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_BLOCK_APPENDER_H_
#define LISSOM_TABLE_BLOCK_APPENDER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "table/format/format.h"
#include "util/file_id.h"

namespace lissom {

class BlockAppender {
 public:
  // `file` is new and empty.
  BlockAppender(const FileId& id, const IoContext& io,
                std::unique_ptr<WritableFile> file)
      : id_(id), io_(io), file_(std::move(file)) {}

  // Where the next block begins.
  uint64_t offset() const { return written_ + out_.size(); }

  // Adds `raw` to the buffer as a block, and returns its handle. With a codec,
  // `compressed` is stored instead.
  BlockHandle Add(std::string_view raw, Codec codec = Codec::kNone,
                  std::string_view compressed = {});
  absl::Status WriteIfFull() {
    return out_.size() >= kWriteSize ? WriteOut() : absl::OkStatus();
  }
  // Writes a large block without a copy in the buffer. The last piece must be
  // empty, and becomes the trailer.
  absl::Status WriteDirectly(const BlockHandle& handle, Codec codec,
                             std::span<std::string_view> pieces);

  // Writes the rest and the footer, and syncs and closes the file.
  absl::Status Finish(const Footer& footer);

 private:
  // The file grows in pieces of about this size.
  static constexpr size_t kWriteSize = 512 << 10;

  absl::Status WriteOut();

  const FileId id_;
  const IoContext io_;
  const std::unique_ptr<WritableFile> file_;
  std::string out_;  // Bytes that are not written to the file yet.
  uint64_t written_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_APPENDER_H_
