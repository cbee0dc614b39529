// RateLimiter limits how fast flushes and compactions write SSTables, to leave
// disk bandwidth for other work. Set DBOptions::rate_limiter; several databases
// may share one limiter. It does not limit the WAL, the manifest, reads, or
// what Open, Resume and Close write.
//
//   auto limiter = lissom::RateLimiter::NewTokenBucket(20 << 20);  // 20 MiB/s
//   if (!limiter.ok()) return limiter.status();
//   options.rate_limiter = *limiter;
//   ...
//   (*limiter)->SetBytesPerSecond(80 << 20).IgnoreError();  // At night.
//
// If the rate is too low, writes stall. In the long run, each byte that you
// write is flushed once and compacted about ten times.
//
// Derive a class to implement another policy. This one delays compactions
// during the day:
//
//   class OfficeHours final : public lissom::RateLimiter {
//    public:
//     uint64_t MostBytes() const override { return 1 << 20; }
//     bool Request(uint64_t, lissom::IoContext::Priority priority,
//                  Waiter& waiter) override {
//       if (priority != lissom::IoContext::Priority::kCompaction) return true;
//       while (UsersAreThere()) {
//         if (!waiter.WaitFor(absl::Seconds(1))) return false;
//       }
//       return true;
//     }
//   };
//
// If a limiter throws an exception, the write continues without a limit, and
// the exception is reported in the LOG file.
// Threads: thread-safe.
#ifndef LISSOM_RATE_LIMITER_H_
#define LISSOM_RATE_LIMITER_H_

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/export.h"
#include "lissom/file_system.h"

namespace lissom {

// The options of RateLimiter::NewTokenBucket.
struct TokenBucketOptions {
  // The bucket holds as many bytes as the rate allows in this period, which may
  // be 1 ms to 10 s. After a pause, that many bytes may be written in a burst,
  // and a single request may take half of them. Longer periods give fewer,
  // larger bursts.
  absl::Duration refill_period = absl::Milliseconds(100);
  // While both flushes and compactions are waiting, one in every `fairness`
  // grants goes to a compaction, and the others go to flushes. The range is 2
  // to 1000.
  int fairness = 10;
  // The clock of the databases that use the limiter. If null, Clock::System()
  // is used.
  std::shared_ptr<Clock> clock = nullptr;
};

class LISSOM_EXPORT RateLimiter {
 public:
  // Lets Request wait. Use it only during that call, and only on the calling
  // thread. Do not hold any of your own locks while you call it.
  class Waiter {
   public:
    virtual ~Waiter() = default;
    // Waits for `time` on the database's clock, and returns true. Returns
    // false, possibly earlier, if the write is no longer needed because the
    // database is closing or the compaction was cancelled. Request must then
    // return false.
    virtual bool WaitFor(absl::Duration time) = 0;
  };

  virtual ~RateLimiter() = default;

  // Returns the maximum number of bytes for one Request. Larger writes are
  // requested and written in parts. The result may change over time, and 0 is
  // treated as 1.
  virtual uint64_t MostBytes() const = 0;

  // Waits until `bytes` may be written, charges them to the limit, and returns
  // true. If `waiter` returns false, it returns false and charges nothing.
  // `priority` is kFlush or kCompaction.
  virtual bool Request(uint64_t bytes, IoContext::Priority priority,
                       Waiter& waiter) = 0;

  // Changes the rate. The new rate soon also applies to requests that are
  // already waiting.
  // kInvalidArgument: the rate is invalid.
  // kUnimplemented: this limiter does not support setting a rate. The default
  // implementation returns this.
  virtual absl::Status SetBytesPerSecond(uint64_t bytes_per_second);

  // Creates a token bucket limiter. In any period t, it grants at most t times
  // bytes_per_second, plus the content of a full bucket. Flushes take priority
  // over compactions (but see `fairness`), and requests of the same kind are
  // granted in order of arrival. The rate may be 1 KiB to 2^50 bytes per
  // second.
  // kInvalidArgument: the rate or an option is invalid. The message says which.
  static absl::StatusOr<std::shared_ptr<RateLimiter>> NewTokenBucket(
      uint64_t bytes_per_second, const TokenBucketOptions& options = {});
};

}  // namespace lissom

#endif  // LISSOM_RATE_LIMITER_H_
