// CommitClaims keeps optimistic commits that are about to lose out of the write
// queue, and makes sure that no thread loses again and again.
//
// A commit claims the keys that it writes until its write has ended. Another
// commit that depends on one of these keys waits here until none of its keys is
// claimed. It then usually finds a conflict, at the first moment at which a
// retry can read the winner's changes and succeed.
//
// The winner's thread is already running at that moment, so it would also win
// the next round. A thread that has lost kLossesForPriority commits in a row
// therefore gets priority on its keys: threads with fewer losses do not claim
// them until it has committed, or has not come back for a moment.
//
// Claims only save work. The check in the write queue decides all conflicts, so
// plain writes ignore claims, ranges have none, and every wait here is bounded.
// That also ends any deadlock, such as with a commit that waits for a lock.
//
// Threads: thread-safe. No other lock is taken under the mutex, except in
//   Await.
#ifndef LISSOM_DB_TRANSACTION_COMMIT_CLAIMS_H_
#define LISSOM_DB_TRANSACTION_COMMIT_CLAIMS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/executor.h"
#include "lissom/options.h"
#include "util/threads/mutex.h"

namespace lissom {

class CommitClaims {
 public:
  static constexpr uint32_t kLossesForPriority = 24;

  struct Key {
    uint64_t hash = 0;
    bool is_written = false;  // Otherwise the commit only depends on it.
  };
  // The first keys of a commit.
  class Keys {
   public:
    // Returns false if the list is full. Add the written keys first.
    bool Add(uint32_t family, std::string_view key, bool is_written);
    std::span<const Key> all() const { return {keys_.data(), size_}; }

   private:
    std::array<Key, 32> keys_;
    size_t size_ = 0;
  };
  using Step = absl::FunctionRef<absl::Status()>;

  // `retry_wait`: how long a commit waits for the retry of a thread that has
  // priority. This is real time, because that retry may never come.
  CommitClaims(Executor& executor, Clock& clock,
               absl::Duration retry_wait = absl::Milliseconds(1))
      : executor_(executor), clock_(clock), retry_wait_(retry_wait) {}

  // Calls `check` at once and after each wait, and then `write`. Returns the
  // first error; kAborted counts as a loss of this thread. A commit with
  // no_slowdown or a timeout does not wait here.
  absl::Status Commit(const Keys& keys, const WriteOptions& options, Step check,
                      Step write);

 private:
  struct Waiter;
  struct State {
    const Keys* writer = nullptr;  // The commit that has claimed the key.
    // The thread that has priority, and its losses. 0: there is none.
    std::thread::id favourite;
    uint32_t losses = 0;
    bool is_away = false;  // That thread is not in Commit.
    Waiter* waiters = nullptr;
  };
  using States = std::unordered_map<uint64_t, State>;

  absl::Status Claim(const Keys& keys, const WriteOptions& options, Step check);
  const Key* FindBlocked(const Keys& keys) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Returns false if the deadline has passed.
  bool Wait(const Keys& keys, uint64_t hash, bool spins,
            absl::Duration deadline) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void WakeWaiters(State& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void GivePriority(State& state, bool is_away)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void DropPriority(State& state) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Release(const Keys& keys);
  State& StateOf(uint64_t hash) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ForgetIfUnused(States::iterator it) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Executor& executor_;
  Clock& clock_;
  const absl::Duration retry_wait_;
  Mutex mu_;
  States states_ ABSL_GUARDED_BY(mu_);
  // Unused states, so that a commit allocates nothing.
  std::vector<States::node_type> spare_ ABSL_GUARDED_BY(mu_);
  // At this size, the priorities of threads that are away are dropped.
  size_t next_clean_up_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_COMMIT_CLAIMS_H_
