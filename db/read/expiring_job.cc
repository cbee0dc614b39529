#include "db/read/expiring_job.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace lissom {
namespace {

// Removes one entry of `time`, unless that is 0.
void RemoveFrom(std::vector<ExpiryTime>& times, ExpiryTime time) {
  if (time != 0) times.erase(std::find(times.begin(), times.end(), time));
}

}  // namespace

// It delegates, so that the destructor runs if the wall clock throws.
ExpiringJob::ExpiringJob(SnapshotList& list, ExpiryTime first, ExpiryTime last)
    : ExpiringJob(list) {
  if (first == 0) return;
  ExpiryTime time = std::min(clock().Now(), last);
  if (time >= first) {
    // A write may have come after a jump back, and before it could see the
    // announcement. See ExpiryEra::Announce.
    Announce(time);
    time = std::min(time, clock().Now());
  }
  Enter(first, time);
}

ExpiringJob::~ExpiringJob() {
  if (announced_ == 0 && time_ == 0) return;
  MutexLock lock(list_.eras_.mu_);
  if (era_ != &list_.eras_.current()) return;
  RemoveFrom(list_.eras_.announced_job_times_, announced_);
  RemoveFrom(list_.eras_.job_times_, time_);
  list_.eras_.NoteJobTimes();
}

void ExpiringJob::Announce(ExpiryTime time) {
  MutexLock lock(list_.eras_.mu_);
  if (era_ != &list_.eras_.current()) return;
  list_.eras_.announced_job_times_.push_back(time);
  list_.eras_.NoteJobTimes();
  announced_ = time;
}

void ExpiringJob::Enter(ExpiryTime first, ExpiryTime latest) {
  MutexLock lock(list_.eras_.mu_);
  if (era_ != &list_.eras_.current()) return;  // `latest` is out of date.
  if (list_.eras_.of_earlier_eras_ == 0 && !era_->before().jumps.empty()) {
    earlier_ = &era_->before();
  }
  if (const ExpiryTime time = list_.EarliestTime(latest); time >= first) {
    list_.eras_.job_times_.push_back(time);
    time_ = time;
  }
  RemoveFrom(list_.eras_.announced_job_times_, std::exchange(announced_, 0));
  list_.eras_.NoteJobTimes();
}

}  // namespace lissom
