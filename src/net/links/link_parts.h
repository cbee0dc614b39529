// LinkParts is what the links of a server share.
#ifndef LISSOM_SRC_NET_LINKS_LINK_PARTS_H_
#define LISSOM_SRC_NET_LINKS_LINK_PARTS_H_

#include <cstddef>
#include <map>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/cluster/map/map.h"
#include "src/cluster/node/transport.h"
#include "src/net/links/link_fault.h"
#include "src/net/links/loop.h"
#include "src/net/links/refusal_log.h"

namespace lissom::links {

struct LinkLimits {
  // For connecting, and until both servers have greeted.
  absl::Duration handshake = absl::Seconds(5);
  // What may wait to be sent to one server. Further messages are dropped.
  size_t waiting_bytes = size_t{64} << 20;
  // Connections that have not greeted, or were refused. A further one closes
  // the oldest. Each takes up to cluster::kMaxHandshakeBytes for what it has
  // sent, 64 MiB in all, and as much as the map for the refusal.
  size_t strangers = 64;
};

// All of it outlives the links, and is used in the loop.
struct LinkParts {
  Loop& loop;
  Clock& clock;
  RefusalLog& log;
  cluster::Receiver& receiver;
  const std::map<cluster::ServerNumber, LinkFault>& faults;
  LinkLimits limits;

  LinkFault FaultOf(cluster::ServerNumber server) const {
    const auto it = faults.find(server);
    return it == faults.end() ? LinkFault() : it->second;
  }
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_NET_LINKS_LINK_PARTS_H_
