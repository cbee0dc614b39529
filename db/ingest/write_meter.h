// WriteMeter is a file system that reports how many bytes each append to its
// files has written.
//
// Threads: thread-safe if the other file system and the callback are.
#ifndef LISSOM_DB_INGEST_WRITE_METER_H_
#define LISSOM_DB_INGEST_WRITE_METER_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "lissom/forwarding_file_system.h"
#include "util/status_macros.h"

namespace lissom {

class WriteMeter final : public ForwardingFileSystem {
 public:
  using OnWritten = absl::FunctionRef<void(uint64_t bytes)>;

  // `on_written` outlives the last append.
  WriteMeter(std::shared_ptr<FileSystem> base, OnWritten on_written)
      : ForwardingFileSystem(std::move(base)), on_written_(on_written) {}

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                            base().Create(path, context));
    return std::make_unique<File>(std::move(file), on_written_);
  }

 private:
  class File final : public ForwardingWritableFile {
   public:
    File(std::unique_ptr<WritableFile> base, OnWritten on_written)
        : ForwardingWritableFile(std::move(base)), on_written_(on_written) {}

    absl::Status Append(std::span<const std::string_view> pieces,
                        const IoContext& context) override {
      const uint64_t before = size_;
      // A more urgent write would get space from the reserve.
      absl::Status status = ForwardingWritableFile::Append(
          pieces, {context.kind, IoContext::Priority::kCompaction});
      on_written_(size_ - before);
      return status;
    }

   private:
    const OnWritten on_written_;
  };

  const OnWritten on_written_;
};

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_WRITE_METER_H_
