// LinkWatch passes the transport's calls to the node, and records to which
// servers this one has no link, for status reports.
//
//   transport --what it receives--> LinkWatch --the same--> node
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_LINK_WATCH_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_LINK_WATCH_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/threads/transport.h"
#include "util/threads/mutex.h"

namespace lissom {

class LinkWatch final : public cluster::Receiver {
 public:
  // `node` and `clock` outlive it.
  LinkWatch(cluster::Receiver& node, Clock& clock)
      : node_(node), clock_(clock) {}

  // Returns the servers of `map` that have no link to `self`, in order. While
  // the cluster is being created there are no links yet, so it returns the
  // servers that are not attempting a handshake. Returns none if `map` is null.
  std::vector<cluster::ServerNumber> Missing(const cluster::Map* map,
                                             cluster::ServerNumber self) const;
  // Returns why the last attempt to link has failed, for each server without a
  // link. The number 0 stands for the server that this one asks to join.
  std::map<cluster::ServerNumber, std::string> Problems() const;

  // Receiver.
  cluster::Hello OwnHello() override { return node_.OwnHello(); }
  absl::StatusOr<uint64_t> Handshake(const cluster::Hello& peer) override;
  void TakeRefusal(cluster::ServerNumber server, const absl::Status& why,
                   const std::string& map) override {
    node_.TakeRefusal(server, why, map);
    FailToLink(server, "");  // It can be reached.
  }
  void Receive(cluster::ServerNumber from, uint64_t link,
               std::vector<cluster::Message> messages) override {
    node_.Receive(from, link, std::move(messages));
  }
  void LoseLink(cluster::ServerNumber server) override;
  void GainLink(cluster::ServerNumber server) override;
  void FailToLink(cluster::ServerNumber server,
                  const std::string& why) override;

 private:
  struct Peer {
    bool linked = false;
    // When its handshake was last answered with "try again later".
    absl::Duration waited = -absl::InfiniteDuration();
    std::string problem = {};
  };

  void Change(cluster::ServerNumber server,
              absl::FunctionRef<void(Peer&)> change);

  cluster::Receiver& node_;
  Clock& clock_;
  mutable Mutex mu_;
  // The servers seen so far, at most kMaxServerNumber.
  std::map<cluster::ServerNumber, Peer> peers_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_LINK_WATCH_H_
