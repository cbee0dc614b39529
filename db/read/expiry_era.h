// An ExpiryEra is the time between two jumps of the wall clock back. Most
// databases only ever have one.
//
// Idea: an ExpiryClock never goes back, so after such a jump it would take new
//   values for expired. The first write of such a value begins a new era, with
//   a new clock. What the old one had reached then holds only for the older
//   sequences (ExpiredTimes). All expiry times remain times of the wall clock,
//   so a restart needs to know nothing but those steps.
// Invariant: a reader keeps one era, and sees no write of a later one.
// Threads: thread-safe.
#ifndef LISSOM_DB_READ_EXPIRY_ERA_H_
#define LISSOM_DB_READ_EXPIRY_ERA_H_

#include <memory>
#include <utility>

#include "db/history/expiry_clock.h"
#include "db/version/expired_times.h"

namespace lissom {

class ExpiryEra {
 public:
  ExpiryEra(std::shared_ptr<Clock> wall, ExpiredTimes before)
      : clock_(std::move(wall)), before_(std::move(before)) {
    clock_.Raise(before_.newest());
  }

  ExpiryClock& clock() { return clock_; }
  // What had expired when the era began, and what has by now.
  const ExpiredTimes& before() const { return before_; }
  ExpiredTimes Expired() const {
    ExpiredTimes times = before_;
    times.Raise(clock_.expired_time());
    return times;
  }

 private:
  ExpiryClock clock_;
  const ExpiredTimes before_;
};

// When a read takes place. Eras live as long as their SnapshotList.
struct ReadTime {
  ExpiryEra* era = nullptr;  // Null: the time is not known.
  ExpiryTime time = 0;

  // As ExpiryClock::HasExpired, for a value with this sequence.
  bool HasExpired(ExpiryTime expiry, SequenceNumber sequence) const {
    return era->clock().HasExpired(expiry, time) ||
           expiry <= era->before().For(sequence);
  }
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_EXPIRY_ERA_H_
