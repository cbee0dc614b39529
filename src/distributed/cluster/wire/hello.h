// Hello is what two servers tell each other first on a new link. It shows
// whether they belong to one cluster, and whether one of them was started with
// an old copy of its directory.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HELLO_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HELLO_H_

#include <cstdint>
#include <optional>
#include <string>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/heartbeats.h"

namespace lissom::cluster {

// The feature levels of a server.
struct LevelRange {
  // Those at which its version can work.
  FeatureLevel min = kMinLevel;
  FeatureLevel max = kMaxLevel;
  FeatureLevel offered = kMaxLevel;  // Its cluster may rise to this one.

  bool operator==(const LevelRange&) const = default;
};
// Those of release 0.2.0, whose handshake names none.
inline constexpr LevelRange kOnlyFirstLevel = {kFirstLevel, kFirstLevel,
                                               kFirstLevel};

struct Hello {
  static constexpr uint32_t kProtocol = 6;

  // Each version speaks one protocol. If the sender speaks another one, only
  // this field and `server` are decoded.
  uint32_t protocol = kProtocol;
  ServerNumber server = 0;  // 0: it has no number yet.
  uint64_t directory = 0;   // A random number of its database.
  // EncodeMap of the newest map that it knows. If the cluster does not exist
  // yet, it is the map that the list of servers gives. Empty: it has none.
  std::string map = {};
  Heartbeats heartbeats = {};
  // The server wants to join the cluster. `number` is that of the server that
  // it replaces; 0: it replaces none. `map` may be an old one, or empty.
  std::optional<Server> joins = std::nullopt;
  LevelRange levels = {};
  // The sender's option, until it belongs to a cluster. Releases before 0.9.0
  // do not send it.
  std::optional<int> eventual_db = std::nullopt;

  // Where the sender can be reached; see AddressBook. Empty until the cluster
  // exists, and then the next two fields are not sent either.
  std::string address = {};
  // The sender has moved, and waits for the others to accept its address.
  bool is_waiting = false;
  // The server that the sender expects at the other end; 0: any. The transport
  // sets it when it opens a link, but not in an answer.
  std::optional<ServerNumber> wanted = std::nullopt;

  bool operator==(const Hello&) const = default;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HELLO_H_
