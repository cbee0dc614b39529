// LeaderBoard tells any thread which servers lead the partitions, as far as the
// workers of this server know. That may be out of date, and a server knows
// little of partitions that it neither owns nor calls.
//
// Threads: thread-safe. No function blocks.
#ifndef LISSOM_SRC_CLUSTER_NODE_LEADER_BOARD_H_
#define LISSOM_SRC_CLUSTER_NODE_LEADER_BOARD_H_

#include <atomic>
#include <vector>

#include "src/cluster/map/map.h"

namespace lissom::cluster {

class LeaderBoard {
 public:
  // `server` has the highest ballot that the worker knows. 0: there is none.
  void Note(PartitionNumber partition, ServerNumber server) {
    known_[partition].store(server, std::memory_order_relaxed);
  }

  // Returns that server if it has a copy and is not `down`. Otherwise returns
  // the first such owner, which would take the lead; or else the first owner.
  ServerNumber Find(const Map& map, PartitionNumber partition,
                    const std::vector<ServerNumber>& down) const {
    const PartitionMap& place = map.partitions[partition];
    const auto can_lead = [&](ServerNumber server) {
      return server != 0 && place.HasCopy(server) && !Contains(down, server);
    };
    const ServerNumber known =
        known_[partition].load(std::memory_order_relaxed);
    if (can_lead(known)) return known;
    for (const ServerNumber owner : place.owners()) {
      if (can_lead(owner)) return owner;
    }
    return place.owners().front();
  }

 private:
  // A map has at most so many partitions. Nothing is ordered by these values.
  std::vector<std::atomic<ServerNumber>> known_ =
      std::vector<std::atomic<ServerNumber>>(kHashSlotCount);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_NODE_LEADER_BOARD_H_
