// SpaceGuard writes for a server, and keeps a lack of disk space from stopping
// its reads and deletes. It also knows which other servers have a full disk.
//
// When a write waits for compactions to free space, its worker answers nothing.
// So a few MiB pass without that wait, and the workers hold new puts back: see
// WaitingPuts.
//
// The disk is full when the database refuses a write for lack of space, or such
// a wait outlasts the timeout of the puts. It stays so until the database
// accepts a trial write. Meanwhile all writes pass as deletes do
// (WriteOptions::frees_space), because tombstones, promises and heartbeats are
// puts for the database. So the workers must store nothing that makes the data
// grow: see growth.h.
//
// If only the wait was too long, the space is overdue: it may come at any
// moment. So refused calls are tried again until their own timeout.
//
// What passes without the wait is a 64th of the tables, 256 KiB to 8 MiB. If
// more is under way, reads wait behind it, and the disk is full as soon as
// those writes time out. Puts that are held back make it full only after five
// seconds, even if their timeout is shorter. Deletes that come faster than
// compactions can follow wait up to a second at a time, and reads wait with
// them.
//
// Threads: thread-safe. Check and CheckOverdue are for the control thread.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_SPACE_GUARD_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_SPACE_GUARD_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/db.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/server_report.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class SpaceGuard {
 public:
  struct FullDisks {
    ServerSet servers;
    ServerSet overdue;  // Some of them.
  };

  // `measure` may be null. `on_full` is called when this server's disk has
  // become full. Any thread may call them.
  SpaceGuard(DB& db, Clock& clock, std::function<DiskUse()> measure,
             std::function<void()> on_full)
      : db_(db),
        clock_(clock),
        measure_(std::move(measure)),
        on_full_(std::move(on_full)) {}

  // As DB::Write. The write that finds the disk full succeeds, too, unless it
  // would take much of the space that is left.
  absl::Status Write(const WriteBatch& batch, bool sync,
                     absl::Duration put_timeout = absl::InfiniteDuration());
  // The same for a synced write that cannot free space.
  absl::Status WriteHeartbeat(const WriteBatch& batch) {
    return Store(batch, /*sync=*/true, absl::InfiniteDuration());
  }
  // The same for a write without a meaning.
  absl::Status WriteTrial();

  bool puts_wait() const {
    return waits_since_ms_.load() != kNever && !is_full();
  }
  // Waits a moment for the end of that. Call it while puts are held back.
  void AwaitSpace(absl::Duration put_timeout = absl::InfiniteDuration());

  // Call it about once a second. Returns true if the disk has space again.
  bool Check(absl::Duration now);
  // The same, but more often. It does nothing unless the space is overdue.
  bool CheckOverdue(absl::Duration now);

  bool is_full() const { return state_.load() != State::kNotFull; }
  bool is_overdue() const { return state_.load() == State::kOverdue; }
  DiskUse Measure() const {
    return measure_ == nullptr ? DiskUse() : measure_();
  }
  bool HasSpaceForCopies() const {
    const DiskUse use = Measure();
    return !IsTooFullForCopies(use.disk_percent, use.data_percent);
  }

  // Takes what the other servers have reported. Returns whether that is news.
  bool SetFullOthers(FullDisks others);
  // It costs two loads if there is none.
  FullDisks FindFullDisks(ServerNumber self) const;
  ServerSet FullServers(ServerNumber self) const {
    return FindFullDisks(self).servers;
  }

 private:
  static constexpr int64_t kNever = INT64_MAX;

  enum class State { kNotFull, kOverdue, kRefused };

  struct Trial {
    absl::Duration time = -absl::InfiniteDuration();
    absl::Duration wait;      // Until the next one, if nothing changes.
    uint64_t used_bytes = 0;  // The sizes are from after it.
    uint64_t free_bytes = 0;
    uint64_t max_space_bytes = 0;
  };

  absl::Status Store(const WriteBatch& batch, bool sync,
                     absl::Duration put_timeout);
  absl::Status StoreAsDelete(const WriteBatch& batch, bool sync);
  // For a batch that has waited in vain. It may make later puts wait.
  bool MayPassWithoutSpace(const WriteBatch& batch);
  bool FitsBesideDeletes(const WriteBatch& batch) const;
  bool is_short() const {
    return overdue_bytes_.load() != 0 || waits_since_ms_.load() != kNever;
  }
  void SetOverdue();
  void SetRefused();
  void EndWait();
  absl::Status StoreRefused(const WriteBatch& batch, bool sync,
                            absl::Status refusal);
  Trial DescribeTrial(absl::Duration time, absl::Duration wait) const;
  bool HasGainedSpace() const;
  bool TryLargePut(absl::Duration now, absl::Duration waited);

  DB& db_;
  Clock& clock_;
  const std::function<DiskUse()> measure_;
  const std::function<void()> on_full_;
  std::atomic<State> state_{State::kNotFull};
  std::atomic<bool> is_other_full_{false};  // It repeats what others_ says.
  std::atomic<uint64_t> failed_bytes_{0};   // Of the write that did not fit.
  std::atomic<uint64_t> overdue_bytes_{0};  // Stored during the present wait.
  std::atomic<bool> has_written_{false};    // While full, since the last trial.
  std::atomic<int64_t> waits_since_ms_{kNever};
  Trial last_trial_;
  mutable Mutex mu_;  // No other lock is taken under it.
  FullDisks others_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_SPACE_GUARD_H_
