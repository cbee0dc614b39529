// ExpiryClock gives the time that decides whether a value has expired.
//
// Idea: the wall clock may jump back, but a value that was taken for expired
//   must not come back. So the clock remembers the latest time that it has
//   declared to be over, and never shows an earlier one. The manifest keeps
//   this time over a restart. It stays 0 until a value expires. Values that
//   are written after a jump back may get a new clock (db/read/expiry_era.h).
// Threads: thread-safe.
#ifndef LISSOM_DB_HISTORY_EXPIRY_CLOCK_H_
#define LISSOM_DB_HISTORY_EXPIRY_CLOCK_H_

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "lissom/clock.h"
#include "table/format/internal_key.h"

namespace lissom {

class ExpiryClock {
 public:
  // `wall` may be null: then only Raise moves the time.
  explicit ExpiryClock(std::shared_ptr<Clock> wall) : wall_(std::move(wall)) {}

  // The time of a read that begins now: at least 1, and before kNeverExpires.
  // Throws what the wall clock throws.
  ExpiryTime Now() const { return NotBefore(Wall()); }
  // The same for a time that was read from the wall clock before.
  ExpiryTime NotBefore(ExpiryTime wall) const {
    return std::min(std::max(wall, expired_time()), kNeverExpires - 1);
  }

  // Both times, for a write.
  struct Reading {
    ExpiryTime expired = 0;
    ExpiryTime wall = 0;

    bool has_gone_back() const { return wall < expired; }
    // Would a value count as expired although its time has not come?
    bool EndsAtOnce(ExpiryTime expiry) const {
      return wall < expiry && expiry <= expired;
    }
  };

  ExpiryTime Wall() const {
    return wall_ == nullptr ? 1 : ToExpiryTime(wall_->Now());
  }

  // Values up to this time were taken for expired.
  ExpiryTime expired_time() const { return expired_time_.load(); }
  void Raise(ExpiryTime time) {
    ExpiryTime known = expired_time();
    while (known < time && !expired_time_.compare_exchange_weak(known, time)) {
    }
  }

 private:
  const std::shared_ptr<Clock> wall_;
  // Sequentially consistent: it is raised before an answer is returned or a
  // View is published, and read after the View.
  std::atomic<ExpiryTime> expired_time_{0};
};

// The error for a kPutWithExpiry whose ExpiryOf is 0.
inline absl::Status MalformedExpiryError() {
  return absl::DataLossError(
      "a table has a put with expiry that has no expiry time");
}

}  // namespace lissom

#endif  // LISSOM_DB_HISTORY_EXPIRY_CLOCK_H_
