// Transport carries messages between the servers of a cluster. Node uses it;
// src/distributed/net has the one over TCP, and tests have one in memory.
//
// A link goes one way. Its messages arrive in the order in which they were
// sent, unaltered, or are lost. When a link breaks, whatever was sent on it and
// has not arrived is lost: nothing is kept for the next link. At most one link
// from a server is open: a new one closes the earlier one first.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_TRANSPORT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_TRANSPORT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/hello.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// What a transport tells its server. Functions may be called from several
// threads, but not for one link at the same time. They do not block.
class Receiver {
 public:
  virtual ~Receiver() = default;

  // What this server says first on each new link, and answers on an incoming
  // one.
  virtual Hello OwnHello() = 0;
  // Takes the Hello of the server at the other end. Called for both directions
  // before any message. An error closes the link, and the other server gets the
  // error's message. Returns the link number for Receive.
  virtual absl::StatusOr<uint64_t> Handshake(const Hello& peer) = 0;
  // `server` has refused an outgoing link, and said why: what its Handshake has
  // returned. `map` is Hello::map of that server.
  virtual void TakeRefusal(ServerNumber server, const absl::Status& why,
                           const std::string& map) = 0;
  // Messages that came on an incoming link. Handshake has returned `link` for
  // it.
  virtual void Receive(ServerNumber from, uint64_t link,
                       std::vector<Message> messages) = 0;
  // The outgoing link to `server` broke, or could not be opened: what was sent
  // on it may be lost. If it throws, it is called again.
  virtual void LoseLink(ServerNumber server) = 0;
  // The outgoing link to `server` is open from now on, until LoseLink. While it
  // is not, the server can still be heard: its own link to this one may be
  // open.
  virtual void GainLink(ServerNumber server) = 0;
  // Says why there is no outgoing link to `server`, for an operator. The number
  // may be 0: see Transport::SetServers.
  virtual void FailToLink(ServerNumber /*server*/, const std::string& /*why*/) {
  }
};

class Transport {
 public:
  virtual ~Transport() = default;

  // Never blocks. Messages are lost if there is no link, or if its queue is
  // full. Returns false if all of them are certainly lost. Thread-safe.
  virtual bool Send(ServerNumber to, std::vector<Message> messages) = 0;
  // Closes all links and opens new ones, so that all handshakes are repeated.
  // What was sent on the old links is lost. Thread-safe; does not wait.
  virtual void Reconnect() = 0;
  // This server takes links from now on, so those that it or others have
  // refused are tried again at once. Thread-safe; does not wait.
  virtual void Hurry() {}
  // From now on there are links to these servers and to no others. Open links
  // stay open if the server keeps its number and its address. The number 0
  // stands for an unknown number: such a server gets a handshake, and refuses
  // it. Thread-safe; does not wait.
  virtual void SetServers(std::vector<Server> servers) = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_TRANSPORT_H_
