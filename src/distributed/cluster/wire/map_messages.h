// The messages that servers exchange about the map. They belong to no
// partition, and workers do not get them.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MAP_MESSAGES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MAP_MESSAGES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/ballot.h"

namespace lissom::cluster {

// The voters decide the next map by Paxos, one decision for each version.
//
//   kPrepare --> kPrepared   or kRefused: it has promised a higher ballot
//   kAccept  --> kAccepted   or kRefused
//   kAsk     --> kMap        if the receiver knows a version after `version`
//
// A server that knows the decision already answers all of them with kMap.
struct MapMessage {
  enum class Kind : uint8_t {
    kAsk,
    kMap,
    kPrepare,
    kPrepared,
    kAccept,
    kAccepted,
    kRefused,
  };

  Kind kind = Kind::kAsk;
  // The version of the map to be decided. kAsk: the version that the sender
  // has. kMap: the version of `map`.
  uint64_t version = 0;
  // The ballot of the proposal; in kRefused, the promised ballot. Its epoch is
  // `version`.
  Ballot ballot = {};
  Ballot accepted = {};  // kPrepared: the ballot of `map`; zeros if none.
  std::string map = {};  // EncodeMap. kMap, kPrepared, kAccept.
  // In a kAsk it may have the level that the sender has accepted (LevelRise).

  bool operator==(const MapMessage&) const = default;
};

// The sender has all records of these partitions, durably, and could be their
// owner now (rule S4).
struct CaughtUp {
  struct Copy {
    PartitionNumber partition = 0;
    Epoch epoch = 0;  // The epoch under which the sender got the records.

    bool operator==(const Copy&) const = default;
  };
  std::vector<Copy> copies = {};
  // The sender leaves the cluster, and has no records any more.
  bool is_empty = false;

  bool operator==(const CaughtUp&) const = default;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MAP_MESSAGES_H_
