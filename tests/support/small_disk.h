// SmallDisk is a file system in memory on a disk of limited size: what does not
// fit fails as on a full disk. It counts the bytes that files hold or have
// reserved, as long as they have a name, and once if they have several.
// Thread-safe.
#ifndef LISSOM_TESTS_SUPPORT_SMALL_DISK_H_
#define LISSOM_TESTS_SUPPORT_SMALL_DISK_H_

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "lissom/file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "util/error.h"
#include "util/os/forwarding_file_system.h"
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
    auto file = ForwardingFileSystem::Create(path, context);
    if (!file.ok()) return file;
    return std::make_unique<File>(path, *std::move(file), usage_);
  }
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    absl::Status status = ForwardingFileSystem::RemoveFile(path, context);
    if (status.ok()) usage_->Remove(path);
    return status;
  }
  absl::Status RenameFile(const std::string& from, const std::string& to,
                          const IoContext& context) override {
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
         std::shared_ptr<Usage> usage)
        : path_(std::move(path)),
          base_(std::move(base)),
          usage_(std::move(usage)) {}

    absl::Status Append(std::span<const std::string_view> pieces,
                        const IoContext& context) override {
      uint64_t end = size_;
      for (const std::string_view piece : pieces) end += piece.size();
      if (!Take(end)) return ErrnoError(ENOSPC, "write", path_);
      absl::Status status = base_->Append(pieces, context);
      size_ = base_->size();
      return status;
    }
    absl::Status Sync(const IoContext& context) override {
      return base_->Sync(context);
    }
    absl::Status Allocate(uint64_t size, const IoContext& context) override {
      if (Take(size)) return base_->Allocate(size, context);
      TrimToSize(context).IgnoreError();  // As the POSIX file system does.
      return ErrnoError(ENOSPC, "fallocate", path_);
    }
    absl::Status TrimToSize(const IoContext& context) override {
      usage_->Subtract(path_, taken_ - size_);
      taken_ = size_;
      return base_->TrimToSize(context);
    }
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
    uint64_t taken_ = 0;  // Of the disk.
  };

  const std::shared_ptr<Usage> usage_;
  bool tells_ = true;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_SMALL_DISK_H_
