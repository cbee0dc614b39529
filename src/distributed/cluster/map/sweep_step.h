// The step of the map that begins a sweep: it gives partitions a new epoch with
// the same owners, and records that epoch in Map::swept.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_SWEEP_STEP_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_SWEEP_STEP_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// The epoch of the partition's last sweep. 0: it has had none.
inline Epoch LastSweepOf(const Map& map, PartitionNumber partition) {
  return map.swept.empty() ? 0 : map.swept[partition];
}

// Whether the partition's present epoch is that of a sweep.
inline bool HasSweepEpoch(const Map& map, PartitionNumber partition) {
  return LastSweepOf(map, partition) == map.partitions[partition].epoch();
}

// kUnavailable: a backup is being made.
absl::Status CheckMaySweep(const Map& map);

// Returns `map` with a sweep, under the next version, of each of `partitions`
// whose last sweep was before `min_epoch`. The caller raises the version.
// kInvalidArgument: there is no such partition. kUnavailable: one of them has a
// replica that moves or is lost. Others: those of CheckMaySweep.
absl::StatusOr<Map> BeginSweeps(const Map& map,
                                const std::vector<PartitionNumber>& partitions,
                                Epoch min_epoch);

// The part of CheckStep that is about Map::swept. Requires: both maps pass
// CheckMap, and have the same number of partitions.
absl::Status CheckSweepStep(const Map& from, const Map& to);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_SWEEP_STEP_H_
