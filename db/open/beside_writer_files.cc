#include "db/open/beside_writer_files.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/open/data_files.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {

class BesideWriterFiles::FrozenFile final : public RandomAccessFile {
 public:
  FrozenFile(std::string path, std::unique_ptr<RandomAccessFile> file)
      : path_(std::move(path)), file_(std::move(file)) {}

  absl::Status Freeze(const IoContext& context) {
    LISSOM_ASSIGN_OR_RETURN(size_, file_->Size());
    // Search from the end. beside_writer_files.h explains why.
    constexpr uint64_t kChunk = uint64_t{256} << 10;
    std::string bytes;
    for (uint64_t end = size_; end > 0;) {
      const uint64_t begin = (end - 1) / kChunk * kChunk;
      bytes.resize(end - begin);
      // If the writer is trimming the file, the read may return fewer bytes.
      // That is no error: only zeros are trimmed.
      LISSOM_ASSIGN_OR_RETURN(
          const std::string_view got,
          file_->Read(begin, bytes.size(), bytes.data(), context));
      const size_t last = got.find_last_not_of('\0');
      if (last != std::string_view::npos) {
        written_ = begin + last + 1;
        break;
      }
      end = begin;
    }
    return absl::OkStatus();
  }

  absl::StatusOr<uint64_t> Size() const override { return size_; }
  uint64_t written() const { return written_; }

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    if (offset >= size_) return std::string_view();
    size = static_cast<size_t>(std::min<uint64_t>(size, size_ - offset));
    const auto written =
        offset < written_
            ? static_cast<size_t>(std::min<uint64_t>(size, written_ - offset))
            : size_t{0};
    LISSOM_ASSIGN_OR_RETURN(const std::string_view got,
                            file_->Read(offset, written, scratch, context));
    if (got.size() != written) {
      return CorruptionError(path_, offset + got.size(),
                             "the file was truncated");
    }
    if (got.data() != scratch) std::memcpy(scratch, got.data(), written);
    std::memset(scratch + written, 0, size - written);
    return std::string_view(scratch, size);
  }

 private:
  const std::string path_;
  const std::unique_ptr<RandomAccessFile> file_;
  uint64_t size_ = 0;
  uint64_t written_ = 0;  // Offset after the last byte that is not zero.
};

// A frozen file, or that of a table, which KeptTable may hand out, too.
class BesideWriterFiles::SharedHandle final : public RandomAccessFile {
 public:
  explicit SharedHandle(std::shared_ptr<const RandomAccessFile> file)
      : file_(std::move(file)) {}

  absl::StatusOr<std::string_view> Read(
      uint64_t offset, size_t size, char* scratch,
      const IoContext& context) const override {
    return file_->Read(offset, size, scratch, context);
  }
  void ReadBatch(std::span<ReadRequest> requests,
                 const IoContext& context) const override {
    file_->ReadBatch(requests, context);
  }
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext& context) const override {
    file_->Prefetch(offset, size, context);
  }
  absl::StatusOr<uint64_t> Size() const override { return file_->Size(); }

 private:
  const std::shared_ptr<const RandomAccessFile> file_;
};

BesideWriterFiles::BesideWriterFiles(std::shared_ptr<FileSystem> base)
    : ReadOnlyFileSystem(std::move(base), "the database was opened read-only") {
}

absl::StatusOr<uint64_t> BesideWriterFiles::Freeze(const std::string& path,
                                                   const IoContext& context) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                          base().OpenForRead(path, context));
  auto frozen = std::make_shared<FrozenFile>(path, std::move(file));
  LISSOM_RETURN_IF_ERROR(frozen->Freeze(context));
  const uint64_t written = frozen->written();
  frozen_[path] = std::move(frozen);
  return written;
}

void BesideWriterFiles::Forget() { frozen_.clear(); }

std::shared_ptr<const RandomAccessFile> BesideWriterFiles::KeptTable(
    const std::string& path) const {
  MutexLock lock(mu_);
  for (auto [kept, end] = kept_.equal_range(path); kept != end; ++kept) {
    if (auto table = kept->second.lock()) return table;
  }
  return nullptr;
}

void BesideWriterFiles::NoteTable(
    const std::string& path,
    const std::shared_ptr<const RandomAccessFile>& table) {
  MutexLock lock(mu_);
  if (kept_.size() >= max_kept_) {
    std::erase_if(kept_,
                  [](const auto& kept) { return kept.second.expired(); });
    max_kept_ = 2 * kept_.size();
  }
  // A table that is kept open may also be open for a moment, for one read.
  kept_.emplace(path, table);
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>>
BesideWriterFiles::OpenForRead(const std::string& path,
                               const IoContext& context) {
  const auto found = frozen_.find(path);
  if (found != frozen_.end()) {
    return std::make_unique<SharedHandle>(found->second);
  }
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> file =
      base().OpenForRead(path, context);
  // The writer may trim a table as soon as it has removed this name.
  if (file.ok() && context.kind == IoContext::Kind::kTable &&
      (*file)->PreventHoles()) {
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, base().GetFileInfo(path));
    if (info.type == FileInfo::Type::kAbsent) file = GoneFileError(path);
  }
  if (!file.ok()) {
    if (context.kind != IoContext::Kind::kTable ||
        !IsMissingFile(file.status())) {
      return file;
    }
    ++failed_reads_of_thread;  // No option of the read explains this error.
    return WithDetail(
        absl::UnavailableError(absl::StrCat(
            path, ": the writer has removed this file; reopen the database")),
        {.kind = ErrorKind::kMissingFile, .file = path});
  }
  if (context.kind == IoContext::Kind::kTable) {
    std::shared_ptr<const RandomAccessFile> table = *std::move(file);
    NoteTable(path, table);
    return std::make_unique<SharedHandle>(std::move(table));
  }
  if (context.kind != IoContext::Kind::kWal &&
      context.kind != IoContext::Kind::kManifest) {
    return file;
  }
  auto frozen = std::make_shared<FrozenFile>(path, *std::move(file));
  LISSOM_RETURN_IF_ERROR(frozen->Freeze(context));
  return std::make_unique<SharedHandle>(std::move(frozen));
}

}  // namespace lissom
