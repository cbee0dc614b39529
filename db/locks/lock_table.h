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
// transaction that takes a lock meanwhile waits for the Pass. A write with a
// Pass waits for no lock, so it is in no deadlock.
//
// Invariant: after Lock has returned OK, all earlier writes to these keys are
//   visible, and until Release only the owner changes them.
// Errors of waits: kDeadlineExceeded, and kCancelled after Close. What a
//   comparator, the clock or an allocation throws leaves the table intact.
// Threads: thread-safe; an Owner and a Pass are thread-compatible. Comparators
//   are called under the mutex, and no other lock is taken under it.
#ifndef LISSOM_DB_LOCKS_LOCK_TABLE_H_
#define LISSOM_DB_LOCKS_LOCK_TABLE_H_

#include <bitset>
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
#include "db/version/version.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "table/internal_key.h"
#include "util/mutex.h"

namespace lissom {

// One key or a range of keys, which is not empty.
struct LockedKeys {
  uint32_t family = 0;
  const KeyOrder* order = nullptr;  // Outlives the owner of the lock.
  KeySpan span = {};

  bool is_one_key() const {
    return !span.end_exclusive && span.begin == span.end;
  }
};

// How long an ingestion, or a write without a timeout, waits for locks. The
// wait must end, because the thread itself may have an open transaction.
inline constexpr absl::Duration kDefaultLockWait = absl::Seconds(10);

class LockTable {
 public:
  class Owner;

 private:
  struct Waiter;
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

    LockedKeys keys() const {
      return {family, order, {begin, end ? *end : begin, end_exclusive}};
    }
    size_t bytes() const;
  };
  // Do all keys of `a` come before those of `b`? One of them has an order.
  struct Before {
    using is_transparent = void;
    bool operator()(const LockedKeys& a, const LockedKeys& b) const;
    bool operator()(const Entry& a, const LockedKeys& b) const {
      return (*this)(a.keys(), b);
    }
    bool operator()(const LockedKeys& a, const Entry& b) const {
      return (*this)(a, b.keys());
    }
    bool operator()(const Entry& a, const Entry& b) const {
      return (*this)(a.keys(), b.keys());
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
    // For a forked child, in which the mutex may never be released.
    void Abandon() { may_hold_ = false; }

   private:
    friend class LockTable;

    LockTable& table_;
    const Kind kind_;
    bool may_hold_ = false;  // Only the owner's thread uses it.
    // The mutex of the table guards these two.
    std::vector<Place> held_;
    const Entry* awaited_ = nullptr;
  };

  class Pass {
   public:
    explicit Pass(LockTable& table) : table_(table) {}
    ~Pass();
    Pass(const Pass&) = delete;
    Pass& operator=(const Pass&) = delete;

    // Waits until no transaction has locked a key that the valid batch changes.
    // Requires: no earlier call has succeeded.
    absl::Status Await(std::string_view batch, absl::Duration timeout);

   private:
    friend class LockTable;

    LockTable& table_;
    uint64_t number_ = 0;  // In the order of the Passes. 0: not given yet.
    // A bit for the hash of each key; all bits if there is a range delete. A
    // false match only makes a transaction wait for this write.
    std::bitset<1024> keys_;
  };

  struct Usage {
    uint64_t locks = 0;
    uint64_t waiters = 0;
    uint64_t bytes = 0;
  };

  LockTable(Executor& executor, Clock& clock)
      : executor_(executor), clock_(clock) {}

  Usage usage() const;
  // Ends all waits, and refuses later ones.
  void Close();

 private:
  // The time that all waits of a call may take. It begins with the first one.
  struct Limit {
    absl::Duration timeout;
    std::optional<absl::Duration> deadline = std::nullopt;
  };

  absl::Status Acquire(Owner& owner, const LockedKeys& keys, Limit& limit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Insert(Owner& owner, const LockedKeys& keys, Place next)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Unite(const LockedKeys& keys, Place first, Place end)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ReleaseAll(Owner& owner) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void HandOver(Place lock) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status AwaitLock(Owner& owner, const LockedKeys& keys,
                         const Entry& lock, Limit& limit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status AwaitPasses(const LockedKeys& keys, Limit& limit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Wait(CondVar& cv, const LockedKeys& keys, Limit& limit,
                    absl::FunctionRef<bool()> done)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::StatusOr<const Entry*> FindObstacle(std::string_view batch,
                                            LockedKeys* keys) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Admit(Pass& pass, std::string_view batch, Limit& limit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Executor& executor_;
  Clock& clock_;
  mutable Mutex mu_;
  std::set<Entry, Before> locks_ ABSL_GUARDED_BY(mu_);
  // Oldest first. Each thread that writes has at most one.
  std::vector<const Pass*> passes_ ABSL_GUARDED_BY(mu_);
  uint64_t last_pass_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t waiters_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
  CondVar pass_ended_;
};

}  // namespace lissom

#endif  // LISSOM_DB_LOCKS_LOCK_TABLE_H_
