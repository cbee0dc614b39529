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
// known to an ExpiringJob, or has at least the time of that job. So the list
// owns the ExpiryEras of the database, and uses their lock as its own.
#ifndef LISSOM_DB_READ_SNAPSHOT_LIST_H_
#define LISSOM_DB_READ_SNAPSHOT_LIST_H_

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "db/read/expiry_eras.h"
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
  std::unique_ptr<const Snapshot> Take(
      const Ref<const ShownState>& state = nullptr);
  // Returns the stand-in for a snapshot that could not be taken, which no list
  // owns. It needs no memory, and deleting it does nothing.
  static const Snapshot* Failed();
  // Null: the snapshot was taken without one.
  static const ShownState* StateOf(const Snapshot& snapshot);

  // Returns the sequences of all snapshots, sorted and without repeats. The
  // last element is the visible sequence itself.
  std::vector<SequenceNumber> ForJob();

  // The sequence of the newest snapshot; 0 if there is none.
  SequenceNumber Newest();

  ExpiryEras& eras() { return eras_; }
  // The time by which reads at this snapshot tell what has expired.
  static ReadTime TimeOf(const Snapshot& snapshot);
  // Returns the time up to which values have expired for all readers. Cost: a
  // look at every snapshot, like ForJob.
  ExpiryTime ExpiredForAll();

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
    MutexLock lock(eras_.mu());
    return points_.size();
  }

  // Was `snapshot` taken from this list?
  bool Owns(const Snapshot& snapshot) const;

 private:
  class Handle;
  friend class ExpiringJob;

  using Point = SnapshotPoint;

  // Null: the era of `now` has ended.
  std::unique_ptr<const Snapshot> TakeAt(const ReadTime& now,
                                         const Ref<const ShownState>& state);
  void Release(Point point, const ExpiryEra* its_era);
  // Returns the earliest of `now` and the times of all snapshots.
  ExpiryTime EarliestTime(ExpiryTime now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(eras_.mu());

  const std::atomic<SequenceNumber>& visible_;
  const OpenMark mark_;
  std::multiset<Point> points_ ABSL_GUARDED_BY(eras_.mu());
  ExpiryEras eras_;  // Its constructor reads points_.
  int pauses_ ABSL_GUARDED_BY(eras_.mu()) = 0;
  CondVar resumed_;
  SequenceNumber awaited_ ABSL_GUARDED_BY(eras_.mu()) = 0;
  std::function<void()> reached_ ABSL_GUARDED_BY(eras_.mu());  // May be null.
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_SNAPSHOT_LIST_H_
