#include "src/rocksdb/log_notes.h"

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_join.h"

namespace lissom::rocksdb_c {
namespace {

// Passes all calls on. It wraps no file, so reads and writes cost nothing more.
class NotingFileSystem final : public FileSystem {
 public:
  NotingFileSystem(std::shared_ptr<FileSystem> files, std::string notes)
      : files_(std::move(files)), notes_(std::move(notes)) {}

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    auto file = files_->Create(path, context);
    if (file.ok() && context.kind == IoContext::Kind::kInfoLog) {
      const std::string_view pieces[] = {notes_};
      // A database opens even if its messages cannot be written.
      (*file)->Append(pieces, context).IgnoreError();
    }
    return file;
  }
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    auto opened = files_->OpenDirectory(path);
    if (!opened.ok() || *opened == nullptr) return opened;
    return std::make_shared<NotingFileSystem>(*std::move(opened), notes_);
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    return files_->OpenForRead(path, context);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    return files_->RemoveFile(path, context);
  }
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
    return files_->RenameFile(from, to, context);
  }
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    return files_->LinkFile(from, to, context);
  }
  absl::Status SyncFile(const std::string& path,
                        const IoContext& context) override {
    return files_->SyncFile(path, context);
  }
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    return files_->GetFileInfo(path);
  }
  absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) override {
    return files_->ListDirectory(path);
  }
  absl::Status CreateDirectory(const std::string& path) override {
    return files_->CreateDirectory(path);
  }
  absl::Status RemoveDirectory(const std::string& path) override {
    return files_->RemoveDirectory(path);
  }
  absl::Status SyncDirectory(const std::string& path) override {
    return files_->SyncDirectory(path);
  }
  absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) override {
    return files_->LockFile(path);
  }
  std::optional<uint64_t> FreeBytes(const std::string& path) override {
    return files_->FreeBytes(path);
  }

 private:
  const std::shared_ptr<FileSystem> files_;
  const std::string notes_;
};

}  // namespace

void AddLogNotes(const std::vector<std::string>& lines, DBOptions& options) {
  if (options.info_log != nullptr) {
    for (const std::string& line : lines) {
      options.info_log->Log(LogLevel::kInfo, line);
    }
  } else if (!lines.empty()) {
    options.file_system = std::make_shared<NotingFileSystem>(
        options.file_system, absl::StrJoin(lines, "\n") + "\n");
  }
}

}  // namespace lissom::rocksdb_c
