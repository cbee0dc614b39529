// ExpiryEras has all eras of a database (expiry_era.h), and begins new ones. It
// tells reads their time, and writes what has expired.
//
// Threads: thread-safe. The SnapshotList that owns it uses the same lock, so
//   neither an era nor a job begins while a snapshot enters the list.
#ifndef LISSOM_DB_READ_EXPIRY_ERAS_H_
#define LISSOM_DB_READ_EXPIRY_ERAS_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "db/read/expiry_era.h"
#include "lissom/clock.h"
#include "table/format/internal_key.h"
#include "util/threads/mutex.h"

namespace lissom {

// The sequence and the time of a snapshot.
using SnapshotPoint = std::pair<SequenceNumber, ExpiryTime>;

class ExpiryEras {
 public:
  // `snapshots` must outlive it, and change only under mu(). `wall`: see
  // ExpiryClock.
  ExpiryEras(const std::multiset<SnapshotPoint>& snapshots,
             std::shared_ptr<Clock> wall);

  ExpiryEra& current() const {
    return *current_.load(std::memory_order_acquire);
  }
  ExpiryClock& clock() const { return current().clock(); }
  // The time of a read that begins now, at a sequence that is visible already.
  // This and the next one throw what the wall clock throws.
  ReadTime Now(SequenceNumber last) const {
    ExpiryEra& now = current();
    return {.era = &now, .time = now.clock().Now(), .last = last};
  }
  // Lets the read see the writes up to `last`, too. False: its time may be
  // wrong for them, because an era has begun or the wall clock has gone back.
  bool Extend(ReadTime& read, SequenceNumber last) const {
    return read.era == &current() && (std::exchange(read.last, last) >= last ||
                                      read.era->clock().Now() >= read.time);
  }
  // A new value that expires by this time would be gone at once, or when a
  // running job or read ends.
  ExpiryTime ExpiredForWrites() const {
    const ExpiryTime of_jobs = latest_job_time_.load();  // First: see there.
    ExpiryEra& now = current();
    return std::max({of_jobs, now.announced(), now.clock().expired_time()});
  }
  // That time and the wall clock, as they were at one moment.
  ExpiryClock::Reading ReadClock() const;
  // Begins an era for the sequences above `last`. Requires: none of them is
  // visible.
  void BeginEra(SequenceNumber last);
  // Takes for expired what a manifest says, too. If the wall clock has gone
  // back, what has expired here so far holds only up to the sequence `shown`.
  // Requires: no later sequence is visible.
  void Follow(const ExpiredTimes& times, SequenceNumber shown = 0);

  Mutex& mu() const ABSL_LOCK_RETURNED(mu_) { return mu_; }
  // Returns the time for a new snapshot. No running job has a later one.
  // Requires: `now` is of the current era.
  ExpiryTime TimeForSnapshot(const ReadTime& now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    ExpiryTime time = now.era->clock().NotBefore(now.time);
    for (const ExpiryTime job : job_times_) time = std::max(time, job);
    return time;
  }
  // Call this when a snapshot that was taken in `era` leaves the list.
  void NoteRelease(const ExpiryEra* era) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (era != &current()) --of_earlier_eras_;
  }

 private:
  friend class ExpiringJob;
  friend struct ReadTime;

  // Begins an era in which all has expired that has for `read`.
  void AdoptTimeOf(const ReadTime& read);
  // Returns what has expired, also for running jobs. Call SwitchTo next.
  ExpiredTimes EndEra() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SwitchTo(ExpiredTimes before, ExpiryTime announced = 0)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteJobTimes() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::shared_ptr<Clock> wall_;
  // The last of eras_. It changes under mu_. Release in SwitchTo.
  std::atomic<ExpiryEra*> current_{nullptr};
  // Of job_times_ and announced_job_times_. Sequentially consistent: a job
  // raises the clock before its time leaves.
  std::atomic<ExpiryTime> latest_job_time_{0};
  mutable Mutex mu_;  // No other lock is taken under it.
  std::vector<std::unique_ptr<ExpiryEra>> eras_ ABSL_GUARDED_BY(mu_);
  size_t of_earlier_eras_ ABSL_GUARDED_BY(mu_) = 0;  // So many of snapshots_.
  // Of the ExpiringJobs of this era.
  std::vector<ExpiryTime> job_times_ ABSL_GUARDED_BY(mu_);
  // Of those that are about to begin. Only writes heed these times.
  std::vector<ExpiryTime> announced_job_times_ ABSL_GUARDED_BY(mu_);
  const std::multiset<SnapshotPoint>& snapshots_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_EXPIRY_ERAS_H_
