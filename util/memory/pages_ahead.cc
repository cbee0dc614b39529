#include "util/memory/pages_ahead.h"

#include <sys/mman.h>

#include <cstdint>
#include <exception>
#include <new>

#include "lissom/file_system.h"
#include "util/guarded.h"
#include "util/memory/mapping.h"
#include "util/memory/memory_limit.h"
#include "util/os/system/process.h"
#include "util/threads/background_thread.h"
#include "util/threads/sync_point.h"

namespace lissom {

PagesAhead::PagesAhead() : scheduling_(std::make_unique<sys::Scheduling>()) {}

void* PagesAhead::Take(size_t ahead) {
  if (!mu_.TryLock()) return nullptr;
  Piece* const piece = ready_;
  if (piece != nullptr) {
    ready_ = piece->next;
    ready_bytes_ -= kPieceBytes;
  }
  ahead_ = ahead;
  const bool wanted = ready_bytes_ < ahead_ && !mark_.made_elsewhere();
  if (wanted && !started_ && !scheduling_->IsAboveThisThread()) {
    started_ = true;
    try {
      thread_ = StartBackgroundThread("lissom-pages", [this] { Run(); });
    } catch (const std::exception&) {
      // Without a thread nothing is ever ready, and the cache uses small pages.
    }
  }
  mu_.Unlock();
  if (wanted) wanted_.Signal();
  return piece;
}

void PagesAhead::Run() {
  scheduling_->Apply();
  // On arm64 with pages of 16 or 64 KiB, a huge page has 32 or 512 MiB. This
  // thread would only prepare small ones.
  uint64_t huge_bytes = 0;
  Quietly([&] { huge_bytes = SystemHugePageBytes(*FileSystem::Posix()); });
  if (huge_bytes > kHugePageBytes) return;
  for (;;) {
    {
      MutexLock lock(mu_);
      while (!stop_ && ready_bytes_ >= ahead_) wanted_.Wait(mu_);
      if (stop_) return;
    }
    char* const pages = MapTouchedHugePage();
    {
      MutexLock lock(mu_);
      if (pages != nullptr) {
        Add(pages);
      } else {
        ahead_ = 0;  // The next Take tries again.
      }
    }
    LISSOM_SYNC_POINT("PagesAhead:Ready");
  }
}

void PagesAhead::Add(char* pages) {
  for (size_t i = 0; i < kHugePageBytes; i += kPieceBytes) {
    ready_ = ::new (pages + i) Piece{ready_};
  }
  ready_bytes_ += kHugePageBytes;
}

PagesAhead::~PagesAhead() {
  {
    MutexLock lock(mu_);
    stop_ = true;
  }
  wanted_.Signal();
  if (thread_.joinable()) thread_.join();
  MutexLock lock(mu_);
  while (ready_ != nullptr) {
    Piece* const piece = ready_;
    ready_ = piece->next;
    munmap(piece, kPieceBytes);
  }
}

}  // namespace lissom
