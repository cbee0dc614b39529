#include "benchmarks/compare/volume.h"

#include <algorithm>
#include <cstddef>
#include <thread>
#include <utility>

namespace lissom::bench {
namespace {

std::chrono::nanoseconds TransferTime(uint64_t bytes) {
  return std::chrono::nanoseconds(
      static_cast<int64_t>(bytes * 1'000'000'000 / kVolumeBytesPerSecond));
}

}  // namespace

VolumeUser::Time VolumeUser::Now() { return std::chrono::steady_clock::now(); }
void VolumeUser::SleepUntil(Time time) { std::this_thread::sleep_until(time); }

void Volume::Write(VolumeUser& user, uint64_t bytes) {
  written_bytes_ += bytes;
  Transfer(user, bytes);
}

void Volume::Read(VolumeUser& user, int fd, uint64_t offset, uint64_t bytes) {
  VolumeUser::Range& last =
      user.last_reads_[static_cast<size_t>(fd) % user.last_reads_.size()];
  const bool continues = last.begin < offset && offset <= last.end;
  last = {.begin = offset, .end = offset + bytes};
  if (!continues) user.SleepUntil(user.Now() + kVolumeReadTime);
  Transfer(user, bytes);
}

// The last bytes use up bandwidth, but go ahead of the queue. Otherwise every
// sync of a small file would wait for the chunks of all other threads.
void Volume::Sync(VolumeUser& user) {
  const VolumeUser::Time now = user.Now();
  const uint64_t bytes = std::exchange(user.collected_bytes_, 0);
  Enqueue(now, bytes);
  user.SleepUntil(std::max(now, user.chunk_done_) + TransferTime(bytes) +
                  kVolumeSyncTime);
}

void Volume::Transfer(VolumeUser& user, uint64_t bytes) {
  user.collected_bytes_ += bytes;
  while (user.collected_bytes_ >= kVolumeChunkBytes) {
    user.collected_bytes_ -= kVolumeChunkBytes;
    user.SleepUntil(std::exchange(user.chunk_done_,
                                  Enqueue(user.Now(), kVolumeChunkBytes)));
  }
}

VolumeUser::Time Volume::Enqueue(VolumeUser::Time now, uint64_t bytes) {
  VolumeUser::Time idle = idle_from_;
  for (;;) {
    const VolumeUser::Time done = std::max(idle, now) + TransferTime(bytes);
    if (idle_from_.compare_exchange_weak(idle, done)) return done;
  }
}

}  // namespace lissom::bench
