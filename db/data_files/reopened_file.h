// ReopenedFile reads a file without keeping a descriptor: it opens the file for
// each call. So the file must keep its name. Thread-safe.
#ifndef LISSOM_DB_DATA_FILES_REOPENED_FILE_H_
#define LISSOM_DB_DATA_FILES_REOPENED_FILE_H_

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "util/status_macros.h"

namespace lissom {

class ReopenedFile final : public RandomAccessFile {
 public:
  ReopenedFile(std::shared_ptr<FileSystem> files, std::string path)
      : files_(std::move(files)), path_(std::move(path)) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            files_->OpenForRead(path_, context));
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                            file->Read(offset, size, scratch, context));
    // The bytes may belong to the open file.
    if (!bytes.empty() && bytes.data() != scratch) {
      std::memmove(scratch, bytes.data(), bytes.size());
    }
    return std::string_view(scratch, bytes.size());
  }

  absl::StatusOr<uint64_t> Size() const override {
    LISSOM_ASSIGN_OR_RETURN(
        const std::unique_ptr<RandomAccessFile> file,
        files_->OpenForRead(path_, {.kind = IoContext::Kind::kTable}));
    return file->Size();
  }

 private:
  const std::shared_ptr<FileSystem> files_;
  const std::string path_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_REOPENED_FILE_H_
