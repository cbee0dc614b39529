#include "db/write/lock_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/spinning_lock.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Does `a` go on after the end of `b`?
bool EndsLater(const KeyOrder& order, const KeySpan& a, const KeySpan& b) {
  const int c = order.CompareUser(a.end, b.end);
  return c > 0 || (c == 0 && b.end_exclusive && !a.end_exclusive);
}

bool Encloses(const KeyOrder& order, const KeySpan& outer,
              const KeySpan& inner) {
  return order.CompareUser(outer.begin, inner.begin) <= 0 &&
         !EndsLater(order, inner, outer);
}

std::string NameOfKeys(const LockedKeys& keys) {
  return keys.is_one_key()
             ? absl::StrCat("the key ", Escape(keys.span.begin))
             : absl::StrCat("the keys from ", Escape(keys.span.begin), " to ",
                            Escape(keys.span.end));
}

// So that the next push_back does not throw.
template <typename T>
void MakeRoomForOne(std::vector<T>& items) {
  if (items.size() < items.capacity()) return;
  items.reserve(std::max<size_t>(8, 2 * items.size()));
}

}  // namespace

// One call of Lock, LockAll or Pass::Await. It begins and ends under the mutex.
struct LockTable::Request {
  Owner& owner;
  const absl::Duration timeout;  // For all its waits together.
  // What it asks for: these keys, or those that the batch changes.
  const std::span<const LockedKeys> keys = {};
  const std::string_view batch = {};
  // The time of its first wait, and the last ticket before that.
  std::optional<absl::Duration> waits_since = std::nullopt;
  uint64_t last_older_ticket = UINT64_MAX;
  // Its reservation, if it has one.
  std::optional<LockedKeySet> reserved = std::nullopt;
  uint64_t ticket = 0;

  ~Request() {
    if (!reserved.has_value()) return;
    LockTable& table = owner.table_;
    table.mu_.AssertHeld();
    std::erase(table.reservations_, this);
    table.reservation_ended_.SignalAll();
  }

  void Reserve() {
    LockTable& table = owner.table_;
    table.mu_.AssertHeld();
    MakeRoomForOne(table.reservations_);
    reserved.emplace(keys, batch);
    ticket = ++table.last_ticket_;
    table.reservations_.push_back(this);
  }
};

// A thread in the queue of a lock. It is a local variable of that thread.
struct LockTable::Waiter {
  Owner* owner = nullptr;
  const Request* request = nullptr;
  const KeyOrder* order = nullptr;
  bool takes_over = false;  // It wants all keys of the lock.
  Waiter* previous = nullptr;
  Waiter* next = nullptr;
  CondVar cv = {};

  // Only in the first quarter of its time, so that it rather learns of its own
  // conflict than times out.
  bool MayBeOvertaken(absl::Duration now) const {
    return now - request->waits_since.value_or(now) < request->timeout / 4;
  }
  void Join(const Entry& lock) {
    previous = std::exchange(lock.last_waiter, this);
    next = nullptr;
    (previous == nullptr ? lock.first_waiter : previous->next) = this;
    owner->awaited_ = &lock;
  }
  void Leave() {
    const Entry& lock = *std::exchange(owner->awaited_, nullptr);
    (previous == nullptr ? lock.first_waiter : previous->next) = next;
    (next == nullptr ? lock.last_waiter : next->previous) = previous;
  }
};

size_t LockTable::Entry::bytes() const {
  constexpr size_t kNodeBytes = 4 * sizeof(void*);
  return kNodeBytes + sizeof(Entry) + sizeof(Place) + begin.size() +
         (end.has_value() ? end->size() : 0);
}

void LockTable::Entry::SignalWaiters() const {
  for (Waiter* it = first_waiter; it != nullptr; it = it->next) it->cv.Signal();
}

LockTable::Usage LockTable::usage() const {
  MutexLock lock(mu_);
  return {.locks = locks_.size(), .waiters = waiters_, .bytes = bytes_};
}

void LockTable::Close() {
  MutexLock lock(mu_);
  closed_ = true;
  pass_ended_.SignalAll();
  reservation_ended_.SignalAll();
  for (const Entry& entry : locks_) entry.SignalWaiters();
}

absl::Status LockTable::Owner::Lock(const LockedKeys& keys,
                                    absl::Duration timeout) {
  may_hold_ = true;
  const SpinningLock lock(table_.mu_);
  Request request{.owner = *this, .timeout = timeout, .keys = {&keys, 1}};
  LISSOM_RETURN_IF_ERROR(table_.Acquire(keys, request));
  return table_.AwaitPasses(keys, request);
}

absl::Status LockTable::Owner::LockAll(std::span<const LockedKeys> all,
                                       absl::Duration timeout) {
  may_hold_ = true;
  MutexLock lock(table_.mu_);
  Request request{.owner = *this, .timeout = timeout, .keys = all};
  for (size_t i = 0; i < all.size();) {
    absl::Status status = table_.Acquire(all[i++], request);
    if (status.ok()) continue;
    table_.ReleaseAll(*this);
    if (!absl::IsAborted(status)) return status;
    i = 0;
  }
  return absl::OkStatus();
}

void LockTable::Owner::Release() {
  if (!std::exchange(may_hold_, false)) return;
  const SpinningLock lock(table_.mu_);
  table_.ReleaseAll(*this);
  ticket_ = 0;
}

void LockTable::Owner::ExpireAt(absl::Duration time) {
  const SpinningLock lock(table_.mu_);
  expiry_ = time;
  for (const Place held : held_) held->SignalWaiters();
}

bool LockTable::Owner::CancelExpiry() {
  const SpinningLock lock(table_.mu_);
  if (table_.HasExpired(*this)) return false;
  expiry_ = absl::InfiniteDuration();
  return true;
}

bool LockTable::HasExpired(const Owner& owner) const {
  return owner.expiry_ != absl::InfiniteDuration() &&
         owner.expiry_ <= clock_.Monotonic();
}

// Releases the locks of an owner that belongs to another thread.
void LockTable::Revoke(Owner& owner) {
  owner.expiry_ = -absl::InfiniteDuration();  // Whatever the clock does.
  for (const Place lock : owner.held_) HandOver(lock, /*to_last=*/false);
  owner.held_.clear();
}

absl::Status LockTable::Acquire(const LockedKeys& keys, Request& request) {
  Owner& owner = request.owner;
  if (owner.ticket_ == 0) owner.ticket_ = ++last_ticket_;
  if (!reservations_.empty()) {
    LISSOM_RETURN_IF_ERROR(AwaitReservations(keys, request));
  }
  while (true) {
    const auto first = locks_.lower_bound(keys);
    auto end = first;
    const auto overlaps = [&] {
      mu_.AssertHeld();
      return end != locks_.end() && !Before()(keys, *end);
    };
    while (overlaps() && end->owner == &owner) ++end;
    if (overlaps()) {
      LISSOM_RETURN_IF_ERROR(AwaitLock(keys, *end, request));
      continue;
    }
    if (first == end) {
      Insert(owner, keys, end);
    } else if (!keys.is_one_key()) {
      Unite(keys, first, end);
    }
    return absl::OkStatus();
  }
}

void LockTable::Insert(Owner& owner, const LockedKeys& keys, Place next) {
  MakeRoomForOne(owner.held_);
  Entry entry{.family = keys.family,
              .end_exclusive = keys.span.end_exclusive,
              .order = keys.order,
              .begin = std::string(keys.span.begin),
              .owner = &owner,
              .place = owner.held_.size()};
  if (!keys.is_one_key()) entry.end.emplace(keys.span.end);
  const auto lock = locks_.insert(next, std::move(entry));
  // Only a comparator that contradicts itself finds an equal one here.
  if (lock->owner != &owner || lock->place != owner.held_.size()) return;
  owner.held_.push_back(lock);
  bytes_ += lock->bytes();
}

// Replaces the locks from `first` to `end`, which have one owner, by one that
// has their keys and `keys`.
void LockTable::Unite(const LockedKeys& keys, Place first, Place end) {
  const KeyOrder& order = *keys.order;
  if (Encloses(order, first->span(), keys.span)) return;
  KeySpan last = std::prev(end)->span();
  if (EndsLater(order, keys.span, last)) last = keys.span;
  std::string new_end(last.end);
  std::string new_begin(order.CompareUser(first->begin, keys.span.begin) < 0
                            ? std::string_view(first->begin)
                            : keys.span.begin);
  // Nothing throws from here on.
  bytes_ -= first->bytes();
  first->begin = std::move(new_begin);
  first->end = std::move(new_end);
  first->end_exclusive = last.end_exclusive;
  bytes_ += first->bytes();
  std::vector<Place>& held = first->owner->held_;
  for (auto other = std::next(first); other != end;) {
    while (Waiter* const waiter = other->first_waiter) {
      waiter->Leave();
      waiter->Join(*first);
    }
    held[other->place] = held.back();
    held.back()->place = other->place;
    held.pop_back();
    bytes_ -= other->bytes();
    other = locks_.erase(other);
  }
  for (Waiter* it = first->first_waiter; it != nullptr; it = it->next) {
    it->takes_over = false;
  }
}

// After a conflict, the next waiters probably have the same one. If all had
// their turn and began again, each commit would cost an abort for each thread.
// So the last waiter, whose snapshot is likely the newest, goes first; but
// never twice in a row.
void LockTable::ReleaseAll(Owner& owner) {
  const std::optional<absl::Duration> now =
      std::exchange(owner.conflict_time_, std::nullopt);
  for (const Place lock : owner.held_) {
    const bool to_last = now.has_value() && !owner.has_overtaken_ &&
                         lock == owner.held_.back() &&
                         lock->last_waiter != lock->first_waiter &&
                         lock->last_waiter->takes_over &&
                         lock->first_waiter->MayBeOvertaken(*now);
    HandOver(lock, to_last);
  }
  owner.held_.clear();
}

// Wakes the waiters up to the first one that takes the lock over. Those before
// it try again.
void LockTable::HandOver(Place lock, bool to_last) {
  while (Waiter* const waiter =
             to_last ? lock->last_waiter : lock->first_waiter) {
    waiter->Leave();
    waiter->cv.Signal();
    LISSOM_SYNC_POINT("LockTable:Wakes");
    if (!waiter->takes_over) continue;
    waiter->owner->has_overtaken_ = to_last;
    lock->owner = waiter->owner;
    lock->order = waiter->order;
    lock->place = waiter->owner->held_.size();
    waiter->owner->held_.push_back(lock);  // AwaitLock has made room.
    if (lock->owner->expiry_ != absl::InfiniteDuration()) lock->SignalWaiters();
    return;
  }
  bytes_ -= lock->bytes();
  locks_.erase(lock);
}

// Waits until `lock` was released. The owner may have it then.
absl::Status LockTable::AwaitLock(const LockedKeys& keys, const Entry& lock,
                                  Request& request) {
  Owner& owner = request.owner;
  if (HasExpired(*lock.owner)) {
    Revoke(*lock.owner);
    return absl::OkStatus();
  }
  const bool queue_suffices =
      request.keys.size() == 1 && keys.is_one_key() && !lock.end.has_value();
  if (!queue_suffices && lock.owner->ticket_ > request.last_older_ticket &&
      !request.reserved.has_value()) {
    request.Reserve();
  }
  if (!AvoidDeadlock(request, *lock.owner)) {
    return WithDetail(absl::AbortedError(absl::StrCat(
                          "waiting for the lock on ", NameOfKeys(keys),
                          " would be a deadlock")),
                      {.kind = ErrorKind::kDeadlock});
  }
  MakeRoomForOne(owner.held_);
  Waiter waiter{.owner = &owner,
                .request = &request,
                .order = keys.order,
                .takes_over = Encloses(*keys.order, keys.span, lock.span())};
  waiter.Join(lock);
  absl::Status status = AwaitTurn(keys, request, waiter.cv);
  if (owner.awaited_ != nullptr) waiter.Leave();
  return status;
}

// Waits until the owner has left the queue. Each holder of the lock may have
// another expiry. Throws no exception.
absl::Status LockTable::AwaitTurn(const LockedKeys& keys, Request& request,
                                  CondVar& cv) {
  const Entry* const& lock = request.owner.awaited_;
  while (lock != nullptr) {
    const absl::Duration expiry = lock->owner->expiry_;
    bool has_expired = false;
    const auto has_changed = [&] {
      mu_.AssertHeld();
      has_expired = lock != nullptr && HasExpired(*lock->owner);
      return has_expired || lock == nullptr || lock->owner->expiry_ != expiry;
    };
    LISSOM_RETURN_IF_ERROR(Wait(cv, keys, request, has_changed, expiry));
    if (has_expired) Revoke(*lock->owner);
  }
  return absl::OkStatus();
}

// Waits for the reservations of `keys` that are older than the owner.
absl::Status LockTable::AwaitReservations(const LockedKeys& keys,
                                          Request& request) {
  Owner& owner = request.owner;
  const auto is_in_the_way = [&](const Request* other) {
    return other->ticket < owner.ticket_ && other->reserved->Overlaps(keys);
  };
  while (true) {
    const auto found =
        std::find_if(reservations_.begin(), reservations_.end(), is_in_the_way);
    if (found == reservations_.end()) return absl::OkStatus();
    owner.awaited_reservation_ = (*found)->ticket;
    AvoidDeadlock(request, (*found)->owner);
    const absl::Status status = Wait(reservation_ended_, keys, request, [&] {
      mu_.AssertHeld();
      return BlockerOf(owner) == nullptr;
    });
    owner.awaited_reservation_ = 0;
    LISSOM_RETURN_IF_ERROR(status);
  }
}

// The owner of the lock or reservation that `owner` waits for, or null.
LockTable::Owner* LockTable::BlockerOf(const Owner& owner) const {
  if (owner.awaited_ != nullptr) return owner.awaited_->owner;
  for (const Request* other : reservations_) {
    if (other->ticket == owner.awaited_reservation_) return &other->owner;
  }
  return nullptr;
}

// `request` is about to wait for `blocker`. If that closes a cycle, one owner
// in it stops waiting for a reservation. False: all of them wait for locks.
bool LockTable::AvoidDeadlock(const Request& request, Owner& blocker) {
  Owner* exempt = nullptr;
  for (Owner* it = &blocker; it != nullptr; it = BlockerOf(*it)) {
    if (it->awaited_reservation_ != 0) exempt = it;
    if (it != &request.owner) continue;
    if (exempt == nullptr) return false;
    if (exempt != it && request.timeout <= absl::ZeroDuration()) break;
    exempt->ticket_ = std::exchange(exempt->awaited_reservation_, 0);
    reservation_ended_.SignalAll();
    break;
  }
  return true;
}

// Waits for the writes that change `keys` and have passed before now.
absl::Status LockTable::AwaitPasses(const LockedKeys& keys, Request& request) {
  const auto overlaps = [&, last = last_pass_](Pass* pass) {
    if (pass->number_ > last) return false;
    if (!pass->keys_.has_value()) {
      pass->keys_.emplace(std::span<const LockedKeys>(), pass->batch_);
    }
    return pass->keys_->Overlaps(keys);
  };
  while (true) {
    const auto found = std::find_if(passes_.begin(), passes_.end(), overlaps);
    if (found == passes_.end()) return absl::OkStatus();
    const auto has_ended = [this, number = (*found)->number_] {
      mu_.AssertHeld();
      return std::none_of(passes_.begin(), passes_.end(),
                          [&](Pass* pass) { return pass->number_ == number; });
    };
    LISSOM_RETURN_IF_ERROR(Wait(pass_ended_, keys, request, has_ended));
  }
}

// Throws no exception, because the caller may be in a queue. At `done_at`,
// `done` becomes true without a signal.
absl::Status LockTable::Wait(CondVar& cv, const LockedKeys& keys,
                             Request& request, absl::FunctionRef<bool()> done,
                             absl::Duration done_at) {
  ++waiters_;
  LISSOM_SYNC_POINT("LockTable:Waits");
  absl::Status status = Guarded([&]() -> absl::Status {
    mu_.AssertHeld();
    if (request.timeout > absl::ZeroDuration()) {
      if (!request.waits_since) {
        request.waits_since = clock_.Monotonic();
        request.last_older_ticket = last_ticket_;
      }
      const absl::Duration deadline =
          std::min(*request.waits_since + request.timeout, done_at);
      AwaitUntil(executor_, clock_, deadline, mu_, cv, [&] {
        mu_.AssertHeld();
        return closed_ || done();
      });
    }
    if (closed_) return ClosedError();
    if (done()) return absl::OkStatus();
    return WithDetail(
        absl::DeadlineExceededError(absl::StrCat(
            "timed out waiting for the lock on ", NameOfKeys(keys))),
        {.kind = ErrorKind::kLockTimeout});
  });
  --waiters_;
  return status;
}

// Returns the first lock of a transaction on keys that the batch changes, and
// sets *keys to those of the change. Null: there is none.
absl::StatusOr<const LockTable::Entry*> LockTable::FindObstacle(
    std::string_view batch, LockedKeys* keys) const {
  const Entry* obstacle = nullptr;
  if (locks_.empty()) return obstacle;
  const auto is_free = [&](const LockedKeys& changed) {
    mu_.AssertHeld();
    for (auto it = locks_.lower_bound(changed);
         it != locks_.end() && !Before()(changed, *it); ++it) {
      if (it->owner->kind_ != Owner::Kind::kTransaction) continue;
      obstacle = &*it;
      *keys = changed;
      return false;
    }
    return true;
  };
  LISSOM_RETURN_IF_ERROR(ForEachChange(batch, is_free));
  return obstacle;
}

// The write takes its turn in the queue of a lock, so that a series of
// transactions cannot starve it. It never waits while it holds one.
absl::Status LockTable::Pass::Await(std::string_view batch,
                                    absl::Duration timeout) {
  batch_ = batch;
  Owner owner(table_, Owner::Kind::kWrite);
  const SpinningLock lock(table_.mu_);
  Request request{.owner = owner, .timeout = timeout, .batch = batch};
  std::optional<KeyOrder> order;  // The lock's own may end during the wait.
  absl::Status status = Guarded([&]() -> absl::Status {
    table_.mu_.AssertHeld();
    while (true) {
      LockedKeys keys;
      LISSOM_ASSIGN_OR_RETURN(const Entry* const obstacle,
                              table_.FindObstacle(batch, &keys));
      if (obstacle == nullptr) break;
      table_.ReleaseAll(owner);
      keys.order = &order.emplace(*obstacle->order);
      LISSOM_RETURN_IF_ERROR(table_.AwaitLock(keys, *obstacle, request));
    }
    table_.passes_.push_back(this);
    number_ = ++table_.last_pass_;
    return absl::OkStatus();
  });
  table_.ReleaseAll(owner);
  return status;
}

LockTable::Pass::~Pass() {
  if (number_ == 0) return;
  const SpinningLock lock(table_.mu_);
  std::erase(table_.passes_, this);
  if (table_.waiters_ != 0) table_.pass_ended_.SignalAll();
}

}  // namespace lissom
