// An ExpiryEra is the time between two jumps of the wall clock back. Most
// databases only ever have one.
//
// Idea: an ExpiryClock never goes back, so after such a jump it would take new
//   values for expired. The first write of such a value begins a new era, with
//   a new clock. What the old one had reached then holds only for the older
//   sequences (ExpiredTimes). All expiry times remain times of the wall clock,
//   so a restart needs to know nothing but those jumps.
// Readers: one from before a jump keeps its later time. So a reader raises the
//   clock only to a time that the wall clock still shows. Otherwise it begins
//   an era in which its time holds only up to its own sequence.
// Invariant: a reader keeps one era, and sees no write of a later one.
// Threads: thread-safe.
#ifndef LISSOM_DB_READ_EXPIRY_ERA_H_
#define LISSOM_DB_READ_EXPIRY_ERA_H_

#include <atomic>
#include <memory>
#include <utility>

#include "db/history/expiry_clock.h"
#include "db/version/expired_times.h"

namespace lissom {

class ExpiryEras;

class ExpiryEra {
 public:
  ExpiryEra(ExpiryEras& owner, std::shared_ptr<Clock> wall, ExpiredTimes before)
      : owner_(owner), clock_(std::move(wall)), before_(std::move(before)) {
    clock_.Raise(before_.newest());
  }

  ExpiryEras& owner() const { return owner_; }
  ExpiryClock& clock() { return clock_; }
  // What had expired when the era began, and what has by now.
  const ExpiredTimes& before() const { return before_; }
  ExpiredTimes Expired() const {
    ExpiredTimes times = before_;
    times.Raise(clock_.expired_time());
    return times;
  }

  // A reader announces a time, reads the wall clock, and only then raises the
  // clock. A write reads the wall clock and then the announcement. So at least
  // one of them notices a jump that comes between their readings.
  void Announce(ExpiryTime time) {
    ExpiryTime known = announced();
    while (known < time && !announced_.compare_exchange_weak(known, time)) {
    }
  }
  ExpiryTime announced() const { return announced_.load(); }

  // Returns what the next era must know. It misses nothing that was raised or
  // announced before has_ended() returned false.
  ExpiredTimes End() {
    has_ended_.store(true);
    return Expired();
  }
  bool has_ended() const { return has_ended_.load(); }

 private:
  ExpiryEras& owner_;
  ExpiryClock clock_;
  const ExpiredTimes before_;
  // Both are sequentially consistent.
  std::atomic<ExpiryTime> announced_{0};
  std::atomic<bool> has_ended_{false};
};

// When a read takes place. Eras live as long as their ExpiryEras.
struct ReadTime {
  ExpiryEra* era = nullptr;  // Null: the time is not known.
  ExpiryTime time = 0;
  SequenceNumber last = 0;  // The read sees no later sequence.

  // Has a value with this expiry and sequence expired for the read? If so, it
  // has for all reads that begin later, too. Throws what allocations and the
  // wall clock throw.
  bool HasExpired(ExpiryTime expiry, SequenceNumber sequence) const {
    if (expiry > time) return expiry <= era->before().For(sequence);
    if (expiry > era->clock().expired_time() || era->has_ended()) {
      NoteExpired(expiry, sequence);
    }
    return true;
  }

 private:
  void NoteExpired(ExpiryTime expiry, SequenceNumber sequence) const;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_EXPIRY_ERA_H_
