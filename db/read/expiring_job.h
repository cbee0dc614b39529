// ExpiringJob tells a job up to which time values have expired for all readers,
// so that it may drop them. While it exists, no new snapshot has an earlier
// time, whatever the wall clock does. Before the job installs its result, it
// raises the clock to the latest expiry that it has dropped.
//
// Threads: immutable. The SnapshotList must outlive it.
#ifndef LISSOM_DB_READ_EXPIRING_JOB_H_
#define LISSOM_DB_READ_EXPIRING_JOB_H_

#include "db/read/expiry_era.h"
#include "db/read/snapshot_list.h"

namespace lissom {

class ExpiringJob {
 public:
  // The inputs of the job expire from `first` to `last`; 0: they do not.
  ExpiringJob(SnapshotList& list, ExpiryTime first, ExpiryTime last);
  ~ExpiringJob();
  ExpiringJob(const ExpiringJob&) = delete;
  ExpiringJob& operator=(const ExpiringJob&) = delete;

  ExpiryTime time() const { return time_; }  // 0: nothing may be dropped.
  // What has expired for all readers in earlier eras. May be null.
  const ExpiredTimes* earlier() const { return earlier_; }
  ExpiryClock& clock() const { return era_->clock(); }

 private:
  explicit ExpiringJob(SnapshotList& list)
      : list_(list), era_(&list.eras().current()) {}
  void Announce(ExpiryTime time);
  void Enter(ExpiryTime first, ExpiryTime latest);

  SnapshotList& list_;
  ExpiryEra* era_;
  ExpiryTime announced_ = 0;  // Only between Announce and Enter.
  ExpiryTime time_ = 0;
  const ExpiredTimes* earlier_ = nullptr;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_EXPIRING_JOB_H_
