// Heartbeats is what a server knows of the heartbeats of its cluster. It is in
// every handshake, and servers gossip it.
#ifndef LISSOM_SRC_CLUSTER_WIRE_HEARTBEATS_H_
#define LISSOM_SRC_CLUSTER_WIRE_HEARTBEATS_H_

#include <cstdint>
#include <vector>

namespace lissom::cluster {

// Each server numbers its heartbeats. These are numbers of them, by server,
// from server 1 on. 0: none. A list that is too short has no more of them: the
// sender does not know the latest servers yet.
struct Heartbeats {
  std::vector<uint64_t> newest;  // That the sender knows of, from anybody.
  std::vector<uint64_t> heard;   // That it has heard from the server itself.
  uint64_t map = 0;              // The version of the map that the sender has.

  bool operator==(const Heartbeats&) const = default;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_WIRE_HEARTBEATS_H_
