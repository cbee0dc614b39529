#include "db/read/snapshot_list.h"

#include <algorithm>
#include <utility>

namespace lissom {
namespace {

ExpiryTime LatestOf(const std::vector<ExpiryTime>& times) {
  return times.empty() ? 0 : *std::max_element(times.begin(), times.end());
}

// Removes one entry of `time`, unless that is 0.
void RemoveFrom(std::vector<ExpiryTime>& times, ExpiryTime time) {
  if (time != 0) times.erase(std::find(times.begin(), times.end(), time));
}

}  // namespace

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
  ReadTime time() const {
    return {.era = era_, .time = point_.second, .last = sequence()};
  }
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
  const Ref<const ShownState> shown = std::move(state);  // For all attempts.
  while (true) {
    // The user's clock is not called under the lock.
    ReadTime now = Now(visible_.load(std::memory_order_acquire));
    std::unique_ptr<const Snapshot> snapshot = TakeAt(now, shown);
    if (snapshot != nullptr && Extend(now, snapshot->sequence())) {
      return snapshot;
    }
  }
}

std::unique_ptr<const Snapshot> SnapshotList::TakeAt(
    const ReadTime& now, const Ref<const ShownState>& state) {
  MutexLock lock(mu_);
  AwaitResume();
  if (now.era != &era()) return nullptr;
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
    return std::make_unique<Handle>(shared_from_this(), point, now.era, state);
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

[[gnu::cold]] ExpiredTimes SnapshotList::EndEra() {
  ExpiredTimes times = era().End();
  times.Raise(LatestOf(job_times_));
  return times;
}

[[gnu::cold]] void SnapshotList::SwitchTo(ExpiredTimes before,
                                          ExpiryTime claimed) {
  eras_.push_back(std::make_unique<ExpiryEra>(*this, wall_, std::move(before)));
  eras_.back()->Claim(claimed);
  era_.store(eras_.back().get(), std::memory_order_release);
  of_earlier_eras_ = points_.size();
  job_times_.clear();
  job_claims_.clear();
  NoteJobTimes();
}

void SnapshotList::NoteJobTimes() {
  latest_job_time_.store(std::max(LatestOf(job_times_), LatestOf(job_claims_)));
}

[[gnu::cold]] void SnapshotList::BeginEra(SequenceNumber last) {
  MutexLock lock(mu_);
  ExpiredTimes times = EndEra();
  times.Lower({.after = last, .time = 0});
  SwitchTo(std::move(times));
}

[[gnu::cold]] void SnapshotList::Follow(const ExpiredTimes& times,
                                        SequenceNumber shown) {
  const auto adds_nothing = [&](const ExpiredTimes& own) {
    return ExpiredByEither(own, times) == own;
  };
  const bool has_gone_back =
      ExpiredForWrites() > times.newest() && ReadClock().has_gone_back();
  if (!has_gone_back && adds_nothing(era().Expired())) return;
  MutexLock lock(mu_);
  expiry_clock().Raise(times.newest());
  if (!has_gone_back && adds_nothing(era().Expired())) return;
  ExpiredTimes own = EndEra();
  if (has_gone_back) own.Lower({.after = shown, .time = 0});
  SwitchTo(ExpiredByEither(own, times));
}

ExpiryClock::Reading SnapshotList::ReadClock() const {
  // The first look is needed, or a value that expires in between would seem to
  // be a jump back. For the second one see ExpiryEra::Claim.
  for (ExpiryTime expired = ExpiredForWrites();;) {
    const ExpiryTime wall = expiry_clock().Wall();
    const ExpiryTime before = std::exchange(expired, ExpiredForWrites());
    if (expired <= std::max(before, wall)) {
      return {.expired = expired, .wall = wall};
    }
  }
}

void ReadTime::NoteExpired(ExpiryTime expiry, SequenceNumber sequence) const {
  SnapshotList& list = era->list();
  while (true) {
    ExpiryEra& now = list.era();
    if (expiry <= now.before().For(sequence)) return;
    if (expiry > now.clock().expired_time()) {
      now.Claim(expiry);
      if (now.clock().Wall() < expiry) return list.AdoptTimeOf(*this);
      now.clock().Raise(expiry);
    }
    if (!now.has_ended()) return;
    MutexLock lock(list.mu_);         // Waits for the next era.
    if (&list.era() == &now) return;  // There was no memory for it.
  }
}

// It takes the time of the read, and not that of one value, so that each read
// begins at most one era.
[[gnu::cold]] void SnapshotList::AdoptTimeOf(const ReadTime& read) {
  const ExpiredTimes of_read = {.oldest = read.time,
                                .steps = {{.after = read.last, .time = 0}}};
  MutexLock lock(mu_);
  const ExpiredTimes times = EndEra();
  SwitchTo(ExpiredByEither(times, of_read), era().claimed());
}

// It delegates, so that the destructor runs if the wall clock throws.
SnapshotList::Expiring::Expiring(SnapshotList& list, ExpiryTime first,
                                 ExpiryTime last)
    : Expiring(list) {
  if (first == 0) return;
  ExpiryTime time = std::min(clock().Now(), last);
  if (time >= first) {
    // A write may have come after a jump back, and before it could see the
    // claim. See ExpiryEra::Claim.
    Claim(time);
    time = std::min(time, clock().Now());
  }
  Enter(first, time);
}

SnapshotList::Expiring::~Expiring() {
  if (claimed_ == 0 && time_ == 0) return;
  MutexLock lock(list_.mu_);
  if (era_ != &list_.era()) return;
  RemoveFrom(list_.job_claims_, claimed_);
  RemoveFrom(list_.job_times_, time_);
  list_.NoteJobTimes();
}

void SnapshotList::Expiring::Claim(ExpiryTime time) {
  MutexLock lock(list_.mu_);
  if (era_ != &list_.era()) return;
  list_.job_claims_.push_back(time);
  list_.NoteJobTimes();
  claimed_ = time;
}

void SnapshotList::Expiring::Enter(ExpiryTime first, ExpiryTime latest) {
  MutexLock lock(list_.mu_);
  if (era_ != &list_.era()) return;  // `latest` is out of date.
  if (list_.of_earlier_eras_ == 0 && !era_->before().steps.empty()) {
    earlier_ = &era_->before();
  }
  if (const ExpiryTime time = list_.EarliestTime(latest); time >= first) {
    list_.job_times_.push_back(time);
    time_ = time;
  }
  RemoveFrom(list_.job_claims_, std::exchange(claimed_, 0));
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
