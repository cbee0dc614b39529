#include "src/distributed/cluster/eventual/quorum.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {
namespace {

size_t Shortfall(size_t needed, size_t present) {
  return needed - std::min(needed, present);
}

// Returns how many copies are missing for a majority in the data centre of
// `near`; nullopt if that has no replica.
std::optional<size_t> CountMissingNear(ServerNumber near, const Map& map,
                                       const PartitionMap& partition,
                                       const ServerSet& servers) {
  size_t replicas = 0;
  size_t present = 0;
  for (size_t i = 0; i < partition.replicas().size(); ++i) {
    if (!AreLocal(map, near, partition.replicas()[i].server)) continue;
    ++replicas;
    if (Counts(partition, servers, i)) ++present;
  }
  if (replicas == 0) return std::nullopt;
  for (const ServerNumber server : servers.all()) {
    if (!partition.IsOwner(server) && AreLocal(map, near, server)) ++present;
  }
  return Shortfall(replicas / 2 + 1, present);
}

}  // namespace

Quorum QuorumOf(int wanted, const PartitionMap& partition,
                ServerNumber caller) {
  if (wanted == Consistency::kLocalQuorum) return {.local_to = caller};
  if (wanted == Consistency::kEachQuorum) return {.each = true};
  return {.copies = CopiesOf(wanted, partition.replicas().size())};
}

Quorum BothOf(const Quorum& a, const Quorum& b) {
  return {.copies = std::max(a.copies, b.copies),
          .local_to = std::max(a.local_to, b.local_to),
          .each = a.each || b.each};
}

size_t CountMissing(const Quorum& quorum, const Map& map,
                    const PartitionMap& partition, const ServerSet& servers) {
  const std::vector<Replica>& replicas = partition.replicas();
  size_t present = CountReplicas(partition, servers);
  for (const ServerNumber server : servers.all()) {
    if (!partition.IsOwner(server)) ++present;
  }
  size_t missing = Shortfall(quorum.copies, present);
  if (quorum.local_to != 0) {
    missing += CountMissingNear(quorum.local_to, map, partition, servers)
                   .value_or(Shortfall(replicas.size() / 2 + 1, present));
  }
  // A data centre is counted once for each of its replicas, which does no harm.
  for (size_t i = 0; quorum.each && i < replicas.size(); ++i) {
    missing += CountMissingNear(replicas[i].server, map, partition, servers)
                   .value_or(0);
  }
  return missing;
}

bool AreLocal(const Map& map, ServerNumber a, ServerNumber b) {
  return std::min(a, b) != 0 && std::max(a, b) <= map.servers.size() &&
         map.servers[a - 1].data_center == map.servers[b - 1].data_center;
}

}  // namespace lissom::cluster
