#include "src/distributed/net/links/incoming_links.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/frames.h"
#include "src/distributed/cluster/wire/hello.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/links/connection.h"
#include "src/distributed/net/links/link_fault.h"
#include "util/guarded.h"

namespace lissom::links {

using cluster::Hello;
using cluster::Message;
using cluster::ServerNumber;

class IncomingLinks::Link final : public Connection {
 public:
  Link(IncomingLinks& links, std::string from)
      : Connection(links.parts_, Kind::kAccepted),
        links_(links),
        from_(std::move(from)),
        late_(links.parts_.loop, links.parts_.clock,
              [this](std::vector<Message> messages) {
                links_.parts_.receiver.Receive(server_, number_,
                                               std::move(messages));
              }) {}

  void Start(std::unique_ptr<net::Socket> socket) {
    Accept(std::move(socket));
    SetDeadline(links_.parts_.limits.handshake,
                absl::DeadlineExceededError(
                    "it did not complete its handshake in time"));
    Read();
  }

  ServerNumber server() const { return server_; }  // 0 before the handshake.

 private:
  absl::Status Take(cluster::Frame frame) override {
    if (auto* messages = std::get_if<std::vector<Message>>(&frame);
        messages != nullptr && server_ != 0) {
      const LinkFault fault = links_.parts_.FaultOf(server_);
      if (!fault.drop) late_.Add(std::move(*messages), fault.delay);
      return absl::OkStatus();
    }
    if (const Hello* hello = std::get_if<Hello>(&frame);
        hello != nullptr && server_ == 0 && refusal_.ok()) {
      return Handshake(*hello);
    }
    if (const auto* refusal = std::get_if<cluster::Refusal>(&frame);
        refusal != nullptr && server_ != 0) {
      return absl::Status(
          refusal->status.code(),
          absl::StrCat("it rejects this server: ", refusal->status.message()));
    }
    return absl::DataLossError(server_ == 0
                                   ? "it sent something before its handshake"
                                   : "it sent a second handshake");
  }

  absl::Status Handshake(const Hello& hello) {
    if (links_.parts_.FaultOf(hello.server).drop) {
      return absl::AbortedError("the link is cut on purpose");
    }
    if (!links_.parts_.why_closed.empty()) {
      refusal_ = absl::UnauthenticatedError(links_.parts_.why_closed);
      Send(cluster::EncodeRefusal(refusal_, /*map=*/""));
      return absl::OkStatus();
    }
    cluster::Receiver& receiver = links_.parts_.receiver;
    absl::StatusOr<uint64_t> number = receiver.Handshake(hello);
    if (number.ok() && hello.server == 0) {
      number = absl::UnavailableError("a server without a number has no links");
    }
    if (!number.ok()) {
      refusal_ = number.status();
      Send(cluster::EncodeRefusal(refusal_, receiver.OwnHello().map));
      return absl::OkStatus();
    }
    number_ = *number;
    server_ = hello.server;
    ClearDeadline();
    AllowLargeFrames();
    links_.Open(server_, std::static_pointer_cast<Link>(shared_from_this()));
    Send(cluster::EncodeHello(receiver.OwnHello()));
    return absl::OkStatus();
  }

  // Closes the connection once a refusal has been sent.
  absl::Status Sent() override { return refusal_; }

  void Closed(const absl::Status& why) override {
    late_.Clear();
    links_.Remove(*this);
    // Do not log these: the connecting server reports network errors, and while
    // a cluster is created its servers briefly refuse each other.
    if (absl::IsAborted(why) || absl::IsUnavailable(why)) return;
    links_.parts_.log.Tell(server_, absl::StrCat("closed a connection from ",
                                                 from_, ": ", why.message()));
  }

  IncomingLinks& links_;
  const std::string from_;
  ServerNumber server_ = 0;
  uint64_t number_ = 0;   // From Receiver::Handshake.
  absl::Status refusal_;  // Why this server refuses the other one.
  DelayLine<std::vector<Message>> late_;
};

IncomingLinks::IncomingLinks(const LinkParts& parts,
                             std::function<void(ServerNumber)> handshake_done)
    : parts_(parts), handshake_done_(std::move(handshake_done)) {}

void IncomingLinks::Add(absl::StatusOr<std::unique_ptr<net::Socket>> socket) {
  if (!socket.ok()) {
    return parts_.log.Tell(0, absl::StrCat("cannot accept connections: ",
                                           socket.status().message()));
  }
  const std::optional<net::SocketAddress> peer = (*socket)->peer();
  if (!peer.has_value()) return;  // It has already disconnected.
  const auto link = std::make_shared<Link>(*this, peer->host());
  strangers_.push_back(link);
  const absl::Status started = Guarded([&] {
    link->Start(*std::move(socket));
    return absl::OkStatus();
  });
  if (!started.ok()) return link->Close(started);
  if (strangers_.size() <= parts_.limits.strangers) return;
  const std::shared_ptr<Link> oldest = strangers_.front();
  oldest->Close(absl::AbortedError(
      "too many connections have not completed a handshake"));
}

// The earlier link is closed before the new one brings its first message.
void IncomingLinks::Open(ServerNumber server, std::shared_ptr<Link> link) {
  strangers_.remove(link);
  Close(server, absl::AbortedError("the server has a new link"));
  servers_[server] = std::move(link);
  handshake_done_(server);
}

void IncomingLinks::Remove(const Link& link) {
  const auto is_link = [&](const std::shared_ptr<Link>& other) {
    return other.get() == &link;
  };
  strangers_.remove_if(is_link);
  const auto it = servers_.find(link.server());
  if (it != servers_.end() && is_link(it->second)) servers_.erase(it);
}

std::vector<ServerNumber> IncomingLinks::servers() const {
  std::vector<ServerNumber> servers;
  servers.reserve(servers_.size());
  for (const auto& [server, link] : servers_) servers.push_back(server);
  return servers;
}

void IncomingLinks::Close(ServerNumber server, const absl::Status& why) {
  const auto it = servers_.find(server);
  if (it == servers_.end()) return;
  const std::shared_ptr<Link> link = it->second;  // Remove erases it.
  link->Close(why);
}

void IncomingLinks::CloseAll(const absl::Status& why) {
  const std::list<std::shared_ptr<Link>> strangers = strangers_;
  for (const std::shared_ptr<Link>& link : strangers) link->Close(why);
  const std::map<ServerNumber, std::shared_ptr<Link>> servers = servers_;
  for (const auto& [server, link] : servers) link->Close(why);
}

void IncomingLinks::Abandon() {
  for (const std::shared_ptr<Link>& link : strangers_) link->Abandon();
  for (const auto& [server, link] : servers_) link->Abandon();
}

}  // namespace lissom::links
