// LinkParts is what the links of a server share.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_LINKS_LINK_PARTS_H_
#define LISSOM_SRC_DISTRIBUTED_NET_LINKS_LINK_PARTS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/net/links/link_fault.h"
#include "src/distributed/net/sockets/address.h"
#include "src/distributed/net/sockets/loop.h"
#include "src/distributed/net/sockets/refusal_log.h"
#include "src/distributed/net/tls/tls_context.h"

namespace lissom::links {

struct LinkLimits {
  // The timeout for connecting and completing the handshake.
  absl::Duration handshake = absl::Seconds(5);
  // Max bytes queued for one server. Further messages are dropped.
  size_t waiting_bytes = size_t{64} << 20;
  // Max number of connections that have not completed the handshake, or were
  // refused. One more closes the oldest. Each uses up to
  // cluster::kMaxHandshakeBytes for its input (64 MiB in all), plus the size of
  // the map for a refusal.
  size_t strangers = 64;
};

struct LinkTls {
  std::shared_ptr<const net::TlsContext> context = nullptr;  // Null: no TLS.
  bool allow_plain = false;  // TlsOptions::allow_plain_links.
};

// All these objects outlive the links, and are used in the loop's thread.
struct LinkParts {
  net::Loop& loop;
  Clock& clock;
  net::RefusalLog& log;
  cluster::Receiver& receiver;
  const std::map<cluster::ServerNumber, LinkFault>& faults;
  LinkLimits limits;
  LinkTls tls = {};
  net::Resolver resolver = net::Resolve;
  // If it is not empty, every incoming handshake is rejected with this message,
  // and the receiver does not see it.
  std::string why_closed = {};

  LinkFault FaultOf(cluster::ServerNumber server) const {
    const auto it = faults.find(server);
    return it == faults.end() ? LinkFault() : it->second;
  }
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_DISTRIBUTED_NET_LINKS_LINK_PARTS_H_
