// SnapshotList contains the sequences of all snapshots, so that flushes and
// compactions keep the entries that snapshots need.
//
// Why no version is lost: a new snapshot reads the visible sequence and enters
// the list under one lock. Before a job drops entries, it reads the visible
// sequence and the list under the same lock. So a snapshot is either on the
// list that the job gets, or newer than every entry of the job. Thread-safe.
//
// An entry that cannot be dropped because of a snapshot may be dropped after
// the snapshot was released. CallWhenOldest says when.
//
// A snapshot also keeps the time at which it was taken, and sees the values
// that had not expired then. The same lock makes sure that a snapshot is either
// known to an Expiring job, or has at least the time of that job.
#ifndef LISSOM_DB_READ_SNAPSHOT_LIST_H_
#define LISSOM_DB_READ_SNAPSHOT_LIST_H_

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "db/read/expiry_era.h"
#include "db/read/shown_state.h"
#include "lissom/clock.h"
#include "lissom/snapshot.h"
#include "table/format/internal_key.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class SnapshotList : public std::enable_shared_from_this<SnapshotList> {
 public:
  // `visible` must live until the last call of Take and ForJob. Snapshots may
  // outlive it. `clock`: see ExpiryClock.
  explicit SnapshotList(const std::atomic<SequenceNumber>& visible,
                        OpenMark::Users users = OpenMark::Users::kProcess,
                        std::shared_ptr<Clock> clock = nullptr);

  // With `state`, the snapshot keeps it and has its sequence.
  std::unique_ptr<const Snapshot> Take(Ref<const ShownState> state = nullptr);
  // Null: the snapshot was taken without one.
  static const ShownState* StateOf(const Snapshot& snapshot);

  // Returns the sequences of all snapshots, sorted and without repeats. The
  // last element is the visible sequence itself.
  std::vector<SequenceNumber> ForJob();

  // The sequence of the newest snapshot; 0 if there is none.
  SequenceNumber Newest();

  ExpiryEra& era() const { return *era_.load(std::memory_order_acquire); }
  ExpiryClock& expiry_clock() const { return era().clock(); }
  // The time of a read that begins now, at a sequence that is visible already.
  // This and the next one throw what the wall clock throws.
  ReadTime Now(SequenceNumber last) const {
    ExpiryEra& now = era();
    return {.era = &now, .time = now.clock().Now(), .last = last};
  }
  // Lets the read see the writes up to `last`, too. False: its time may be
  // wrong for them, because an era has begun or the wall clock has gone back.
  bool Extend(ReadTime& read, SequenceNumber last) const {
    return read.era == &era() && (std::exchange(read.last, last) >= last ||
                                  read.era->clock().Now() >= read.time);
  }
  // The time by which reads at this snapshot tell what has expired.
  static ReadTime TimeOf(const Snapshot& snapshot);
  // A new value that expires by this time would be gone at once, or when a
  // running job or read ends.
  ExpiryTime ExpiredForWrites() const {
    const ExpiryTime of_jobs = latest_job_time_.load();  // First: see there.
    ExpiryEra& now = era();
    return std::max({of_jobs, now.claimed(), now.clock().expired_time()});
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
  // Returns the time up to which values have expired for all readers. Cost: a
  // look at every snapshot, like ForJob.
  ExpiryTime ExpiredForAll();
  // The same for a job that drops such values. While it exists, no new snapshot
  // has an earlier time, whatever the wall clock does. Before the job installs
  // its result, it raises the clock to the latest expiry that it has dropped.
  class Expiring {
   public:
    // The inputs of the job expire from `first` to `last`; 0: they do not.
    Expiring(SnapshotList& list, ExpiryTime first, ExpiryTime last);
    ~Expiring();
    Expiring(const Expiring&) = delete;
    Expiring& operator=(const Expiring&) = delete;

    ExpiryTime time() const { return time_; }  // 0: nothing may be dropped.
    // What has expired for all readers in earlier eras. May be null.
    const ExpiredTimes* earlier() const { return earlier_; }
    ExpiryClock& clock() const { return era_->clock(); }

   private:
    explicit Expiring(SnapshotList& list) : list_(list), era_(&list.era()) {}
    void Claim(ExpiryTime time);
    void Enter(ExpiryTime first, ExpiryTime latest);

    SnapshotList& list_;
    ExpiryEra* era_;
    ExpiryTime claimed_ = 0;  // Only between Claim and Enter.
    ExpiryTime time_ = 0;
    const ExpiredTimes* earlier_ = nullptr;
  };

  // While it exists, Take waits. For work that changes what reads see at a
  // sequence that is visible already, as a compaction filter does: no snapshot
  // may see a value both before and after that.
  class Pause {
   public:
    // Gives the snapshots above `sequence` about 20 ms to end.
    Pause(SnapshotList& list, SequenceNumber sequence);
    ~Pause();
    Pause(const Pause&) = delete;
    Pause& operator=(const Pause&) = delete;

   private:
    SnapshotList& list_;
  };

  // Calls `reached` once, when a snapshot is released and no snapshot below
  // `sequence` is left. The thread that releases the snapshot calls it, without
  // holding a lock, and perhaps after the database was destroyed. A later
  // request replaces an earlier one. If the last such snapshot was released
  // before this call, `reached` is not called for it, so check that after this
  // call.
  void CallWhenOldest(SequenceNumber sequence, std::function<void()> reached);

  size_t count() {
    MutexLock lock(mu_);
    return points_.size();
  }

  // Was `snapshot` taken from this list?
  bool Owns(const Snapshot& snapshot) const;

 private:
  class Handle;
  friend struct ReadTime;

  using Point = std::pair<SequenceNumber, ExpiryTime>;

  // Null: the era of `now` has ended.
  std::unique_ptr<const Snapshot> TakeAt(const ReadTime& now,
                                         const Ref<const ShownState>& state);
  // Begins an era in which all has expired that has for `read`.
  void AdoptTimeOf(const ReadTime& read);
  void Release(Point point, const ExpiryEra* its_era);
  void AwaitResume() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Returns what has expired, also for running jobs. Call SwitchTo next.
  ExpiredTimes EndEra() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SwitchTo(ExpiredTimes before, ExpiryTime claimed = 0)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteJobTimes() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  ExpiryTime EarliestTime(ExpiryTime now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::atomic<SequenceNumber>& visible_;
  const OpenMark mark_;
  const std::shared_ptr<Clock> wall_;
  // The last of eras_. It changes under mu_. Release in SwitchTo.
  std::atomic<ExpiryEra*> era_{nullptr};
  // Of job_times_ and job_claims_. Sequentially consistent: a job raises the
  // clock before its time leaves.
  std::atomic<ExpiryTime> latest_job_time_{0};
  Mutex mu_;  // No other lock is taken under it.
  std::multiset<Point> points_ ABSL_GUARDED_BY(mu_);
  std::vector<std::unique_ptr<ExpiryEra>> eras_ ABSL_GUARDED_BY(mu_);
  size_t of_earlier_eras_ ABSL_GUARDED_BY(mu_) = 0;  // So many of points_.
  // Of the Expiring jobs of this era.
  std::vector<ExpiryTime> job_times_ ABSL_GUARDED_BY(mu_);
  // Of those that are about to begin. Only writes heed these times.
  std::vector<ExpiryTime> job_claims_ ABSL_GUARDED_BY(mu_);
  int pauses_ ABSL_GUARDED_BY(mu_) = 0;
  CondVar resumed_;
  SequenceNumber awaited_ ABSL_GUARDED_BY(mu_) = 0;
  std::function<void()> reached_ ABSL_GUARDED_BY(mu_);  // May be null.
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_SNAPSHOT_LIST_H_
