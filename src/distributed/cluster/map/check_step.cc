#include "src/distributed/cluster/map/check_step.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/backup_pause.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

absl::Status CheckServers(const Map& from, const Map& to) {
  if (to.servers.size() < from.servers.size()) {
    return absl::InvalidArgumentError("a server has vanished from the map");
  }
  for (size_t i = 0; i < from.servers.size(); ++i) {
    const Server& server = to.servers[i];
    Server expected = from.servers[i];
    expected.weight = server.weight;
    expected.spare_weight = server.spare_weight;
    if (server.weight != 0) expected.never_had_data = false;
    if (expected.state != Server::State::kGone) {
      expected.address = server.address;
      expected.rack = server.rack;
      expected.data_center = server.data_center;
    }
    expected.state = std::max(expected.state, server.state);
    if (expected.state == Server::State::kLeaving &&
        MayCallOffLeave(from, server.number)) {
      expected.state = server.state;
    }
    if (server != expected) {
      return absl::InvalidArgumentError(
          absl::StrCat("server ", i + 1, " cannot change like this"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckVoters(const Map& from, const Map& to) {
  const auto count_others = [](const Map& of, const Map& than) {
    return std::count_if(
        of.voters.begin(), of.voters.end(),
        [&](ServerNumber voter) { return !Contains(than.voters, voter); });
  };
  if (count_others(from, to) + count_others(to, from) > 2) {
    return absl::InvalidArgumentError("too many voters change at once");
  }
  return absl::OkStatus();
}

// `map` is the new map.
bool MayFollow(const Replica& from, const Replica& to, const Map& map) {
  if (to.server == 0) {
    const Server* const lost = map.Find(from.server);
    return lost == nullptr || lost->state == Server::State::kLeaving;
  }
  if (to.server == from.server) {
    return to.next == from.next || to.next == 0 || from.next == 0;
  }
  return to == Replica{.server = from.next};
}

bool MayFollow(const PartitionMap& from, const PartitionMap& to,
               const Map& map) {
  const std::vector<Replica>& old = from.replicas();
  const std::vector<Replica>& replicas = to.replicas();
  if (to.epoch() != map.version) return to == from;
  if (replicas.size() == old.size() + 1) {
    return std::all_of(old.begin(), old.end(), IsWhole) &&
           std::equal(old.begin(), old.end(), replicas.begin()) &&
           IsWhole(replicas.back()) &&
           Contains(from.learners(), replicas.back().server);
  }
  if (replicas.size() != old.size()) return false;
  if (replicas.size() % 2 == 1 &&
      std::is_permutation(old.begin(), old.end(), replicas.begin())) {
    return true;
  }
  return HasMajority(to) &&
         std::equal(old.begin(), old.end(), replicas.begin(),
                    [&](const Replica& before, const Replica& after) {
                      return MayFollow(before, after, map);
                    });
}

}  // namespace

// With an even number of replicas, the last one was a learner until recently.
// The others may not know yet that it counts, and may acknowledge writes
// without it. So a majority of the others is needed. That majority also has
// every write that was acknowledged since, because such a write needs more than
// half of all replicas.
bool HasMajority(const PartitionMap& partition) {
  const std::vector<Replica>& replicas = partition.replicas();
  const size_t others = (replicas.size() - 1) | 1;
  const auto count = std::count_if(
      replicas.begin(), replicas.begin() + static_cast<std::ptrdiff_t>(others),
      [](const Replica& replica) { return replica.server != 0; });
  return static_cast<size_t>(count) > others / 2;
}

absl::Status CheckStep(const Map& from, const Map& to) {
  LISSOM_RETURN_IF_ERROR(CheckMap(to));
  if (to.version != from.version + 1 || to.cluster != from.cluster ||
      to.copies != from.copies ||
      to.partitions.size() != from.partitions.size()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "version ", to.version, " does not belong after version ", from.version,
        ": the cluster, the number of copies or that of partitions differs"));
  }
  if (to.level < from.level) {
    return absl::InvalidArgumentError("the feature level cannot fall");
  }
  if (from.level >= kSixthLevel && to.eventual_db != from.eventual_db) {
    return absl::InvalidArgumentError(
        "the number of the eventual database cannot change");
  }
  for (const PartitionMap& partition : to.partitions) {
    if (to.level == from.level || partition.epoch() == to.version) continue;
    return absl::InvalidArgumentError("a new feature level needs new epochs");
  }
  LISSOM_RETURN_IF_ERROR(CheckServers(from, to));
  LISSOM_RETURN_IF_ERROR(CheckVoters(from, to));
  LISSOM_RETURN_IF_ERROR(CheckBackupPause(from, to));
  LISSOM_RETURN_IF_ERROR(CheckSweepStep(from, to));
  for (size_t i = 0; i < from.partitions.size(); ++i) {
    if (!MayFollow(from.partitions[i], to.partitions[i], to)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the owners of partition ", i, " cannot change like this"));
    }
  }
  return absl::OkStatus();
}

}  // namespace lissom::cluster
