// ForwardingFileSystem is the base class for a file system that wraps another
// one, for example to count calls or to add delays. It passes each call on to
// that file system, so override only the calls that you want to change.
//
// Two calls need care. OpenDirectory returns null, because the other file
// system's result would bypass your overrides. And OpenReserve does not call
// your Create.
//
// Threads: thread-safe if the other file system is.
#ifndef LISSOM_FORWARDING_FILE_SYSTEM_H_
#define LISSOM_FORWARDING_FILE_SYSTEM_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/export.h"
#include "lissom/file_system.h"
#include "lissom/require_cxx20.h"

namespace lissom {

class LISSOM_EXPORT ForwardingFileSystem : public FileSystem {
 public:
  // Wraps `base`, which must not be null.
  explicit ForwardingFileSystem(std::shared_ptr<FileSystem> base)
      : base_(std::move(base)) {}

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    return base_->OpenForRead(path, context);
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    return base_->Create(path, context);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    return base_->RemoveFile(path, context);
  }
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
    return base_->RenameFile(from, to, context);
  }
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    return base_->GetFileInfo(path);
  }
  absl::StatusOr<std::vector<std::string>> ListDirectory(
      const std::string& path) override {
    return base_->ListDirectory(path);
  }
  absl::Status CreateDirectory(const std::string& path) override {
    return base_->CreateDirectory(path);
  }
  absl::Status RemoveDirectory(const std::string& path) override {
    return base_->RemoveDirectory(path);
  }
  absl::Status SyncDirectory(const std::string& path) override {
    return base_->SyncDirectory(path);
  }
  absl::StatusOr<std::unique_ptr<FileLock>> LockFile(
      const std::string& path) override {
    return base_->LockFile(path);
  }
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& /*path*/) override {
    return nullptr;
  }
  std::optional<uint64_t> FreeBytes(const std::string& path) override {
    return base_->FreeBytes(path);
  }
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    return base_->LinkFile(from, to, context);
  }
  absl::Status SyncFile(const std::string& path,
                        const IoContext& context) override {
    return base_->SyncFile(path, context);
  }
  absl::Status PunchHole(const std::string& path, uint64_t offset,
                         uint64_t size, const IoContext& context) override {
    return base_->PunchHole(path, offset, size, context);
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext& context) override {
    return base_->OpenReserve(path, context);
  }
  bool MayBeLocked(const std::string& path) override {
    return base_->MayBeLocked(path);
  }

 protected:
  // Returns the wrapped file system.
  FileSystem& base() const { return *base_; }

 private:
  const std::shared_ptr<FileSystem> base_;
};

// A file that passes all reads on to another one.
class LISSOM_EXPORT ForwardingRandomAccessFile : public RandomAccessFile {
 public:
  // Wraps `base`, which must not be null.
  explicit ForwardingRandomAccessFile(std::unique_ptr<RandomAccessFile> base)
      : base_(std::move(base)) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    return base_->Read(offset, size, scratch, context);
  }
  void ReadBatch(std::span<ReadRequest> requests,
                 const IoContext& context) const override {
    base_->ReadBatch(requests, context);
  }
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext& context) const override {
    base_->Prefetch(offset, size, context);
  }
  absl::StatusOr<uint64_t> Size() const override { return base_->Size(); }
  void AllowMapping() override { base_->AllowMapping(); }
  bool PreventHoles() override { return base_->PreventHoles(); }

 protected:
  // Returns the wrapped file.
  const RandomAccessFile& base() const { return *base_; }

 private:
  const std::unique_ptr<RandomAccessFile> base_;
};

// A file that passes all writes on to another one.
class LISSOM_EXPORT ForwardingWritableFile : public WritableFile {
 public:
  // Wraps `base`, which must not be null.
  explicit ForwardingWritableFile(std::unique_ptr<WritableFile> base)
      : base_(std::move(base)) {}

  absl::Status Append(std::span<const std::string_view> pieces,
                      const IoContext& context) override {
    absl::Status status = base_->Append(pieces, context);
    size_ = base_->size();
    return status;
  }
  absl::Status Sync(const IoContext& context) override {
    return base_->Sync(context);
  }
  absl::Status Allocate(uint64_t size, const IoContext& context) override {
    return base_->Allocate(size, context);
  }
  absl::Status TrimToSize(const IoContext& context) override {
    return base_->TrimToSize(context);
  }
  absl::Status Deallocate(uint64_t size, const IoContext& context) override {
    return base_->Deallocate(size, context);
  }
  bool MayRepeatAppend() const final { return base_->MayRepeatAppend(); }
  bool MayAppendDuringSync() const override {
    return base_->MayAppendDuringSync();
  }
  void StartWriteBack() override { base_->StartWriteBack(); }
  absl::Status Close() override { return base_->Close(); }
  void AllowDirectIo() override { base_->AllowDirectIo(); }
  void AllowMapping() override { base_->AllowMapping(); }

 private:
  const std::unique_ptr<WritableFile> base_;
};

}  // namespace lissom

#endif  // LISSOM_FORWARDING_FILE_SYSTEM_H_
