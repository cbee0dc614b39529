// SweepLedger is what a server knows of the sweeps of its own copies: which
// ones need a sweep, how their last sweep has ended, and which ones should be
// compacted. The workers write it, and the controller reads it.
//
// A sweep counts the records of a copy, and later tombstones are added as they
// are written. A copy needs a sweep if 5 % of it may be garbage, or if it was
// not counted since the server started.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_LEDGER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_LEDGER_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/sweep_messages.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class SweepLedger {
 public:
  struct Result {
    Epoch epoch = 0;
    SweepObstacle obstacle = SweepObstacle::kNone;
    ServerNumber server = 0;  // That has the obstacle.
    uint64_t records = 0;     // That were read.
    uint64_t removed = 0;     // Of those.
    uint64_t garbage = 0;     // That had to stay.
  };

  // --- For workers -----------------------------------------------------------

  void NoteGarbage(PartitionNumber partition);
  void Begin(PartitionNumber partition, Epoch epoch);
  void NoteProgress();
  // No effect if the sweep of that epoch has already finished.
  void Finish(PartitionNumber partition, const Result& result);
  // See Store::TakeFreedBytes.
  void NoteFreed(uint64_t bytes) { freed_bytes_.fetch_add(bytes); }

  // --- For the controller of server `self` -----------------------------------

  // Partitions that do not exist are ignored.
  SweepReport Report(const Map& map, ServerNumber self,
                     const SweepPoll& poll) const;
  // Returns the partitions that have lost a tenth of their records since they
  // were last returned, in order. Returns none while a sweep runs, because one
  // table may hold many partitions.
  std::vector<PartitionNumber> TakeToCompact(const Map& map);
  // The servers whose silence, records or disk have stopped the last sweep of a
  // copy.
  ServerSet Blockers(const Map& map, ServerNumber self) const;

  uint64_t removed() const;  // Tombstones, since the start.
  uint64_t TakeFreedBytes() { return freed_bytes_.exchange(0); }

 private:
  struct Entry {
    Result last = {};
    bool is_running = false;  // Under the epoch of `last`.
    bool is_counted = false;
    uint64_t garbage = 0;
    uint64_t uncompacted = 0;  // Removed records.
    bool needs_compaction = false;

    bool IsDue() const;
  };

  Entry& EntryOf(PartitionNumber partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Entry CopyOfEntry(PartitionNumber partition) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AddToReport(const Map& map, ServerNumber self, PartitionNumber partition,
                   SweepReport* report) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  std::atomic<uint64_t> freed_bytes_{0};
  mutable Mutex mu_;
  std::vector<Entry> entries_ ABSL_GUARDED_BY(mu_);     // It grows as needed.
  bool needs_compaction_ ABSL_GUARDED_BY(mu_) = false;  // Some entry does.
  uint64_t progress_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t removed_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_LEDGER_H_
