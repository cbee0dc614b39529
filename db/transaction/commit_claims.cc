#include "db/transaction/commit_claims.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "util/guarded.h"
#include "util/hash.h"
#include "util/status_macros.h"
#include "util/threads/spin.h"
#include "util/threads/spinning_lock.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// A commit stops waiting after this long, which is several syncs of a slow
// disk, or after this many waits, and then joins the write queue anyway.
constexpr absl::Duration kMaxClaimWait = absl::Milliseconds(200);
constexpr int kMaxClaimWaits = 8;
constexpr size_t kSpareStates = 64;
constexpr size_t kFirstStateCleanUp = 1024;

// How many commits this thread has lost in a row. A retry is a new transaction,
// so only its thread connects it with the earlier tries.
thread_local uint32_t lost_commits = 0;

}  // namespace

// A commit in the list of a key. It is a local variable of its thread.
struct CommitClaims::Waiter {
  explicit Waiter(const Keys& its_keys) : keys(its_keys) {}

  const Keys& keys;
  uint64_t hash = 0;  // Of the key in whose list it is.
  Waiter* next = nullptr;
  // It has been removed from the list. Changes under the mutex. Relaxed: a
  // waiter that spins takes the mutex afterwards.
  std::atomic<bool> is_woken{false};
  CondVar cv;

  void Join(States::value_type& key) {
    hash = key.first;
    next = std::exchange(key.second.waiters, this);
  }
};

bool CommitClaims::Keys::Add(uint32_t family, std::string_view key,
                             bool is_written) {
  if (size_ == keys_.size()) return false;
  const uint64_t hash = KeyHash(key) + family;
  for (const Key& known : all()) {
    if (known.hash == hash) return true;
  }
  keys_[size_++] = {hash, is_written};
  return true;
}

absl::Status CommitClaims::Commit(const Keys& keys, const WriteOptions& options,
                                  Step check, Step write) {
  absl::Status status = Guarded([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(Claim(keys, options, check));
    return write();
  });
  lost_commits = absl::IsAborted(status) ? lost_commits + 1 : 0;
  Release(keys);
  return status;
}

absl::Status CommitClaims::Claim(const Keys& keys, const WriteOptions& options,
                                 Step check) {
  bool may_wait =
      !options.no_slowdown && options.timeout == absl::InfiniteDuration();
  std::optional<absl::Duration> deadline;
  for (int waits = 0;; ++waits) {
    LISSOM_RETURN_IF_ERROR(check());
    const SpinningLock lock(mu_);
    const Key* const blocked = FindBlocked(keys);
    if (blocked != nullptr && may_wait && waits < kMaxClaimWaits) {
      if (!deadline.has_value()) deadline = clock_.Monotonic() + kMaxClaimWait;
      may_wait = Wait(keys, blocked->hash, /*spins=*/!options.sync, *deadline);
      continue;
    }
    for (const Key& key : keys.all()) {
      if (!key.is_written) continue;
      State& state = StateOf(key.hash);
      if (state.writer == nullptr) state.writer = &keys;
    }
    return absl::OkStatus();
  }
}

// Returns a key for which the commit must wait, or null. Also takes the
// priority that is due to this thread.
const CommitClaims::Key* CommitClaims::FindBlocked(const Keys& keys) {
  const Key* blocked = nullptr;
  for (const Key& key : keys.all()) {
    if (lost_commits >= kLossesForPriority) {
      GivePriority(StateOf(key.hash), /*is_away=*/false);
    }
    const auto it = states_.find(key.hash);
    if (it == states_.end()) continue;
    const State& state = it->second;
    if (state.writer != nullptr ||
        (key.is_written && state.losses > lost_commits &&
         state.favourite != std::this_thread::get_id())) {
      blocked = &key;
    }
  }
  return blocked;
}

bool CommitClaims::Wait(const Keys& keys, uint64_t hash, bool spins,
                        absl::Duration deadline) {
  Waiter waiter(keys);
  const auto is_woken = [&waiter] {
    return waiter.is_woken.load(std::memory_order_relaxed);
  };
  const auto awaits_retry = [&] {
    mu_.AssertHeld();
    if (is_woken()) return false;
    const State& state = states_.find(waiter.hash)->second;
    return state.writer == nullptr && state.is_away;
  };
  waiter.Join(*states_.find(hash));
  LISSOM_SYNC_POINT("CommitClaims:Waits");
  if (spins) {
    // A commit without sync takes less time than a thread needs to wake up.
    MutexUnlock unlock(mu_);
    SpinUntil(is_woken);
  }
  const bool is_brief = awaits_retry();
  if (is_brief) {
    waiter.cv.WaitFor(mu_, retry_wait_);
  } else if (!is_woken()) {
    Quietly([&] {  // The clock may throw.
      mu_.AssertHeld();
      AwaitUntil(executor_, clock_, deadline, mu_, waiter.cv, is_woken);
    });
  }
  if (is_woken()) return true;
  const auto key = states_.find(waiter.hash);
  Waiter** link = &key->second.waiters;
  while (*link != &waiter) link = &(*link)->next;
  *link = waiter.next;
  if (awaits_retry()) DropPriority(key->second);
  ForgetIfUnused(key);
  return is_brief;
}

// A waiter that has another claimed key moves to that key, because its retry
// would have to wait for it anyway.
void CommitClaims::WakeWaiters(State& state) {
  for (Waiter* next = std::exchange(state.waiters, nullptr); next != nullptr;) {
    Waiter& waiter = *std::exchange(next, next->next);
    const auto moves_to = [&](const Key& key) {
      mu_.AssertHeld();
      const auto it = states_.find(key.hash);
      if (it == states_.end() || it->second.writer == nullptr) return false;
      waiter.Join(*it);
      return true;
    };
    if (std::ranges::any_of(waiter.keys.all(), moves_to)) continue;
    waiter.is_woken.store(true, std::memory_order_relaxed);
    waiter.cv.Signal();
  }
}

void CommitClaims::GivePriority(State& state, bool is_away) {
  const std::thread::id thread = std::this_thread::get_id();
  if (lost_commits <= state.losses && state.favourite != thread) return;
  state.favourite = thread;
  state.losses = lost_commits;
  state.is_away = is_away;
  // From now on, others may wait only for a moment.
  if (is_away) WakeWaiters(state);
}

void CommitClaims::DropPriority(State& state) {
  state.favourite = {};
  state.losses = 0;
  state.is_away = false;
  WakeWaiters(state);
}

void CommitClaims::Release(const Keys& keys) {
  const bool has_priority = lost_commits >= kLossesForPriority;
  const SpinningLock lock(mu_);
  for (const Key& key : keys.all()) {
    const auto it = states_.find(key.hash);
    if (it == states_.end()) continue;
    State& state = it->second;
    if (state.writer == &keys) {
      state.writer = nullptr;
      WakeWaiters(state);
    }
    if (!has_priority && state.favourite == std::this_thread::get_id()) {
      DropPriority(state);
    }
    ForgetIfUnused(it);
  }
  if (!has_priority) return;
  if (states_.size() >= std::max(kFirstStateCleanUp, next_clean_up_)) {
    std::erase_if(states_, [](const States::value_type& entry) {
      const State& state = entry.second;
      return state.is_away && state.writer == nullptr &&
             state.waiters == nullptr;
    });
    next_clean_up_ = 2 * states_.size();
  }
  for (const Key& key : keys.all()) {
    // Without memory, the key has no state, and so the thread no priority.
    Quietly([&] {
      mu_.AssertHeld();
      GivePriority(StateOf(key.hash), /*is_away=*/true);
    });
  }
}

CommitClaims::State& CommitClaims::StateOf(uint64_t hash) {
  if (const auto it = states_.find(hash); it != states_.end()) {
    return it->second;
  }
  if (spare_.empty()) {
    spare_.reserve(kSpareStates);
    return states_[hash];
  }
  States::node_type node = std::move(spare_.back());
  spare_.pop_back();
  node.key() = hash;
  return states_.insert(std::move(node)).position->second;
}

void CommitClaims::ForgetIfUnused(States::iterator it) {
  const State& state = it->second;
  if (state.writer != nullptr || state.losses != 0 || state.waiters != nullptr)
    return;
  States::node_type node = states_.extract(it);
  if (spare_.size() < spare_.capacity()) spare_.push_back(std::move(node));
}

}  // namespace lissom
