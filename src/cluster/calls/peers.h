// Peers remembers when a worker last heard from the other servers, and which of
// them do not answer. This decides only whom to ask: a wrong guess costs time
// and never makes an answer wrong.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_CALLS_PEERS_H_
#define LISSOM_SRC_CLUSTER_CALLS_PEERS_H_

#include <cstddef>

#include "absl/container/flat_hash_map.h"
#include "absl/time/time.h"
#include "src/cluster/calls/timers.h"
#include "src/cluster/map/map.h"

namespace lissom::cluster {

class Peers {
 public:
  // A server is silent when it has left a request without an answer for this
  // long, or for four usual round trips if that is longer. The limit doubles,
  // up to 16 times, when a silent server is heard again: otherwise two servers
  // could take a partition from each other for ever. It halves after every ten
  // seconds without such a mistake.
  static constexpr absl::Duration kMinTimeout = absl::Milliseconds(250);
  static constexpr absl::Duration kMaxTimeout = absl::Seconds(4);

  // A large request takes time to arrive, and so does what is sent behind it.
  // The server has that time before it counts as late.
  void Asked(ServerNumber server, Time now, size_t bytes = 0);
  // When everything that the server was sent has arrived, on a slow link.
  // Earlier there is no reason to send it again.
  Time Arrival(ServerNumber server, Time now) const;
  // When the answer to what is sent now should be here. If it is not, another
  // server may be asked as well.
  Time DueAt(ServerNumber server, Time now) const;
  void Heard(ServerNumber server, Time now);
  // The server has said that it cannot do anything. It counts as silent until
  // it is heard.
  void DoesNothing(ServerNumber server);
  // There will be a first link to the server. It is not silent, but it gets no
  // answers yet. No effect if there has been a link.
  void Await(ServerNumber server);
  bool HasLink(ServerNumber server) const;
  // The link to the server broke, or opened. In between the server counts as
  // silent, even if it is heard: links go one way, and it cannot be asked.
  void Lost(ServerNumber server);
  void Linked(ServerNumber server);
  bool IsLost(ServerNumber server) const;
  // An owner answers at once, so that the time is that of the link.
  void Answered(ServerNumber server, absl::Duration round_trip);

  bool IsSilent(ServerNumber server, Time now) const;
  // Whether a silent server should be asked something, to see if it answers
  // again. Otherwise a server that owns no partition with it might never
  // notice.
  bool ShouldTry(ServerNumber server, Time now) const;
  // Whether nothing came from `server` for as long as its timeout lasts. That
  // may be because nobody asked.
  bool IsQuiet(ServerNumber server, Time now) const;

 private:
  struct Peer {
    Time heard = -absl::InfiniteDuration();
    Time asked = absl::InfiniteDuration();  // First request without an answer.
    Time last_asked = -absl::InfiniteDuration();
    Time arrival = -absl::InfiniteDuration();
    absl::Duration round_trip;                  // The usual one; zero: unknown.
    absl::Duration timeout = kMinTimeout;       // Apart from round trips.
    Time adjusted = -absl::InfiniteDuration();  // When timeout last changed.
    bool lost = false;
    bool awaited = false;
    bool was_linked = false;
  };

  static absl::Duration TimeoutWith(const Peer& peer);
  static bool IsLate(const Peer& peer, Time now) {
    return now - peer.asked > TimeoutWith(peer);
  }

  absl::flat_hash_map<ServerNumber, Peer> peers_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CALLS_PEERS_H_
