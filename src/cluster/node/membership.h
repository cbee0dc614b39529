// Membership decides which servers may talk to each other, by what they say
// when they greet. It also finds out from that which map this server should
// have.
//
// Each server draws a random number when it creates its database, and the map
// has the numbers of all. So a server that comes with another directory is
// refused: it has forgotten the ballots that it promised and the writes that it
// acknowledged.
//
//   list of servers --> map    server 1 creates the cluster when all others
//                              have greeted it within the last seconds, and
//                              nobody knows a cluster; the others learn of it
//   no map --> map             a server that joins is in the map now
//   map --> newer map          of the same cluster
//
// What it has learned counts when the server has stored it, and Adopt says so.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_NODE_MEMBERSHIP_H_
#define LISSOM_SRC_CLUSTER_NODE_MEMBERSHIP_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/cluster/map/map.h"
#include "src/cluster/wire/hello.h"

namespace lissom::cluster {

class Membership {
 public:
  // How long ago the others may have greeted when the cluster is created.
  static constexpr absl::Duration kPresent = absl::Seconds(5);

  struct Options {
    uint64_t directory = 0;  // Of this server.
    // That it has stored. Null: it has none yet, because it joins a cluster.
    std::shared_ptr<const Map> map = nullptr;
    // For a server that joins: Hello::joins and Hello::map.
    Server joining = {};
    std::string old_map = {};
    // Its number in `map` if the cluster does not exist yet. Else the map knows
    // the directory.
    ServerNumber self = 0;
    // It has just created a cluster of one server, in a new directory. Until
    // then it must stop if a cluster has another server at this address. The
    // servers of a cluster greet each other every second, so that is noticed
    // soon. Later it has data of its own.
    absl::Duration alone_until = -absl::InfiniteDuration();
  };
  explicit Membership(const Options& options);

  const std::shared_ptr<const Map>& map() const { return map_; }
  ServerNumber self() const { return self_; }  // 0: it has no number yet.
  // Whether the cluster exists, and this server is or was in it.
  bool created() const { return map_ != nullptr && map_->cluster != 0; }

  // Without heartbeats.
  Hello OwnHello() const;
  // How this server has answered the handshake of `server`, or the other way
  // round.
  void NoteAnswer(ServerNumber server, const absl::Status& answer);
  // Why there is no cluster with another server, in the words of the one that
  // refused the other last. Empty: nobody has. A server that joins also hears
  // here why it has to wait.
  const std::string& refusal() const { return refusal_; }

  // Whether the server that says `hello` may send messages and get some. `now`
  // never goes back. kFailedPrecondition: it may not, and why. kUnavailable:
  // not yet; it is to greet again. kDataLoss: this server must stop. It has
  // begun as a cluster of its own, in a new directory, where a cluster has one
  // of its servers.
  absl::Status Check(const Hello& hello, absl::Duration now);
  // Whether a server that says `hello`, and wants to join the cluster, may ask
  // for that. kFailedPrecondition: no, and why. Requires: created().
  absl::Status CheckJoining(const Hello& hello) const;

  // Another server has this map.
  void Learn(std::string_view map);
  bool has_learned() const { return learned_ != nullptr; }
  // Takes the newest map that this server should store. Null: it has that, or
  // somebody has taken it.
  std::shared_ptr<const Map> TakeLearned();
  // The server has stored this map, and acts under it from now on. An error: it
  // is gone there, and must stop. See GoneError.
  absl::Status Adopt(std::shared_ptr<const Map> map);

 private:
  struct LastHandshake {
    uint64_t directory = 0;
    absl::Duration when = -absl::InfiniteDuration();
  };

  void SetMap(std::shared_ptr<const Map> map);
  // Null: it is none.
  std::shared_ptr<const Map> Decode(std::string_view map) const;
  absl::Status Refusal(const Hello& hello, const Map& theirs,
                       absl::Duration now) const;
  bool IsNewer(const Map& map) const;
  bool ShouldHave(const Map& map) const;
  void Learn(const std::shared_ptr<const Map>& map);
  void NoteHandshake(const Hello& hello, absl::Duration now);

  const uint64_t directory_;
  const absl::Duration alone_until_;
  const Server joining_;
  const std::string old_map_;
  ServerNumber self_ = 0;
  std::shared_ptr<const Map> map_;
  std::string map_bytes_;
  std::shared_ptr<const Map> learned_;
  // By server, from number 1 on: the last handshake without a cluster.
  std::vector<LastHandshake> handshakes_;
  std::string refusal_;
  ServerNumber refusal_with_ = 0;  // The other server.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_NODE_MEMBERSHIP_H_
