// TcpTransport carries the messages of a server to the others over TCP, and
// theirs to it. Each server connects to each other one, and sends its messages
// on the connection that it has opened:
//
//   server 1 --Hello, messages--> server 2    OutgoingLink of 1
//            <--Hello or refusal--            one of the IncomingLinks of 2
//   server 2 --Hello, messages--> server 1    and the other way round
//
// The set of servers may change at any time. The table of all send queues has
// its own mutex, which is held only to look up a queue or to swap the table. So
// Send never waits for the loop.
//
// Without TLS, any peer that knows the cluster's numbers can complete the
// handshake.
//
// Threads: thread-safe, but one thread must call Listen, Start and Stop. The
// transport's own thread does all work except encoding, and is the only one
// that calls the Receiver.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_LINKS_TCP_TRANSPORT_H_
#define LISSOM_SRC_DISTRIBUTED_NET_LINKS_TCP_TRANSPORT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/links/incoming_links.h"
#include "src/distributed/net/links/link_fault.h"
#include "src/distributed/net/links/link_parts.h"
#include "src/distributed/net/links/outgoing_link.h"
#include "src/distributed/net/links/send_queue.h"
#include "src/distributed/net/sockets/loop.h"
#include "src/distributed/net/sockets/port.h"
#include "src/distributed/net/sockets/refusal_log.h"
#include "util/threads/mutex.h"

namespace lissom::links {

struct TcpTransportOptions {
  std::shared_ptr<Logger> log;  // Not null.
  std::shared_ptr<Clock> clock = Clock::System();
  LinkLimits limits = {};
  net::Resolver resolver = net::Resolve;
  std::string why_closed = {};  // See LinkParts.
};

class TcpTransport final : public cluster::Transport {
 public:
  explicit TcpTransport(TcpTransportOptions options);
  ~TcpTransport() override;  // Calls Stop.
  TcpTransport(const TcpTransport&) = delete;
  TcpTransport& operator=(const TcpTransport&) = delete;

  // Reserves the address (HOST:PORT) at which the other servers reach this one.
  // Port 0: any that is free. The errors are those of Port::Open.
  absl::Status Listen(const std::string& address);
  uint16_t port() const;  // 0: it does not listen.

  // Begins to accept connections, and to connect to the servers that SetServers
  // names, before or after this call. Call it once, after Listen. `receiver`
  // outlives Stop. kResourceExhausted, kInternal: no thread could be started.
  absl::Status Start(cluster::Receiver& receiver, LinkTls tls = {});

  // Closes all links. After it returns, `receiver` is no longer called. Do not
  // call it from the receiver's functions. It does not wait for name servers.
  void Stop();

  // Transport. No link is open before Start and after Stop.
  bool Send(cluster::ServerNumber to,
            std::vector<cluster::Message> messages) override;
  void Reconnect() override;
  void Hurry() override;
  // `servers` are the others, without this one. If several have one number, the
  // first of them counts. LoseLink is called once for an open link that ends.
  void SetServers(std::vector<cluster::Server> servers) override;

  // For tests: injects `fault` between this server and `server` from now on. A
  // default LinkFault removes the fault.
  void SetFault(cluster::ServerNumber server, const LinkFault& fault);

 private:
  using Servers = std::map<cluster::ServerNumber, cluster::Server>;

  // In the loop.
  void TakeServers();
  void LinkTo(const Servers& servers);
  void EndOthers(const Servers& servers);
  void ShareQueues();

  // Runs `step` in the loop until it succeeds. It may run again after a part of
  // it was done.
  template <typename Step>
  void Ensure(Step step);

  const TcpTransportOptions options_;
  net::Loop loop_;  // Declared before everything that runs in it.
  net::RefusalLog log_;
  std::map<cluster::ServerNumber, LinkFault> faults_;  // In the loop.
  std::unique_ptr<net::Port> port_;

  // Used in the loop. Start sets the first two before it starts the loop.
  std::optional<LinkParts> parts_;
  std::optional<IncomingLinks> incoming_;
  std::map<cluster::ServerNumber, std::shared_ptr<OutgoingLink>> outgoing_;

  Mutex mu_;  // Held only briefly.
  // The argument of the last SetServers, until the loop takes it.
  std::optional<std::vector<cluster::Server>> new_servers_ ABSL_GUARDED_BY(mu_);
  // The queues of outgoing_.
  std::map<cluster::ServerNumber, std::shared_ptr<SendQueue>> queues_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_DISTRIBUTED_NET_LINKS_TCP_TRANSPORT_H_
