// ReopenedFile reads a file without keeping a descriptor: it opens the file for
// each call. So the file must keep its name. Thread-safe.
#ifndef LISSOM_DB_DATA_FILES_REOPENED_FILE_H_
#define LISSOM_DB_DATA_FILES_REOPENED_FILE_H_

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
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
  // Gets the error of an open. True: a second attempt may succeed.
  using MakeRoom = std::function<bool(const absl::Status&)>;

  ReopenedFile(std::shared_ptr<FileSystem> files, std::string path,
               MakeRoom make_room = nullptr)
      : files_(std::move(files)),
        path_(std::move(path)),
        make_room_(std::move(make_room)) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            Open(context));
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                            file->Read(offset, size, scratch, context));
    // The bytes may belong to the open file.
    if (!bytes.empty() && bytes.data() != scratch) {
      std::memmove(scratch, bytes.data(), bytes.size());
    }
    return std::string_view(scratch, bytes.size());
  }

  // So that the reads of a seek or a MultiGet still wait for the disk together.
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext& context) const override {
    const auto file = files_->OpenForRead(path_, context);
    if (file.ok()) (*file)->Prefetch(offset, size, context);
  }

  absl::StatusOr<uint64_t> Size() const override {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            Open({.kind = IoContext::Kind::kTable}));
    return file->Size();
  }

 private:
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(
      const IoContext& context) const {
    auto file = files_->OpenForRead(path_, context);
    if (file.ok() || make_room_ == nullptr || !make_room_(file.status())) {
      return file;
    }
    return files_->OpenForRead(path_, context);
  }

  const std::shared_ptr<FileSystem> files_;
  const std::string path_;
  const MakeRoom make_room_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_REOPENED_FILE_H_
