#include "db/read/snapshot_list.h"

#include <algorithm>
#include <cstddef>
#include <new>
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

const Snapshot* SnapshotList::Failed() {
  struct Immortal final : Snapshot {
    uint64_t sequence() const override { return 0; }
    static void operator delete(Immortal*, std::destroying_delete_t) {}
  };
  alignas(Immortal) static std::byte place[sizeof(Immortal)];
  static const Snapshot* const failed = ::new (place) Immortal;
  return failed;
}

SnapshotList::SnapshotList(const std::atomic<SequenceNumber>& visible,
                           OpenMark::Users users, std::shared_ptr<Clock> clock)
    : visible_(visible), mark_(users), eras_(points_, std::move(clock)) {}

std::unique_ptr<const Snapshot> SnapshotList::Take(
    const Ref<const ShownState>& state) {
  while (true) {
    // The user's clock is not called under the lock.
    ReadTime now = eras_.Now(visible_.load(std::memory_order_acquire));
    std::unique_ptr<const Snapshot> snapshot = TakeAt(now, state);
    if (snapshot != nullptr && eras_.Extend(now, snapshot->sequence())) {
      return snapshot;
    }
  }
}

std::unique_ptr<const Snapshot> SnapshotList::TakeAt(
    const ReadTime& now, const Ref<const ShownState>& state) {
  MutexLock lock(eras_.mu());
  while (pauses_ > 0) resumed_.Wait(eras_.mu());
  if (now.era != &eras_.current()) return nullptr;
  // The time comes before the sequence. In the other order, a value that was
  // replaced in between could seem to have expired.
  const ExpiryTime time = eras_.TimeForSnapshot(now);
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
  MutexLock lock(eras_.mu());
  std::vector<SequenceNumber> result;
  for (const auto& [sequence, time] : points_) {
    if (result.empty() || result.back() != sequence) result.push_back(sequence);
  }
  const SequenceNumber visible = visible_.load(std::memory_order_acquire);
  if (result.empty() || result.back() != visible) result.push_back(visible);
  return result;
}

SequenceNumber SnapshotList::Newest() {
  MutexLock lock(eras_.mu());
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
  const ExpiryTime now = eras_.clock().Now();
  MutexLock lock(eras_.mu());
  return EarliestTime(now);
}

SnapshotList::Pause::Pause(SnapshotList& list, SequenceNumber sequence)
    : list_(list) {
  MutexLock lock(list_.eras_.mu());
  ++list_.pauses_;
  // It polls, so that Release need not signal.
  for (int i = 0; i < 20; ++i) {
    if (list_.points_.empty() || list_.points_.rbegin()->first <= sequence)
      break;
    list_.resumed_.WaitFor(list_.eras_.mu(), absl::Milliseconds(1));
  }
}

SnapshotList::Pause::~Pause() {
  MutexLock lock(list_.eras_.mu());
  if (--list_.pauses_ == 0) list_.resumed_.SignalAll();
}

bool SnapshotList::Owns(const Snapshot& snapshot) const {
  // Every other Snapshot is a Handle, because its constructor is protected.
  return &snapshot != Failed() &&
         static_cast<const Handle&>(snapshot).list() == this;
}

void SnapshotList::CallWhenOldest(SequenceNumber sequence,
                                  std::function<void()> reached) {
  MutexLock lock(eras_.mu());
  awaited_ = sequence;
  reached_.swap(reached);
}

void SnapshotList::Release(Point point, const ExpiryEra* its_era) {
  if (mark_.inherited())
    return;  // In a forked child the lock may never be released.
  std::function<void()> reached;
  {
    MutexLock lock(eras_.mu());
    points_.erase(points_.find(point));
    eras_.NoteRelease(its_era);
    if (points_.empty() || points_.begin()->first >= awaited_) {
      reached.swap(reached_);
    }
  }
  if (reached != nullptr) reached();
}

}  // namespace lissom
