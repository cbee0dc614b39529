#include "db/files/disk_reserve.h"

#include "db/filename.h"
#include "lissom/status.h"
#include "util/guarded.h"

namespace lissom {
namespace {

// A smaller change of the file is not worth the two calls that it needs.
constexpr uint64_t kLeastStep = uint64_t{64} << 10;
// How much more than it needs the reserve takes when it grows.
constexpr uint64_t kMaxSurplus = uint64_t{16} << 20;

bool IsNoSpace(const absl::Status& status) {
  return DetailOf(status).value_or(ErrorDetail{}).kind == ErrorKind::kNoSpace;
}

}  // namespace

uint64_t DiskReserve::FreeBytes() {
  return file_system_->FreeBytes(directory_).value_or(UINT64_MAX);
}

DiskReserve::Space DiskReserve::Measure() {
  Space space;
  Quietly([&] {
    MutexLock lock(mu_);
    space = {
        .free = FreeBytes(), .reserved = file_bytes(), .promised = promised_};
  });
  return space;
}

void DiskReserve::NoteBytes(uint64_t file_bytes) {
  file_bytes_.store(file_bytes, std::memory_order_relaxed);
  held_.store(given_up_ ? UINT64_MAX : file_bytes + lent_,
              std::memory_order_relaxed);
}

void DiskReserve::GiveUp() {
  given_up_ = true;
  file_.reset();
  NoteBytes(0);
}

// Makes the file `bytes` long. False: there is no space for that, and the file
// is empty now.
bool DiskReserve::Allocate(uint64_t bytes) {
  if (file_ == nullptr) {
    const std::string path = ReserveFileName(directory_);
    auto file = file_system_->Create(path, IoContext{});
    // Open should have removed the file of the last session, but could not.
    if (absl::IsAlreadyExists(file.status()) &&
        file_system_->RemoveFile(path, IoContext{}).ok()) {
      file = file_system_->Create(path, IoContext{});
    }
    if (!file.ok()) {
      if (!IsNoSpace(file.status())) GiveUp();
      return given_up_;
    }
    file_ = *std::move(file);
  }
  const absl::Status status = file_->Allocate(bytes, IoContext{});
  if (IsNoSpace(status)) {
    NoteBytes(0);
    return false;
  }
  // The status is also OK if the file system cannot reserve space.
  const auto info = file_system_->GetFileInfo(ReserveFileName(directory_));
  if (status.ok() && info.ok() && info->size >= bytes) {
    NoteBytes(bytes);
  } else {
    GiveUp();
  }
  return true;
}

// Makes the file `bytes` long, or shorter if there is less space.
void DiskReserve::FitFile(uint64_t bytes) {
  while (bytes >= kLeastStep && !given_up_ && !Allocate(bytes)) bytes /= 2;
}

void DiskReserve::Shrink(uint64_t bytes) {
  // The file has no contents of its own, so this empties it.
  if (given_up_ || !file_->TrimToSize(IoContext{}).ok()) return;
  NoteBytes(0);
  FitFile(bytes);
}

void DiskReserve::Regain(uint64_t bytes) {
  if (held() < bytes) Grow(bytes);
}

// `bytes`: the new size of the reserve and its loans together.
bool DiskReserve::Grow(uint64_t bytes) {
  if (given_up_) return true;
  const uint64_t before = file_bytes();
  // Ask for the free space first, because a failed allocation also frees what
  // the file had before.
  const uint64_t file_bytes = bytes - lent_;
  if (FreeBytes() < file_bytes - before + promised_) return false;
  if (Allocate(file_bytes)) return true;
  FitFile(before);
  return false;
}

bool DiskReserve::Hold(uint64_t bytes) {
  if (held() >= bytes) return true;
  bool holds = true;
  Quietly([&] {
    MutexLock lock(mu_);
    holds = held() >= bytes || Grow(bytes + std::min(bytes / 4, kMaxSurplus)) ||
            Grow(bytes);
  });
  return holds;
}

void DiskReserve::Fit(uint64_t bytes) {
  Quietly([&] {
    MutexLock lock(mu_);
    if (given_up_ || lent_ > 0) return;
    const uint64_t before = file_bytes();
    if (bytes < before) {
      Shrink(bytes);
    } else if (!Grow(bytes)) {
      FitFile(bytes);
      if (file_bytes() < before) FitFile(before);
    }
  });
}

void DiskReserve::Leave(uint64_t bytes) {
  Fit(bytes);
  Quietly([&] {
    MutexLock lock(mu_);
    GiveUp();
  });
}

// Lends what the disk lacks for `bytes`. Returns how much that was.
uint64_t DiskReserve::LendTo(uint64_t bytes, uint64_t keep) {
  const uint64_t before = file_bytes();
  const uint64_t free = FreeBytes();
  if (free != UINT64_MAX && bytes > kSlackBytes) bytes += promised_;
  if (before <= keep || (free != UINT64_MAX && free >= bytes)) return 0;
  const uint64_t lacking = free == UINT64_MAX ? bytes : bytes - free;
  Shrink(before - std::min(before - keep, std::max(lacking, kLeastStep)));
  const uint64_t lent = before - std::min(before, file_bytes());
  lent_ += lent;
  NoteBytes(file_bytes());
  return lent;
}

DiskReserve::Loan DiskReserve::Lend(uint64_t bytes) {
  return LendSpare(bytes, 0);
}

DiskReserve::Loan DiskReserve::LendSpare(uint64_t bytes, uint64_t keep) {
  // Nobody needs more than this limit. It keeps sums from overflowing.
  bytes = std::min(bytes, uint64_t{1} << 48) + kSlackBytes;
  uint64_t lent = 0;
  MutexLock lock(mu_);
  Quietly([&] {
    mu_.AssertHeld();
    lent = LendTo(bytes, keep);
  });
  promised_ += bytes;
  return {*this, lent, bytes};
}

DiskReserve::Loan::~Loan() {
  MutexLock lock(reserve_.mu_);
  const uint64_t held = reserve_.held();
  reserve_.lent_ -= lent_;
  reserve_.promised_ -= promised_;
  reserve_.NoteBytes(reserve_.file_bytes());
  // Take the space back now. At the next write it may be gone.
  if (lent_ == 0) return;
  Quietly([&] {
    reserve_.mu_.AssertHeld();
    reserve_.Regain(held);
  });
}

void DiskReserve::Loan::NoteWritten(uint64_t bytes) {
  MutexLock lock(reserve_.mu_);
  bytes = std::min(bytes, promised_);
  promised_ -= bytes;
  reserve_.promised_ -= bytes;
}

absl::Status DiskReserve::GiveTo(uint64_t bytes,
                                 absl::FunctionRef<absl::Status()> take) {
  return Guarded([&]() -> absl::Status {
    MutexLock lock(mu_);
    const uint64_t before = file_bytes();
    if (before == 0) return absl::ResourceExhaustedError("no reserve");
    Shrink(before - std::min(before, std::max(bytes, kLeastStep)));
    return take();
  });
}

}  // namespace lissom
