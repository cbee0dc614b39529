// SingleServerStart holds back a server that has always been alone, and is now
// told to join another one. If that belongs to another cluster, this server
// would miss all of its keys, and take writes that it never gets. But the other
// server may also be about to join this one, or this directory is an old copy
// from before it did. So the server asks, and is not ready until it knows:
//
//   the other server has              this one
//   another cluster                   stops
//   a later map of this cluster       takes it, and goes on with handshakes
//   this directory: it is this one    begins
//   a copy of this directory          stops
//   no map, because it is joining     begins when a server asks to join it
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_SINGLE_SERVER_START_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_SINGLE_SERVER_START_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/hello.h"

namespace lissom::cluster {

class SingleServerStart {
 public:
  // `address` is that of the other server. `own` has one server.
  SingleServerStart(std::string address, const Map& own)
      : address_(std::move(address)),
        cluster_(own.cluster),
        self_(own.servers.front()) {}

  // Turns a handshake into a request to join with the present map. That changes
  // no cluster, and is always refused with the map of the other server.
  void MakeQuestion(Hello* hello) const;
  // kFailedPrecondition: the other server belongs to another cluster, or is
  // alone with a copy of this directory.
  absl::Status TakeRefusal(const absl::Status& why, std::string_view map);
  // A server has asked to join this one.
  void TakeJoin(const Hello& hello) { is_wanted_ |= hello.map.empty(); }

  bool MayBegin() const { return is_self_ || (is_joining_ && is_wanted_); }
  absl::Status WhyWaiting() const;  // With the payload kAwaitedAddress.

 private:
  const std::string address_;
  const uint64_t cluster_;
  const Server self_;
  bool is_self_ = false;     // The other server is this one.
  bool is_joining_ = false;  // The other server has no map.
  bool is_wanted_ = false;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_SINGLE_SERVER_START_H_
