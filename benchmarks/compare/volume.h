// Volume is the timing of an emulated cloud volume. It stores nothing: it only
// makes the threads that use it wait. README.md describes the model.
//
// The volume transfers one chunk at a time, in the order of arrival. A thread
// collects the bytes that it reads and writes. When it has a whole chunk, it
// queues that chunk and waits for its previous one. So a thread that needs less
// than an equal share of the bandwidth does not wait for it, and the size of an
// engine's system calls makes no difference.
//
// Threads: a Volume is thread-safe. Each thread has its own VolumeUser.
#ifndef LISSOM_BENCHMARKS_COMPARE_VOLUME_H_
#define LISSOM_BENCHMARKS_COMPARE_VOLUME_H_

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace lissom::bench {

inline constexpr uint64_t kVolumeBytesPerSecond = 125'000'000;
inline constexpr uint64_t kVolumeChunkBytes = uint64_t{256} << 10;
inline constexpr std::chrono::microseconds kVolumeSyncTime{2000};
inline constexpr std::chrono::microseconds kVolumeReadTime{500};

// The state of one thread. Tests replace its clock.
class VolumeUser {
 public:
  using Time = std::chrono::steady_clock::time_point;

  virtual Time Now();
  virtual void SleepUntil(Time time);

 private:
  friend class Volume;

  struct Range {
    uint64_t begin = UINT64_MAX;
    uint64_t end = 0;
  };

  uint64_t collected_bytes_ = 0;  // Less than a chunk.
  Time chunk_done_ = {};          // When its latest chunk will be transferred.
  std::array<Range, 1024> last_reads_ = {};  // By file descriptor.
};

class Volume {
 public:
  // Each of these returns when the system call would return.
  void Write(VolumeUser& user, uint64_t bytes);
  // A read that continues the user's previous read of the same file costs only
  // bandwidth, because the kernel would have read ahead.
  void Read(VolumeUser& user, int fd, uint64_t offset, uint64_t bytes);
  // Waits for all of the user's bytes, and then for kVolumeSyncTime.
  void Sync(VolumeUser& user);

  uint64_t written_bytes() const { return written_bytes_; }

 private:
  void Transfer(VolumeUser& user, uint64_t bytes);
  // Returns the time at which these bytes will have been transferred.
  VolumeUser::Time Enqueue(VolumeUser::Time now, uint64_t bytes);

  std::atomic<VolumeUser::Time> idle_from_{VolumeUser::Time()};
  std::atomic<uint64_t> written_bytes_ = 0;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_VOLUME_H_
