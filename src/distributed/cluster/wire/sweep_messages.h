// The messages of sweeps (sweep/sweeper.h).
//
//   between workers       SweepQuestion   answered by  SweepAnswer
//   between controllers   SweepPoll                    SweepReport
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SWEEP_MESSAGES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SWEEP_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// Why a server keeps a sweep from removing records.
enum class SweepObstacle : uint8_t {
  kNone,
  kSilent,
  kForeignRecords,  // It has records of a partition that it does not own.
  kRestarted,       // Its worker has not seen the sweep begin.
  kUnreadable,
  kOverloaded,  // Too many keys have changed, or too much time has passed.
  kMapChanged,
};

// An owner asks whether it may sweep these records. A server that does not own
// the partition is asked without records.
struct SweepQuestion {
  struct Record {
    std::string stored_key;
    uint64_t hash = 0;  // Of what would remain of it. 0: nothing.

    bool operator==(const Record&) const = default;
  };
  std::vector<Record> records = {};

  bool operator==(const SweepQuestion&) const = default;
};
struct SweepAnswer {
  SweepObstacle obstacle = SweepObstacle::kNone;
  std::vector<bool> agreed =
      {};                // For each record, unless there is an obstacle.
  uint64_t time_ms = 0;  // The wall clock of the sender, since 1970.

  bool operator==(const SweepAnswer&) const = default;
};

// Asks how far the receiver is with sweeps of these partitions under `epoch` or
// a later one. If `epoch` is 0, it asks which partitions need a sweep.
struct SweepPoll {
  Epoch epoch = 0;
  std::vector<PartitionNumber> partitions = {};

  bool operator==(const SweepPoll&) const = default;
};
struct SweepReport {
  Epoch epoch = 0;        // That of the poll.
  bool is_busy = false;   // The sender still sweeps, or compacts.
  uint64_t progress = 0;  // It changes while the sender works.
  // The partitions that still need a sweep, and the reason for one of them.
  std::vector<PartitionNumber> partitions = {};
  SweepObstacle obstacle = SweepObstacle::kNone;
  ServerNumber server = 0;  // That has the obstacle.
  uint64_t removed = 0;     // Tombstones.

  bool operator==(const SweepReport&) const = default;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_SWEEP_MESSAGES_H_
