// IncomingLinks receives what other servers send to this one. A connection is
// called a stranger until its handshake has succeeded. Each server has at most
// one open link: a new link first closes the previous one.
//
// Threads: used only in the loop's thread.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_LINKS_INCOMING_LINKS_H_
#define LISSOM_SRC_DISTRIBUTED_NET_LINKS_INCOMING_LINKS_H_

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/net/links/link_parts.h"
#include "src/distributed/net/sockets/socket.h"

namespace lissom::links {

class IncomingLinks {
 public:
  // `handshake_done` is called when a server has a new link.
  IncomingLinks(const LinkParts& parts,
                std::function<void(cluster::ServerNumber)> handshake_done);
  IncomingLinks(const IncomingLinks&) = delete;
  IncomingLinks& operator=(const IncomingLinks&) = delete;

  // Adds a connection that Port has accepted, or logs the error.
  void Add(absl::StatusOr<std::unique_ptr<net::Socket>> socket);
  // The servers that have a link.
  std::vector<cluster::ServerNumber> servers() const;
  void Close(cluster::ServerNumber server, const absl::Status& why);
  void CloseAll(const absl::Status& why);
  // Closes everything. Call it after Loop::Stop.
  void Abandon();

 private:
  class Link;

  void Open(cluster::ServerNumber server, std::shared_ptr<Link> link);
  void Remove(const Link& link);

  const LinkParts& parts_;
  const std::function<void(cluster::ServerNumber)> handshake_done_;
  std::list<std::shared_ptr<Link>> strangers_;  // Oldest first.
  std::map<cluster::ServerNumber, std::shared_ptr<Link>> servers_;
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_DISTRIBUTED_NET_LINKS_INCOMING_LINKS_H_
