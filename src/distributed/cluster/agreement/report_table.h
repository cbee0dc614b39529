// ReportTable has the newest ServerReport of each server. Reports travel with
// the heartbeats, and are ordered by the heartbeats that they belong to.
//
// A report must not describe a server as it was before a restart or a broken
// link. So after a handshake, only reports of later heartbeats count. The first
// report after a long silence does not count either: it may have waited in a
// paused process.
//
// A server whose database refuses writes cannot store heartbeats, but still
// sends reports. They show that it is alive.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_REPORT_TABLE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_REPORT_TABLE_H_

#include <cstdint>
#include <map>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/heartbeats.h"
#include "src/distributed/cluster/wire/server_report.h"

namespace lissom::cluster {

class ReportTable {
 public:
  // Returns what this server sends: `own`, and the recent reports of others.
  // `stored` is the heartbeat that it has just stored; 0: that has failed.
  std::vector<GossipedReport> Next(ServerNumber self, const ServerReport& own,
                                   uint64_t stored, absl::Duration now);
  // Ignores reports that are not newer, impossible, or of no server of `map`.
  // Returns whether a disk has become full, or has space again.
  bool Take(const std::vector<GossipedReport>& reports, const Map& map,
            absl::Duration now);
  // The handshake of `server` has named this heartbeat as its newest.
  void NoteHandshake(ServerNumber server, uint64_t heartbeat) {
    rows_[server].outdated = heartbeat;
  }

  // ServerReport::is_known is false if there is no recent one that counts.
  ServerReport Of(ServerNumber server, absl::Duration now) const;

 private:
  struct Row {
    GossipedReport newest;
    absl::Duration arrived = -absl::InfiniteDuration();
    uint64_t outdated = 0;  // Reports up to this heartbeat do not count.
  };

  std::map<ServerNumber, Row> rows_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_REPORT_TABLE_H_
