// LinkChanges is what has happened to the links to other servers since the last
// step of a worker.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_LINK_CHANGES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_LINK_CHANGES_H_

#include <set>

#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

struct LinkChanges {
  std::set<ServerNumber> broken = {};  // What was sent on them may be lost.
  std::set<ServerNumber> opened = {};  // They have not broken since.

  void Lose(ServerNumber server) {
    broken.insert(server);
    opened.erase(server);
  }
  void Gain(ServerNumber server) { opened.insert(server); }
  // Adds changes that came after these.
  void Add(const LinkChanges& later) {
    for (const ServerNumber server : later.broken) Lose(server);
    for (const ServerNumber server : later.opened) Gain(server);
  }
  bool empty() const { return broken.empty() && opened.empty(); }
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_LINK_CHANGES_H_
