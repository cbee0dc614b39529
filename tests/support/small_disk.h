// SmallDisk is a file system in memory on a disk of limited size: what does not
// fit fails as on a full disk. It counts the bytes that files hold or have
// reserved, as long as they have a name, and once if they have several.
// Thread-safe.
#ifndef LISSOM_TESTS_SUPPORT_SMALL_DISK_H_
#define LISSOM_TESTS_SUPPORT_SMALL_DISK_H_

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "lissom/file_system.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "util/error.h"
#include "util/threads/mutex.h"

namespace lissom {

class SmallDisk final : public ForwardingFileSystem {
 public:
  explicit SmallDisk(uint64_t capacity)
      : SmallDisk(capacity,
                  std::make_shared<MemoryFileSystem>(
                      MemoryFileSystem::Options{.record_operations = false})) {}
  // The files that `files` has already do not count.
  SmallDisk(uint64_t capacity, std::shared_ptr<FileSystem> files)
      : ForwardingFileSystem(std::move(files)),
        usage_(std::make_shared<Usage>(capacity)) {}

  // More or fewer bytes, as if others had files there.
  void set_capacity(uint64_t bytes) { usage_->SetCapacity(bytes); }
  // Whether FreeBytes knows.
  void set_tells_free_bytes(bool tells) { tells_ = tells; }
  // Whether it has the optional functions of a file system that keep reserved
  // space from other programs, as the POSIX one has.
  void set_keeps_space(bool keeps) { usage_->keeps_space = keeps; }
  // This runs before each change, where a neighbour may take the free space. If
  // it returns false, the change fails, as if the process were dead.
  void set_before_change(std::function<bool()> call) {
    usage_->before_change = std::move(call);
  }
  uint64_t used() const { return usage_->used(); }
  uint64_t peak() const { return usage_->peak(); }
  uint64_t free() const { return usage_->free(); }

  std::optional<uint64_t> FreeBytes(const std::string&) override {
    if (!tells_) return std::nullopt;
    return usage_->free();
  }
  absl::StatusOr<std::shared_ptr<FileSystem>> OpenDirectory(
      const std::string&) override {
    return nullptr;
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    if (!usage_->before_change()) return ErrnoError(EIO, "create", path);
    auto file = ForwardingFileSystem::Create(path, context);
    if (!file.ok()) return file;
    return std::make_unique<File>(path, *std::move(file), usage_);
  }
  absl::StatusOr<std::unique_ptr<WritableFile>> OpenReserve(
      const std::string& path, const IoContext& context) override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the default is under test.
    if (!usage_->keeps_space) return FileSystem::OpenReserve(path, context);
    const uint64_t bytes = GetFileInfo(path).value().size;
    std::unique_ptr<WritableFile> file =
        base().OpenReserve(path, context).value();
    file->Allocate(bytes, context).IgnoreError();
    return std::make_unique<File>(path, std::move(file), usage_, bytes);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    if (!usage_->before_change()) return ErrnoError(EIO, "unlink", path);
    absl::Status status = ForwardingFileSystem::RemoveFile(path, context);
    if (status.ok()) usage_->Remove(path);
    return status;
  }
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
    if (!usage_->before_change()) return ErrnoError(EIO, "rename", from);
    absl::Status status = ForwardingFileSystem::RenameFile(from, to, context);
    if (status.ok()) usage_->Rename(from, to);
    return status;
  }
  absl::Status LinkFile(const std::string& from, const std::string& to,
                        const IoContext& context) override {
    absl::Status status = ForwardingFileSystem::LinkFile(from, to, context);
    if (status.ok()) usage_->Link(from, to);
    return status;
  }
  // Only holes at the start of a file count.
  absl::Status PunchHole(const std::string& path, uint64_t offset,
                         uint64_t size, const IoContext& context) override {
    absl::Status status = base().PunchHole(path, offset, size, context);
    if (status.ok() && offset == 0) {
      usage_->Set(path, GetFileInfo(path).value().size - size);
    }
    return status;
  }

 private:
  class Usage {
   public:
    explicit Usage(uint64_t capacity) : capacity_(capacity) {}

    bool keeps_space = false;
    std::function<bool()> before_change = [] { return true; };

    bool Add(const std::string& path, uint64_t bytes) {
      MutexLock lock(mu_);
      if (used_ + bytes > capacity_) return false;
      *BytesOf(path) += bytes;
      used_ += bytes;
      peak_ = std::max(peak_, used_);
      return true;
    }
    void Subtract(const std::string& path, uint64_t bytes) {
      MutexLock lock(mu_);
      if (!files_.contains(path)) return;  // It was removed.
      *BytesOf(path) -= bytes;
      used_ -= bytes;
    }
    void Set(const std::string& path, uint64_t bytes) {
      MutexLock lock(mu_);
      used_ += bytes - std::exchange(*BytesOf(path), bytes);
    }
    void Remove(const std::string& path) {
      MutexLock lock(mu_);
      RemoveName(path);
    }
    void Rename(const std::string& from, const std::string& to) {
      MutexLock lock(mu_);
      if (BytesOf(from) == BytesOf(to)) return;  // Two names of one file.
      RemoveName(to);
      files_[to] = BytesOf(from);
      files_.erase(from);
    }
    void Link(const std::string& from, const std::string& to) {
      MutexLock lock(mu_);
      files_[to] = BytesOf(from);
    }
    void SetCapacity(uint64_t bytes) {
      MutexLock lock(mu_);
      capacity_ = bytes;
    }
    uint64_t used() const {
      MutexLock lock(mu_);
      return used_;
    }
    uint64_t peak() const {
      MutexLock lock(mu_);
      return peak_;
    }
    uint64_t free() const {
      MutexLock lock(mu_);
      return capacity_ > used_ ? capacity_ - used_ : 0;
    }

   private:
    // All names of a file share one number.
    using Bytes = std::shared_ptr<uint64_t>;

    Bytes BytesOf(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
      Bytes& bytes = files_[path];
      if (bytes == nullptr) bytes = std::make_shared<uint64_t>(0);
      return bytes;
    }
    void RemoveName(const std::string& path)
        ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
      const auto name = files_.find(path);
      if (name == files_.end()) return;
      if (name->second.use_count() == 1) used_ -= *name->second;
      files_.erase(name);
    }

    mutable Mutex mu_;
    uint64_t capacity_ ABSL_GUARDED_BY(mu_);
    uint64_t used_ ABSL_GUARDED_BY(mu_) = 0;
    uint64_t peak_ ABSL_GUARDED_BY(mu_) = 0;
    std::map<std::string, Bytes> files_ ABSL_GUARDED_BY(mu_);
  };

  class File final : public WritableFile {
   public:
    File(std::string path, std::unique_ptr<WritableFile> base,
         std::shared_ptr<Usage> usage, uint64_t taken = 0)
        : path_(std::move(path)),
          base_(std::move(base)),
          usage_(std::move(usage)),
          taken_(taken) {}

    absl::Status Append(std::span<const std::string_view> pieces,
                        const IoContext& context) override {
      uint64_t end = size_;
      for (const std::string_view piece : pieces) end += piece.size();
      if (!usage_->before_change()) return ErrnoError(EIO, "write", path_);
      if (!Take(end)) return ErrnoError(ENOSPC, "write", path_);
      absl::Status status = base_->Append(pieces, context);
      size_ = base_->size();
      return status;
    }
    absl::Status Sync(const IoContext& context) override {
      return base_->Sync(context);
    }
    absl::Status Allocate(uint64_t size, const IoContext& context) override {
      if (!usage_->before_change()) return ErrnoError(EIO, "fallocate", path_);
      if (Take(size)) return base_->Allocate(size, context);
      if (!usage_->keeps_space) TrimToSize(context).IgnoreError();
      return ErrnoError(ENOSPC, "fallocate", path_);
    }
    absl::Status TrimToSize(const IoContext& context) override {
      usage_->Subtract(path_, taken_ - size_);
      taken_ = size_;
      return base_->TrimToSize(context);
    }
    absl::Status Deallocate(uint64_t size, const IoContext& context) override {
      if (!usage_->keeps_space) return WritableFile::Deallocate(size, context);
      if (!usage_->before_change()) return ErrnoError(EIO, "ftruncate", path_);
      usage_->Subtract(path_, std::exchange(taken_, size) - size);
      return base_->Deallocate(size, context);
    }
    bool MayRepeatAppend() const override { return usage_->keeps_space; }
    absl::Status Close() override { return base_->Close(); }

   private:
    bool Take(uint64_t end) {
      if (end <= taken_) return true;
      if (!usage_->Add(path_, end - taken_)) return false;
      taken_ = end;
      return true;
    }

    const std::string path_;
    const std::unique_ptr<WritableFile> base_;
    const std::shared_ptr<Usage> usage_;
    uint64_t taken_;  // Of the disk.
  };

  const std::shared_ptr<Usage> usage_;
  bool tells_ = true;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_SMALL_DISK_H_
