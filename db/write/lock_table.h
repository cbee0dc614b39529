// LockTable has the exclusive locks of a database on keys and ranges of keys.
//
// Locks never overlap, so one sorted set holds both kinds, and a request costs
// O(log n). Each lock has a queue of waiters. A released lock goes directly to
// the first waiter that wants all its keys, so only one thread wakes up. An
// owner waits for at most one lock. So a deadlock is a chain of owners that
// leads back to the new waiter, which is then refused.
//
// A write that is no transaction takes no locks. It gets a Pass at a moment
// when none of its keys is locked, and keeps that until it is visible. A
// transaction that locks one of these keys meanwhile waits for the Pass. A
// write with a Pass waits for no lock, so it is in no deadlock.
//
// A queue does not help a request for many keys, because new locks appear while
// it waits for an old one. So once a younger owner is in its way, it reserves
// its keys. Owners that begin later wait for the end of the request before they
// lock one of these. If that wait is part of a cycle, the owner counts as older
// than the reservation from then on.
//
// An owner may have an expiry. After that, the first request that one of its
// locks is in the way of releases them all.
//
// Invariant: after Lock has returned OK, all earlier writes to these keys are
//   visible, and until Release or its expiry only the owner changes them.
// Errors of waits: kDeadlineExceeded, and kCancelled after Close. What a
//   comparator, the clock or an allocation throws leaves the table intact.
// Threads: thread-safe; an Owner and a Pass are thread-compatible. Comparators
//   are called under the mutex, and no other lock is taken under it.
#ifndef LISSOM_DB_WRITE_LOCK_TABLE_H_
#define LISSOM_DB_WRITE_LOCK_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/write/locked_keys.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "table/format/internal_key.h"
#include "util/threads/mutex.h"

namespace lissom {

// How long an ingestion, or a write without a timeout, waits for locks. The
// wait must end, because the thread itself may have an open transaction.
inline constexpr absl::Duration kDefaultLockWait = absl::Seconds(10);

class LockTable {
 public:
  class Owner;

 private:
  struct Waiter;
  struct Request;
  // A lock. Its keys only grow over locks that are removed at the same time, so
  // changing its members keeps the set in order.
  struct Entry {
    uint32_t family = 0;
    mutable bool end_exclusive = false;
    mutable const KeyOrder* order = nullptr;
    mutable std::string begin = {};
    mutable std::optional<std::string> end = std::nullopt;  // One key: nullopt.
    mutable Owner* owner = nullptr;
    mutable size_t place = 0;  // In owner->held_.
    mutable Waiter* first_waiter = nullptr;
    mutable Waiter* last_waiter = nullptr;

    // NOLINTNEXTLINE(google-explicit-constructor): Before compares the keys.
    operator LockedKeys() const {
      return {family, order, {begin, end ? *end : begin, end_exclusive}};
    }
    KeySpan span() const { return LockedKeys(*this).span; }
    size_t bytes() const;
    void SignalWaiters() const;
  };
  struct Before {
    using is_transparent = void;
    bool operator()(const LockedKeys& a, const LockedKeys& b) const {
      return AllBefore(a, b);
    }
  };
  using Place = std::set<Entry, Before>::const_iterator;

 public:
  // Holds locks until Release or its destruction.
  class Owner {
   public:
    // Writes wait only for the locks of transactions.
    enum class Kind : uint8_t { kTransaction, kIngestion, kWrite };
    Owner(LockTable& table, Kind kind) : table_(table), kind_(kind) {}
    ~Owner() { Release(); }
    Owner(const Owner&) = delete;
    Owner& operator=(const Owner&) = delete;

    // kAborted: waiting would be a deadlock. After an error the owner may hold
    // some of the keys, but the invariant does not hold for them.
    absl::Status Lock(const LockedKeys& keys, absl::Duration timeout);
    // Locks all of them. At a deadlock it releases its locks and begins again.
    // It does not wait for Passes. Requires: the owner has no locks.
    absl::Status LockAll(std::span<const LockedKeys> all,
                         absl::Duration timeout = kDefaultLockWait);
    void Release();
    // `time` is one of Clock::Monotonic; at first it is infinite.
    void ExpireAt(absl::Duration time);
    // Removes the expiry. False: it has passed, and stays.
    bool CancelExpiry();
    // The owner cannot use its last lock, because the keys have changed after
    // its snapshot. Release may then give its turn to the newest waiter.
    void NoteConflict() { conflict_time_ = table_.clock_.Monotonic(); }
    // For a forked child, in which the mutex may never be released.
    void Abandon() { may_hold_ = false; }

   private:
    friend class LockTable;

    LockTable& table_;
    const Kind kind_;
    // Only the owner's thread uses these two.
    bool may_hold_ = false;
    std::optional<absl::Duration> conflict_time_;
    // The mutex of the table guards the rest.
    bool has_overtaken_ = false;  // In the last queue that gave it a lock.
    uint64_t ticket_ = 0;         // Of its first request. 0: there was none.
    uint64_t awaited_reservation_ = 0;  // Its ticket, or 0.
    std::vector<Place> held_;
    const Entry* awaited_ = nullptr;
    absl::Duration expiry_ = absl::InfiniteDuration();
  };

  class Pass {
   public:
    explicit Pass(LockTable& table) : table_(table) {}
    ~Pass();
    Pass(const Pass&) = delete;
    Pass& operator=(const Pass&) = delete;

    // Waits until no transaction has locked a key that the valid batch changes.
    // Requires: no earlier call has succeeded. The batch outlives the Pass.
    absl::Status Await(std::string_view batch, absl::Duration timeout);

   private:
    friend class LockTable;

    LockTable& table_;
    uint64_t number_ = 0;  // In the order of the Passes. 0: not given yet.
    std::string_view batch_;
    // The first lock that is taken during the write builds this, under the
    // mutex. So a write that meets no lock does not pay for it.
    std::optional<LockedKeySet> keys_;
  };

  struct Usage {
    uint64_t locks = 0;
    uint64_t waiters = 0;
    uint64_t bytes = 0;
  };

  LockTable(Executor& executor, Clock& clock)
      : executor_(executor), clock_(clock) {}

  Clock& clock() const { return clock_; }
  Usage usage() const;
  // Ends all waits, and refuses later ones.
  void Close();

 private:
  absl::Status Acquire(const LockedKeys& keys, Request& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Insert(Owner& owner, const LockedKeys& keys, Place next)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Unite(const LockedKeys& keys, Place first, Place end)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ReleaseAll(Owner& owner) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasExpired(const Owner& owner) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Revoke(Owner& owner) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status AwaitTurn(const LockedKeys& keys, Request& request, CondVar& cv)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void HandOver(Place lock, bool to_last) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status AwaitLock(const LockedKeys& keys, const Entry& lock,
                         Request& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status AwaitReservations(const LockedKeys& keys, Request& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Owner* BlockerOf(const Owner& owner) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool AvoidDeadlock(const Request& request, Owner& blocker)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status AwaitPasses(const LockedKeys& keys, Request& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Wait(CondVar& cv, const LockedKeys& keys, Request& request,
                    absl::FunctionRef<bool()> done,
                    absl::Duration done_at = absl::InfiniteDuration())
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::StatusOr<const Entry*> FindObstacle(std::string_view batch,
                                            LockedKeys* keys) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Executor& executor_;
  Clock& clock_;
  mutable Mutex mu_;
  std::set<Entry, Before> locks_ ABSL_GUARDED_BY(mu_);
  // Oldest first. Each thread that writes has at most one.
  std::vector<Pass*> passes_ ABSL_GUARDED_BY(mu_);
  uint64_t last_pass_ ABSL_GUARDED_BY(mu_) = 0;
  // The requests that have reserved their keys, oldest first.
  std::vector<const Request*> reservations_ ABSL_GUARDED_BY(mu_);
  // Tickets number the owners and the reservations in one order.
  uint64_t last_ticket_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t waiters_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
  CondVar pass_ended_;
  CondVar reservation_ended_;
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_LOCK_TABLE_H_
