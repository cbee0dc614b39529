#include "db/read/snapshot_list.h"

#include <algorithm>
#include <utility>

namespace lissom {

class SnapshotList::Handle final : public Snapshot {
 public:
  Handle(std::shared_ptr<SnapshotList> list, Point point, ExpiryEra* era,
         Ref<const ShownState> state)
      : list_(std::move(list)),
        point_(std::move(point)),
        era_(era),
        state_(std::move(state)) {}
  ~Handle() override {
    // In a forked child, the locks of its tables may never be released.
    if (state_ && list_->mark_.inherited()) state_->AddRef();
    list_->Release(point_, era_);
  }

  uint64_t sequence() const override { return point_.first; }
  ReadTime time() const { return {.era = era_, .time = point_.second}; }
  const ShownState* state() const { return state_.get(); }
  const SnapshotList* list() const { return list_.get(); }

 private:
  const std::shared_ptr<SnapshotList> list_;
  const Point point_;
  ExpiryEra* const era_;
  const Ref<const ShownState> state_;
};

SnapshotList::SnapshotList(const std::atomic<SequenceNumber>& visible,
                           OpenMark::Users users, std::shared_ptr<Clock> clock)
    : visible_(visible), mark_(users), wall_(std::move(clock)) {
  MutexLock lock(mu_);
  SwitchTo({});
}

void SnapshotList::AwaitResume() {
  while (pauses_ > 0) resumed_.Wait(mu_);
}

std::unique_ptr<const Snapshot> SnapshotList::Take(
    Ref<const ShownState> state) {
  // The user's clock is not called under the lock.
  ReadTime now = Now();
  MutexLock lock(mu_);
  for (AwaitResume(); now.era != &era(); AwaitResume()) {
    MutexUnlock unlock(mu_);
    now = Now();
  }
  // The time comes before the sequence. In the other order, a value that was
  // replaced in between could seem to have expired.
  ExpiryTime time = now.era->clock().NotBefore(now.time);
  for (const ExpiryTime job : job_times_) time = std::max(time, job);
  // Acquire, pairs with the release store of the writer that published it.
  const Point point(
      state ? state->sequence() : visible_.load(std::memory_order_acquire),
      time);
  const auto entry = points_.insert(point);
  try {
    return std::make_unique<Handle>(shared_from_this(), point, now.era,
                                    std::move(state));
  } catch (...) {
    points_.erase(entry);  // No Handle would do it.
    throw;
  }
}

std::vector<SequenceNumber> SnapshotList::ForJob() {
  MutexLock lock(mu_);
  std::vector<SequenceNumber> result;
  for (const auto& [sequence, time] : points_) {
    if (result.empty() || result.back() != sequence) result.push_back(sequence);
  }
  const SequenceNumber visible = visible_.load(std::memory_order_acquire);
  if (result.empty() || result.back() != visible) result.push_back(visible);
  return result;
}

SequenceNumber SnapshotList::Newest() {
  MutexLock lock(mu_);
  return points_.empty() ? 0 : points_.rbegin()->first;
}

const ShownState* SnapshotList::StateOf(const Snapshot& snapshot) {
  return static_cast<const Handle&>(snapshot).state();  // See Owns.
}

ReadTime SnapshotList::TimeOf(const Snapshot& snapshot) {
  return static_cast<const Handle&>(snapshot).time();  // See Owns.
}

// After the wall clock went back, a newer snapshot may have an earlier time.
ExpiryTime SnapshotList::EarliestTime(ExpiryTime now) const {
  for (const auto& [sequence, time] : points_) now = std::min(now, time);
  return now;
}

ExpiryTime SnapshotList::ExpiredForAll() {
  const ExpiryTime now = expiry_clock().Now();
  MutexLock lock(mu_);
  return EarliestTime(now);
}

[[gnu::cold]] void SnapshotList::SwitchTo(ExpiredTimes before) {
  eras_.push_back(std::make_unique<ExpiryEra>(wall_, std::move(before)));
  era_.store(eras_.back().get(), std::memory_order_release);
  of_earlier_eras_ = points_.size();
  job_times_.clear();
  NoteJobTimes();
}

void SnapshotList::NoteJobTimes() {
  latest_job_time_.store(
      job_times_.empty()
          ? 0
          : *std::max_element(job_times_.begin(), job_times_.end()));
}

[[gnu::cold]] void SnapshotList::BeginEra(SequenceNumber last) {
  MutexLock lock(mu_);
  ExpiredTimes times = era().Expired();
  times.Raise(latest_job_time_.load());
  times.Lower({.after = last, .time = 0});
  SwitchTo(std::move(times));
}

[[gnu::cold]] void SnapshotList::Follow(const ExpiredTimes& times) {
  const std::vector<ExpiryStep>& known = era().before().steps;
  const auto first_new = std::find_if(
      times.steps.begin(), times.steps.end(), [&](const ExpiryStep& step) {
        return known.empty() || step.after > known.back().after;
      });
  if (first_new == times.steps.end()) {
    return expiry_clock().Raise(times.newest());
  }
  // Reads here have seen no value after that step.
  ExpiredTimes own = era().Expired();
  own.Lower({.after = first_new->after, .time = 0});
  MutexLock lock(mu_);
  SwitchTo(ExpiredByEither(own, times));
}

SnapshotList::Expiring::Expiring(SnapshotList& list, ExpiryTime first,
                                 ExpiryTime last)
    : list_(list), era_(&list.era()) {
  if (first == 0) return;
  const ExpiryTime now = era_->clock().Now();
  MutexLock lock(list_.mu_);
  if (era_ != &list_.era()) return;  // `now` is out of date.
  if (list_.of_earlier_eras_ == 0 && !era_->before().steps.empty()) {
    earlier_ = &era_->before();
  }
  const ExpiryTime time = std::min(list_.EarliestTime(now), last);
  if (time < first) return;
  list_.job_times_.push_back(time);
  list_.NoteJobTimes();
  time_ = time;
}

SnapshotList::Expiring::~Expiring() {
  if (time_ == 0) return;
  MutexLock lock(list_.mu_);
  if (era_ != &list_.era()) return;
  std::vector<ExpiryTime>& times = list_.job_times_;
  times.erase(std::find(times.begin(), times.end(), time_));
  list_.NoteJobTimes();
}

SnapshotList::Pause::Pause(SnapshotList& list, SequenceNumber sequence)
    : list_(list) {
  MutexLock lock(list_.mu_);
  ++list_.pauses_;
  // It polls, so that Release need not signal.
  for (int i = 0; i < 20; ++i) {
    if (list_.points_.empty() || list_.points_.rbegin()->first <= sequence)
      break;
    list_.resumed_.WaitFor(list_.mu_, absl::Milliseconds(1));
  }
}

SnapshotList::Pause::~Pause() {
  MutexLock lock(list_.mu_);
  if (--list_.pauses_ == 0) list_.resumed_.SignalAll();
}

bool SnapshotList::Owns(const Snapshot& snapshot) const {
  // Every Snapshot is a Handle: the constructor of Snapshot is protected, and
  // only Handle derives from it.
  return static_cast<const Handle&>(snapshot).list() == this;
}

void SnapshotList::CallWhenOldest(SequenceNumber sequence,
                                  std::function<void()> reached) {
  MutexLock lock(mu_);
  awaited_ = sequence;
  reached_.swap(reached);
}

void SnapshotList::Release(Point point, const ExpiryEra* its_era) {
  if (mark_.inherited())
    return;  // In a forked child the lock may never be released.
  std::function<void()> reached;
  {
    MutexLock lock(mu_);
    points_.erase(points_.find(point));
    if (its_era != &era()) --of_earlier_eras_;
    if (points_.empty() || points_.begin()->first >= awaited_) {
      reached.swap(reached_);
    }
  }
  if (reached != nullptr) reached();
}

}  // namespace lissom
