#include "db/read/expiry_eras.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace lissom {
namespace {

ExpiryTime LatestOf(const std::vector<ExpiryTime>& times) {
  return times.empty() ? 0 : *std::max_element(times.begin(), times.end());
}

}  // namespace

ExpiryEras::ExpiryEras(const std::multiset<SnapshotPoint>& snapshots,
                       std::shared_ptr<Clock> wall)
    : wall_(std::move(wall)), snapshots_(snapshots) {
  MutexLock lock(mu_);
  SwitchTo({});
}

[[gnu::cold]] ExpiredTimes ExpiryEras::EndEra() {
  ExpiredTimes times = current().End();
  times.Raise(LatestOf(job_times_));
  return times;
}

[[gnu::cold]] void ExpiryEras::SwitchTo(ExpiredTimes before,
                                        ExpiryTime announced) {
  eras_.push_back(std::make_unique<ExpiryEra>(*this, wall_, std::move(before)));
  eras_.back()->Announce(announced);
  current_.store(eras_.back().get(), std::memory_order_release);
  of_earlier_eras_ = snapshots_.size();
  job_times_.clear();
  announced_job_times_.clear();
  NoteJobTimes();
}

void ExpiryEras::NoteJobTimes() {
  latest_job_time_.store(
      std::max(LatestOf(job_times_), LatestOf(announced_job_times_)));
}

[[gnu::cold]] void ExpiryEras::BeginEra(SequenceNumber last) {
  MutexLock lock(mu_);
  ExpiredTimes times = EndEra();
  times.Lower({.after = last, .time = 0});
  SwitchTo(std::move(times));
}

[[gnu::cold]] void ExpiryEras::Follow(const ExpiredTimes& times,
                                      SequenceNumber shown) {
  const auto adds_nothing = [&](const ExpiredTimes& own) {
    return ExpiredByEither(own, times) == own;
  };
  const bool has_gone_back =
      ExpiredForWrites() > times.newest() && ReadClock().has_gone_back();
  if (!has_gone_back && adds_nothing(current().Expired())) return;
  MutexLock lock(mu_);
  clock().Raise(times.newest());
  if (!has_gone_back && adds_nothing(current().Expired())) return;
  ExpiredTimes own = EndEra();
  if (has_gone_back) own.Lower({.after = shown, .time = 0});
  SwitchTo(ExpiredByEither(own, times));
}

ExpiryClock::Reading ExpiryEras::ReadClock() const {
  // The first look is needed, or a value that expires in between would seem to
  // be a jump back. For the second one see ExpiryEra::Announce.
  for (ExpiryTime expired = ExpiredForWrites();;) {
    const ExpiryTime wall = clock().Wall();
    const ExpiryTime before = std::exchange(expired, ExpiredForWrites());
    if (expired <= std::max(before, wall)) {
      return {.expired = expired, .wall = wall};
    }
  }
}

void ReadTime::NoteExpired(ExpiryTime expiry, SequenceNumber sequence) const {
  ExpiryEras& eras = era->owner();
  while (true) {
    ExpiryEra& now = eras.current();
    if (expiry <= now.before().For(sequence)) return;
    if (expiry > now.clock().expired_time()) {
      now.Announce(expiry);
      if (now.clock().Wall() < expiry) return eras.AdoptTimeOf(*this);
      now.clock().Raise(expiry);
    }
    if (!now.has_ended()) return;
    MutexLock lock(eras.mu_);             // Waits for the next era.
    if (&eras.current() == &now) return;  // There was no memory for it.
  }
}

// It takes the time of the read, and not that of one value, so that each read
// begins at most one era.
[[gnu::cold]] void ExpiryEras::AdoptTimeOf(const ReadTime& read) {
  const ExpiredTimes of_read = {.oldest = read.time,
                                .jumps = {{.after = read.last, .time = 0}}};
  MutexLock lock(mu_);
  const ExpiredTimes times = EndEra();
  SwitchTo(ExpiredByEither(times, of_read), current().announced());
}

}  // namespace lissom
