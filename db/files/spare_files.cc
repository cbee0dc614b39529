#include "db/files/spare_files.h"

#include <utility>

#include "lissom/forwarding_file_system.h"

namespace lissom {
namespace {

class LenientLock final : public FileLock {
 public:
  explicit LenientLock(std::unique_ptr<FileLock> lock)
      : lock_(std::move(lock)) {}

  absl::Status CheckInPlace() const override {
    const absl::Status status = lock_->CheckInPlace();
    return IsLostDirectory(status) ? absl::OkStatus() : status;
  }

 private:
  const std::unique_ptr<FileLock> lock_;
};

class SpareFiles final : public ForwardingFileSystem {
 public:
  SpareFiles(std::shared_ptr<FileSystem> files, const std::string& directory,
             std::shared_ptr<FileSystem> spare)
      : ForwardingFileSystem(std::move(files)),
        prefix_(directory + "/"),
        spare_(std::move(spare)) {}

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    return IsSpare(path) ? spare_->OpenForRead(InSpare(path), context)
                         : base().OpenForRead(path, context);
  }
  absl::StatusOr<FileInfo> GetFileInfo(const std::string& path) override {
    return IsSpare(path) ? spare_->GetFileInfo(InSpare(path))
                         : base().GetFileInfo(path);
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    auto file = base().Create(path, context);
    if (!IsLostDirectory(file.status()) || !IsInside(path)) return file;
    return spare_->Create(InSpare(path), context);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    if (IsSpare(path)) return spare_->RemoveFile(InSpare(path), context);
    const absl::Status status = base().RemoveFile(path, context);
    return IsLostDirectory(status) && IsInside(path) ? absl::OkStatus()
                                                     : status;
  }
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
    return IsSpare(from) && IsInside(to)
               ? spare_->RenameFile(InSpare(from), InSpare(to), context)
               : base().RenameFile(from, to, context);
  }
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    return base().OpenDirectory(path);  // Such as that of a checkpoint.
  }

 private:
  bool IsInside(const std::string& path) const {
    return path.starts_with(prefix_);
  }
  std::string InSpare(const std::string& path) const {
    return path.substr(prefix_.size() - 1);
  }
  bool IsSpare(const std::string& path) const {
    return IsInside(path) &&
           spare_->GetFileInfo(InSpare(path)).value_or(FileInfo{}).type ==
               FileInfo::Type::kFile;
  }

  const std::string prefix_;
  const std::shared_ptr<FileSystem> spare_;
};

}  // namespace

GuardedDirectory WithSpareFiles(GuardedDirectory guarded,
                                const std::string& directory,
                                std::shared_ptr<FileSystem> spare) {
  return {.files = std::make_shared<SpareFiles>(std::move(guarded.files),
                                                directory, std::move(spare)),
          .lock = std::make_unique<LenientLock>(std::move(guarded.lock))};
}

}  // namespace lissom
