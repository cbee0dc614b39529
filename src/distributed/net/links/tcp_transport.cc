#include "src/distributed/net/links/tcp_transport.h"

#include <utility>

#include "src/distributed/net/sockets/insist.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::links {

using cluster::ServerNumber;

TcpTransport::TcpTransport(TcpTransportOptions options)
    : options_(std::move(options)),
      loop_(*options_.log, "lissom-links"),
      log_(*options_.log, *options_.clock) {}

TcpTransport::~TcpTransport() { Stop(); }

absl::Status TcpTransport::Listen(const std::string& address) {
  LISSOM_ASSIGN_OR_RETURN(port_, net::Port::Open(loop_, address));
  return absl::OkStatus();
}

uint16_t TcpTransport::port() const {
  return port_ == nullptr ? 0 : port_->number();
}

absl::Status TcpTransport::Start(cluster::Receiver& receiver, LinkTls tls) {
  parts_.emplace(LinkParts{.loop = loop_,
                           .clock = *options_.clock,
                           .log = log_,
                           .receiver = receiver,
                           .faults = faults_,
                           .limits = options_.limits,
                           .tls = std::move(tls),
                           .resolver = options_.resolver,
                           .why_closed = options_.why_closed});
  incoming_.emplace(*parts_, [this](ServerNumber server) {
    const auto link = outgoing_.find(server);
    if (link != outgoing_.end()) link->second->Hurry();
  });
  loop_.Post([this] {
    port_->Accept([this](auto socket) { incoming_->Add(std::move(socket)); });
  });
  return loop_.Start();
}

void TcpTransport::Stop() {
  loop_.Stop();
  // Now nothing runs in the loop, so this thread may close what belongs to it.
  for (const auto& [server, link] : outgoing_) link->Abandon();
  if (incoming_.has_value()) incoming_->Abandon();
  port_.reset();
}

bool TcpTransport::Send(ServerNumber to,
                        std::vector<cluster::Message> messages) {
  std::shared_ptr<SendQueue> queue;
  {
    MutexLock lock(mu_);
    const auto it = queues_.find(to);
    if (it == queues_.end()) return false;
    queue = it->second;
  }
  // Without memory some of the messages are lost.
  bool some_left = true;
  Quietly([&] { some_left = queue->Add(std::move(messages)); });
  return some_left;
}

// Callers rely on the step being done. Retrying is safe because it needs only a
// few bytes of memory.
template <typename Step>
void TcpTransport::Ensure(Step step) {
  net::Insist([&] { loop_.Post([step] { net::Insist(step); }); });
}

void TcpTransport::Reconnect() {
  Ensure([this] {
    for (const auto& [server, link] : outgoing_) link->Reconnect();
    incoming_->CloseAll(
        absl::UnavailableError("this server repeats its handshakes"));
  });
}

void TcpTransport::Hurry() {
  Ensure([this] {
    for (const auto& [server, link] : outgoing_) link->StopWaiting();
  });
}

// The change is posted to the loop even if the caller runs in the loop, because
// the caller may be inside a link that is to be closed.
void TcpTransport::SetServers(std::vector<cluster::Server> servers) {
  {
    MutexLock lock(mu_);
    new_servers_ = std::move(servers);
  }
  Ensure([this] { TakeServers(); });
}

void TcpTransport::TakeServers() {
  std::optional<std::vector<cluster::Server>> servers;
  {
    MutexLock lock(mu_);
    servers.swap(new_servers_);
  }
  if (!servers.has_value()) return;  // An earlier task has taken them.
  net::Insist([&] {
    Servers by_number;
    for (const cluster::Server& server : *servers) {
      by_number.emplace(server.number, server);
    }
    EndOthers(by_number);
    LinkTo(by_number);
    ShareQueues();
  });
}

void TcpTransport::EndOthers(const Servers& servers) {
  for (auto it = outgoing_.begin(); it != outgoing_.end();) {
    const auto server = servers.find(it->first);
    if (server != servers.end() &&
        server->second.address == it->second->address()) {
      ++it;
      continue;
    }
    const std::shared_ptr<OutgoingLink> link = std::move(it->second);
    it = outgoing_.erase(it);
    link->End();
  }
  for (const ServerNumber server : incoming_->servers()) {
    if (servers.contains(server)) continue;
    incoming_->Close(server, absl::AbortedError("it is not to be linked"));
  }
}

void TcpTransport::LinkTo(const Servers& servers) {
  for (const auto& [number, server] : servers) {
    if (outgoing_.contains(number)) continue;
    const auto link = std::make_shared<OutgoingLink>(*parts_, server);
    outgoing_.emplace(number, link);
    link->Connect();
  }
}

void TcpTransport::ShareQueues() {
  std::map<ServerNumber, std::shared_ptr<SendQueue>> queues;
  for (const auto& [server, link] : outgoing_) {
    queues.emplace(server, link->queue());
  }
  MutexLock lock(mu_);
  queues_.swap(queues);
}

void TcpTransport::SetFault(ServerNumber server, const LinkFault& fault) {
  loop_.Post([this, server, fault] {
    const LinkFault earlier = std::exchange(faults_[server], fault);
    if (!earlier.drop || fault.drop) return;
    // Messages were dropped. An open link must never lose any, so reconnect.
    incoming_->Close(server, absl::AbortedError("the network was cut"));
    const auto link = outgoing_.find(server);
    if (link != outgoing_.end()) link->second->Reconnect();
  });
}

}  // namespace lissom::links
