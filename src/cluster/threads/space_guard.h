// SpaceGuard knows which servers have a full disk, and finds that out for this
// one. The database decides: the disk is full from the first write that it
// refuses for lack of space, until it accepts a trial write.
//
// Meanwhile all writes pass as deletes do (WriteOptions::frees_space), because
// tombstones, promises and heartbeats are puts for the database. So the workers
// must store nothing that makes the data grow: see growth.h.
//
// Threads: thread-safe. Check is for the control thread.
#ifndef LISSOM_SRC_CLUSTER_THREADS_SPACE_GUARD_H_
#define LISSOM_SRC_CLUSTER_THREADS_SPACE_GUARD_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/cluster/map/map.h"
#include "src/cluster/wire/server_report.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class SpaceGuard {
 public:
  // `measure` may be null. `on_full` is called when this server's disk has
  // become full. Any thread may call them.
  SpaceGuard(DB& db, std::function<DiskUse()> measure,
           std::function<void()> on_full)
      : db_(db), measure_(std::move(measure)), on_full_(std::move(on_full)) {}

  // As DB::Write, so it waits while compactions may free space. The write that
  // finds the disk full succeeds, too, unless it would take much of the space
  // that is left.
  absl::Status Write(const WriteBatch& batch, bool sync);
  // The same for a synced write that cannot free space.
  absl::Status WriteHeartbeat(const WriteBatch& batch) {
    return Store(batch, /*sync=*/true);
  }
  // The same for a write without a meaning.
  absl::Status WriteTrial();

  // Call it about once a second. Returns true if the disk has space again.
  bool Check(absl::Duration now);

  bool is_full() const { return is_full_.load(); }
  DiskUse Measure() const {
    return measure_ == nullptr ? DiskUse() : measure_();
  }
  bool HasSpaceForCopies() const {
    const DiskUse use = Measure();
    return !IsTooFullForCopies(use.disk_percent, use.data_percent);
  }

  // Takes what the other servers have reported. Returns whether that is news.
  bool SetFullOthers(ServerSet others);
  // It costs two loads if there is none.
  ServerSet FullServers(ServerNumber self) const;

 private:
  struct Trial {
    absl::Duration time = -absl::InfiniteDuration();
    absl::Duration wait;       // Until the next one, if nothing changes.
    uint64_t table_bytes = 0;  // The sizes are from after it.
    uint64_t free_bytes = 0;
    uint64_t max_space_bytes = 0;
  };

  absl::Status Store(const WriteBatch& batch, bool sync);
  absl::Status StoreRefused(const WriteBatch& batch, bool sync,
                            absl::Status refusal);
  Trial DescribeTrial(absl::Duration time, absl::Duration wait) const;
  bool MayHaveMoreSpace();

  DB& db_;
  const std::function<DiskUse()> measure_;
  const std::function<void()> on_full_;
  std::atomic<bool> is_full_{false};
  std::atomic<bool> is_other_full_{false};  // It repeats what others_ says.
  std::atomic<uint64_t> failed_bytes_{0};   // Of the write that did not fit.
  std::atomic<uint64_t> overdue_bytes_{0};  // Stored during the present wait.
  std::atomic<bool> has_written_{false};    // While full, since the last trial.
  Trial last_trial_;
  mutable Mutex mu_;  // No other lock is taken under it.
  ServerSet others_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_THREADS_SPACE_GUARD_H_
