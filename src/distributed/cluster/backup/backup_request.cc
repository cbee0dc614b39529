#include "src/distributed/cluster/backup/backup_request.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/majority.h"

namespace lissom::cluster {
namespace {

std::vector<PartitionNumber> FindUncovered(
    const Map& map, const std::vector<ServerNumber>& absent) {
  ServerSet present;
  for (const Server& server : map.servers) {
    if (map.Find(server.number) != nullptr &&
        !Contains(absent, server.number)) {
      present.Insert(server.number);
    }
  }
  std::vector<PartitionNumber> uncovered;
  for (PartitionNumber p = 0; p < map.partitions.size(); ++p) {
    if (!PartsHaveMajority(map.partitions[p], present)) uncovered.push_back(p);
  }
  return uncovered;
}

}  // namespace

std::vector<ServerNumber> FindMissingParts(
    const Map& map, const std::vector<ServerNumber>& absent,
    LeftOutRule left_out) {
  std::vector<ServerNumber> missing;
  for (const Server& server : map.servers) {
    const bool has_no_data =
        left_out == Rule::kP2 ? server.weight == 0 : server.never_had_data;
    if (server.state != Server::State::kGone && !has_no_data &&
        Contains(absent, server.number)) {
      missing.push_back(server.number);
    }
  }
  return missing;
}

bool PartsHaveMajority(const PartitionMap& partition,
                       const ServerSet& servers) {
  std::vector<Replica> replicas = partition.replicas();
  for (size_t i = 0; i < replicas.size(); ++i) {
    if (!Counts(partition, servers, i)) replicas[i].server = 0;
  }
  return HasMajority(PartitionMap(partition.epoch(), std::move(replicas)));
}

absl::Status CheckMayLeaveOut(const Map& map,
                              const std::vector<ServerNumber>& absent,
                              bool majority, LeftOutRule left_out) {
  const std::vector<ServerNumber> missing =
      FindMissingParts(map, absent, left_out);
  if (missing.empty()) return absl::OkStatus();
  const std::vector<PartitionNumber> uncovered = FindUncovered(map, absent);
  if (!majority) {
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", missing.front(),
        " is down, so its part would be missing: start it, or use LISSOM "
        "REPLACE ",
        missing.front(),
        uncovered.empty() ? ". To back up without it, add MAJORITY" : ""));
  }
  if (uncovered.empty() || left_out == Rule::kP3) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "without server", missing.size() == 1 ? " " : "s ",
      absl::StrJoin(missing, ", "), ", ", DescribeWithoutMajority(uncovered),
      ", so a backup could lack acknowledged writes: start what is down"));
}

}  // namespace lissom::cluster
