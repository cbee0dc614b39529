// ReopenedFile reads a file without keeping a descriptor: it opens the file for
// each call. So the file must keep its name. If it is read often, it asks
// whether it may keep a descriptor after all. Thread-safe.
#ifndef LISSOM_DB_DATA_FILES_REOPENED_FILE_H_
#define LISSOM_DB_DATA_FILES_REOPENED_FILE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <span>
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
  // Called by one thread at a time, until it has returned true.
  using MayKeep = std::function<bool()>;

  ReopenedFile(std::shared_ptr<FileSystem> files, std::string path,
               MakeRoom make_room, MayKeep may_keep)
      : files_(std::move(files)),
        path_(std::move(path)),
        make_room_(std::move(make_room)),
        may_keep_(std::move(may_keep)) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    if (is_kept()) return kept_->Read(offset, size, scratch, context);
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                            Open(context));
    LISSOM_ASSIGN_OR_RETURN(const std::string_view bytes,
                            file->Read(offset, size, scratch, context));
    // The bytes may belong to the open file.
    if (!bytes.empty() && bytes.data() != scratch) {
      std::memmove(scratch, bytes.data(), bytes.size());
    }
    if (context.priority == IoContext::Priority::kForeground) {
      KeepIfBusy(std::move(file));
    }
    return std::string_view(scratch, bytes.size());
  }

  void ReadBatch(std::span<ReadRequest> requests,
                 const IoContext& context) const override {
    if (is_kept()) return kept_->ReadBatch(requests, context);
    RandomAccessFile::ReadBatch(requests, context);
  }

  // So that the reads of a seek or a MultiGet still wait for the disk together.
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext& context) const override {
    if (is_kept()) return kept_->Prefetch(offset, size, context);
    const auto file = files_->OpenForRead(path_, context);
    if (file.ok()) (*file)->Prefetch(offset, size, context);
  }

  absl::StatusOr<uint64_t> Size() const override {
    if (is_kept()) return kept_->Size();
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            Open({.kind = IoContext::Kind::kTable}));
    return file->Size();
  }

 private:
  // Another table is closed for it, and may have to be opened again.
  static constexpr uint64_t kReadsWorthADescriptor = 32;

  bool is_kept() const { return is_kept_.load(std::memory_order_acquire); }

  void KeepIfBusy(std::unique_ptr<RandomAccessFile> file) const {
    if (++reads_ != kReadsWorthADescriptor) return;
    if (may_keep_()) {
      kept_ = std::move(file);
      is_kept_.store(true, std::memory_order_release);
    } else {
      reads_ = 0;
    }
  }

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> Open(
      const IoContext& context) const {
    auto file = files_->OpenForRead(path_, context);
    if (file.ok() || !make_room_(file.status())) {
      return file;
    }
    return files_->OpenForRead(path_, context);
  }

  const std::shared_ptr<FileSystem> files_;
  const std::string path_;
  const MakeRoom make_room_;
  const MayKeep may_keep_;
  mutable std::atomic<uint64_t> reads_{0};
  mutable std::unique_ptr<RandomAccessFile> kept_;  // is_kept_ publishes it.
  mutable std::atomic<bool> is_kept_{false};
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_REOPENED_FILE_H_
