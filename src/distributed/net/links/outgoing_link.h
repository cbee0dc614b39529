// OutgoingLink carries what this server sends to one other server. It retries
// until it is linked, and reconnects when the link breaks.
//
//   connecting --Hello, Hello--> linked --broken--> waiting --> connecting
//        \______________ refused, no answer ___________/
//
// If the number of the other server is 0, this server wants to join its
// cluster. Then the link only repeats the handshake, and is never linked. The
// receiver gets the other server's answers.
//
// Each attempt resolves the address anew. If plain links are allowed beside
// TLS, an attempt that gets no answer in TLS is followed by one in plain text.
//
// Threads: in the loop.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_LINKS_OUTGOING_LINK_H_
#define LISSOM_SRC_DISTRIBUTED_NET_LINKS_OUTGOING_LINK_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/net/links/link_fault.h"
#include "src/distributed/net/links/link_parts.h"
#include "src/distributed/net/links/send_queue.h"
#include "src/distributed/net/sockets/lookup.h"
#include "src/distributed/net/sockets/loop.h"
#include "util/random.h"

namespace lissom::links {

// A shared_ptr must own it.
class OutgoingLink final : public std::enable_shared_from_this<OutgoingLink> {
 public:
  // The wait between two attempts doubles from the min up to the max.
  static constexpr absl::Duration kMinWait = absl::Milliseconds(50);
  static constexpr absl::Duration kMaxWait = absl::Seconds(1);
  static constexpr absl::Duration kMaxWaitToJoin = absl::Milliseconds(200);

  OutgoingLink(const LinkParts& parts, cluster::Server server);
  OutgoingLink(const OutgoingLink&) = delete;
  OutgoingLink& operator=(const OutgoingLink&) = delete;

  const std::string& address() const { return server_.address; }
  // The queue of messages to send. It is closed while the servers are not
  // linked, and it may outlive the link.
  const std::shared_ptr<SendQueue>& queue() const { return queue_; }

  void Connect();
  // Connects at once if the link is waiting for its next attempt. If an attempt
  // is under way, shortens the wait after it.
  void StopWaiting();
  // Like StopWaiting, but also restarts an attempt that has not connected yet.
  // Call it when the other server has shown that it can be reached.
  void Hurry();
  // Closes the connection, if there is one, so that a new handshake follows.
  void Reconnect();
  // Closes everything, and calls LoseLink if the link was open. Destroy the
  // object afterwards.
  void End();
  // Closes everything without telling the receiver. Call it after Loop::Stop.
  void Abandon();

 private:
  class Attempt;

  void Linked();
  void Lose(const absl::Status& why);
  void TellLost();
  void WaitAndConnect();
  void Wake();
  void SendWaiting();
  std::string Name() const;
  std::string NoAnswer(const absl::Status& why) const;

  const LinkParts& parts_;
  const cluster::Server server_;
  Random random_;
  const std::shared_ptr<SendQueue> queue_;
  std::shared_ptr<Attempt> attempt_;  // Null between attempts.
  bool linked_ = false;
  bool next_is_plain_ = false;
  net::Lookup lookup_;
  absl::Duration wait_ = kMinWait;
  net::Timer retry_;
  DelayLine<std::string> late_;
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_DISTRIBUTED_NET_LINKS_OUTGOING_LINK_H_
