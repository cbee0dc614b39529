// Membership decides from their handshakes which servers may talk to each
// other. The handshakes also tell it which map this server should have.
//
// Each server draws a random number when it creates its database, and the map
// has the numbers of all. So a server that comes with another directory is
// refused: it has forgotten the ballots that it promised and the writes that it
// acknowledged.
//
//   list of servers --> map    server 1 creates the cluster when all others
//                              have sent it a handshake in the last seconds,
//                              and none of them knows a cluster
//   no map --> map             a server that joins is in the map now
//   map --> newer map          of the same cluster
//
// A learned map takes effect when the server has stored it and calls Adopt.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_MEMBERSHIP_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_MEMBERSHIP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/hello.h"

namespace lissom::cluster {

class Membership {
 public:
  // The max age of the others' handshakes when the cluster is created.
  static constexpr absl::Duration kPresent = absl::Seconds(5);

  struct Options {
    uint64_t directory = 0;  // Of this server.
    // The stored map. Null: the server is joining a cluster and has none yet.
    std::shared_ptr<const Map> map = nullptr;
    // For a server that joins: Hello::joins and Hello::map.
    Server joining = {};
    std::string old_map = {};
    // Its number in `map` if the cluster does not exist yet. Else the map knows
    // the directory.
    ServerNumber self = 0;
    // Set if the server has just created a cluster of one, in a new directory.
    // Until this time it must stop if another cluster has a server at this
    // address. The servers of a cluster try a handshake every second, so such a
    // conflict shows soon. Later the server has data of its own.
    absl::Duration alone_until = -absl::InfiniteDuration();
    bool keep_level = false;                        // See NodeOptions.
    std::optional<int> eventual_db = std::nullopt;  // See NodeOptions.
  };
  explicit Membership(const Options& options);

  const std::shared_ptr<const Map>& map() const { return map_; }
  ServerNumber self() const { return self_; }  // 0: it has no number yet.
  // Whether the cluster exists, and this server is or was in it.
  bool created() const { return map_ != nullptr && map_->cluster != 0; }

  // The result contains no heartbeats.
  Hello OwnHello() const;
  // How this server has answered the handshake of `server`, or the other way
  // round.
  void NoteAnswer(ServerNumber server, const absl::Status& answer);
  // The message of the last refused handshake between this server and another
  // one. Empty: there was none. For a joining server it also says why the
  // server has to wait.
  const std::string& refusal() const { return refusal_; }

  // Checks whether the sender of `hello` may exchange messages with this
  // server. `now` never goes back. kFailedPrecondition: it may not.
  // kUnavailable: not yet; it should repeat the handshake. kDataLoss: this
  // server must stop, because it has started a cluster of its own, in a new
  // directory, at the address of a server of another cluster.
  absl::Status Check(const Hello& hello, absl::Duration now);
  // Checks whether the sender of `hello` may ask to join the cluster.
  // kFailedPrecondition: it may not. Requires: created().
  absl::Status CheckJoining(const Hello& hello) const;

  // Checks this server's options against the map of the cluster that it waits
  // to join. An error means that it must stop: see CheckEventualDb.
  absl::Status CheckJoinedCluster(std::string_view map) const;

  // Another server has this map.
  void Learn(std::string_view map);
  bool has_learned() const { return learned_ != nullptr; }
  // Takes the newest map that this server should store. Null: that map is
  // stored already, or an earlier call has taken it.
  std::shared_ptr<const Map> TakeLearned();
  // The server has stored this map, and acts under it from now on. An error
  // means that the server must stop: see GoneError and CheckEventualDb.
  absl::Status Adopt(std::shared_ptr<const Map> map);

 private:
  struct LastHandshake {
    uint64_t directory = 0;
    absl::Duration when = -absl::InfiniteDuration();
    Server server = {};  // As its own map describes it.
    FeatureLevel offered = kMinLevel;
  };

  void SetMap(std::shared_ptr<const Map> map);
  LevelRange OwnLevels() const;
  // Returns null if the bytes are not a valid map.
  std::shared_ptr<const Map> Decode(std::string_view map) const;
  absl::Status Refusal(const Hello& hello, const Map& theirs,
                       absl::Duration now) const;
  bool IsNewer(const Map& map) const;
  bool ShouldHave(const Map& map) const;
  void Learn(const std::shared_ptr<const Map>& map);
  absl::Status NoteHandshake(const Hello& hello, const Map& theirs,
                             absl::Duration now);

  const uint64_t directory_;
  const bool keep_level_;
  const std::optional<int> eventual_db_;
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

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_MEMBERSHIP_H_
