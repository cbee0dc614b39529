#include "db/write/sync_gathering.h"

#include <algorithm>

#include "util/guarded.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr absl::Duration kMaxGathering = absl::Milliseconds(1);
constexpr uint32_t kMaxSkippedGatherings = 63;

}  // namespace

absl::Duration SyncGathering::Now() const {
  absl::Duration now = begun_;  // If the clock throws, no time has passed.
  Quietly([&] { now = clock_.Monotonic(); });
  return now;
}

void SyncGathering::Await(Mutex& mu) {
  has_joined_ = false;
  if (!is_shared_) return;
  begun_ = Now();
  if (missing_ == 0 || begun_ >= until_) return;
  if (skips_ != 0) {
    --skips_;
    return;
  }
  LISSOM_SYNC_POINT("SyncGathering:Wait");
  // Once, and in real time: the wait must end even if the clock stands still,
  // and an early end does no harm.
  complete_.WaitFor(mu, std::min(until_ - begun_, kMaxGathering));
  if (missing_ == 0) {
    backoff_ /= 2;
  } else {
    skips_ = backoff_;
    backoff_ = std::min(2 * backoff_ + 1, kMaxSkippedGatherings);
  }
  begun_ = Now();
}

void SyncGathering::NoteGroup(uint32_t writers) {
  const bool was_timed = is_shared_;
  is_shared_ = writers > 1 || has_joined_;
  missing_ = was_timed ? writers : 0;
  if (!was_timed) return;
  const absl::Duration now = Now();
  until_ = now + std::min((now - begun_) / 2, kMaxGathering);
}

}  // namespace lissom
