// LinkFaults makes links between servers fail on purpose. The command DEBUG
// LINK uses it, so that tests can cut the network without special privileges.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_LINK_FAULTS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_LINK_FAULTS_H_

#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::server {

// Each call affects the messages in both directions between this server and
// `server`, another server of the map. Calls return at once. Thread-safe.
class LinkFaults {
 public:
  virtual ~LinkFaults() = default;

  // Everything is lost from now on.
  virtual void Drop(cluster::ServerNumber server) = 0;
  // Everything arrives this much later.
  virtual void Delay(cluster::ServerNumber server, absl::Duration delay) = 0;
  // The link works again.
  virtual void Clear(cluster::ServerNumber server) = 0;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_LINK_FAULTS_H_
