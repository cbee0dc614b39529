// HeartbeatTable is what a server remembers of the heartbeats of its cluster.
// It tells which servers are down, and whether this server was started with an
// old copy of its directory.
//
// Each server numbers its heartbeats. Once a second it sends the next one to
// three random servers, together with the newest ones that it knows of the
// others. So every server hears of every other one within seconds, even if the
// link between the two is broken.
//
// A heartbeat is stored, with those who get it, before it is sent. So nobody
// remembers more of a server than its own directory does:
//
//   server 3   sends heartbeat 50 to server 1       its directory is copied
//              sends heartbeat 90 to server 1
//              starts with the copy            told[1] is 50
//   server 1   greets server 3                 heard[3] is 90: the copy is old
//
// The same happens if a disk has lost synced writes. An old copy cannot catch
// up: it sends heartbeats to a server only after the two have greeted each
// other, and it counts none while nobody hears them.
//
// Thread-compatible. Time and random numbers are handed in.
#ifndef LISSOM_SRC_CLUSTER_CONTROL_HEARTBEATS_H_
#define LISSOM_SRC_CLUSTER_CONTROL_HEARTBEATS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/cluster/map/map.h"
#include "src/cluster/wire/heartbeats.h"
#include "util/random.h"

namespace lissom::cluster {

class HeartbeatTable {
 public:
  // A server is down when nobody has heard a new heartbeat of it for this long.
  static constexpr absl::Duration kSilence = absl::Seconds(5);
  static constexpr size_t kReceivers = 3;
  // A server reaches it after 136 years, so a higher number is a mistake. It
  // must not spread: the server with that number would have to stop.
  static constexpr uint64_t kMaxHeartbeat = uint64_t{1} << 32;

  // For server `self` of `map`, with a new directory. A server that has no
  // number yet has no table.
  HeartbeatTable(ServerNumber self, const Map& map, absl::Duration now);

  // Takes over what was stored last, maybe before the latest servers joined.
  // kDataLoss: it is damaged.
  absl::Status Load(std::string_view stored);

  // There is a new map. Servers that have joined are not down yet. Those that
  // are gone are not waited for, get no heartbeats, and are not called down.
  void SetServers(const Map& map, absl::Duration now);

  // What this server says when it greets another one. Its own newest heartbeat
  // may not be stored yet.
  Heartbeats Known() const;
  // What another server says when it greets. There may be a link if the result
  // is OK. kDataLoss: the directory of this server is an old copy, or has lost
  // writes. The message has the numbers, and says what to do.
  // kFailedPrecondition: what it says cannot be true.
  absl::Status Handshake(ServerNumber from, const Heartbeats& heartbeats);
  // Whether all others have greeted since the start.
  bool HasMetAll() const;

  // Whether there is a link to the server, over which it can hear heartbeats.
  // No effect if it is not one of the others.
  void SetLinked(ServerNumber server, bool linked, absl::Duration now);

  struct Heartbeat {
    std::vector<ServerNumber> receivers;
    std::string stored;  // To be durable before `heartbeats` is sent.
    Heartbeats heartbeats;
  };
  // The next heartbeat; call it once a second. If there are no receivers, there
  // is nothing to store.
  Heartbeat Next(Random& random);
  // A heartbeat of another server. The errors are those of Handshake.
  absl::Status Take(ServerNumber from, const Heartbeats& heartbeats,
                    absl::Duration now);

  std::vector<ServerNumber> Down(absl::Duration now) const;
  // Those that are down, and those to which there was no link for as long. Even
  // if they can be heard, nothing that is sent to them arrives.
  std::vector<ServerNumber> Unreachable(absl::Duration now) const;
  // There can be heartbeats and links from `now` on: what was before does not
  // count.
  void BeginToListen(absl::Duration now);

 private:
  struct Row {
    uint64_t newest = 0;
    uint64_t heard = 0;
    uint64_t told =
        0;  // The last heartbeat of this server that was sent to it.
    absl::Duration risen = absl::ZeroDuration();  // When `newest` last rose.
    bool met = false;
    bool linked = false;
    // When there was a link last, or could have been. Unless there is one.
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
  std::string Encode(size_t servers) const;  // The first ones.
  bool IsPossible(const std::vector<uint64_t>& numbers) const;
  absl::Status Check(ServerNumber from, const Heartbeats& heartbeats) const;
  std::vector<ServerNumber> ChooseReceivers(Random& random) const;

  ServerNumber self_;
  std::vector<Row> rows_;  // By server, from server 1 on.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CONTROL_HEARTBEATS_H_
