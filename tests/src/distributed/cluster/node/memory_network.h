// MemoryNetwork carries messages between the nodes of one process. Servers that
// are to be linked greet each other again and again until both agree; then what
// one sends arrives at once, in the thread that sends it.
//
// A server has a place, whose address is a letter: place 1 is at "a", place 2
// at "b" and so on. If a cluster is created with the servers "a", "b" and "c",
// their numbers are those of their places. A server that joins may get any.
//
// Threads: thread-safe. Functions of a Receiver may call SetServers, but no
// other function of the network.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_NODE_MEMORY_NETWORK_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_NODE_MEMORY_NETWORK_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/threads/transport.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class MemoryNetwork {
 public:
  using Place = uint32_t;

  explicit MemoryNetwork(Place places)
      : handshaker_([this] { HandshakeUntilStopped(); }) {
    MutexLock lock(mu_);
    for (Place place = 1; place <= places; ++place) {
      ports_.emplace(place, Port(this, place));
    }
  }
  ~MemoryNetwork() {
    {
      MutexLock lock(mu_);
      stopped_ = true;
      changed_.SignalAll();
    }
    handshaker_.join();
  }
  MemoryNetwork(const MemoryNetwork&) = delete;
  MemoryNetwork& operator=(const MemoryNetwork&) = delete;

  // What the server at `place` sends with. Lives as long as the network.
  Transport& PortOf(Place place) {
    MutexLock lock(mu_);
    return ports_.at(place);
  }
  void Connect(Place place, Receiver& receiver) {
    MutexLock lock(mu_);
    receivers_[place] = &receiver;
    changed_.SignalAll();
  }
  // Nothing reaches the server after this.
  void Disconnect(Place place) {
    MutexLock lock(mu_);
    receivers_.erase(place);
    BreakLinksOf(place);
  }
  // As a firewall in front of its port: no link to the server opens any more,
  // but its own links stay.
  void CloseDoorOf(Place place) {
    MutexLock lock(mu_);
    closed_.insert(place);
    BreakLinks([place](const Link& link) { return link.receiver == place; });
  }
  // Why `to` last refused `from` for good. Empty: it has not.
  std::string RefusalOf(Place from, Place to) {
    MutexLock lock(mu_);
    return refusals_[{from, to}];
  }

 private:
  struct Link {
    Place sender = 0;
    ServerNumber from = 0;  // The sender's number.
    Place receiver = 0;
    ServerNumber to = 0;  // The receiver's.
    uint64_t number = 0;  // The receiver's Handshake has returned it.
  };

  class Port final : public Transport {
   public:
    Port(MemoryNetwork* network, Place place)
        : network_(network), place_(place) {}
    bool Send(ServerNumber to, std::vector<Message> messages) override {
      return network_->Deliver(place_, to, std::move(messages));
    }
    void Reconnect() override {
      MutexLock lock(network_->mu_);
      network_->BreakLinksOf(place_);
    }
    void SetServers(std::vector<Server> servers) override {
      MutexLock lock(network_->new_servers_mu_);
      network_->new_servers_[place_] = std::move(servers);
      network_->changed_.SignalAll();
    }

   private:
    MemoryNetwork* network_;
    Place place_;
  };

  // 0: there is no such place.
  static Place PlaceOf(const std::string& address) {
    if (address.starts_with("127.")) {  // Of released data: the last digit.
      return static_cast<Place>(address.back() - '0');
    }
    if (address.size() != 1 || address[0] < 'a') return 0;
    return static_cast<Place>(address[0] - 'a' + 1);
  }

  bool Deliver(Place sender, ServerNumber to, std::vector<Message> messages) {
    MutexLock lock(mu_);
    const Link* const link = Find(sender, to);
    if (link == nullptr) return false;
    receivers_.at(link->receiver)
        ->Receive(link->from, link->number, std::move(messages));
    return true;
  }

  const Link* Find(Place sender, ServerNumber to) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    for (const Link& link : links_) {
      if (link.sender == sender && link.to == to) return &link;
    }
    return nullptr;
  }

  void BreakLinksOf(Place place) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    BreakLinks([&](const Link& link) {
      return link.sender == place || link.receiver == place;
    });
  }

  void BreakLinks(const std::function<bool(const Link&)>& is_broken)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const auto broken = std::stable_partition(links_.begin(), links_.end(),
                                              std::not_fn(is_broken));
    const std::vector<Link> lost(broken, links_.end());
    links_.erase(broken, links_.end());
    for (const Link& link : lost) {
      const auto sender = receivers_.find(link.sender);
      if (sender != receivers_.end()) sender->second->LoseLink(link.to);
    }
    changed_.SignalAll();
  }

  void HandshakeUntilStopped() {
    MutexLock lock(mu_);
    while (!stopped_) {
      TakeServers();
      for (const auto& [place, sender] : receivers_) {
        for (const Server& server : servers_[place]) {
          if (Find(place, server.number) != nullptr) continue;
          const auto receiver = receivers_.find(PlaceOf(server.address));
          if (receiver != receivers_.end() &&
              !closed_.contains(receiver->first)) {
            Handshake(place, *sender, server, *receiver->second);
          } else if (server.number != 0) {
            sender->LoseLink(server.number);
          }
        }
      }
      changed_.WaitFor(mu_, absl::Milliseconds(10));
    }
  }

  void TakeServers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    std::map<Place, std::vector<Server>> taken;
    {
      MutexLock lock(new_servers_mu_);
      taken.swap(new_servers_);
    }
    for (const auto& [place, servers] : taken) {
      servers_[place] = servers;
      BreakLinks([&, place = place, &servers = servers](const Link& link) {
        if (link.sender != place && link.receiver != place) return false;
        return std::none_of(
            servers.begin(), servers.end(), [&](const Server& server) {
              return link.sender == place
                         ? link.to == server.number &&
                               link.receiver == PlaceOf(server.address)
                         : link.from == server.number;
            });
      });
    }
  }

  void Handshake(Place place, Receiver& sender, const Server& server,
                 Receiver& receiver) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const Place to = PlaceOf(server.address);
    Hello hello = sender.OwnHello();
    hello.wanted = server.number;
    const absl::StatusOr<uint64_t> link = receiver.Handshake(hello);
    const Hello answer = receiver.OwnHello();
    if (!link.ok()) {
      sender.TakeRefusal(server.number, link.status(), answer.map);
      if (absl::IsFailedPrecondition(link.status())) {
        refusals_[{place, to}] = std::string(link.status().message());
      }
      return;
    }
    // Another server may be at that address now.
    if (server.number != 0 && answer.server != server.number) return;
    if (!sender.Handshake(answer).ok()) return;
    if (server.number == 0 || hello.server == 0) return;
    links_.push_back({.sender = place,
                      .from = hello.server,
                      .receiver = to,
                      .to = server.number,
                      .number = *link});
    sender.GainLink(server.number);
  }

  Mutex mu_;  // Held over the calls of receivers, which do not block.
  CondVar changed_;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::map<Place, Port> ports_ ABSL_GUARDED_BY(mu_);
  std::map<Place, Receiver*> receivers_ ABSL_GUARDED_BY(mu_);
  std::map<Place, std::vector<Server>> servers_ ABSL_GUARDED_BY(mu_);
  std::vector<Link> links_ ABSL_GUARDED_BY(mu_);
  std::set<Place> closed_ ABSL_GUARDED_BY(mu_);
  std::map<std::pair<Place, Place>, std::string> refusals_ ABSL_GUARDED_BY(mu_);
  // Those of SetServers, until the greeter takes them. Taken after mu_.
  Mutex new_servers_mu_;
  std::map<Place, std::vector<Server>> new_servers_
      ABSL_GUARDED_BY(new_servers_mu_);
  std::thread handshaker_;  // Last: it uses all of the above.
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_NODE_MEMORY_NETWORK_H_
