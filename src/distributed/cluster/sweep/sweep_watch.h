// SweepWatch knows which records of a partition are as they were when its sweep
// began, and answers the questions of owners that sweep. It does the job of a
// snapshot, but keeps no old data on disk: it remembers which keys have
// changed. sweeper.h explains the rules.
//
// It remembers at most kMaxChanges keys. Then it gives up partitions, first
// those that this server has finished.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_WATCH_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_WATCH_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/sweep_messages.h"

namespace lissom::cluster {

class SweepWatch {
 public:
  static constexpr size_t kMaxChanges = 400'000;  // They take about 3 MiB.

  // The arguments must outlive this object.
  SweepWatch(Store& store, Turn& turn);

  // The map has changed, and nothing was written or sent under it yet. Returns
  // the worker's partitions whose sweep begins.
  std::vector<PartitionNumber> Adopt(const Map& before);
  // A call from before the sweep has written this key, and may write it again.
  void NoteOpenWrite(PartitionNumber partition, std::string_view stored_key);
  void NoteChange(PartitionNumber partition, std::string_view stored_key);
  // This server has swept its own copy, or has given up.
  void NoteFinished(PartitionNumber partition);

  SweepObstacle ObstacleOf(PartitionNumber partition) const;
  // Requires: the partition has no obstacle.
  bool IsUnchanged(PartitionNumber partition,
                   std::string_view stored_key) const;

  // The answer may be sent once the turn is committed.
  SweepAnswer Answer(PartitionNumber partition, const SweepQuestion& question);

 private:
  struct Entry {
    SweepObstacle obstacle = SweepObstacle::kNone;
    // Hashes of stored keys. A collision only leaves a record for a later
    // sweep.
    absl::flat_hash_set<uint32_t> changed = {};
    bool is_finished = false;
  };

  SweepObstacle FindObstacle(PartitionNumber partition, const Map& before);
  uint32_t Fingerprint(PartitionNumber partition,
                       std::string_view stored_key) const;
  void GiveUp(Entry* entry);
  void MakeRoom();
  void ExpireLater();

  Store& store_;
  Turn& turn_;
  // The partitions whose present epoch is that of a sweep which this worker has
  // seen begin.
  std::map<PartitionNumber, Entry> entries_;
  size_t changes_ = 0;  // In all entries.
  Timers::Id expiry_ = {};
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_WATCH_H_
