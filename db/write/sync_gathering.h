// SyncGathering lets the writers of one synced group share the next sync, too.
//
// When a synced group ends, its writers still have to wake up, while the next
// leader is in the queue already. If it began at once, the threads would form
// two groups that take turns, and each write would wait for two syncs. So the
// leader first waits until as many writers have joined as the group had.
//
// The wait ends half a commit after the end of that group, and after at most a
// millisecond. If the writers do not come in time, the next leaders do not
// wait, and the more often this happens, the more of them. A single thread
// never waits, and does not read the clock.
//
// Threads: the mutex of the write queue protects it.
#ifndef LISSOM_DB_WRITE_SYNC_GATHERING_H_
#define LISSOM_DB_WRITE_SYNC_GATHERING_H_

#include <cstdint>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "util/threads/mutex.h"

namespace lissom {

class SyncGathering {
 public:
  explicit SyncGathering(Clock& clock) : clock_(clock) {}

  // A writer has joined the queue.
  void NoteJoin() {
    has_joined_ = true;
    if (missing_ != 0 && --missing_ == 0) complete_.Signal();
  }
  // The leader of a synced group calls this before it forms its group. Releases
  // `mu` while it waits. Never throws, like the next function.
  void Await(Mutex& mu) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  // That leader has committed a group of so many writers.
  void NoteGroup(uint32_t writers);

 private:
  absl::Duration Now() const;

  Clock& clock_;
  CondVar complete_;
  bool has_joined_ = false;  // A writer has joined since Await was called.
  bool is_shared_ = false;   // The last group has met other writers.
  uint32_t missing_ = 0;
  absl::Duration begun_ = absl::ZeroDuration();  // The last commit.
  absl::Duration until_ = absl::ZeroDuration();
  uint32_t backoff_ = 0;  // How many waits are left out after a failed one.
  uint32_t skips_ = 0;    // How many of them remain.
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_SYNC_GATHERING_H_
