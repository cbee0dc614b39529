#include "db/files/guarded_files.h"

#include <string>
#include <utility>

#include "db/filename.h"
#include "lissom/forwarding_file_system.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

// The lock, until HeldLock is destroyed. GuardedFiles shares it.
class Hold {
 public:
  explicit Hold(std::unique_ptr<FileLock> lock) : lock_(std::move(lock)) {}

  absl::Status Check() {
    MutexLock lock(mu_);
    return lock_ == nullptr ? ClosedError() : lock_->CheckInPlace();
  }
  void Release() {
    MutexLock lock(mu_);
    lock_.reset();
  }

 private:
  // Held during a check, which may be several system calls, because few threads
  // come here. Only the FileLock's own lock is taken under it.
  Mutex mu_;
  std::unique_ptr<FileLock> lock_ ABSL_GUARDED_BY(mu_);
};

class HeldLock final : public FileLock {
 public:
  explicit HeldLock(std::shared_ptr<Hold> hold) : hold_(std::move(hold)) {}
  ~HeldLock() override { hold_->Release(); }
  absl::Status CheckInPlace() const override { return hold_->Check(); }

 private:
  const std::shared_ptr<Hold> hold_;
};

class GuardedFiles final : public ForwardingFileSystem {
 public:
  GuardedFiles(std::shared_ptr<FileSystem> base, std::shared_ptr<Hold> hold)
      : ForwardingFileSystem(std::move(base)), hold_(std::move(hold)) {}

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(hold_->Check());
    return base().Create(path, context);
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(hold_->Check());
    return base().OpenReserve(path, context);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(hold_->Check());
    return base().RemoveFile(path, context);
  }
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(hold_->Check());
    return base().RenameFile(from, to, context);
  }
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(hold_->Check());
    return base().LinkFile(from, to, context);
  }
  absl::Status PunchHole(const std::string& path, uint64_t offset,
                         uint64_t size, const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(hold_->Check());
    return base().PunchHole(path, offset, size, context);
  }
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string& path) override {
    LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<FileSystem> opened,
                            base().OpenDirectory(path));
    if (opened == nullptr) return opened;
    return std::make_shared<GuardedFiles>(std::move(opened), hold_);
  }

 private:
  const std::shared_ptr<Hold> hold_;
};

}  // namespace

GuardedDirectory GuardDirectory(std::shared_ptr<FileSystem> files,
                                std::unique_ptr<FileLock> lock) {
  auto hold = std::make_shared<Hold>(std::move(lock));
  return {.files = std::make_shared<GuardedFiles>(std::move(files), hold),
          .lock = std::make_unique<HeldLock>(std::move(hold))};
}

bool IsLostDirectory(const absl::Status& status) {
  if (!absl::IsFailedPrecondition(status)) return false;
  const ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
  return detail.kind == ErrorKind::kOther &&
         detail.file.ends_with(LockFileName(""));
}

}  // namespace lissom
