// Reads and writes files with plain system calls: pread, pwritev and a sync.
// After AllowMapping, small appends go through a FileWindow, and small reads
// are copies from a FileMapping. After AllowDirectIo, appends are copied into
// an aligned buffer and written as whole pages.
#include "util/os/posix_file.h"

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstring>
#include <utility>

#include "absl/base/attributes.h"
#include "util/error.h"
#include "util/memory/page_buffer.h"
#include "util/os/file_limit.h"
#include "util/os/posix_holes.h"
#include "util/os/posix_mapping.h"
#include "util/os/posix_window.h"
#include "util/os/system/files.h"
#include "util/os/unmapped_reads.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

class PosixRandomAccessFile final : public RandomAccessFile {
 public:
  PosixRandomAccessFile(std::string path, Descriptor file)
      : path_(std::move(path)), file_(std::move(file)) {}

  absl::StatusOr<std::string_view> Read(uint64_t offset, size_t size,
                                        char* scratch,
                                        const IoContext& io) const override {
    if (IsMapped(offset, size, io)) {
      std::memcpy(scratch, mapping_.bytes().data() + offset, size);
      return std::string_view(scratch, size);
    }
    if (offset > static_cast<uint64_t>(INT64_MAX)) {
      return std::string_view();  // No file is that long.
    }
    size_t done = 0;
    while (done < size) {
      const ssize_t n = RetryInterrupted([&] {
        return ::pread(file_.get(), scratch + done,
                       std::min(size - done, sys::kMaxTransferBytes),
                       static_cast<off_t>(offset + done));
      });
      if (n < 0) return ErrnoError(errno, "read", path_, offset + done);
      if (n == 0) break;
      done += static_cast<size_t>(n);
    }
    return std::string_view(scratch, done);
  }

  // Takes ranges from the kernel's cache until one is not there. Lets the
  // kernel start to read all the others before we wait for the first one.
  void ReadBatch(std::span<ReadRequest> requests,
                 const IoContext& context) const override {
    while (!requests.empty() && ReadIfCached(requests.front())) {
      requests = requests.subspan(1);
    }
    if (requests.size() > 1) {
      for (const ReadRequest& request : requests) {
        Advise(request.offset, request.size);
      }
    }
    const UnmappedReads unmapped;
    RandomAccessFile::ReadBatch(requests, context);
  }

  // The advice for a block costs a third as much as reading it from the
  // kernel's cache. So it is left out while the file seems to be there. Read
  // does not tell whether it has waited, so some calls try to read one byte.
  void Prefetch(uint64_t offset, uint64_t size,
                const IoContext&) const override {
    if (size >= kLargeRead ||
        cached_in_a_row_.load(std::memory_order_relaxed) < kSeemsCached) {
      Advise(offset, size);
    }
    // The offset chooses them, because threads would contend for a counter.
    if (offset * kGoldenRatio > UINT64_MAX / kCallsPerProbe) return;
    char byte = 0;
    ReadRequest probe;
    probe.offset = offset + size / 2;
    probe.size = 1;
    probe.scratch = &byte;
    ReadIfCached(probe, kWeightOfProbe);
  }

  absl::StatusOr<uint64_t> Size() const override {
    struct stat info;
    if (::fstat(file_.get(), &info) < 0) {
      return ErrnoError(errno, "stat", path_);
    }
    return static_cast<uint64_t>(info.st_size);
  }

  void AllowMapping() override { may_map_ = true; }
  bool PreventHoles() override { return PreventHolesIn(file_, path_); }

 private:
  // If the kernel lacks the pages of a mapping, it reads them one by one. So
  // scans use system calls. So do compactions, which then survive an error.
  bool IsMapped(uint64_t offset, size_t size, const IoContext& io) const {
    constexpr size_t kMaxBytes = 12 << 10;
    if (!may_map_ || io.priority != IoContext::Priority::kForeground ||
        UnmappedReads::active()) {
      return false;
    }
    if (!is_mapped_.load(std::memory_order_acquire)) {
      // A file that is opened for one read is not worth a mapping.
      if (reads_.fetch_add(1, std::memory_order_relaxed) != 1) return false;
      mapping_.Map(file_.get(), Size().value_or(0));
      is_mapped_.store(true, std::memory_order_release);
    }
    const size_t mapped = mapping_.bytes().size();
    return offset < mapped &&
           size <= std::min<uint64_t>(mapped - offset, kMaxBytes);
  }

  static constexpr uint64_t kLargeRead = 1 << 20;
  static constexpr int kSeemsCached = 32;
  static constexpr uint64_t kCallsPerProbe = 8;
  static constexpr int kWeightOfProbe = 4;  // It counts as so many reads.
  static constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;  // Mixes bits.

  // For one call Linux reads at most the device's read-ahead or its largest
  // request. The default of the first is 128 KiB.
  void Advise(uint64_t offset, uint64_t size) const {
    constexpr uint64_t kStep = 128 << 10;
    constexpr uint64_t kMaxBytes = 1 << 30;  // A caller may name any size.
    for (uint64_t done = 0; done < std::min(size, kMaxBytes); done += kStep) {
      sys::file::ReadAhead(file_.get(), static_cast<off_t>(offset + done),
                           static_cast<int>(std::min(kStep, size - done)));
    }
  }

  // Returns false if that needs the disk, or fails for any reason. Some kernels
  // and file systems cannot do it at all. Read then reports real errors.
  bool ReadIfCached(ReadRequest& request, int weight = 1) const {
    const bool done =
        request.offset <= static_cast<uint64_t>(INT64_MAX) &&
        sys::file::ReadCached(file_.get(), request.scratch, request.size,
                              static_cast<off_t>(request.offset)) ==
            static_cast<ssize_t>(request.size);
    const int before = cached_in_a_row_.load(std::memory_order_relaxed);
    const int now = done ? std::min(before + weight, kSeemsCached) : 0;
    if (now != before) cached_in_a_row_.store(now, std::memory_order_relaxed);
    if (!done) return false;
    request.result = {request.scratch, request.size};
    request.status = absl::OkStatus();
    return true;
  }

  const std::string path_;
  const Descriptor file_;
  bool may_map_ = false;
  // The second read tries to map the file, and then sets is_mapped_.
  mutable std::atomic<uint64_t> reads_{0};
  mutable std::atomic<bool> is_mapped_{false};
  mutable FileMapping mapping_;
  // How many of the last calls of ReadIfCached needed no disk, by their
  // weights. Relaxed: only a hint.
  mutable std::atomic<int> cached_in_a_row_{0};
};

class PosixWritableFile final : public WritableFile {
 public:
  PosixWritableFile(std::string path, Descriptor file)
      : path_(std::move(path)), file_(std::move(file)) {}

  [[gnu::flatten]] absl::Status Append(std::span<const std::string_view> pieces,
                                       const IoContext& context) override {
    const bool is_one = pieces.size() == 1 && !pieces[0].empty();
    if (was_direct_ || !is_one || context.kind == IoContext::Kind::kTable) {
      return AppendAny(pieces, context);
    }
    if (!may_map_ || !window_.Append(size_, pieces[0], reserved_)) {
      return AppendOne(pieces[0]);
    }
    size_ += pieces[0].size();
    // The window may have passed a limit on file sizes that was lowered
    // meanwhile, so the next write must read that limit again.
    size_limit_ = 0;
    return absl::OkStatus();
  }

  absl::Status Sync(const IoContext&) override {
    LISSOM_RETURN_IF_ERROR(RemovePadding());
    if (may_map_) window_.Pause();
    // Not retried, not even after EINTR: a second fsync may report success for
    // pages that the first one lost.
    if (sys::file::SyncData(file_.get()) < 0) {
      return ErrnoError(errno, "fdatasync", path_);
    }
    return absl::OkStatus();
  }

  absl::Status Allocate(uint64_t size, const IoContext&) override {
    // If a file grows beyond the process's limit for file sizes, the process
    // gets a signal that ends it.
    size = std::min(size, ProcessFileSizeLimit());
    struct stat before;
    if (::fstat(file_.get(), &before) < 0)
      return ErrnoError(errno, "stat", path_);
    const auto end = static_cast<off_t>(size);
    if (end <= before.st_size) return absl::OkStatus();
    const int error = Reserve(end);
    // ZFS, for example, only sets the length.
    if (struct stat after;
        error == 0 && ::fstat(file_.get(), &after) == 0 &&
        HasBlocksFor(after, end - static_cast<off_t>(size_))) {
      reserved_ = size;
      return absl::OkStatus();
    }
    if (error == EOPNOTSUPP || error == EINVAL || error == ENOSYS)
      return absl::OkStatus();
    // Some file systems keep the space that they had reserved before the disk
    // was full, and others need it now. If this fails, too, the file is only
    // larger than necessary.
    Deallocate(static_cast<uint64_t>(before.st_size), {}).IgnoreError();
    if (error == 0 || error == EINTR) return absl::OkStatus();
    return ErrnoError(error, "fallocate", path_, size);
  }

  absl::Status Deallocate(uint64_t size, const IoContext&) override {
    size = std::max(size, size_);
    window_.Close();
    reserved_ = std::min(reserved_, size);
    const int result = RetryInterrupted(
        [&] { return ::ftruncate(file_.get(), static_cast<off_t>(size)); });
    if (result < 0) return ErrnoError(errno, "ftruncate", path_, size);
    return absl::OkStatus();
  }

  absl::Status TrimToSize(const IoContext& context) override {
    return Deallocate(size_, context);
  }

  bool MayRepeatAppend() const override { return true; }
  bool MayAppendDuringSync() const override { return !was_direct_; }

  void StartWriteBack() override {
    // A hint: Sync reports the errors.
    sys::file::StartWriteBack(file_.get(), static_cast<off_t>(written_back_),
                              static_cast<off_t>(size_ - written_back_));
    written_back_ = size_;
  }

  absl::Status Close() override {
    window_.Close();
    absl::Status status = RemovePadding();
    const int error = file_.Close();
    if (error != 0) status.Update(ErrnoError(error, "close", path_));
    return status;
  }

  void AllowMapping() override { may_map_ = true; }

  // A file system that copies on write would need space for RemovePadding, and
  // a Sync that finds the disk full cannot be repeated. So this needs the same
  // file systems as a window.
  void AllowDirectIo() override {
    if (size_ != 0 || !FileWindow::IsSafeFor(file_.get())) return;
    direct_.Resize(kDirectIoBufferBytes);
    if (sys::file::SetDirectIo(file_.get(), true) < 0) direct_.Clear();
    was_direct_ = true;
  }

 private:
  static constexpr size_t kDirectAlignment = 4096;
  static_assert(kDirectIoBufferBytes >= PageBuffer::kMappedBytes,
                "only a mapped buffer is aligned");
  static constexpr size_t kMaxPieces = IOV_MAX;  // 1024: 16 KiB of stack.
  static constexpr uint64_t kWriteBackStep = uint64_t{1} << 20;

  // Reserves disk space and returns 0 or an errno. The length grows now, so
  // that later syncs need not write it. If signals interrupt the call, it is
  // tried only a few times: before Linux 6.11, tmpfs starts from the beginning
  // each time, and would never finish if a timer interrupts it often enough.
  int Reserve(off_t size) {
    constexpr int kAttempts = 5;
    for (int attempt = 1; sys::file::Reserve(file_.get(), size) < 0;
         ++attempt) {
      if (errno != EINTR || attempt == kAttempts) return errno;
    }
    return 0;
  }

  // A full Btrfs may return EAGAIN if it has to copy a block of reserved space.
  ABSL_ATTRIBUTE_NOINLINE absl::Status WriteError(int error, uint64_t at) {
    constexpr uint64_t kLittle = uint64_t{64} << 20;
    const bool is_full =
        error == EAGAIN &&
        sys::file::FreeBytes(file_.get()).value_or(kLittle) < kLittle;
    return ErrnoError(is_full ? ENOSPC : error, "write", path_, at);
  }

  // Writes the pieces at *at and advances *at.
  ABSL_ATTRIBUTE_NOINLINE absl::Status WritePieces(
      std::span<const std::string_view> pieces, uint64_t* at) {
    while (!pieces.empty()) {
      iovec vector[kMaxPieces];
      const size_t taken = std::min(pieces.size(), kMaxPieces);
      int count = 0;
      for (std::string_view piece : pieces.first(taken)) {
        if (piece.empty()) continue;
        vector[count].iov_base = const_cast<char*>(piece.data());
        vector[count].iov_len = piece.size();
        ++count;
      }
      LISSOM_RETURN_IF_ERROR(WriteAll(vector, count, at));
      pieces = pieces.subspan(taken);
    }
    return absl::OkStatus();
  }

  // Writes at size_ and not at the end of the file, because Allocate moves the
  // end.
  ABSL_ATTRIBUTE_ALWAYS_INLINE absl::Status AppendOne(std::string_view piece) {
    uint64_t at = size_;
    iovec one = {const_cast<char*>(piece.data()), piece.size()};
    LISSOM_RETURN_IF_ERROR(WriteAll(&one, 1, &at));
    size_ = at;
    return absl::OkStatus();
  }

  // The last page is padded with zeros, and the next append writes it again. So
  // no bytes are held back, and a full disk fails this call and not a later
  // one.
  absl::Status AppendDirectly(std::span<const std::string_view> pieces) {
    char* const buffer = direct_.data();
    size_t used = size_ % kDirectAlignment;
    uint64_t at = size_ - used;  // Where the buffer belongs in the file.
    is_padded_ = true;
    for (std::string_view piece : pieces) {
      while (!piece.empty()) {
        if (used == direct_.size()) {
          const std::string_view all(buffer, std::exchange(used, 0));
          LISSOM_RETURN_IF_ERROR(WritePieces({&all, 1}, &at));
        }
        const size_t copied = piece.copy(buffer + used, direct_.size() - used);
        piece.remove_prefix(copied);
        used += copied;
      }
    }
    const uint64_t end = at + used;
    const size_t padding = (0 - used) % kDirectAlignment;
    std::memset(buffer + used, 0, padding);
    const std::string_view rest(buffer, used + padding);
    LISSOM_RETURN_IF_ERROR(WritePieces({&rest, 1}, &at));
    const size_t tail = used % kDirectAlignment;
    std::memmove(buffer, buffer + used - tail, tail);
    size_ = end;
    return absl::OkStatus();
  }

  absl::Status RemovePadding() {
    if (!is_padded_) return absl::OkStatus();
    is_padded_ = false;
    return Deallocate(reserved_, {});
  }

  // Not inline, so that a record of a log takes a short way.
  ABSL_ATTRIBUTE_NOINLINE absl::Status AppendAny(
      std::span<const std::string_view> pieces, const IoContext& context) {
    if (!direct_.empty()) {
      absl::Status status = AppendDirectly(pieces);
      if (status.ok()) return status;
      // All earlier appends are in the file, so ordinary writes can take over.
      // They need neither an alignment nor space for the padding.
      direct_.Clear();
      (void)sys::file::SetDirectIo(file_.get(), false);
      if (KindOf(status) != ErrorKind::kNoSpace &&
          DetailOf(status)->error_number != EINVAL) {
        return status;
      }
    }
    window_.Pause();
    uint64_t at = size_;
    LISSOM_RETURN_IF_ERROR(WritePieces(pieces, &at));
    size_ = at;
    // Otherwise the device would get tens of megabytes of a table at once, and
    // a sync of the WAL or the manifest would have to wait for them.
    if (context.kind == IoContext::Kind::kTable &&
        size_ - written_back_ >= kWriteBackStep) {
      StartWriteBack();
    }
    return absl::OkStatus();
  }

  // Writes all pieces of the vector at *at and advances *at. Changes the
  // vector.
  ABSL_ATTRIBUTE_ALWAYS_INLINE absl::Status WriteAll(iovec* vector, int count,
                                                     uint64_t* at) {
    while (count > 0) {
      // A write that begins at the process's limit for file sizes causes a
      // signal that ends the process. A write that crosses the limit is cut
      // short there.
      if (*at >= size_limit_ && *at >= (size_limit_ = ProcessFileSizeLimit())) {
        return ErrnoError(EFBIG, "write", path_, *at);
      }
      const ssize_t n = RetryInterrupted([&] {
        return sys::WriteAt(file_.get(), vector, count,
                            static_cast<off_t>(*at));
      });
      if (n < 0) return WriteError(errno, *at);
      // Nothing was written, but there is no error: trying again might never
      // end.
      if (n == 0) return ErrnoError(EIO, "write", path_, *at);
      *at += static_cast<uint64_t>(n);
      size_t left = static_cast<size_t>(n);
      while (count > 0 && left >= vector->iov_len) {
        left -= vector->iov_len;
        ++vector;
        --count;
      }
      // The limit may have been lowered: read it again.
      if (count > 0) {
        size_limit_ = 0;
        vector->iov_base = static_cast<char*>(vector->iov_base) + left;
        vector->iov_len -= left;
      }
    }
    return absl::OkStatus();
  }

  const std::string path_;
  Descriptor file_;
  uint64_t written_back_ = 0;  // Written, or being written, to the device.
  uint64_t size_limit_ = ProcessFileSizeLimit();  // As it was last read.
  uint64_t reserved_ = 0;  // The disk has space for the bytes before this.
  bool may_map_ = false;
  FileWindow window_{file_.get()};
  // Empty without direct I/O. Between appends it begins with the bytes of the
  // last, incomplete page.
  PageBuffer direct_;
  bool is_padded_ = false;   // Zeros from direct I/O may follow size_.
  bool was_direct_ = false;  // It stays set if direct I/O has failed.
};

}  // namespace

std::unique_ptr<RandomAccessFile> NewPosixReader(std::string path,
                                                 Descriptor file) {
  return std::make_unique<PosixRandomAccessFile>(std::move(path),
                                                 std::move(file));
}

std::unique_ptr<WritableFile> NewPosixWriter(std::string path,
                                             Descriptor file) {
  return std::make_unique<PosixWritableFile>(std::move(path), std::move(file));
}

}  // namespace lissom
