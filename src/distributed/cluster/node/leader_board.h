// LeaderBoard tells any thread which servers lead the partitions, as far as the
// workers of this server know. That may be out of date, and a server knows
// little of partitions that it neither owns nor calls.
//
// Threads: thread-safe. No function blocks.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_LEADER_BOARD_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_LEADER_BOARD_H_

#include <atomic>
#include <vector>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

class LeaderBoard {
 public:
  // `server` has the highest ballot that the worker knows. 0: there is none.
  void Note(PartitionNumber partition, ServerNumber server) {
    known_[partition].store(server, std::memory_order_relaxed);
  }

  // A broken link is known at once, and a silent server only after seconds.
  void SetLinked(ServerNumber server, bool linked) {
    if (server >= is_cut_off_.size()) return;
    is_cut_off_[server].store(!linked, std::memory_order_relaxed);
  }

  // Returns the noted server if it has a copy, and otherwise the first owner
  // that has one. Returns 0 if that server is `down` or its link is broken.
  ServerNumber FindPresent(const Map& map, PartitionNumber partition,
                           const std::vector<ServerNumber>& down) const {
    const PartitionMap& place = map.partitions[partition];
    ServerNumber leader = known_[partition].load(std::memory_order_relaxed);
    if (leader == 0 || !place.HasCopy(leader)) {
      leader = FirstOwner(place, [](ServerNumber) { return true; });
    }
    return Answers(leader, down) ? leader : 0;
  }

  // The same, but in place of 0 it returns the owner that would take the lead.
  ServerNumber Find(const Map& map, PartitionNumber partition,
                    const std::vector<ServerNumber>& down) const {
    const ServerNumber present = FindPresent(map, partition, down);
    if (present != 0) return present;
    return FirstOwner(map.partitions[partition],
                      [&](ServerNumber owner) { return Answers(owner, down); });
  }

  // Whether the server is not `down`, and its link is not broken.
  bool Answers(ServerNumber server,
               const std::vector<ServerNumber>& down) const {
    return !Contains(down, server) &&
           (server >= is_cut_off_.size() ||
            !is_cut_off_[server].load(std::memory_order_relaxed));
  }

 private:
  // The first owner that has a copy and `fits`; or else the first of all.
  template <typename Fits>
  static ServerNumber FirstOwner(const PartitionMap& place, Fits fits) {
    for (const ServerNumber owner : place.owners()) {
      if (place.HasCopy(owner) && fits(owner)) return owner;
    }
    return place.owners().front();
  }

  // A map has at most so many partitions. Nothing is ordered by these values.
  std::vector<std::atomic<ServerNumber>> known_ =
      std::vector<std::atomic<ServerNumber>>(kHashSlotCount);
  std::vector<std::atomic<bool>> is_cut_off_ =
      std::vector<std::atomic<bool>>(kMaxServerNumber + 1);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_NODE_LEADER_BOARD_H_
