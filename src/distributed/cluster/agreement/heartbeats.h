// HeartbeatTable is what a server remembers of the heartbeats of its cluster.
// It tells which servers are down, and whether this server was started with an
// old copy of its directory.
//
// Each server numbers its heartbeats. Once a second it sends the next one to
// three random servers, together with the newest heartbeats that it knows of
// the others. So every server hears of every other one within seconds, even if
// the link between the two is broken.
//
// A server stores each heartbeat and its receivers before it sends it. So no
// other server knows a newer heartbeat than the sender's directory does, unless
// that directory is an old copy:
//
//   server 3   sends heartbeat 50 to server 1   its directory is copied
//              sends heartbeat 90 to server 1
//              restarts with the copy           told[1] is 50
//   server 1   sends a handshake to server 3    heard[3] is 90: the copy is old
//
// The same happens if a disk has lost synced writes. An old copy cannot escape
// this check by counting up: it sends heartbeats to a server only after their
// handshake, and its number does not grow while it has no receivers.
//
// Thread-compatible. The caller supplies the time and the random numbers.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_HEARTBEATS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_HEARTBEATS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/heartbeats.h"
#include "util/random.h"

namespace lissom::cluster {

class HeartbeatTable {
 public:
  // A server is down when no new heartbeat of it has arrived for this long,
  // directly or through other servers.
  static constexpr absl::Duration kSilence = absl::Seconds(5);
  static constexpr size_t kReceivers = 3;
  // A server reaches this number after 136 years, so a higher one is an error.
  // It must not spread: the server that it is attributed to would have to stop.
  static constexpr uint64_t kMaxHeartbeat = uint64_t{1} << 32;

  // For server `self` of `map`, with a new directory. A server that has no
  // number yet has no table.
  HeartbeatTable(ServerNumber self, const Map& map, absl::Duration now);

  // Loads the table that was stored last, which may lack the newest servers.
  // kDataLoss: `stored` is damaged.
  absl::Status Load(std::string_view stored);

  // Applies a new map. Servers that have just joined do not count as down yet.
  // Servers that are gone are not waited for, get no heartbeats, and are not
  // reported as down.
  void SetServers(const Map& map, absl::Duration now);

  // Returns the heartbeats that this server sends in a handshake. Its own
  // newest heartbeat may not be stored yet.
  Heartbeats Known() const;
  // Checks the heartbeats in another server's handshake. The link may be used
  // only if the result is OK.
  // kDataLoss: the directory of this server is an old copy, or has lost writes.
  // The message gives the numbers, and says what to do.
  // kFailedPrecondition: the sender or its heartbeats are invalid.
  absl::Status Handshake(ServerNumber from, const Heartbeats& heartbeats);
  // Whether every other server has sent a handshake since this one started.
  bool HasMetAll() const;

  // Records whether there is a link over which `server` can receive heartbeats.
  // Has no effect if `server` is this server or unknown.
  void SetLinked(ServerNumber server, bool linked, absl::Duration now);

  struct Heartbeat {
    std::vector<ServerNumber> receivers;
    std::string stored;  // To be durable before `heartbeats` is sent.
    Heartbeats heartbeats;
  };
  // Returns the next heartbeat; call it once a second. If there are no
  // receivers, there is nothing to store.
  Heartbeat Next(Random& random);
  // Records a heartbeat of another server. The errors are those of Handshake.
  absl::Status Take(ServerNumber from, const Heartbeats& heartbeats,
                    absl::Duration now);

  std::vector<ServerNumber> Down(absl::Duration now) const;
  // Returns the servers that are down, and those that have had no link to this
  // server for kSilence. Their heartbeats may still arrive through other
  // servers, but this server cannot send them anything.
  std::vector<ServerNumber> Unreachable(absl::Duration now) const;
  // Whether this server has a link to `server`, or has ever sent it a
  // heartbeat.
  bool HasReached(ServerNumber server) const {
    return !IsOther(server) || RowOf(server).linked || RowOf(server).told != 0;
  }
  // Restarts the timeouts of Down and Unreachable. Call it when heartbeats and
  // links become possible: the time before `now` does not count.
  void BeginToListen(absl::Duration now);

 private:
  struct Row {
    uint64_t newest = 0;
    uint64_t heard = 0;
    uint64_t told = 0;  // The last heartbeat that this server sent to it.
    absl::Duration risen = absl::ZeroDuration();  // When `newest` last rose.
    bool met = false;
    bool linked = false;
    // While there is no link: when the last one broke, or one became possible.
    absl::Duration parted = absl::ZeroDuration();
    bool gone = false;
  };

  Row& RowOf(ServerNumber server) { return rows_[server - 1]; }
  const Row& RowOf(ServerNumber server) const { return rows_[server - 1]; }
  bool IsOther(ServerNumber server) const {
    return server != self_ && server > 0 && server <= rows_.size();
  }
  // The others, without those that are gone.
  std::vector<ServerNumber> Others() const;
  std::string Encode(size_t servers) const;  // Only the first `servers` rows.
  bool IsPossible(const std::vector<uint64_t>& numbers) const;
  absl::Status Check(ServerNumber from, const Heartbeats& heartbeats) const;
  std::vector<ServerNumber> ChooseReceivers(Random& random) const;

  ServerNumber self_;
  std::vector<Row> rows_;  // By server, from server 1 on.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_AGREEMENT_HEARTBEATS_H_
