#include "src/distributed/cluster/map/sweep_step.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "util/status_macros.h"

namespace lissom::cluster {

absl::Status CheckMaySweep(const Map& map) {
  if (map.backup.empty()) return absl::OkStatus();
  return absl::UnavailableError(
      "there is no sweep while a backup is being made");
}

absl::StatusOr<Map> BeginSweeps(const Map& map,
                                const std::vector<PartitionNumber>& partitions,
                                Epoch min_epoch) {
  LISSOM_RETURN_IF_ERROR(CheckMaySweep(map));
  const Epoch epoch = map.version + 1;
  Map next = map;
  for (const PartitionNumber number : partitions) {
    if (number >= map.partitions.size()) {
      return absl::InvalidArgumentError(
          absl::StrCat("there is no partition ", number));
    }
    if (LastSweepOf(map, number) >= min_epoch) continue;
    const PartitionMap& partition = map.partitions[number];
    const std::vector<Replica>& replicas = partition.replicas();
    if (!std::all_of(replicas.begin(), replicas.end(), IsWhole)) {
      return absl::UnavailableError(
          absl::StrCat("a copy of partition ", number, " has to move"));
    }
    next.partitions[number] =
        PartitionMap(epoch, replicas, partition.learners());
    next.swept.resize(map.partitions.size());
    next.swept[number] = epoch;
  }
  return next;
}

absl::Status CheckSweepStep(const Map& from, const Map& to) {
  if (from.swept == to.swept) return absl::OkStatus();
  for (PartitionNumber p = 0; p < to.partitions.size(); ++p) {
    if (LastSweepOf(from, p) == LastSweepOf(to, p)) continue;
    const PartitionMap& before = from.partitions[p];
    if (!CheckMaySweep(from).ok() || LastSweepOf(to, p) != to.version ||
        to.partitions[p] !=
            PartitionMap(to.version, before.replicas(), before.learners())) {
      return absl::InvalidArgumentError(
          absl::StrCat("partition ", p, " cannot be swept like this"));
    }
  }
  return absl::OkStatus();
}

}  // namespace lissom::cluster
