#include "db/files/disk_reserve.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "db/filename.h"
#include "db/files/space_budget.h"
#include "lissom/forwarding_file_system.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

constexpr uint64_t kBlockBytes = uint64_t{4} << 10;
// A log gets only so much of the reserve in advance.
constexpr uint64_t kMaxAdvance = uint64_t{16} << 10;
// With fewer free bytes, another thread may fill the disk during an append.
constexpr uint64_t kNearlyFull = uint64_t{16} << 20;

}  // namespace

bool IsFullDisk(const absl::Status& status) {
  return KindOf(status) == ErrorKind::kNoSpace &&
         DetailOf(status)->error_number != EFBIG;
}

class DiskReserve::File final : public ForwardingWritableFile {
 public:
  File(std::unique_ptr<WritableFile> file, DiskReserve& reserve)
      : ForwardingWritableFile(std::move(file)),
        reserve_(reserve),
        may_repeat_(MayRepeatAppend() && !reserve.fails_late_) {}

  absl::Status Append(std::span<const std::string_view> pieces,
                      const IoContext& context) override {
    if (!may_repeat_ || context.priority == IoContext::Priority::kFlush)
        [[unlikely]] {
      Prepare(BytesOf(pieces), context);
    }
    absl::Status status = ForwardingWritableFile::Append(pieces, context);
    if (!status.ok()) [[unlikely]]
      Repeat(status, pieces, context);
    return status;
  }

  absl::Status Allocate(uint64_t size, const IoContext& context) override {
    if (!reserve_.allocates_) return absl::OkStatus();
    absl::Status status = ForwardingWritableFile::Allocate(size, context);
    allocated_ = status.ok() ? size : 0;
    if (IsFullDisk(status)) reserve_.was_full_ = true;
    if (context.kind == IoContext::Kind::kWal) advance_ = kMaxAdvance;
    return status;
  }

  absl::Status Sync(const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(ReturnLargeAdvance(context));
    absl::Status status = ForwardingWritableFile::Sync(context);
    if (!status.ok() && IsFullDisk(status))
      reserve_.fails_late_ = reserve_.was_full_ = true;
    return status;
  }

  absl::Status Close() override {
    absl::Status status = ReturnLargeAdvance({});
    status.Update(ForwardingWritableFile::Close());
    return status;
  }

 private:
  [[gnu::noinline]] static uint64_t BytesOf(
      std::span<const std::string_view> pieces) {
    uint64_t bytes = 0;
    for (const std::string_view piece : pieces) bytes += piece.size();
    return bytes;
  }

  // If the append cannot be repeated, its space must be there before it begins.
  [[gnu::noinline]] void Prepare(uint64_t bytes, const IoContext& context) {
    if (context.priority == IoContext::Priority::kFlush) {
      reserve_.flushed_.fetch_add(bytes, std::memory_order_relaxed);
    }
    if (may_repeat_ || size_ + bytes <= allocated_ || reserve_.bytes() == 0)
      return;
    // A table can be written again, but a failed edit stops all writes.
    const uint64_t if_unknown =
        context.kind == IoContext::Kind::kManifest ? 0 : UINT64_MAX;
    if (reserve_.was_full_.load(std::memory_order_relaxed) ||
        reserve_.FreeBytes(reserve_.directory_).value_or(if_unknown) <
            bytes + kNearlyFull) {
      AllocateFor(bytes, context);
    }
  }

  [[gnu::noinline]] void Repeat(absl::Status& status,
                                std::span<const std::string_view> pieces,
                                const IoContext& context) {
    if (!IsFullDisk(status)) return;
    reserve_.was_full_ = true;
    if (!may_repeat_) return;
    const uint64_t bytes = BytesOf(pieces);
    // On Btrfs freed space is usable only after a commit, so a program that
    // keeps writing gains from every hand-over. A flush then makes few of them.
    if (lost_in_a_row_ >= 2 &&
        context.priority == IoContext::Priority::kFlush) {
      has_large_advance_ = true;
      AllocateFor(std::max(bytes, reserve_.BytesFor(context) / 4), context);
    } else if (advance_ != 0) {
      AllocateFor(bytes, context);
    }
    const uint64_t before = reserve_.bytes();
    const auto append = [&] {
      return ForwardingWritableFile::Append(pieces, context);
    };
    status = reserve_.Retry(append(), bytes, context, append);
    if (has_large_advance_ || context.kind == IoContext::Kind::kWal ||
        context.kind == IoContext::Kind::kManifest)
      return;
    const bool has_lost =
        Excess(before, reserve_.bytes()) > bytes + bytes / 8 + kMaxAdvance;
    lost_in_a_row_ = has_lost ? lost_in_a_row_ + 1 : 0;
  }

  absl::Status ReturnLargeAdvance(const IoContext& context) {
    // A WAL has none, and may be appended to during its sync.
    if (!has_large_advance_) return absl::OkStatus();
    has_large_advance_ = false;
    MutexLock lock(reserve_.mu_);
    absl::Status status = TrimToSize(context);
    reserve_.TakeBack();
    return status;
  }

  // If this fails, the append returns the error.
  void AllocateFor(uint64_t bytes, const IoContext& context) {
    bytes += advance_;
    const auto allocate = [&] {
      return ForwardingWritableFile::Allocate(size_ + bytes, context);
    };
    allocated_ = reserve_.Retry(allocate(), bytes, context, allocate).ok()
                     ? size_ + bytes
                     : 0;
  }

  DiskReserve& reserve_;
  const bool may_repeat_;
  uint64_t allocated_ = 0;
  uint64_t advance_ = 0;   // Only if its writer allocates, and so trims it.
  int lost_in_a_row_ = 0;  // Hand-overs of which another program got a part.
  bool has_large_advance_ = false;
};

DiskReserve::DiskReserve(std::shared_ptr<FileSystem> files,
                         const std::string& directory, bool allocates)
    : ForwardingFileSystem(std::move(files)),
      directory_(directory),
      path_(ReserveFileName(directory)),
      allocates_(allocates),
      held_(allocates ? 0 : UINT64_MAX) {}

// The files of checkpoints get nothing.
bool DiskReserve::IsInDirectory(const std::string& path) const {
  return path.starts_with(directory_) && path.rfind('/') == directory_.size();
}

absl::StatusOr<std::unique_ptr<WritableFile>> DiskReserve::Create(
    const std::string& path, const IoContext& context) {
  auto file = base().Create(path, context);
  if (!IsInDirectory(path)) return file;
  LISSOM_RETURN_IF_ERROR(Retry(file.status(), 0, context, [&] {
    auto again = base().Create(path, context);
    // The failed call may have left the file. A caller that hears of that would
    // try one name after the other.
    if (!absl::IsAlreadyExists(again.status())) file = std::move(again);
    return file.status();
  }));
  if (context.kind == IoContext::Kind::kInfoLog) return file;
  return std::make_unique<File>(*std::move(file), *this);
}

absl::Status DiskReserve::RenameFile(const std::string& from,
                                     const std::string& to,
                                     const IoContext& context) {
  const auto rename = [&] { return base().RenameFile(from, to, context); };
  return IsInDirectory(to) ? Retry(rename(), 0, context, rename) : rename();
}

absl::Status DiskReserve::RemoveFile(const std::string& path,
                                     const IoContext& context) {
  absl::Status status = base().RemoveFile(path, context);
  MutexLock lock(mu_);
  TakeBack();
  return status;
}

absl::Status DiskReserve::Retry(absl::Status status, uint64_t bytes,
                                const IoContext& context,
                                absl::FunctionRef<absl::Status()> call) {
  // The file system needs space of its own, and another program may have been
  // faster. So each further attempt frees more, up to this.
  constexpr uint64_t kMaxExtra = uint64_t{4} << 20;
  if (!IsFullDisk(status)) return status;
  was_full_.store(true, std::memory_order_relaxed);
  MutexLock lock(mu_);
  // A new name needs its space only for a moment.
  const bool may_take_all =
      policy_ == nullptr ||
      (bytes == 0 && context.priority != IoContext::Priority::kCompaction);
  const uint64_t leave = may_take_all ? 0 : policy_->MustLeave(context);
  for (uint64_t extra = kBlockBytes;
       IsFullDisk(status) && this->bytes() > leave && extra <= kMaxExtra;
       extra *= 2) {
    // Under a quota, the free bytes say nothing.
    const uint64_t free = Free();
    const uint64_t lacking =
        free > bytes + kNearlyFull ? bytes : Excess(bytes, free);
    is_short_ = true;
    Approach(std::max(Excess(this->bytes(), lacking + extra), leave));
    status = call();
  }
  TakeBack();
  return status;
}

uint64_t DiskReserve::BytesFor(const IoContext& context) {
  MutexLock lock(mu_);
  return Excess(bytes(), policy_ == nullptr ? 0 : policy_->MustLeave(context));
}

void DiskReserve::TakeBack() {
  if (!is_short_) return;
  const uint64_t wanted = policy_ == nullptr ? max_bytes() : policy_->Wanted();
  if (held() < wanted) Approach(wanted);
  is_short_ = held() < wanted;
}

// Some file systems free the whole file when they cannot make it longer, and
// some report more free bytes than they give. So this halves the distance.
void DiskReserve::Approach(uint64_t target) {
  Quietly([&] {
    mu_.AssertHeld();
    const uint64_t before = std::min(bytes(), target);
    if (target < bytes() && Resize(target)) return;
    uint64_t more = std::min(target - before, Free());
    if (more == target - before && Resize(target)) return;
    for (; more >= kBlockBytes; more /= 2) {
      if (Resize(before + more)) return;
    }
    for (uint64_t size = before; size > bytes() && !Resize(size);) size /= 2;
  });
}

// False: the disk is full. After any other failure there is no reserve.
bool DiskReserve::Resize(uint64_t target) {
  if (held() == UINT64_MAX) return true;
  const absl::Status status = ResizeFile(target);
  if (KindOf(status) == ErrorKind::kNoSpace) {
    was_full_.store(true, std::memory_order_relaxed);
    return false;
  }
  if (status.ok()) return true;
  End();
  failure_ = CopyForThread(status);
  return true;
}

absl::Status DiskReserve::ResizeFile(uint64_t target) {
  if (file_ == nullptr) {
    LISSOM_ASSIGN_OR_RETURN(file_, base().OpenReserve(path_, {}));
    LISSOM_RETURN_IF_ERROR(ReadSize());
  }
  if (target == bytes()) return absl::OkStatus();
  absl::Status status = target < bytes() ? file_->Deallocate(target, {})
                                         : file_->Allocate(target, {});
  LISSOM_RETURN_IF_ERROR(ReadSize());
  if (!status.ok() || bytes() >= target) return status;
  return absl::UnimplementedError("the file system cannot reserve space");
}

absl::Status DiskReserve::ReadSize() {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, GetFileInfo(path_));
  bytes_.store(info.size, std::memory_order_relaxed);
  held_.store(info.size, std::memory_order_relaxed);
  max_bytes_.store(std::max(max_bytes(), info.size), std::memory_order_relaxed);
  return absl::OkStatus();
}

void DiskReserve::End() {
  file_.reset();
  bytes_.store(0, std::memory_order_relaxed);
  max_bytes_.store(0, std::memory_order_relaxed);
  held_.store(UINT64_MAX, std::memory_order_relaxed);
}

void DiskReserve::SetPolicy(Policy* policy) {
  MutexLock lock(mu_);
  policy_ = policy;
}

absl::Status DiskReserve::TakeFailure() {
  MutexLock lock(mu_);
  return std::exchange(failure_, absl::OkStatus());
}

void DiskReserve::Adopt() {
  // Usually there is no such file. If it stays, the next Open tries again.
  if (!allocates_) base().RemoveFile(path_, {}).IgnoreError();
  MutexLock lock(mu_);
  if (held() == 0) ReadSize().IgnoreError();  // There is nothing to adopt then.
}

uint64_t DiskReserve::MeasureFreeOrReserved() {
  uint64_t free = UINT64_MAX;
  MutexLock lock(mu_);
  TakeBack();
  Quietly([&] { free = Free(); });
  return std::max(free, free + bytes());
}

bool DiskReserve::Hold(uint64_t wanted) {
  if (held() >= wanted) return true;
  bool holds = true;
  Quietly([&] {
    MutexLock lock(mu_);
    const uint64_t before = bytes();
    for (const uint64_t size : {wanted + SurplusOf(wanted), wanted}) {
      if (held() >= wanted || (Free() >= size - bytes() && Resize(size)))
        return;
    }
    holds = false;
    is_short_ = true;
    Approach(before);
  });
  return holds;
}

void DiskReserve::Fit(uint64_t wanted) {
  MutexLock lock(mu_);
  Approach(wanted);
  is_short_ = held() < wanted;
}

void DiskReserve::Leave(uint64_t wanted) {
  MutexLock lock(mu_);
  Approach(wanted);
  End();
}

}  // namespace lissom
