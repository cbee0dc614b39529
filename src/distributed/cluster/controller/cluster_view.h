// ClusterView is what a server knows about itself and the other servers: its
// map, which servers may have links, which are down, and whether it is ready or
// must stop. It combines Membership, HeartbeatTable and AddressBook.
//
//   waits --handshakes with all others, or a timeout--> ready --> failed
//
// It has no threads and no disk of its own. Controller owns it.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_CLUSTER_VIEW_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_CLUSTER_VIEW_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/distributed/cluster/agreement/heartbeats.h"
#include "src/distributed/cluster/controller/address_book.h"
#include "src/distributed/cluster/controller/membership.h"
#include "src/distributed/cluster/controller/single_server_start.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/hello.h"
#include "util/random.h"

namespace lissom::cluster {

class ClusterView {
 public:
  // Where HeartbeatTable::Heartbeat::stored is kept.
  static constexpr char kHeartbeatsKey[] = "sbeats";

  // The functions below call `on_news` when the server has something to do: a
  // map to store, a handshake to count, or a failure.
  ClusterView(const Membership::Options& options, std::function<void()> on_news,
              AddressBook::Options addresses = {})
      : membership_(options),
        addresses_(std::move(addresses)),
        on_news_(std::move(on_news)) {
    if (map() != nullptr) addresses_.SetMap(map(), self());
  }

  // Reads the heartbeats that the server has stored. Call it first. kDataLoss:
  // they are damaged. Others: those of the database.
  absl::Status LoadHeartbeats(DB& db, absl::Duration now);

  // The server, which has always been alone, is told to join the one at
  // `address`: see SingleServerStart. Call it before the first handshake.
  void AskBeforeBegin(const std::string& address);

  const Membership& membership() const { return membership_; }
  AddressBook& addresses() { return addresses_; }
  const std::shared_ptr<const Map>& map() const { return membership_.map(); }
  ServerNumber self() const { return membership_.self(); }

  // --- What the others say; see Receiver in transport.h ----------------------

  Hello OwnHello() const;
  // Not for servers that join. OK: there may be a link.
  absl::Status Handshake(const Hello& peer, absl::Duration now);
  void TakeRefusal(ServerNumber server, const absl::Status& why,
                   const std::string& map);
  // The sender of `hello` wants to join, and this server is not ready.
  void TakeEarlyJoin(const Hello& hello);
  void SetLinked(ServerNumber server, bool linked, absl::Duration now) {
    heartbeats_->SetLinked(server, linked, now);
  }
  // Returns whether the other server has a newer map.
  bool TakeHeartbeats(ServerNumber from, const Heartbeats& heartbeats,
                      absl::Duration now);

  // --- What the server does --------------------------------------------------

  // See Membership.
  std::shared_ptr<const Map> TakeLearned() { return membership_.TakeLearned(); }
  // The server has stored the map, and acts under it from now on.
  void Adopt(const std::shared_ptr<const Map>& map, absl::Duration now);

  // Whether the server may begin to work. Handshakes reveal an old copy of a
  // directory, so the server waits for one with every other server, but at most
  // for `handshake_time`. Servers that stay silent may reveal it later.
  bool MayBegin(absl::Duration now, absl::Duration handshake_time);
  // The server is ready from now on, unless it has failed.
  void Begin(absl::Duration now);
  bool ready() const { return is_ready_; }
  // OK until the server must stop permanently: see Node::failure.
  const absl::Status& failure() const { return failure_; }
  // Notes an error after which the server must not go on. Returns `status`.
  absl::Status NoteFailure(absl::Status status);
  // Returns the failure, or else kUnavailable with why the server is not ready.
  absl::Status NotReadyError() const;

  // The next heartbeat. Without receivers there is nothing to store.
  HeartbeatTable::Heartbeat NextHeartbeat(Random& random);
  // These are empty until the server is ready.
  std::vector<ServerNumber> Down(absl::Duration now) const;
  std::vector<ServerNumber> Unreachable(absl::Duration now) const;

  // kFailedPrecondition: a server that is up is to be replaced. Others: those
  // of NotReadyError.
  absl::Status CheckChange(const MapChange& change, absl::Duration now) const;

 private:
  void EndSingleServerStart();

  Membership membership_;
  AddressBook addresses_;
  std::optional<HeartbeatTable> heartbeats_;  // None without a number.
  std::optional<SingleServerStart> single_server_start_;
  const std::function<void()> on_news_;
  absl::Duration handshake_end_ = absl::InfiniteDuration();
  bool is_ready_ = false;
  absl::Status failure_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_CLUSTER_VIEW_H_
