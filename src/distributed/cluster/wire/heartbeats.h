// Heartbeats is what a server knows of the heartbeats of its cluster. It is in
// every handshake, and servers gossip it.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEARTBEATS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEARTBEATS_H_

#include <cstdint>
#include <vector>

#include "src/distributed/cluster/wire/server_report.h"

namespace lissom::cluster {

// The newest report of `server` that the sender knows.
struct GossipedReport {
  uint32_t server = 0;
  // The stored heartbeat that it belongs to, and how many reports the server
  // has made since then without being able to store a heartbeat.
  uint64_t heartbeat = 0;
  uint64_t unstored = 0;
  ServerReport report = {};

  bool operator==(const GossipedReport&) const = default;
};

// Each server numbers its heartbeats. The lists have one such number per
// server, starting with server 1; 0 means none. A list is shorter if the sender
// does not know the newest servers yet, and the missing entries mean none.
struct Heartbeats {
  std::vector<uint64_t> newest;  // The newest known from any source.
  std::vector<uint64_t> heard;   // The newest heard from the server itself.
  uint64_t map = 0;              // The version of the map that the sender has.
  // Handshakes have none.
  std::vector<GossipedReport> reports = {};

  bool operator==(const Heartbeats&) const = default;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_HEARTBEATS_H_
