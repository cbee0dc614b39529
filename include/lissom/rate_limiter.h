// RateLimiter limits how fast flushes and compactions write tables, so that the
// disk has time for other work. Set DBOptions::rate_limiter; several databases
// may share one limiter. It does not limit the write-ahead log, the manifest,
// reads, or the writes of Open, Resume and Close.
//
//   auto limiter = lissom::RateLimiter::NewTokenBucket(20 << 20);  // 20 MiB/s
//   if (!limiter.ok()) return limiter.status();
//   options.rate_limiter = *limiter;
//   ...
//   (*limiter)->SetBytesPerSecond(80 << 20).IgnoreError();  // At night.
//
// If the rate is too low, writers wait: in the long run each byte that they
// write is flushed once and compacted about ten times.
//
// Derive a class for other rules. This one holds compactions back during the
// day:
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
// LOG reports it.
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
  // The bucket can hold as many bytes as the rate allows in this period, 1 ms
  // to 10 s. That many may be written at once after a pause, and half as many
  // by one request. Longer periods give fewer, larger bursts.
  absl::Duration refill_period = absl::Milliseconds(100);
  // While both flushes and compactions wait, every `fairness`-th grant goes to
  // a compaction and the others go to flushes. 2 to 1000.
  int fairness = 10;
  // The clock of the databases that use the limiter. Null: Clock::System().
  std::shared_ptr<Clock> clock = nullptr;
};

class LISSOM_EXPORT RateLimiter {
 public:
  // Lets Request wait. Use it only during that call and only on the thread of
  // that call. Hold no lock of your own while you call it.
  class Waiter {
   public:
    virtual ~Waiter() = default;
    // Returns true after `time` on the database's clock. Returns false, perhaps
    // earlier, if the write is no longer needed (the database is being closed,
    // the compaction was cancelled): then Request must return false.
    virtual bool WaitFor(absl::Duration time) = 0;
  };

  virtual ~RateLimiter() = default;

  // Returns the largest number of bytes that one Request asks for. Larger
  // writes are requested and written in parts. It may change; 0 counts as 1.
  virtual uint64_t MostBytes() const = 0;

  // Waits until `bytes` may be written, counts them and returns true. Returns
  // false and counts nothing if `waiter` returned false.
  // `priority` is kFlush or kCompaction.
  virtual bool Request(uint64_t bytes, IoContext::Priority priority,
                       Waiter& waiter) = 0;

  // Changes the rate. It soon applies to requests that are already waiting,
  // too. kInvalidArgument: it is not a valid rate. The default returns
  // kUnimplemented: this limiter has no rate that can be set.
  virtual absl::Status SetBytesPerSecond(uint64_t bytes_per_second);

  // Makes a token bucket. During any time t it grants at most t times
  // bytes_per_second, plus the content of a full bucket. Flushes go before
  // compactions (but see `fairness`), and requests of one kind are served in
  // their order. The rate is 1 KiB to 2^50 bytes a second. kInvalidArgument:
  // the rate or an option is wrong; the message names it.
  static absl::StatusOr<std::shared_ptr<RateLimiter>> NewTokenBucket(
      uint64_t bytes_per_second, const TokenBucketOptions& options = {});
};

}  // namespace lissom

#endif  // LISSOM_RATE_LIMITER_H_
